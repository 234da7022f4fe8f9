/** Runs one command of a login's script as root. */
import { type ShellCommand, shellQuote } from '../ssh/basics/shell-command.ts';
import { elevatedCommand, type PrivilegeElevation } from '../ssh/elevation.ts';

/** Missing: sudo is tried without a password. */
export type SudoLogin = PrivilegeElevation | undefined;

/** The password goes through the shell's own `printf`, so no process has it as an argument. */
export function withSudo(command: ShellCommand, login: SudoLogin): string {
  const root = elevatedCommand(command, login ?? { kind: 'sudo', password: null, needsTerminal: false });
  return `printf %s ${shellQuote(root.prelude)} | (${root.command})`;
}
