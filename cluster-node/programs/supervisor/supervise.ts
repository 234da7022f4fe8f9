/**
 * `synod-node supervise --node-dir DIR`: keeps the node of one folder running where the host has no service manager
 * that an ordinary user may use. Started in a session of its own, it outlives the SSH session and the console, and is
 * controlled through a unix socket in the node's folder.
 *
 * Two nodes on one data folder would break their promises, so there is one supervisor per folder, enforced by a lock
 * that the kernel drops with the process. A starting supervisor also looks for a node that an earlier one left running,
 * and watches that one instead of starting another.
 */
import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { takeFileLock } from '../../storage/file-lock.ts';
import { assertSocketPath, serveSupervisorSocket } from './control.ts';
import { launchProgramIdOf } from './launch.ts';
import { NodeProcessManager } from './node-process.ts';
import { appendSupervisorLine, defaultLogRotationLimits, rotateLog } from './node-log.ts';
import { endAbandonedNodePause } from './pause-note.ts';
import { identifyProcess } from './process-identity.ts';
import { findNodeProcess, removePidFile, writePidFile } from './run-records.ts';

const LOG_CHECK_MS = 2_000;
/** The longest time that a node stays paused after its pause's holder was killed. */
const PAUSE_CHECK_MS = 1_000;

/**
 * Exit codes of the supervisor: 0 stopped on request, 1 failed, 2 usage error, 3 another one supervises this folder.
 */
export const ALREADY_SUPERVISED_EXIT_CODE = 3;

/** `argv` is what follows `supervise`. Resolves with the exit code when the supervisor was stopped. */
export async function runSupervisor(argv: readonly string[]): Promise<number> {
  const nodeDir = parseNodeDir(argv);
  if (nodeDir === null) return 2;
  process.umask(0o077);
  const socketPath = join(nodeDir, nodeLayout.supervisorSocket);
  assertSocketPath(socketPath);
  const lock = takeFileLock(join(nodeDir, nodeLayout.supervisorLock));
  if (!lock) {
    complain(`another supervisor already manages ${nodeDir}`);
    return ALREADY_SUPERVISED_EXIT_CODE;
  }
  const keeper = new NodeProcessManager(nodeDir);
  recordSelf(nodeDir);

  await serveUntilStopped(nodeDir, socketPath, keeper);
  removePidFile(nodeDir, 'supervisor');
  lock.release();
  return 0;
}

function recordSelf(nodeDir: string): void {
  const self = identifyProcess(process.pid);
  try {
    if (self) writePidFile(nodeDir, 'supervisor', self);
  } catch (error) {
    // Keep running: on a full disk the node's own error is more useful, and the supervisor reports it on its socket.
    warn(nodeDir, `could not record the process ID: ${String(error)}`);
  }
}

async function serveUntilStopped(nodeDir: string, socketPath: string, keeper: NodeProcessManager): Promise<void> {
  // An upgrade changes the links, so they are resolved now.
  const ownProgram = launchProgramIdOf({ runtime: process.execPath, release: process.argv[1] ?? '' });
  const stopped = Promise.withResolvers<void>();
  const stop = async () => {
    await keeper.stop();
    // Close only after the answer is written.
    setImmediate(stopped.resolve);
    return {};
  };
  // Do this before serving any call: a `stop` must find the existing node, and a `restart` must not start a second one.
  const leftRunning = await findNodeProcess(nodeDir);
  // We hold the lock, so an existing socket file belongs to a dead supervisor.
  rmSync(socketPath, { force: true });
  const control = await serveSupervisorSocket(socketPath, {
    status: () => ({ ...keeper.status(), programId: ownProgram }),
    restart: () => keeper.restart(),
    kill: () => ({ killedPid: keeper.kill() }),
    stop,
  });
  // Runs in the event loop iteration in which listening begins, so that no call comes in between.
  if (leftRunning) keeper.adopt(leftRunning);
  else keeper.start();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => void stop());
  process.on('SIGHUP', () => {});
  const logPath = join(nodeDir, nodeLayout.logFile);
  const logCheck = setInterval(() => {
    rotateLog(logPath, defaultLogRotationLimits).catch((error) =>
      warn(nodeDir, `the log could not be rotated: ${String(error)}`),
    );
  }, LOG_CHECK_MS);
  const ended = new AbortController();
  void watchPauses(nodeDir, ended.signal);
  await stopped.promise;
  ended.abort();
  clearInterval(logCheck);
  await control.close();
}

async function watchPauses(nodeDir: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      const pause = await endAbandonedNodePause(nodeDir);
      const why = 'the process that held its pause was killed or missed the deadline';
      if (pause) warn(nodeDir, `resumed the node: ${why}`);
    } catch (error) {
      warn(nodeDir, `could not resume the paused node: ${String(error)}`);
    }
    await delay(PAUSE_CHECK_MS, undefined, { signal }).catch(() => undefined);
  }
}

function parseNodeDir(argv: readonly string[]): string | null {
  try {
    const { values } = parseArgs({ args: [...argv], options: { 'node-dir': { type: 'string' } } });
    if (values['node-dir'] === undefined) throw new Error('--node-dir DIR is missing');
    return realpathSync(values['node-dir']);
  } catch (error) {
    complain((error as Error).message);
    return null;
  }
}

function warn(nodeDir: string, message: string): void {
  appendSupervisorLine(join(nodeDir, nodeLayout.logFile), 'warn', message);
}

function complain(message: string): void {
  process.stderr.write(`synod-node supervise: ${message}\n`);
}
