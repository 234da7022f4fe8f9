/** Connects to a host with the system's OpenSSH client. The client logs in and then provides a control socket. */
import { watch } from 'node:fs/promises';
import { basename } from 'node:path';
import type { SshLink } from '../basics/link.ts';
import { SshError } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { assertKeyFile } from '../keys/key-file.ts';
import { passphraseNeededError, tooManyKeysError } from '../ssh2/connect.ts';
import {
  type OpenSshClient,
  type OpenSshClientOptions,
  type OpenSshLaunch,
  sshControlPath,
  startOpenSshClient,
} from './client.ts';
import { openSshClientError } from './client-failure.ts';
import { findSshProgram } from './client-program.ts';
import { type SshControlConnection, connectControlSocket } from './control-socket.ts';
import { hostKeyRefusal, isHostKeyRefusal, preferKnownKeyArguments } from './host-key-probe.ts';
import { LoginTimer } from './login-clock.ts';
import { openSshLink } from './openssh-link.ts';

/** Throws SshError. */
export async function connectOpenSsh(target: SshTarget, options: OpenSshClientOptions): Promise<SshLink> {
  await assertKeyFile(target);
  const host = hostLabel(target);
  const program = await findSshProgram(host);
  const timeoutMs = target.connectTimeoutMs ?? options.connectTimeoutMs;
  const clock = new LoginTimer({ host, timeoutMs, signal: options.signal });
  try {
    return await logIn({ target, program, options, clock });
  } catch (error) {
    throw error instanceof SshError ? error : notStarted(host, error as Error);
  } finally {
    clock.stop();
  }
}

async function logIn(start: OpenSshLaunch): Promise<SshLink> {
  const master = [...(await preferKnownKeyArguments(start)), '-M', '-N', '-T'];
  const client = await startOpenSshClient(start, (folder) => [...master, '-S', sshControlPath(folder)]);
  const watching = new AbortController();
  try {
    const loggedIn = controlOf(client.folder, watching.signal).then((control) => ({ control }));
    const ended = client.process.ended.then((stderr) => ({ stderr }));
    const first = await Promise.race([loggedIn, ended, start.clock.expired]);
    if ('stderr' in first) throw await failureOf(start, client, first.stderr);
    return openSshLink({ ...first, process: client.process, host: hostLabel(start.target) });
  } catch (error) {
    client.process.kill();
    throw error;
  } finally {
    watching.abort();
    client.askpass.close();
  }
}

/** Waits for the control socket, which ssh creates after the login. */
async function controlOf(folder: string, signal: AbortSignal): Promise<SshControlConnection> {
  const path = sshControlPath(folder);
  for await (const { filename } of watch(folder, { signal })) if (filename === basename(path)) break;
  return await connectControlSocket(path);
}

async function failureOf(start: OpenSshLaunch, client: OpenSshClient, stderr: string): Promise<SshError> {
  if (isHostKeyRefusal(stderr)) return await hostKeyRefusal(start, stderr);
  if (/Too many authentication failures/i.test(stderr)) return tooManyKeysError(start.target, new Error(stderr.trim()));
  const failure = openSshClientError(start.target, stderr);
  const locked = client.askpass.lockedKey;
  return failure.kind === 'authFailed' && locked !== null ? passphraseNeededError(start.target, locked) : failure;
}

function notStarted(host: string, cause: Error): SshError {
  return new SshError({
    kind: 'localFile',
    host,
    problem: `the system's ssh could not be used on this computer: ${cause.message}`,
    nextStep: 'Nothing was run. Fix the problem on this computer, or connect to the host with the builtin transport.',
    cause,
  });
}
