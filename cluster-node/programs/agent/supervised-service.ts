/**
 * Starts, stops and queries nodes through their supervisors. A supervisor is started by the login's systemd or in a
 * session of its own, and does not end with this agent: the agent dies with its SSH session, nodes do not.
 */

import { closeSync, existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { CallError } from '../../shared/contract/calls/admin.ts';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { callSupervisor, type SupervisorCall, type SupervisorStatus } from '../supervisor/control.ts';
import { launchRelease, launchProgramIdOf, readLaunchConfig, supervisorArguments } from '../supervisor/launch.ts';
import { appendSupervisorLine, logLineMessage, openLogFile } from '../supervisor/node-log.ts';
import {
  currentBootId,
  hasProcessExited,
  identifyProcess,
  isSameProcessAlive,
  type ProcessIdentity,
  signalProcess,
} from '../supervisor/process-identity.ts';
import { findNodeProcess, findProcessByPidFile, readPidFile, removePidFile } from '../supervisor/run-records.ts';
import { CallFailedError, callFailedError } from '../supervisor/socket-call.ts';
import { ALREADY_SUPERVISED_EXIT_CODE } from '../supervisor/supervise.ts';
import { probeAdminSocket, STILL_LOADING_MESSAGE, unknownServiceState } from './answering.ts';
import { cgroupsOf } from './lifetime.ts';
import { agentTimeoutsMs } from './limits.ts';
import { pageOfLogFile } from './log-file-pages.ts';
import { tailLogFile } from './log-tail.ts';
import type { SupervisedNodeFolder } from './node-folders.ts';
import type { NodeService } from './node-service.ts';
import { isUsingCpu, pollUntil } from './still-working.ts';
import { runSystemctl } from './systemctl.ts';
import { describeExitReason } from '../../monitoring/recorder/last-run.ts';

const WORKING_FOR_MS = 500;
const POLL_MS = 25;
const REASON_LINES = 12;
const SUPERVISOR_LEFT = 'its supervisor exited in the meantime: someone else stopped it';

export function supervisedService(folder: SupervisedNodeFolder): NodeService {
  return {
    state: (timeoutMs) => serviceState(folder, timeoutMs),
    start: () => startNode(folder),
    restart: () => restartNode(folder),
    stop: () => stopNode(folder),
    kill: () => killNode(folder),
    tailLog: (lines) => tailLogFile(folder.logPath, lines),
    logPage: (request) => pageOfLogFile(folder.logPath, request),
  };
}

/** The supervisor's answer; null when there is no supervisor. */
async function askIfThere<C extends SupervisorCall>(folder: SupervisedNodeFolder, call: C, timeoutMs: number) {
  try {
    return await callSupervisor(folder.supervisorSocket, call, timeoutMs);
  } catch (error) {
    if (error instanceof CallFailedError && error.callError.kind === 'notRunning') return null;
    throw error;
  }
}

async function serviceState(folder: SupervisedNodeFolder, timeoutMs = agentTimeoutsMs.answer): Promise<ServiceState> {
  try {
    const status = await askIfThere(folder, 'status', timeoutMs);
    const before = status?.triedAfter;
    const mayRecur = before?.systemError !== undefined || before?.exitReason === 'fatalSignal';
    if (status && before && mayRecur && (await probeAdminSocket(folder))?.starting !== null) {
      const reason = `the node ${describeExitReason(before.exitReason)}`;
      return stateOfStatus(folder, { ...status, ...before, state: 'restarting', node: null, reason });
    }
    return status ? stateOfStatus(folder, status) : await stateWithoutSupervisor(folder);
  } catch (error) {
    return unknownServiceState(folder.nodeId, `the supervisor cannot be queried: ${(error as Error).message}`);
  }
}

function stateOfStatus(folder: SupervisedNodeFolder, status: SupervisorStatus): ServiceState {
  const state = status.state === 'stopping' ? (status.node ? 'running' : 'stopped') : status.state;
  const { restarts, reason, exitReason, systemError, lastError, node } = status;
  return { nodeId: folder.nodeId, state, pid: node?.pid ?? null, restarts, reason, exitReason, systemError, lastError };
}

async function stateWithoutSupervisor(folder: SupervisedNodeFolder): Promise<ServiceState> {
  const absent = { nodeId: folder.nodeId, pid: null, restarts: 0 };
  const node = await findProcessByPidFile(folder.nodeDir, 'node');
  if (node) {
    const reason =
      'its supervisor is gone, so it would not be restarted automatically; "start" creates a new supervisor';
    return { ...absent, state: 'running', pid: node.pid, reason, isUnsupervised: true };
  }
  const misplaced = whyMisplaced(folder);
  if (misplaced !== null) return { ...absent, state: 'failed', reason: misplaced, exitReason: 'badConfig' };
  const supervisor = await readPidFile(folder.nodeDir, 'supervisor');
  // A supervisor records its pid before it listens, and removes the record after it has closed its socket.
  if (!supervisor || !hasProcessExited(supervisor)) return { ...absent, state: 'stopped', reason: null };
  const why = supervisor.bootId === currentBootId() ? 'its supervisor was killed' : 'the host was restarted';
  return { ...absent, state: 'failed', reason: `${why} without the node having been stopped; start it again` };
}

/** The paths in the launch file are absolute. null: the runtime is there, or the file cannot be read. */
function whyMisplaced({ nodeDir }: SupervisedNodeFolder): string | null {
  let runtime: string;
  try {
    ({ runtime } = readLaunchConfig(nodeDir));
  } catch {
    return null;
  }
  return existsSync(runtime) ? null : `its runtime is not at ${runtime}; the home directory may have been moved`;
}

/** The node was left down or keeps crashing, so waiting for it is pointless. */
function isFailing({ state, isFailing }: SupervisorStatus): boolean {
  return state === 'failed' || (state === 'restarting' && isFailing);
}

async function startNode(folder: SupervisedNodeFolder): Promise<ServiceState> {
  const status = await askIfThere(folder, 'status', agentTimeoutsMs.answer);
  if (status && isFailing(status)) return restartNode(folder);
  return waitUntilAnswering(folder, status ? () => SUPERVISOR_LEFT : await startSupervisor(folder));
}

/** True if the supervisor was started before the node had a unit. It may then end with the session that started it. */
async function runsBesideUnit({ userUnit, nodeDir }: SupervisedNodeFolder): Promise<boolean> {
  const supervisor = userUnit === null ? null : await findProcessByPidFile(nodeDir, 'supervisor');
  return supervisor !== null && !(await cgroupsOf(supervisor.pid)).includes(`/${userUnit}`);
}

async function restartNode(folder: SupervisedNodeFolder): Promise<ServiceState> {
  if (await runsBesideUnit(folder)) await stopNode(folder);
  await endOutdatedSupervisor(folder);
  await superviseOrphan(folder);
  const restarted = await askIfThere(folder, 'restart', agentTimeoutsMs.stop);
  return waitUntilAnswering(folder, restarted ? () => SUPERVISOR_LEFT : await startSupervisor(folder));
}

/**
 * Kills a supervisor whose release or runtime differs from the one that the node will use next. SIGKILL leaves the node
 * running, so the node stays up if this agent loses its session before the next supervisor has taken over.
 */
async function endOutdatedSupervisor(folder: SupervisedNodeFolder): Promise<void> {
  const status = await askIfThere(folder, 'status', agentTimeoutsMs.answer);
  if (status === null || status.state === 'stopping') return;
  const wanted = launchProgramIdOf(readLaunchConfig(folder.nodeDir));
  const supervisor = identifyProcess(status.supervisorPid);
  if (wanted === undefined || wanted === status.programId || supervisor === null) return;
  appendSupervisorLine(folder.logPath, 'info', `replacing the supervisor with ${wanted}`);
  signalProcess(supervisor, 'SIGKILL');
  // The supervisor's socket and lock stay open until its last thread has ended.
  const deadline = performance.now() + agentTimeoutsMs.stop;
  for (;;) {
    const answer = await askIfThere(folder, 'status', agentTimeoutsMs.answerInSample).catch(() => status);
    if (answer?.supervisorPid !== supervisor.pid) return;
    if (performance.now() > deadline)
      throw callFailedError(
        'timeout',
        `the supervisor (pid ${supervisor.pid}) of ${folder.nodeId} did not exit`,
        'restart the node again',
      );
    await pause(POLL_MS);
  }
}

/** Starts a supervisor for a node that runs without one, and waits until it has adopted the node. */
async function superviseOrphan(folder: SupervisedNodeFolder): Promise<void> {
  if ((await askIfThere(folder, 'status', agentTimeoutsMs.answer)) || !(await findNodeProcess(folder.nodeDir))) return;
  const whyNoSupervisor = await startSupervisor(folder);
  const deadline = performance.now() + agentTimeoutsMs.start;
  while (!(await askIfThere(folder, 'status', agentTimeoutsMs.answerInSample).catch(lateAsUnknown))) {
    const why = whyNoSupervisor();
    if (why !== null) throw await startFailure(folder, why, { kind: 'failed' });
    if (performance.now() > deadline)
      throw await startFailure(folder, 'its new supervisor does not respond', { kind: 'timeout' });
    await pause(POLL_MS);
  }
}

/** Returns a function that says why the supervisor could not be started, or null while no failure is known. */
async function startSupervisor(folder: SupervisedNodeFolder): Promise<() => string | null> {
  const misplaced = whyMisplaced(folder);
  if (misplaced !== null)
    throw new CallFailedError({
      kind: 'failed',
      exitReason: 'badConfig',
      message: `node ${folder.nodeId} did not start: ${misplaced}`,
    });
  return (await startUserUnit(folder)) ? () => null : spawnSupervisor(folder);
}

/**
 * Returns false if there is no user unit or the login's service manager cannot start it. The node still runs then,
 * until the host reboots.
 */
async function startUserUnit({ userUnit, logPath }: SupervisedNodeFolder): Promise<boolean> {
  if (userUnit === null) return false;
  const ask = (words: readonly string[]) =>
    runSystemctl({ scope: 'user', arguments: words, timeoutMs: agentTimeoutsMs.answer });
  try {
    // Clear the unit's failure count, since an operator requested this start.
    await ask(['reset-failed', userUnit]).catch(() => '');
    await ask(['start', userUnit]);
    return true;
  } catch (error) {
    appendSupervisorLine(logPath, 'warn', `started without ${userUnit}: ${(error as Error).message}`);
    return false;
  }
}

function spawnSupervisor(folder: SupervisedNodeFolder): () => string | null {
  let why: string | null = null;
  const output = openLogFile(folder.logPath);
  try {
    const supervisor = launchRelease(readLaunchConfig(folder.nodeDir), {
      nodeDir: folder.nodeDir,
      arguments: supervisorArguments(folder.nodeDir),
      output: output ?? 'ignore',
      detached: true,
    });
    supervisor.once('error', (error) => {
      why = `the supervisor cannot be started: ${error.message}`;
    });
    supervisor.once('exit', (code, signal) => {
      // Another agent's supervisor started first, which is just as good.
      if (code !== ALREADY_SUPERVISED_EXIT_CODE) why = `the supervisor exited with ${signal ?? `exit code ${code}`}`;
    });
    supervisor.unref();
  } finally {
    if (output !== null) closeSync(output);
  }
  return () => why;
}

/** Treats a timeout as an unknown status, because a supervisor on a busy host listens before it can answer. */
function lateAsUnknown(error: unknown): undefined {
  if (error instanceof CallFailedError && error.callError.kind === 'timeout') return undefined;
  throw error;
}

async function waitUntilAnswering(
  folder: SupervisedNodeFolder,
  whyNoSupervisor: () => string | null,
): Promise<ServiceState> {
  const deadline = performance.now() + agentTimeoutsMs.start;
  let firstPid: number | undefined;
  for (;;) {
    const status = await askIfThere(folder, 'status', agentTimeoutsMs.answerInSample).catch(lateAsUnknown);
    firstPid ??= status?.node?.pid;
    if (status && isFailing(status))
      throw await startFailure(folder, status.reason ?? 'for an unknown reason', {
        kind: 'failed',
        exitReason: status.exitReason,
      });
    const admin = status?.node ? await probeAdminSocket(folder) : null;
    if (status && admin?.starting === null) return stateOfStatus(folder, status);
    const why = status === null ? whyNoSupervisor() : null;
    if (why !== null) throw await startFailure(folder, why, { kind: 'failed' });
    if (performance.now() > deadline) {
      // The node may have to wait for a snapshot from a peer, and reports that.
      if (status && admin) return { ...stateOfStatus(folder, status), reason: admin.starting };
      // A long log takes time to read; the admin socket opens only afterwards.
      const pid = status?.state === 'running' ? status.node?.pid : undefined;
      if (status && pid !== undefined && pid === firstPid && (await isUsingCpu(pid, WORKING_FOR_MS)))
        return { ...stateOfStatus(folder, status), reason: STILL_LOADING_MESSAGE };
      const waited = `it did not respond on ${folder.adminSocket} within ${formatDuration(agentTimeoutsMs.start)}`;
      throw await startFailure(folder, status?.reason ? `${waited}; ${status.reason}` : waited, {
        kind: 'timeout',
        exitReason: status?.exitReason,
      });
    }
    await pause(POLL_MS);
  }
}

async function startFailure(
  folder: SupervisedNodeFolder,
  why: string,
  facts: Pick<CallError, 'kind' | 'exitReason'>,
): Promise<CallFailedError> {
  // The supervisor's reason ends with the node's last log lines, if it had any.
  const lines = why.includes('\n') ? [] : await tailLogFile(folder.logPath, REASON_LINES).catch(() => []);
  const log = lines.length > 0 ? ['last lines of its log:', ...lines.map(logLineMessage)] : [];
  const message = [`node ${folder.nodeId} did not start: ${why}`, ...log].join('\n');
  const nextStep = `check ${folder.logPath}, fix the cause, then start the node again`;
  return new CallFailedError({ ...facts, message, nextStep });
}

async function stopNode(folder: SupervisedNodeFolder): Promise<ServiceState> {
  const status = await askIfThere(folder, 'status', agentTimeoutsMs.answer);
  const supervisor = status
    ? identifyProcess(status.supervisorPid)
    : await findProcessByPidFile(folder.nodeDir, 'supervisor');
  await askIfThere(folder, 'stop', agentTimeoutsMs.stop);
  if (supervisor && !(await endsWithin(supervisor, agentTimeoutsMs.stop))) {
    throw callFailedError(
      'timeout',
      `the supervisor (pid ${supervisor.pid}) of ${folder.nodeId} did not exit; check its state again`,
    );
  }
  const leftRunning = await findNodeProcess(folder.nodeDir);
  if (leftRunning) await endProcess(folder, leftRunning);
  for (const record of ['node', 'supervisor'] as const) removePidFile(folder.nodeDir, record);
  return serviceState(folder);
}

async function endProcess(folder: SupervisedNodeFolder, node: ProcessIdentity): Promise<void> {
  signalProcess(node, 'SIGTERM');
  if (await pollUntil(() => !isSameProcessAlive(node), agentTimeoutsMs.answer)) return;
  signalProcess(node, 'SIGKILL');
  if (await endsWithin(node, agentTimeoutsMs.answer)) return;
  throw callFailedError(
    'timeout',
    `node ${folder.nodeId} (pid ${node.pid}) is still running after SIGKILL: its disk may be hung`,
  );
}

function endsWithin(process: ProcessIdentity, timeoutMs: number): Promise<boolean> {
  return pollUntil(() => !isSameProcessAlive(process), timeoutMs, { pids: [process.pid] });
}

async function killNode(folder: SupervisedNodeFolder): Promise<{ killedPid: number }> {
  const killed = await askIfThere(folder, 'kill', agentTimeoutsMs.answer);
  if (killed) return killed;
  const node = await findNodeProcess(folder.nodeDir);
  if (!node || !signalProcess(node, 'SIGKILL')) {
    throw callFailedError('notRunning', `node ${folder.nodeId} is not running`, 'start it first');
  }
  return { killedPid: node.pid };
}
