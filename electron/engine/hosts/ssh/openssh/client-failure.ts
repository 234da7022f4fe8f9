/** Finds out from the stderr of OpenSSH's client why it failed. Pure. */
import { FORBIDDEN_KEY_TYPE_ADVICE } from '../basics/key-types.ts';
import { SshError, type SshErrorDetails } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { SSH_REJECTED_FAILURE, WRONG_PASSWORD_ADVICE } from '../ssh2/connect.ts';
import { jumpChainOf } from './client-config.ts';

type Reason = Pick<SshErrorDetails, 'kind' | 'problem' | 'nextStep' | 'isAtHop'>;

const REACH = 'Check the address and that the host is up and on the network; then try again.';

/** Warnings after which ssh continues. */
const WARNING = /^.+ line \d+: (?:Unsupported option|Unable to expand user config file) /;

/**
 * The configuration error that made ssh exit, or null if it exited for another reason. The error is the last line,
 * except for "UNKNOWN port" messages about a jump host's client exiting.
 */
function configurationFault(lines: readonly string[]): string | null {
  const isFault = (line: string): boolean => /^.+ line \d+: |^Bad owner or permissions on /.test(line);
  const last = lines.findLast((line) => !/UNKNOWN port 65535/.test(line)) ?? '';
  if (/: terminating, \d+ bad configuration options/.test(last)) return lines.find(isFault) ?? last;
  return isFault(last) ? last : null;
}

/** The first line that matches a rule decides, because a jump host's failure comes before its consequences. */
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
      isAtHop: true,
      nextStep:
        'Check the address, and that the jump host may connect there (AllowTcpForwarding, PermitOpen in its sshd_config).',
    }),
  ],
  [
    /^(?:\S+@\S+: )?Permission denied \((.*)\)/,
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
    return errorOf(target, { kind: 'badConfiguration', problem, nextStep }, { line: fault, stderr });
  }
  for (const line of lines)
    for (const [pattern, reason] of RULES) {
      const match = pattern.exec(line);
      if (match !== null) return errorOf(target, reason(match), { line, stderr });
    }
  const last = lines.at(-1) ?? 'no output';
  const nextStep = `Try to connect manually: ssh -v ${target.openSsh?.alias ?? target.address}.`;
  return errorOf(
    target,
    { kind: 'protocol', problem: `ssh exited before it had logged in: ${last}`, nextStep },
    { line: last, stderr },
  );
}

function errorOf(target: SshTarget, reason: Reason, said: { line: string; stderr: string }): SshError {
  const hop = failedHop(target, said);
  const atHop = hop && { problem: `jump host ${hostLabel(hop)}: ${reason.problem}`, isAtHop: true };
  const hadPassword = hop === null && reason.kind === 'authFailed' && target.openSsh?.auth.kind === 'password';
  const nextStep = hadPassword ? WRONG_PASSWORD_ADVICE : reason.nextStep;
  const isRefused = hop === null && reason.kind === 'authFailed';
  const remedies = isRefused ? [{ kind: 'changeUser', host: target.name } as const] : undefined;
  return new SshError({
    remedies,
    ...reason,
    ...atHop,
    nextStep,
    host: hostLabel(target),
    cause: new Error(said.stderr.trim()),
  });
}

/**
 * The jump host that failed. Its client prints its own message, and then the connection through it ends with "UNKNOWN
 * port".
 */
function failedHop(target: SshTarget, { line, stderr }: { line: string; stderr: string }): SshTarget | null {
  const [, ...hops] = jumpChainOf(target);
  if (hops.length === 0 || !/UNKNOWN port 65535/.test(stderr) || line.startsWith('channel ')) return null;
  const named = hops.find((hop) =>
    [hop.address, hop.openSsh?.alias].some((name) => name !== undefined && line.includes(name)),
  );
  return named ?? hops[0] ?? null;
}
