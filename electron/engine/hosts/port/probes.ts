/** Small read-only scripts that query a host. */
import { sh } from '../ssh/basics/shell-command.ts';
import { noOutput, type ReadingScript } from './script.ts';

/** Shows that the host answers now. An open connection does not: it may be to a host that has just vanished. */
export const pingHost: ReadingScript<null, void> = {
  name: 'answer',
  effect: 'reads',
  shell: () => ({ command: sh`true` }),
  read: noOutput,
};

export const hasFolder: ReadingScript<string, boolean> = {
  name: 'hasFolder',
  effect: 'reads',
  shell: (path) => ({ command: sh`[ ! -d ${path} ] || echo there` }),
  read: (stdout) => stdout.includes('there'),
};
