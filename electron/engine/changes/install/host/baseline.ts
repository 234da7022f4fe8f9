/**
 * Records the state of a host before the first change by Synod, and compares it after the last node was removed. It
 * contains everything that Synod and its tools write to: names, owners and modes in /opt, /etc and the state folders,
 * users, groups, Synod's units and firewall rules. For nodes in the home folder: that folder and its systemd settings. Log
 * files, caches and changes by others are not included.
 */
import * as z from 'zod';
import type { HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type HostReader, loginForInstallMode } from '../../../hosts/port/host-port.ts';
import type { ReadOnlyShellScript } from '../../../hosts/port/script.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { migrateHostBaseline } from '../../../migrations/host-baseline.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { ClusterContext } from './context.ts';

const CAPTURES = 'capture';
const captureSchema = z.object({
  takenAtUnixMs: z.number(),
  place: z.string(),
  lines: z.array(z.string()),
  folders: z.array(z.string()).optional(),
});
type StoredHostBaseline = z.infer<typeof captureSchema>;

export interface HostBaseline extends StoredHostBaseline {
  /** Data folders that `lines` contains. */
  readonly folders: string[];
  /** The kinds of lines that were not captured, by their first word. */
  readonly unmeasured: readonly string[];
}

function storedBaseline(store: FleetStore, { hostId, dataFolders }: HostBaselineRequest): HostBaseline | null {
  const stored = store.getDocument(CAPTURES, hostId, captureSchema);
  return stored && migrateHostBaseline(stored, dataFolders);
}

const stat = `-exec stat -c 'file %n %F %a %U:%G' {} +`;
/** Excludes the backup copies and the lock file that the shadow tools (`useradd` and others) leave in /etc. */
const notTheTools = `! -path '/etc/*-' ! -path '/etc/.pwd.lock'`;

function ownPlaces({ place, home }: Pick<HostBaselineRequest, 'place' | 'home'>): string {
  return place.name === 'home'
    ? `find ${shellQuote(home)} -maxdepth 1 ${stat} 2>/dev/null
find ${shellQuote(`${home}/.config`)} -maxdepth 4 ${stat} 2>/dev/null
[ ! -d /run/systemd/system ] || { [ -e "/var/lib/systemd/linger/$(id -un)" ] && echo 'linger on' || echo 'linger off'; }`
    : `find /etc -xdev ${notTheTools} ${stat} 2>/dev/null
find /opt -xdev -maxdepth 3 ${stat} 2>/dev/null
find /var/lib /run /srv /usr/local -xdev -maxdepth 1 ${stat} 2>/dev/null
sed 's/^/user /' /etc/passwd
sed 's/^/group /' /etc/group
systemctl list-unit-files --no-legend --no-pager --plain 'synod*' 2>/dev/null | grep -Ev ' (transient|generated|runtime)( |$)' | sed 's/  */ /g; s/ *$//; s/^/unit /'
nft -s list ruleset 2>/dev/null | sed 's/^/nft /'
iptables-save 2>/dev/null | sed '/^#/d; s/\\[[0-9:]*\\]//; s/^/iptables /'`;
}

function captureScript(finds: readonly string[]): string {
  return `LC_ALL=C; export LC_ALL
{
${finds.join('\n')}
} | sort -u
`;
}

export interface HostBaselineRequest {
  readonly hostId: string;
  readonly place: HostPaths;
  readonly home: string;
  /** Data folders that the operator has chosen. */
  readonly dataFolders: readonly string[];
}

function inFolders(folders: readonly string[]): string[] {
  return folders.map((folder) => `find ${shellQuote(folder)} -maxdepth 2 ${stat} 2>/dev/null`);
}

export interface HostBaselineInput {
  /** null: capture only `folders`, not the rest of the host. */
  readonly whole: Pick<HostBaselineRequest, 'place' | 'home'> | null;
  readonly folders: readonly string[];
}

/** Returns sorted lines, such as `file PATH directory 755 root:root`. */
export const listHostBaseline: ReadOnlyShellScript<HostBaselineInput, string[]> = {
  name: 'capture',
  effect: 'reads',
  limits: { maxOutputBytes: 32 << 20 },
  shell: ({ whole, folders }) => captureScript([...(whole === null ? [] : [ownPlaces(whole)]), ...inFolders(folders)]),
  // A login shell may print other text first.
  read: (stdout) => stdout.split('\n').filter((line) => /^(file|user|group|unit|nft|iptables|linger) /.test(line)),
};

function capture(port: HostReader, request: HostBaselineRequest, input: HostBaselineInput): Promise<string[]> {
  return port.read(listHostBaseline, input, { login: loginForInstallMode({ place: request.place.name }, request) });
}

/** Captures the baseline, or adds missing folders to an existing baseline. `isUntouched`: Synod has changed nothing. */
export async function saveHostBaseline(
  deps: ClusterContext,
  request: HostBaselineRequest & { nowUnixMs: number; isUntouched: boolean },
): Promise<void> {
  const { store, port } = deps;
  const { hostId, place, dataFolders, nowUnixMs: takenAtUnixMs } = request;
  const known = storedBaseline(store, request);
  if (known !== null) return addFolders(deps, { request, known });
  if (!request.isUntouched) return;
  const lines = await capture(port, request, { whole: request, folders: dataFolders });
  const taken: StoredHostBaseline = { takenAtUnixMs, place: place.name, lines, folders: [...dataFolders] };
  store.putDocument(CAPTURES, hostId, taken);
}

async function addFolders(
  { store, port }: ClusterContext,
  { request, known }: { request: HostBaselineRequest; known: HostBaseline },
): Promise<void> {
  const added = request.dataFolders.filter((folder) => !known.folders.includes(folder));
  if (added.length === 0) return;
  const lines = [...new Set([...known.lines, ...(await capture(port, request, { whole: null, folders: added }))])];
  store.putDocument(CAPTURES, request.hostId, { ...known, lines, folders: [...known.folders, ...added] });
}

/**
 * The differences: `+ ` for new entries, `- ` for missing ones. null: there is no capture, because the host was adopted
 * from another console.
 */
export async function compareWithBaseline(
  { store, port }: ClusterContext,
  request: HostBaselineRequest,
): Promise<string[] | null> {
  const before = storedBaseline(store, request);
  if (before === null || before.place !== request.place.name) return null;
  const found = await capture(port, request, { whole: request, folders: before.folders });
  const now = found.filter((line) => !before.unmeasured.some((kind) => line.startsWith(`${kind} `)));
  const [was, is] = [new Set(before.lines), new Set(now)];
  return [
    ...now.filter((line) => !was.has(line)).map((line) => `+ ${line}`),
    ...before.lines.filter((line) => !is.has(line)).map((line) => `- ${line}`),
  ];
}

export function deleteHostBaseline(store: FleetStore, hostId: string): void {
  store.removeDocument(CAPTURES, hostId);
}

/** Folders that existed before Synod, according to the capture. Empty without one. */
export function preexistingFolders(store: FleetStore, hostId: string): ReadonlySet<string> {
  const { lines } = store.getDocument(CAPTURES, hostId, captureSchema) ?? { lines: [] };
  const folders = lines.flatMap((line) => /^file (.+) directory \d+ \S+$/.exec(line)?.[1] ?? []);
  return new Set(folders);
}
