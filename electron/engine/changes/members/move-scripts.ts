/**
 * Shell scripts for moving a node's data. Paths are absolute. Each script is one run of `/bin/sh` and can be
 * repeated.
 *
 * The old folder is renamed first. From then on, `OLD.moved` has the valid data until it is deleted. If the node is
 * started meanwhile, it finds no data and refuses to run. It only leaves a lock file in `OLD`.
 * So if `OLD` has a superblock, an `OLD.moved` next to it is left from an earlier move and lacks the latest votes.
 * Once the node's configuration names the new folder, that one has the latest votes, whatever any record says.
 */

import { type InstallMode, SYSTEM_USER } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { NODE_USER_SHELL_FUNCTIONS } from '../../../../cluster-node/shared/contract/host/node-user.ts';
import { asNodeUser } from '../../hosts/port/as-node-user.ts';
import { ignoreScriptOutput, type ReadOnlyShellScript, type HostShellScript } from '../../hosts/port/script.ts';
import { diskShellFunction } from '../../hosts/registry/disk.ts';
import { shellQuote } from '../../hosts/ssh/basics/shell-command.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { configuredDataDirScript } from '../install/host/configured-data-dir.ts';
import { lockFenceScript, type LockFence } from '../install/host/lock-fence.ts';
import { parentPathOf } from '../install/plan/observed-host.ts';

/** Additional exit codes of the scripts. */
export const NO_SPACE_EXIT_CODE = 81;
export const TARGET_EXISTS_EXIT_CODE = 82;

export interface DataMoveFolders {
  readonly place: InstallMode;
  readonly old: string;
  readonly new: string;
  /** The node's configuration file. */
  readonly config: string;
  /** The new folder may contain files of an earlier attempt. */
  readonly isBegun: boolean;
}

/** `isChosen`: the operator chose the folder that is being deleted, so its empty parents are deleted too. */
export type DataMoveAction =
  { readonly kind: 'copy' } | { readonly kind: 'undo' | 'delete'; readonly isChosen: boolean };

/** A long timeout: syncing the copy uses no CPU and so looks like a hang, and a timeout would leave the node down. */
export const DATA_COPY_LIMITS = { patienceMs: 6 * 3_600_000 };
const lastLine = (stdout: string) => stdout.trim().split('\n').at(-1) ?? '';

/** Takes the path of the node's configuration. Returns "" if it has none. */
/** Returns the sizes, as text. */
export const checkFreeSpace: ReadOnlyShellScript<DataMoveFolders, string> = {
  name: 'checkRoom',
  effect: 'reads',
  shell: freeSpaceScript,
  read: lastLine,
};

/** Returns what was done, as text. A copy needs `DATA_COPY_LIMITS`. */
export const moveDataFolder: HostShellScript<
  { folders: DataMoveFolders; action: DataMoveAction; fence: LockFence },
  string
> = {
  name: 'moveFolder',
  effect: 'changes',
  shell: ({ folders, action, fence }) => `${lockFenceScript(fence)}\n${scriptOf(action, folders)}`,
  read: lastLine,
};

export const removeEmptyFolders: HostShellScript<readonly string[]> = {
  name: 'removeEmptyFolders',
  effect: 'changes',
  limits: { patienceMs: progressTimeoutsMs.doubtfulDisk },
  shell: (paths) => `rmdir -- ${paths.map(shellQuote).join(' ')} 2>/dev/null || true\n`,
  read: ignoreScriptOutput,
};

function scriptOf(action: DataMoveAction, folders: DataMoveFolders): string {
  if (action.kind === 'copy') return copyDataFolderScript(folders);
  return action.kind === 'undo' ? undoDataMoveScript(folders, action) : deleteOldDataFolderScript(folders, action);
}

function head({ old, new: wanted, config }: Omit<DataMoveFolders, 'isBegun'>): string {
  return `set -eu
umask 077
old=${shellQuote(old)}
new=${shellQuote(wanted)}
configured() {
${configuredDataDirScript(config)}}
used=$(configured)
[ "$used" != "$new" ] || { echo "the node already uses $new" >&2; exit ${TARGET_EXISTS_EXIT_CODE}; }
truth=$old
[ ! -d "$old.moved" ] || truth=$old.moved
if [ -d "$old.moved" ] && [ -e "$old/superblock" ]; then
  echo "$old.moved is an outdated copy from an earlier move; delete it" >&2; exit ${TARGET_EXISTS_EXIT_CODE}
fi
case "$new/" in "$old"/*) echo "$new is inside of $old" >&2; exit ${TARGET_EXISTS_EXIT_CODE} ;; esac
[ -d "$truth" ] && [ ! -L "$truth" ] || { echo "there is no directory $old" >&2; exit 1; }
`;
}

/** Changes nothing. */
export function freeSpaceScript(folders: DataMoveFolders): string {
  return `${head(folders)}
if ${folders.isBegun ? 'false' : '[ -e "$new" ] && { [ ! -d "$new" ] || [ -n "$(ls -A "$new")" ]; }'}; then
  echo "$new already exists" >&2; exit ${TARGET_EXISTS_EXIT_CODE}
fi
over=$(dirname "$new")
while [ ! -d "$over" ]; do over=$(dirname "$over"); done
need=$(du -sk "$truth" | cut -f 1)
${diskShellFunction}
free=$(disk new "$over" | cut -f 3)
# Two segments more than now may be prepared while the log goes on.
room=$((need + need / 10 + 32768))
if [ "$free" -lt $room ]; then
  echo "$((free / 1024)) MiB are free for $new, but $(((room + 1023) / 1024)) MiB are needed: $((need / 1024)) MiB for the data, the rest for the log to grow" >&2
  exit ${NO_SPACE_EXIT_CODE}
fi
echo "$((need / 1024)) MiB, $((free / 1024)) MiB free"
`;
}

const LEFTOVERS = `leftovers() { [ -L "$old" ] || rm -f -- "$old/lock" "$old/lock-owner"; rmdir -- "$old" 2>/dev/null || true; }`;

/**
 * Syncs only the named folders, because a plain `sync` waits for every disk of the host, even an unrelated one that
 * hangs. The plain one is the fallback for a parent folder that the login may not read.
 */
const FLUSH = `flush() { sync -- "$@" 2>/dev/null || sync; }
flush_parents() { at=$1; while [ "$at" != "$(dirname "$at")" ]; do at=$(dirname "$at"); flush "$at"; done; }`;

/** Runs `lines` as the node's user. Only the disks of `used` need to work. */
function inFolders(folders: Omit<DataMoveFolders, 'isBegun'>, used: readonly ('old' | 'new')[], lines: string): string {
  const variables = used.map((name) => `${name}=${shellQuote(folders[name])}`);
  const parents = used.map((name) => parentPathOf(folders[name]));
  return asNodeUser(folders.place, parents, [...variables, LEFTOVERS, FLUSH, lines].join('\n'));
}

/** The node must be stopped. After a failure, restores the old folder. */
export function copyDataFolderScript(folders: DataMoveFolders): string {
  return `${head(folders)}
${FLUSH}
${makeParents(folders)}
${inFolders(folders, ['old', 'new'], copyLines(folders))}
flush_parents "$new"
echo "$(find "$new" -type f | wc -l) files, verified with SHA-256"
`;
}

function makeParents({ place, new: wanted }: DataMoveFolders): string {
  const [own, shared] = [shellQuote(parentPathOf(wanted)), shellQuote(parentPathOf(parentPathOf(wanted)))];
  if (place === 'home') return `(umask 022; mkdir -p -- ${shared})\nmkdir -p -m 0711 -- ${own}`;
  return `${NODE_USER_SHELL_FUNCTIONS}
make_folder ${shared} root:root 0755
make_folder ${own} ${SYSTEM_USER}:${SYSTEM_USER} 0700`;
}

function copyLines(folders: DataMoveFolders): string {
  return `part="$new.part"
${folders.isBegun ? 'rm -rf -- "$new"' : '[ ! -d "$new" ] || rmdir -- "$new" 2>/dev/null || true'}
[ ! -e "$new" ] || { echo "$new already exists" >&2; exit ${TARGET_EXISTS_EXIT_CODE}; }
back() {
  rm -rf -- "$part"
  [ ! -d "$old" ] || leftovers
  [ -e "$old" ] || [ ! -d "$old.moved" ] || mv -T -- "$old.moved" "$old"
}
trap '[ $? -eq 0 ] || back' EXIT
[ -d "$old.moved" ] || mv -T -- "$old" "$old.moved"
flush "$(dirname "$old")"
rm -rf -- "$part"
# Whole blocks, so that the log goes on being written in place.
cp -a --sparse=never --reflink=never -- "$old.moved" "$part"
sums() { (cd "$1" && find . -type f -exec sha256sum {} + | LC_ALL=C sort -k 2); }
if [ "$(sums "$old.moved")" != "$(sums "$part")" ]; then echo 'the copy differs from the original' >&2; exit 1; fi
# The comparison has read from memory, so only this reports a write that the disk has lost.
find "$part" \\( -type f -o -type d \\) -exec sync -- {} +
mv -T -- "$part" "$new"`;
}

/** Abandons a move with an incomplete copy: renames the old folder back, and deletes the copy if possible. */
export function undoDataMoveScript(
  folders: Omit<DataMoveFolders, 'isBegun'>,
  { isChosen }: { isChosen: boolean },
): string {
  const putBack = `[ ! -d "$old" ] || leftovers
mv -T -- "$old.moved" "$old"
flush "$(dirname "$old")"`;
  return `${head(folders)}
if [ "$truth" != "$old" ]; then
  ${inFolders(folders, ['old'], putBack)}
fi
[ ! -e "$old/superblock" ] || ${inFolders(folders, ['new'], 'rm -rf -- "$new.part" "$new"')} 2>/dev/null || true
${isChosen ? tidyAbove('new') : ''}
echo "the data is in $old"
`;
}

function tidyAbove(folder: 'old' | 'new'): string {
  return `node=$(dirname "$${folder}"); rmdir -- "$node" 2>/dev/null && rmdir -- "$(dirname "$node")" 2>/dev/null || true`;
}

/** `isChosen`: also deletes parent folders that were created for the old data, if they are empty. */
export function deleteOldDataFolderScript(folders: DataMoveFolders, { isChosen }: { isChosen: boolean }): string {
  const remove = `rm -rf -- "$old.moved"
[ ! -d "$old" ] || leftovers
[ ! -d "$(dirname "$old")" ] || flush "$(dirname "$old")"`;
  return `set -eu
old=${shellQuote(folders.old)}
${inFolders(folders, ['old'], remove)}
${isChosen ? tidyAbove('old') : ''}
echo "$old.moved was deleted"
`;
}
