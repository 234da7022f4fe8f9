/** Finds out from the stderr of OpenSSH's client why it failed. Pure. */
import { FORBIDDEN_KEY_TYPE_ADVICE } from '../basics/key-types.ts';
import { SshError, type SshErrorDetails } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { SSH_REJECTED_FAILURE, WRONG_PASSWORD_ADVICE } from '../ssh2/connect.ts';

type Reason = Pick<SshErrorDetails, 'kind' | 'problem' | 'nextStep'>;

const REACH = 'Check the address and that the host is up and on the network; then try again.';

/** Warnings after which ssh continues. */
const WARNING = /^.+ line \d+: (?:Unsupported option|Unable to expand user config file) /;

const LOGIN_REFUSAL = /^(?:\S+@\S+: )?Permission denied \((.*)\)/;

export function isLoginRefusal(line: string): boolean {
  return LOGIN_REFUSAL.test(line);
}

/**
 * The configuration error that made ssh exit, or null if it exited for another reason. The error is the last line,
 * except for "UNKNOWN port" messages about a ProxyCommand exiting.
 */
function configurationFault(lines: readonly string[]): string | null {
  const isFault = (line: string): boolean => /^.+ line \d+: |^Bad owner or permissions on /.test(line);
  const last = lines.findLast((line) => !/UNKNOWN port 65535/.test(line)) ?? '';
  if (/: terminating, \d+ bad configuration options/.test(last)) return lines.find(isFault) ?? last;
  return isFault(last) ? last : null;
}

/** The first line that matches a rule decides, because the failure of a ProxyCommand's ssh comes before its consequences. */
const RULES: readonly [RegExp, (match: RegExpExecArray) => Reason][] = [
  [
    /^ssh: Could not resolve hostname (.*)/,
    ([, said]) => ({ kind: 'unreachable', problem: `no such host name: ${said}`, nextStep: REACH }),
  ],
  [
    /^ssh: connect to host \S+ port \d+: Connection refused/,
    () => ({
      kind: 'refused',
      problem: 'connection refused',
      nextStep: 'Check the port, and that the SSH server is running on the host.',
    }),
  ],
  [
    /^ssh: connect to host \S+ port \d+: (.*)/,
    ([, said]) => ({
      kind: /timed out/.test(said ?? '') ? 'timeout' : 'unreachable',
      problem: `not reachable: ${said}`,
      nextStep: REACH,
    }),
  ],
  [
    /^Connection (?:timed out during banner exchange|to \S+ port \d+ timed out)/,
    () => ({
      kind: 'timeout',
      problem: 'accepted the connection but did not finish the SSH handshake in time',
      nextStep: 'The host may be frozen or overloaded. Check its console, or try again.',
    }),
  ],
  [
    /^channel \d+: open failed: (?:administratively prohibited|connect failed).*/,
    ([line]) => ({
      kind: 'unreachable',
      problem: `the jump host cannot connect to it: ${line}`,
      nextStep:
        'Check the address, and that the jump host may connect there (AllowTcpForwarding, PermitOpen in its sshd_config).',
    }),
  ],
  [
    LOGIN_REFUSAL,
    ([, methods]) => ({
      kind: 'authFailed',
      problem: `the host refused the login; it accepts ${methods}`,
      nextStep: `Check the user name, and that the host accepts the key or certificate ('ssh -v' shows which keys are offered). ${FORBIDDEN_KEY_TYPE_ADVICE}`,
    }),
  ],
  [
    /^(Unable to negotiate with .*|Bad packet length.*|kex_exchange_identification: (?!.*(?:[Cc]losed|reset)).*)/,
    ([line]) => ({
      kind: 'protocol',
      problem: `the SSH handshake failed: ${line}`,
      nextStep:
        'Check that an SSH server listens on this port and that it shares algorithms with this ssh (ssh -v shows them).',
    }),
  ],
  [/^kex_exchange_identification: /, () => SSH_REJECTED_FAILURE],
  [
    /^unix_listener: .*|^ControlPath too long.*|^ControlSocket .*/,
    ([line]) => ({
      kind: 'localFile',
      problem: `ssh cannot create its control socket on this computer: ${line}`,
      nextStep: 'Set $XDG_RUNTIME_DIR or $TMPDIR to a writable directory with a short path.',
    }),
  ],
];

export function openSshClientError(target: SshTarget, stderr: string): SshError {
  const lines = stderr.split(/\r?\n/).filter((line) => line.trim() !== '' && !WARNING.test(line));
  const fault = configurationFault(lines);
  if (fault !== null) {
    const problem = `ssh rejects its configuration: ${fault}`;
    const nextStep = 'Correct the SSH configuration (ssh -G shows what ssh reads) and check the host again.';
    return errorOf(target, { kind: 'badConfiguration', problem, nextStep }, stderr);
  }
  for (const line of lines)
    for (const [pattern, reason] of RULES) {
      const match = pattern.exec(line);
      if (match !== null) return errorOf(target, reason(match), stderr);
    }
  const last = lines.at(-1) ?? 'no output';
  const nextStep = `Try to connect manually: ssh -v ${target.openSsh?.alias ?? target.address}.`;
  return errorOf(
    target,
    { kind: 'protocol', problem: `ssh exited before it had logged in: ${last}`, nextStep },
    stderr,
  );
}

function errorOf(target: SshTarget, reason: Reason, stderr: string): SshError {
  const isRefused = reason.kind === 'authFailed';
  return new SshError({
    ...reason,
    ...(isRefused && { remedies: [{ kind: 'changeUser', host: target.name }] }),
    ...(isRefused && target.openSsh?.auth.kind === 'password' && { nextStep: WRONG_PASSWORD_ADVICE }),
    host: hostLabel(target),
    cause: new Error(stderr.trim()),
  });
}
