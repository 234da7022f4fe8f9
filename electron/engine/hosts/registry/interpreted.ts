/** Runs a few lines of Python or Perl on a host, whichever it has. */
import { type ShellCommand, ShellFragment, sh } from '../ssh/basics/shell-command.ts';

/** Exit code if the host has neither Python nor Perl. */
export const NO_INTERPRETER_EXIT_CODE = 90;

/** The returned command always ends in `exec` or `exit`, so nothing after it runs in the same shell. */
export function pythonOrPerlCommand(programs: { python: string; perl: string }, args: readonly string[]): ShellCommand {
  const python = new ShellFragment(sh`-c ${programs.python} ${args}`);
  const perl = new ShellFragment(sh`-e ${programs.perl} ${args}`);
  return sh`for python in python3 /usr/libexec/platform-python; do
command -v $python >/dev/null 2>&1 && $python -c 'import sys' >/dev/null 2>&1 && exec $python ${python}
done
command -v perl >/dev/null 2>&1 && exec perl ${perl}
exit ${NO_INTERPRETER_EXIT_CODE}`;
}
