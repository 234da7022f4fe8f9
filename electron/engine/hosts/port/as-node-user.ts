/** Runs parts of root's scripts, and uploads, as the node's user. cluster-node/shared/contract/host/node-user.ts says why. */
import type { InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  AS_NODE_USER_SHELL_FUNCTION,
  NODE_USER_SHELL_FUNCTIONS,
} from '../../../../cluster-node/shared/contract/host/node-user.ts';
import { sh, shellQuote } from '../ssh/basics/shell-command.ts';
import type { CommandExecutor } from '../ssh/elevation.ts';

/**
 * Returns one shell command that runs `lines` as the node's user; in `home` mode, that is the SSH user. The lines
 * cannot use variables or functions of the script around them, and appear in the process list. `folders`: the node's
 * folders that they work in, each a state folder or the parent of a data folder.
 */
export function asNodeUser(place: InstallMode, folders: readonly string[], lines: string): string {
  const script = `set -eu\numask 077\n${lines}\n`;
  if (place === 'home') return `(${script})`;
  // The node's user must not get root's standard input.
  return `(${NODE_USER_SHELL_FUNCTIONS}
cd /
for folder in ${[...new Set(folders)].map(shellQuote).join(' ')}; do open_to_node "$folder" || exit 1; done
as_node /bin/sh -c ${shellQuote(script)}) </dev/null`;
}

/** Runs all commands of root's executor as the node's user. */
export function nodeUserExecutor(root: CommandExecutor): CommandExecutor {
  const script = `${AS_NODE_USER_SHELL_FUNCTION}\ncd / && as_node /bin/sh -c "$1"`;
  return { label: root.label, exec: (command, options) => root.exec(sh`/bin/sh -c ${script} sh ${command}`, options) };
}
