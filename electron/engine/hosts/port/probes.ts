/** Small read-only scripts that query a host. */
import { diskShellFunction, type FileSystemInfo, parseFileSystemInfo } from '../registry/disk.ts';
import { sh, shellQuote } from '../ssh/basics/shell-command.ts';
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

export const hasFileScript: ReadOnlyShellScript<string, boolean> = {
  ...hasFolderScript,
  name: 'hasFile',
  shell: (path) => ({ command: sh`[ ! -f ${path} ] || echo there` }),
};

/** The file system of the first of these folders that exists. */
export const fileSystemScript: ReadOnlyShellScript<readonly string[], FileSystemInfo | null> = {
  name: 'fileSystem',
  effect: 'reads',
  shell: (folders) => `LC_ALL=C; export LC_ALL
${diskShellFunction}
for at in ${folders.map(shellQuote).join(' ')}; do [ ! -e "$at" ] || { disk found "$at"; break; }; done
`,
  read: (stdout) => parseFileSystemInfo(stdout, 'found'),
};
