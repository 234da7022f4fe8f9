/** The kernel tells the state of LVM mirrors, multipath and ZFS only to their own programs, and mostly only to root. */

/** In a node's environment: the socket at which root's systemd runs `STORAGE_TOOLS_SCRIPT`. */
export const STORAGE_SOCKET_VARIABLE = 'SYNOD_STORAGE';
export const STORAGE_TOOL_END_MARKER = 'synod-end';

const commands = {
  dmsetup: 'timeout -s KILL 60 dmsetup status --noflush',
  zpool: 'timeout -s KILL 60 zpool status -PLp',
  // Select file systems by mount point, because findmnt reports no UUID once the mounted device is gone.
  btrfs: `findmnt -lnt btrfs -o MAJ:MIN,TARGET | sort -ubk1,1 | while read -r _ at; do for question in 'filesystem show' 'device stats' 'replace status -1'; do timeout -s KILL 60 btrfs $question "$at"; done; done`,
};
export type StorageTool = keyof typeof commands;

const cases = Object.entries(commands).map(([tool, command]) => `${tool}) ${command};;`);

/**
 * For each input line that names a tool, prints that tool's output. The script changes nothing, and passes no input to
 * a command. The tools write to a pipe, because SELinux may deny them access to systemd's socket.
 */
export const STORAGE_TOOLS_SCRIPT = [
  'export LC_ALL=C PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"',
  `while read -r tool; do case $tool in ${cases.join(' ')} esac </dev/null 2>/dev/null | cat; echo ${STORAGE_TOOL_END_MARKER}; done`,
].join('; ');
