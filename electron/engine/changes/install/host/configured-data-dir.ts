/** Reads from a node's configuration file where its data is. */
import type { ReadOnlyShellScript } from '../../../hosts/port/script.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';

export const configuredDataDir: ReadOnlyShellScript<string, string> = {
  name: 'configuredDataDir',
  effect: 'reads',
  shell: configuredDataDirScript,
  read: (stdout) => stdout.trim(),
};

/** Prints the data folder that the node is configured for, or nothing if it has no configuration. Changes nothing. */
export function configuredDataDirScript(config: string): string {
  return `config=${shellQuote(config)}
named=
[ ! -e "$config" ] || named=$(sed -n 's/.*"dataDir" *: *"\\([^"]*\\)".*/\\1/p' "$config") || exit 1
case $named in /* | '') echo "$named" ;; *) echo "$(dirname "$config")/$named" ;; esac
`;
}
