/** Runs the host's systemctl with a timeout: a hanging service manager costs one answer, never the whole agent. */
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { execFile } from 'node:child_process';
import { CallFailedError, callFailedError } from '../supervisor/socket-call.ts';
import { agentTimeoutsMs } from './limits.ts';
import { timeoutExtendedWhileBusy } from './still-working.ts';

const MAX_OUTPUT_BYTES = 8 << 20;
const SYSTEMD_PID = 1;
const STDERR_CHARACTERS = 400;

export interface SystemctlCall {
  /** Whose service manager: the host's or the login's. */
  readonly scope: 'system' | 'user';
  readonly arguments: readonly string[];
  readonly timeoutMs: number;
}

/**
 * Returns its standard output. Throws CallFailedError: `timeout` if it did not exit in time (the request may still be
 * carried out), otherwise `failed` with its message.
 */
export function runSystemctl(call: SystemctlCall): Promise<string> {
  const words = call.scope === 'user' ? ['--user', ...call.arguments] : call.arguments;
  const command = ['systemctl', ...words].join(' ');
  const options = {
    maxBuffer: MAX_OUTPUT_BYTES,
    env: { ...process.env, LC_ALL: 'C.UTF-8', SYSTEMD_COLORS: '0', XDG_RUNTIME_DIR: runtimeDir() },
  } as const;
  return new Promise((resolve, reject) => {
    const child = execFile('systemctl', words, options, (error, stdout, stderr) => {
      patience.stop();
      if (error === null) return resolve(stdout);
      reject(error.killed === true ? tooLate(command, call.timeoutMs) : toolFailure(command, error, stderr));
    });
    const pids = call.timeoutMs > agentTimeoutsMs.answerInSample ? [child.pid, SYSTEMD_PID] : [];
    const patience = timeoutExtendedWhileBusy({ pids }, call.timeoutMs, () => child.kill('SIGKILL'));
  });
}

/** Where the login's service manager is found; sudo, su and some sessions do not set it. */
function runtimeDir(): string {
  return process.env['XDG_RUNTIME_DIR'] || `/run/user/${process.getuid?.() ?? 0}`;
}

function tooLate(command: string, timeoutMs: number): CallFailedError {
  const message = `'${command}' did not finish within ${formatDuration(timeoutMs)}`;
  return callFailedError('timeout', message, 'check the service manager on the host: systemctl status');
}

function toolFailure(command: string, cause: Error & { code?: unknown }, stderr: string): CallFailedError {
  const said = stderr.trim().slice(0, STDERR_CHARACTERS);
  const why = typeof cause.code === 'number' ? `exit code ${cause.code}${said && `: ${said}`}` : cause.message;
  return new CallFailedError({ kind: 'failed', message: `'${command}' failed: ${why}` }, { cause });
}
