/**
 * Runs single commands on a host as root. The login is root, or uses sudo. The password goes through standard input,
 * never through arguments. If sudoers requires a terminal (requiretty), sudo gets one from util-linux's `script`, and
 * the command keeps its normal streams.
 */
import { randomBytes } from 'node:crypto';
import { PassThrough, Readable } from 'node:stream';
import { OWN_SUDO_PREFIX } from './basics/own-marks.ts';
import { withShellUnlessScript, type ShellCommand, ShellFragment, sh } from './basics/shell-command.ts';
import type { ExecOptions, ExecResult } from './command-run.ts';
import type { HostConnection } from './connection.ts';
import { runRemoteScript } from './run-script.ts';

/** Runs commands on a host, as the login or as root. */
export type CommandExecutor = Pick<HostConnection, 'label' | 'exec'>;

export type PrivilegeElevation =
  | { readonly kind: 'root' }
  /** `password`: null if sudo needs none. */
  | { readonly kind: 'sudo'; readonly password: string | null; readonly needsTerminal: boolean };

/** The login's rights on the host. */
export type LoginRights =
  | { readonly kind: 'root' }
  | { readonly kind: 'sudo' | 'password'; readonly needsTerminal: boolean }
  /** `said`: sudo's message, or that there is no sudo. */
  | { readonly kind: 'none'; readonly said: string };

const rightsScript = `LC_ALL=C; export LC_ALL
[ "$(id -u)" != 0 ] || { echo root; exit; }
command -v sudo >/dev/null 2>&1 || { echo 'none there is no sudo'; exit; }
judge() { # terminal or plain, what sudo said
  case "$2" in
    # sudo; sudo-rs, and sudo from 1.9.15 on
    *'password is required'*|*'a password'*|*'authentication is required'*) echo "password $1" ;;
    *) echo "none $(printf %s "$2" | tr '\\n' ' ')" ;;
  esac
}
said=$(sudo -n true 2>&1 </dev/null) && { echo 'sudo plain'; exit; }
case "$said" in
  *tty*|*terminal*)
    command -v script >/dev/null 2>&1 || { echo "none $said"; exit; }
    said=$(script -qec 'sudo -n true' /dev/null 2>&1 </dev/null | tr -d '\\r')
    if script -qec 'sudo -n true' /dev/null >/dev/null 2>&1 </dev/null; then echo 'sudo terminal'; else judge terminal "$said"; fi ;;
  *) judge plain "$said" ;;
esac
`;

/** Asks the host and changes nothing. Throws SshError. */
export async function findLoginRights(connection: CommandExecutor): Promise<LoginRights> {
  const stdout = await runRemoteScript(connection, { name: 'rights', effect: 'reads', shell: rightsScript });
  const [kind = '', ...rest] = (stdout.trim().split('\n').at(-1) ?? '').split(' ');
  if (kind === 'root') return { kind };
  if (kind === 'sudo' || kind === 'password') return { kind, needsTerminal: rest[0] === 'terminal' };
  return { kind: 'none', said: rest.join(' ').trim() || 'no output' };
}

/** sudo's answer to a password: accepted, wrong, or this login may not become root with any password. */
export type SudoAnswer = 'taken' | 'wrong' | { readonly refusal: string };

/** Tries the password only once, because failures may lock the login. Throws SshError. */
export async function trySudoPassword(
  connection: CommandExecutor,
  elevation: Extract<PrivilegeElevation, { kind: 'sudo' }>,
): Promise<SudoAnswer> {
  const command = sh`LC_ALL=C; export LC_ALL; ${fragment(sudoCommand(sh`true`, elevation))}`;
  const options = { stdin: `${elevation.password}\n`, expectedExitCodes: [0, 1] };
  const { exitCode, stderr } = await connection.exec(command, options);
  if (exitCode === 0) return 'taken';
  // sudo reports that a login is not in sudoers only after it has accepted the password.
  const refusal = stderr
    .split('\n')
    .find((line) => /not in the sudoers|not allowed to|may not run|afraid I can't do that/.test(line));
  return refusal === undefined ? 'wrong' : { refusal: refusal.trim().replace(/\.$/, '') };
}

/** sudo-rs 0.2.5 reads up to 8 KiB for the password, and drops everything after that line. This fills the rest. */
const FILLER = '#'.repeat(8192);

/**
 * Builds the command for root. Write `prelude` to its standard input before anything else. If sudo does not ask for
 * the password this time, the command reads and drops the prelude.
 */
export function elevatedCommand(
  command: ShellCommand,
  elevation: PrivilegeElevation,
): { command: ShellCommand; prelude: string } {
  if (elevation.kind === 'root') return { command, prelude: '' };
  if (elevation.password === null) return { command: sudoCommand(command, elevation), prelude: '' };
  const mark = `synod-${randomBytes(6).toString('hex')}`;
  const inner = sh`while IFS= read -r line && [ "$line" != ${mark} ]; do :; done; ${fragment(command)}`;
  return { command: sudoCommand(inner, elevation), prelude: `${elevation.password}\n${FILLER}\n${mark}\n` };
}

function sudoCommand(
  command: ShellCommand,
  { password, needsTerminal }: Extract<PrivilegeElevation, { kind: 'sudo' }>,
): ShellCommand {
  const inner = fragment(sh`${OWN_SUDO_PREFIX} ${fragment(withShellUnlessScript(command))}`);
  // -k ignores a recently entered password, so that sudo always reads the password that is sent.
  const whole = password === null ? sh`sudo -n -- ${inner}` : sh`sudo -k -S -p '' -- ${inner}`;
  if (!needsTerminal) return whole;
  return sh`exec 3<&0 4>&1 5>&2; exec script -qec ${`${whole} <&3 >&4 2>&5`} /dev/null </dev/null >/dev/null`;
}

function fragment(command: ShellCommand): ShellFragment {
  return new ShellFragment(command);
}

/** Runs the connection's commands as root. */
export function elevatedExecutor(connection: CommandExecutor, elevation: PrivilegeElevation): CommandExecutor {
  if (elevation.kind === 'root') return connection;
  return {
    label: connection.label,
    exec: async (command: ShellCommand, options?: ExecOptions): Promise<ExecResult> => {
      const as = elevatedCommand(command, elevation);
      const onArrived = (bytes: number) => options?.onArrived?.(Math.max(0, bytes - Buffer.byteLength(as.prelude)));
      return connection.exec(as.command, { ...options, onArrived, stdin: withPrelude(as.prelude, options?.stdin) });
    },
  };
}

function withPrelude(prelude: string, stdin: ExecOptions['stdin']): ExecOptions['stdin'] {
  if (prelude === '') return stdin;
  if (stdin === undefined || typeof stdin === 'string') return prelude + (stdin ?? '');
  if (!(stdin instanceof Readable)) return Buffer.concat([Buffer.from(prelude), stdin]);
  const both = new PassThrough();
  both.write(prelude);
  stdin.on('error', (error) => both.destroy(error));
  both.on('close', () => stdin.destroy());
  return stdin.pipe(both);
}
