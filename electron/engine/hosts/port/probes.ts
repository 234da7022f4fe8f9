/** Small read-only scripts that query a host. */
import { sh } from '../ssh/basics/shell-command.ts';
import { ignoreScriptOutput, type ReadOnlyShellScript } from './script.ts';

/** Shows that the host answers now. An open connection does not: it may be to a host that has just vanished. */
export const pingHostScript: ReadOnlyShellScript<null, void> = {
  name: 'answer',
  effect: 'reads',
  shell: () => ({ command: sh`true` }),
  read: ignoreScriptOutput,
};

export const hasFolderScript: ReadOnlyShellScript<string, boolean> = {
  name: 'hasFolder',
  effect: 'reads',
  shell: (path) => ({ command: sh`[ ! -d ${path} ] || echo there` }),
  read: (stdout) => stdout.includes('there'),
};
