/**
 * Reads and writes a cluster's audit log on a host. The file is next to its node's `config.json`: every release removes
 * that folder with all its contents, and none calls a file in it foreign. The folder is never created here.
 *
 * The console says what it last saw, and the host prints only what was added since. A write applies only if the file is
 * still exactly that, so the console alone decides on the file's size and contents.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { auditLogPathOf, type HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { ReadOnlyShellScript, HostShellScript } from '../../../hosts/port/script.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { MAX_AUDIT_LOG_BYTES } from '../../../state/audit/pure/cluster-log.ts';

/** Identifies the contents of a file, up to `MAX_AUDIT_LOG_BYTES`. A missing file counts as empty. */
export const auditLogStateSchema = z.object({
  bytes: z.number().int().min(0).max(MAX_AUDIT_LOG_BYTES),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});
export type AuditLogState = z.infer<typeof auditLogStateSchema>;

export const auditLogStateOf = (text: string): AuditLogState => ({
  bytes: Buffer.byteLength(text),
  sha256: createHash('sha256').update(text).digest('hex'),
});

export interface AuditLogLocation {
  readonly place: HostPaths;
  readonly nodeId: string;
  readonly known: AuditLogState;
}

export interface AuditLogChange {
  readonly kind: 'append' | 'replace';
  /** Whole lines. */
  readonly text: string;
}

/**
 * `written`: the change was made. `added`: `text` was appended since the console's last read. `other`: `text` is the
 * whole file. null: the node is not installed on the host.
 */
export type AuditLogReply = {
  readonly kind: 'written' | 'added' | 'other';
  readonly state: AuditLogState;
  readonly text: string;
} | null;

const limits = { timeoutMs: 30_000, maxOutputBytes: 2 * MAX_AUDIT_LOG_BYTES };

export const readAuditLog: ReadOnlyShellScript<AuditLogLocation, AuditLogReply> = {
  name: 'readAuditLog',
  effect: 'reads',
  limits,
  shell: (at) => script(at, null),
  read: parseAnswer,
};

export const changeAuditLog: HostShellScript<AuditLogLocation & { readonly change: AuditLogChange }, AuditLogReply> = {
  name: 'changeAuditLog',
  effect: 'changes',
  limits,
  shell: ({ change, ...at }) => script(at, change),
  read: parseAnswer,
};

/** Holds the flock of the scripts that execute a plan, so it never writes into a folder that is being removed. */
function script({ place, nodeId, known }: AuditLogLocation, change: AuditLogChange | null): string {
  return `set -eu
umask 077
LC_ALL=C; export LC_ALL
exec 9<${place.name === 'home' ? '"$HOME"' : '/'}
flock ${change ? '' : '-s '}-w 10 9
log=${shellQuote(auditLogPathOf(place.node(nodeId)))}
[ -f ${shellQuote(place.node(nodeId).config)} ] || { echo absent; exit 0; }
[ ! -L "$log" ] && { [ -f "$log" ] || [ ! -e "$log" ]; } || { echo "$log is not a plain file" >&2; exit 1; }
first() { [ ! -f "$log" ] || head -c "$1" "$log"; }
measure() { bytes=$(first ${MAX_AUDIT_LOG_BYTES} | wc -c); sum=$(first ${MAX_AUDIT_LOG_BYTES} | sha256sum); sum=\${sum%% *}; }
say() { printf '%s\\t%s\\t%s\\t' "$1" "$bytes" "$sum"; }
measure
if [ "$sum" = ${known.sha256} ]; then
  ${change ? `${writeLines(change)}\n  measure; say written` : 'say added'}
elif [ "$(first ${known.bytes} | sha256sum)" = '${known.sha256}  -' ]; then
  say added; first ${MAX_AUDIT_LOG_BYTES} | tail -c +${known.bytes + 1} | base64 -w 0
else
  say other; first ${MAX_AUDIT_LOG_BYTES} | base64 -w 0
fi
echo
`;
}

/** Appends are not synced: entries lost in a power failure remain on other hosts and are sent again. */
function writeLines({ kind, text }: AuditLogChange): string {
  const print = `printf %s ${shellQuote(Buffer.from(text).toString('base64'))} | base64 -d`;
  if (kind === 'append') return `${print} >> "$log"`;
  return `new=$log.synod-new; trap 'rm -f -- "$new"' EXIT; rm -f -- "$new"
  ${print} > "$new"; sync "$new"; mv -f -- "$new" "$log"`;
}

function parseAnswer(stdout: string): AuditLogReply {
  // A login shell may print before the script does.
  const [kind, bytes, sha256, text = ''] = (stdout.trimEnd().split('\n').at(-1) ?? '').split('\t');
  if (kind === 'absent') return null;
  return {
    kind: z.enum(['written', 'added', 'other']).parse(kind),
    state: auditLogStateSchema.parse({ bytes: Number(bytes), sha256 }),
    text: Buffer.from(text, 'base64').toString('utf8'),
  };
}
