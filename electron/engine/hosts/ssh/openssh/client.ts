/**
 * Starts OpenSSH's client for one connection, with a private folder, a configuration, and a program that answers its
 * questions.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { OpenProxyStream } from '../basics/link.ts';
import type { SshTarget } from '../basics/target.ts';
import type { SshConnectOptions } from '../ssh2/connect.ts';
import { Askpass } from './askpass.ts';
import { openSshAliasOf, openSshConfigText } from './client-config.ts';
import { OpenSshProcess } from './client-process.ts';
import type { LoginTimer } from './login-clock.ts';

export interface OpenSshClientOptions extends SshConnectOptions {
  openProxy: OpenProxyStream;
  /** Node executable, which answers the client's questions. */
  nodePath: string;
}

export interface OpenSshLaunch {
  target: SshTarget;
  /** Path of the ssh program. */
  program: string;
  options: OpenSshClientOptions;
  clock: LoginTimer;
}

export interface OpenSshClient {
  folder: string;
  process: OpenSshProcess;
  askpass: Askpass;
}

/**
 * ssh first creates the socket with a name that is 17 bytes longer. Some systems only allow 104 bytes (sockaddr_un).
 */
const MAX_FOLDER_BYTES = 104 - 17 - 2 - '/control'.length;

/** Path of ssh's control socket. */
export function sshControlPath(folder: string): string {
  return join(folder, 'control');
}

/**
 * `args`: further arguments, in addition to configuration and host. Throws SshError `badConfiguration`, or the
 * system's error.
 */
export async function startOpenSshClient(
  start: OpenSshLaunch,
  args: (folder: string) => readonly string[],
): Promise<OpenSshClient> {
  const { target, program, options, clock } = start;
  const config = openSshConfigText(target, options);
  const folder = await makeFolder();
  const askpass = new Askpass({
    folder,
    target,
    nodePath: options.nodePath,
    waitingForSecret: (waiting) => clock.waitingForSecret(waiting),
  });
  try {
    const configPath = join(folder, 'config');
    await writeFile(configPath, config, { mode: 0o600 });
    await askpass.start();
    const all = ['-F', configPath, ...args(folder), '--', openSshAliasOf(target)];
    const { environment } = askpass;
    const process = new OpenSshProcess({ program, args: all, folder, environment, stream: options.stream });
    return { folder, process, askpass };
  } catch (error) {
    askpass.close();
    await rm(folder, { recursive: true, force: true });
    throw error;
  }
}

/** Creates a folder with mode 0700 and a path that is short enough for a socket. */
async function makeFolder(): Promise<string> {
  const bases = [process.env['XDG_RUNTIME_DIR'] ?? '', tmpdir(), '/tmp'].filter((base) => base.startsWith('/'));
  const name = 'synod-ssh-';
  const isShort = (base: string): boolean => Buffer.byteLength(join(base, `${name}XXXXXX`)) <= MAX_FOLDER_BYTES;
  let problem: unknown = new Error('no directory for sockets');
  for (const base of bases.filter(isShort)) {
    try {
      return await mkdtemp(join(base, name));
    } catch (error) {
      problem = error;
    }
  }
  throw problem;
}
