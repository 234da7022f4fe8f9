/**
 * The lab: hosts on this computer, without root rights or containers. Each host is an SSH server with its own
 * loopback address, host key and home folder. Synod treats them like any other host. One detached process serves all
 * of them. Programs that are started there with setsid outlive it, as they outlive sshd. All files of a lab are in
 * its root folder, and all its processes have that path in their environment. So removing the lab finds all of it and
 * nothing else.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { mkdir, open, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as delay } from 'node:timers/promises';
import { LAB_ROOT_VARIABLE } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { tryParseJson } from '../../../../cluster-node/shared/contract/common/parse-json.ts';
import { currentOsUser } from '../../state/computer/own-user.ts';
import { makePrivateFile, writeDurably } from '../../state/computer/private-files.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { hostKeyFingerprint, knownHostName } from '../ssh/basics/known-hosts.ts';
import { readIfPresent } from '../ssh/config/world.ts';
import { generateSshKeyPair } from '../ssh/keys/key-pair.ts';
import { endLabProcesses, findLabServer, labRootOf } from './lab-processes.ts';
import {
  isLabRoot,
  type LabHost,
  type LabState,
  MAX_LAB_ROOT_PATH_BYTES,
  labLayout,
  createLabRoot,
  readLabState,
  writeJson,
} from './lab-state.ts';
import { type LabNetwork, labNetworkOf, randomPort, reserveLabNetwork } from './ports.ts';
import { isProcessAlive, signalProcess } from './process-identity.ts';
import { type LabListeningReport, labServerReportSchema } from './server-report.ts';

export interface LabServerProgram {
  /** The Node executable that runs `script`. */
  execPath: string;
  /** `server-main.ts`, or its bundle. */
  script: string;
}

export interface LabUpOptions {
  /**
   * The lab's folder. Created if missing, otherwise it must be empty or a lab. Its path may have at most 55 bytes,
   * because it contains unix sockets.
   */
  root: string;
  /** Minimum number of hosts, 1 to 99. Existing hosts are kept. */
  hosts: number;
  server: LabServerProgram;
}

export interface LabStatus {
  running: boolean;
  /** null: the server is not running. */
  serverPid: number | null;
  /** null: there is no lab at this root. */
  state: LabState | null;
}

const SERVER_START_TIMEOUT_MS = 15_000;

/**
 * Creates the lab, or starts it again with the same keys, home folders and, if they are free, ports. Does nothing if
 * it is running with enough hosts.
 */
export async function labUp(options: LabUpOptions): Promise<LabState> {
  if (!Number.isInteger(options.hosts) || options.hosts < 1 || options.hosts > 99) {
    throw new RangeError(`a lab must have 1 to 99 hosts, not ${options.hosts}`);
  }
  for (;;) {
    const root = await createLabRoot(resolve(options.root));
    checkLength(root);
    const state = await withLabLock(labLayout(root).lock, async () => await bringUp(root, options));
    // null: the lab and its lock file were removed while this call waited for the lock, so try again.
    if (state !== null) return state;
  }
}

function checkLength(root: string): void {
  if (Buffer.byteLength(root) > MAX_LAB_ROOT_PATH_BYTES) {
    throw new Error(
      `${root} is too long for the Unix sockets in it: specify a lab directory with a path of ${MAX_LAB_ROOT_PATH_BYTES} bytes or fewer`,
    );
  }
}

async function bringUp(root: string, options: LabUpOptions): Promise<LabState> {
  await createLabRoot(root);
  const before = await withClientKey(root, await readLabState(root));
  const [first] = before.hosts;
  const network = first === undefined ? await reserveLabNetwork() : labNetworkOf(first.address);
  try {
    const hosts = [...before.hosts];
    while (hosts.length < options.hosts) hosts.push(await makeHost(root, hosts.length + 1, network));
    return await serve({ ...before, hosts }, options.server);
  } finally {
    network.release();
  }
}

async function serve(state: LabState, server: LabServerProgram): Promise<LabState> {
  const running = await runningServer(state.root);
  if (running !== null && serves(running, state)) return state;
  await writeState(state);
  if (running !== null) await stopServer(running);
  const listening = await startServer(state, server);
  const ports = new Map(listening.hosts.map((host) => [host.name, host.sshPort]));
  const hosts = state.hosts.map((host) => ({ ...host, sshPort: ports.get(host.name) ?? host.sshPort }));
  const served = { ...state, hosts };
  await writeState(served);
  return served;
}

/** The current state. Changes nothing. */
export async function labStatus(root: string): Promise<LabStatus> {
  const asked = resolve(root);
  const real = await realpath(asked).catch(() => asked);
  const state = await readLabState(real);
  const server = await runningServer(real);
  return { running: server !== null, serverPid: server?.identity.pid ?? null, state };
}

/**
 * Ends all processes on the lab's hosts and deletes its folder with all home folders. Does nothing if there is no
 * lab. Throws FailureError `labCopied`, without changing anything, if the folder is a copy.
 */
export async function labDown(root: string): Promise<{ removed: boolean; processesEnded: number }> {
  const asked = resolve(root);
  // Uses the given path, not the one in lab.json, which may be damaged.
  const real = await realpath(asked).catch(() => asked);
  if (!existsSync(real)) return { removed: false, processesEnded: await endLabProcesses(real) };
  if (!(await isLabRoot(real))) throw new Error(`${real} is not a Synod lab: nothing was removed`);
  await readLabState(real).catch((error) => {
    if (failureOf(error).kind !== 'labUnreadable') throw error;
  });
  const done = await withLabLock(labLayout(real).lock, async () => {
    const server = await runningServer(real);
    if (server !== null) await stopServer(server);
    const ended = await endLabProcesses(real);
    if (await isLabRoot(real)) await rm(real, { recursive: true, force: true, maxRetries: 3 });
    return { removed: true, processesEnded: ended + (server === null ? 0 : 1) };
  });
  return done ?? { removed: false, processesEnded: 0 };
}

async function withClientKey(root: string, before: LabState | null): Promise<LabState> {
  const layout = labLayout(root);
  await mkdir(layout.keys, { recursive: true, mode: 0o700 });
  await publicKeyAt(layout.clientKey, 'synod-lab');
  if (before !== null) return before;
  return {
    root,
    hosts: [],
    user: currentOsUser().username,
    clientKeyPath: layout.clientKey,
    knownHostsPath: layout.knownHosts,
  };
}

async function makeHost(root: string, number: number, network: LabNetwork): Promise<LabHost> {
  const layout = labLayout(root);
  const name = `host-${number}`;
  const home = layout.home(name);
  await mkdir(home, { recursive: true, mode: 0o700 });
  const hostPublicKey = await publicKeyAt(layout.hostKey(name), name);
  const wireKey = Buffer.from(hostPublicKey.split(' ')[1] ?? '', 'base64');
  const address = network.addressOf(number);
  return { name, address, sshPort: randomPort(), home, hostKeyFingerprint: hostKeyFingerprint(wireKey), hostPublicKey };
}

/** The public key ("type base64") of the pair at `path`. Creates the pair if it does not exist. */
async function publicKeyAt(path: string, comment: string): Promise<string> {
  const present = await readIfPresent(`${path}.pub`);
  if (present !== null) return present.trim().split(' ').slice(0, 2).join(' ');
  const pair = generateSshKeyPair(comment);
  await writeFile(path, pair.private, { mode: 0o600 });
  // The public key is written last. If it exists, the private key is complete.
  await writeFile(`${path}.pub`, `${pair.public}\n`, { mode: 0o600 });
  return pair.public.split(' ').slice(0, 2).join(' ');
}

async function writeState(state: LabState): Promise<void> {
  await writeJson(labLayout(state.root).state, state);
  const lines = state.hosts.map(
    (host) => `${knownHostName({ address: host.address, port: host.sshPort })} ${host.hostPublicKey}\n`,
  );
  await writeDurably(state.knownHostsPath, lines.join(''));
}

type RunningServer = Pick<LabListeningReport, 'identity' | 'hosts'>;

/**
 * The running server, or null. A server without a readable report is found by its marker. Then it is unknown which
 * hosts it serves.
 */
async function runningServer(root: string): Promise<RunningServer | null> {
  const report = tryParseJson(labServerReportSchema, await readIfPresent(labLayout(root).server));
  if (report?.kind === 'listening' && (await isProcessAlive(report.identity))) {
    // If the lab's folder is a copy, its report names the original lab's server, so check the owner.
    const owner = await labRootOf(report.identity.pid);
    if (owner === null || owner === root) return report;
  }
  const identity = await findLabServer(root);
  return identity === null ? null : { identity, hosts: [] };
}

function serves(report: RunningServer, state: LabState): boolean {
  return state.hosts.every((host) =>
    report.hosts.some((served) => served.name === host.name && served.sshPort === host.sshPort),
  );
}

async function stopServer(server: RunningServer): Promise<void> {
  const startedAt = performance.now();
  await signalProcess(server.identity, 'SIGTERM');
  while (await isProcessAlive(server.identity)) {
    if (performance.now() - startedAt > 2000) await signalProcess(server.identity, 'SIGKILL');
    await delay(10);
  }
}

async function startServer(state: LabState, program: LabServerProgram): Promise<LabListeningReport> {
  const { serverLog } = labLayout(state.root);
  const log = await open(serverLog, 'a', 0o600);
  const environment = { PATH: process.env['PATH'], HOME: process.env['HOME'], [LAB_ROOT_VARIABLE]: state.root };
  const server = spawn(program.execPath, [program.script, state.root], {
    cwd: state.root,
    detached: true,
    stdio: ['ignore', log.fd, log.fd, 'ipc'],
    env: environment,
  });
  await log.close();
  const problem = await Promise.race([
    once(server, 'message', { signal: AbortSignal.timeout(SERVER_START_TIMEOUT_MS) }).then(([message]) => {
      const report = labServerReportSchema.parse(message);
      return report.kind === 'listening' ? report : report.problem;
    }),
    once(server, 'exit').then(([code]) => `it exited with code ${code}`),
  ]).catch((error: Error) => error.message);
  server.unref();
  if (server.connected) server.disconnect();
  if (typeof problem !== 'string') return problem;
  server.kill('SIGKILL');
  const said = (await readFile(serverLog, 'utf8').catch(() => '')).trim().split('\n').at(-1) ?? '';
  throw new Error(
    `the lab's server did not start: ${problem} ${said} (log: ${serverLog}). Run it again, or take the lab down.`,
  );
}

/**
 * Runs `change` while holding the lab's lock, so that only one process at a time changes a lab. It is an SQLite file
 * lock, which the kernel releases when the process ends. Waits up to `timeoutMs` for another holder, then throws.
 * Returns null without running `change` if the lock's folder does not exist.
 */
export async function withLabLock<T>(path: string, change: () => Promise<T>, timeoutMs = 30_000): Promise<T | null> {
  const endsAt = performance.now() + timeoutMs;
  while (existsSync(dirname(path))) {
    const lock = tryLock(path);
    if (lock !== null) {
      try {
        return await change();
      } finally {
        lock.close();
      }
    }
    if (performance.now() > endsAt) {
      throw new Error(
        `another command has been changing this lab for ${timeoutMs} ms (lock: ${path}): try again when it is done`,
      );
    }
    await delay(30);
  }
  return null;
}

function tryLock(path: string): DatabaseSync | null {
  let database: DatabaseSync | null = null;
  try {
    makePrivateFile(path);
    database = new DatabaseSync(path, { timeout: 0 });
    const opened = statSync(path).ino;
    database.exec('BEGIN EXCLUSIVE');
    // While this process waited, the lab may have been removed with its lock file. Then this lock is worthless.
    if (statSync(path).ino === opened) return database;
  } catch {
    // Another process holds the lock, or the file was just removed. The caller tries again until the timeout.
  }
  database?.close();
  return null;
}
