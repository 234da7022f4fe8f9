/**
 * Tests whether the disks that a replacement needs take a write. Each test runs in the background, because a process
 * that waits for a hanging disk cannot be ended. It deletes its empty file as soon as the disk answers.
 */
import type { Script } from '../../hosts/port/script.ts';
import { shellQuote } from '../../hosts/ssh/basics/shell-command.ts';

export interface ProbeRequest {
  /** Folders on the disks of the old and the new node. Missing ones are not tested. */
  readonly folders: { readonly old: string; readonly new: string };
  readonly oldDataDir: string;
  readonly withinSeconds: number;
}

export interface Probed {
  /** The disk that did not answer in time. null: both did. */
  readonly hanging: 'old' | 'new' | null;
  readonly isNewWritable: boolean;
  /** Size of the old data, if they are on the new node's file system. */
  readonly freedBytes: number;
}

export const probeDisks: Script<ProbeRequest, Probed> = {
  name: 'probeDisks',
  effect: 'changes',
  shell: probeScript,
  read: parseProbed,
};

/** Returns a script for `sh -s`. */
export function probeScript({ folders, oldDataDir, withinSeconds }: ProbeRequest): string {
  const [old, next, data] = [folders.old, folders.new, oldDataDir].map(shellQuote);
  return `write() {
  [ -d "$1" ] || exit 0
  file=$(mktemp "$1/.synod-check-XXXXXXXX") || exit 1
  sync "$file"; code=$?
  rm -f -- "$file"; exit $code
}
probe() { # name, folder
  (exec </dev/null >/dev/null 2>&1; write "$2") & # without exec, the shell would keep the connection open
  tenths=0
  while kill -0 $! 2>/dev/null; do
    [ $tenths -lt ${Math.ceil(withinSeconds * 10)} ] || { printf 'hangs\\t%s\\n' "$1"; exit 0; }
    sleep 0.1; tenths=$((tenths + 1))
  done
  wait $! || printf 'fails\\t%s\\n' "$1"
}
probe old ${old}
probe new ${next}
if [ -d ${data} ] && [ "$(stat -c %d ${data})" = "$(stat -c %d ${next} 2>/dev/null)" ]; then
  printf 'frees\\t%s\\n' "$(du -sk ${data} 2>/dev/null | cut -f 1)"
fi
`;
}

export function parseProbed(stdout: string): Probed {
  const hanging = (['old', 'new'] as const).find((one) => stdout.includes(`hangs\t${one}\n`)) ?? null;
  const kibibytes = Number(/^frees\t(\d+)$/m.exec(stdout)?.[1] ?? 0);
  return { hanging, isNewWritable: !stdout.includes('fails\tnew\n'), freedBytes: kibibytes * 1024 };
}
