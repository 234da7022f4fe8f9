/** Pausing nodes. The pause is held by a process of its own (supervisor/pause-holder.ts), which outlives this agent. */
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { spawn } from 'node:child_process';
import { type ActiveFault, type FaultLease, MAX_PAUSE_MS } from '../../shared/contract/faults/fault.ts';
import { inheritedEnvironment } from '../supervisor/launch.ts';
import { findPause, PAUSE_NOT_SAVED_EXIT_CODE, pauseArguments } from '../supervisor/pause-holder.ts';
import { endAbandonedPause, type HeldPause, uptimeMs } from '../supervisor/pause-note.ts';
import {
  identifyProcess,
  isAlive,
  isStopped,
  type ProcessIdentity,
  signalProcess,
} from '../supervisor/process-identity.ts';
import { findNodeProcess } from '../supervisor/run-records.ts';
import { type CallFailedError, failCall } from '../supervisor/socket-call.ts';
import { agentTimeoutsMs } from './limits.ts';
import type { NodeFolder } from './node-folders.ts';
import { nodeServiceOf } from './service.ts';
import { pollUntil } from './still-working.ts';

/** From SIGTERM to SIGKILL. */
const HOLDER_GRACE_MS = 2000;
const HOLDER_ENDS = new Map<number | null, string>([
  [0, 'the pause expired before the process was suspended'],
  [PAUSE_NOT_SAVED_EXIT_CODE, 'the pause cannot be recorded in the node directory'],
]);
const WHAT_TO_CHECK = 'check whether its host is low on disk space, memory or CPU, then try again';

/** Resolves when the node is paused. Otherwise throws CallFailedError and leaves no pause holder behind. */
export async function pauseNode(folder: NodeFolder, lease: FaultLease): Promise<ActiveFault> {
  const { nodeId } = folder;
  const longestMs = MAX_PAUSE_MS[folder.keeper === 'systemd' ? 'system' : 'home'];
  if (lease.ttlMs > longestMs) {
    const message = `systemd's watchdog would restart ${nodeId} during a pause of ${lease.ttlMs} ms`;
    throw failCall('refused', message, `pause it for ${longestMs} ms at most`);
  }
  const { node, whyUnknown } = await processOf(folder);
  if (whyUnknown !== null)
    throw failCall('failed', `cannot determine whether node ${nodeId} is running: ${whyUnknown}`, 'try again');
  if (!node) throw failCall('notRunning', `node ${nodeId} is not running`, 'start it first');
  await endAbandoned(folder);
  if (isStopped(node)) throw alreadyStopped(nodeId, node);
  const nodeDir = folder.keeper === 'supervisor' ? folder.nodeDir : null;
  const pause = { faultId: lease.faultId, node, untilUptimeMs: uptimeMs() + lease.ttlMs, nodeDir };
  await holdIn(nodeId, node, pauseArguments(pause));
  return activeOf(pause);
}

function alreadyStopped(nodeId: string, node: ProcessIdentity): CallFailedError {
  if (findPause(node)) return failCall('refused', `node ${nodeId} is already paused`, 'end that pause first');
  const message = `node ${nodeId} was stopped by a signal that Synod did not send`;
  return failCall('refused', message, `resume it with "kill -CONT ${node.pid}" on its host, then try again`);
}

async function holdIn(nodeId: string, node: ProcessIdentity, words: readonly string[]): Promise<void> {
  const holder = spawn(process.execPath, [...process.argv.slice(1, 2), ...words], {
    cwd: '/',
    env: inheritedEnvironment(process.env),
    stdio: 'ignore',
    detached: true,
  });
  holder.unref();
  let why = null as string | null;
  holder.once('error', (error) => (why = `the process that would end the pause cannot be started: ${error.message}`));
  holder.once('exit', (code, signal) => {
    why ??= HOLDER_ENDS.get(code) ?? `the process that holds the pause exited with ${signal ?? code}`;
  });
  const beganAtMs = performance.now();
  const working = { pids: [holder.pid, node.pid], orDisk: true };
  const hasEnded = await pollUntil(() => why !== null || isStopped(node), agentTimeoutsMs.answer, working);
  if (hasEnded && why === null) return;
  // The holder first resumes the node if it has paused it meanwhile.
  holder.kill('SIGTERM');
  why ??= `its process is still not suspended after ${formatDuration(performance.now() - beganAtMs)}`;
  throw failCall('failed', `node ${nodeId} is not paused: ${why}`, WHAT_TO_CHECK);
}

/** The pause of this node; null: it is not paused by Synod. */
export async function activePauseOf(folder: NodeFolder): Promise<ActiveFault | null> {
  const held = heldOn((await processOf(folder)).node);
  return held && activeOf(held);
}

/** Like `activePauseOf`, for a process whose pid is known. */
export function pauseOfProcess(pid: number): ActiveFault | null {
  const held = heldOn(identifyProcess(pid));
  return held && activeOf(held);
}

/** Ends the node's pause, even if it is only about to begin. False if there is no pause, or its ID is not `faultId`. */
export async function endPause(folder: NodeFolder, faultId?: string): Promise<boolean> {
  const abandoned = await endAbandoned(folder);
  if (abandoned && (faultId ?? abandoned.faultId) === abandoned.faultId) return true;
  const { node } = await processOf(folder);
  const held = node && findPause(node);
  if (!held || (faultId !== undefined && held.faultId !== faultId)) return false;
  signalProcess(held.holder, 'SIGTERM');
  await pollUntil(() => !isAlive(held.holder), HOLDER_GRACE_MS);
  // The holder resumes the node before it exits, unless it is stuck.
  signalProcess(held.holder, 'SIGKILL');
  signalProcess(held.node, 'SIGCONT');
  await pollUntil(() => !isStopped(held.node), agentTimeoutsMs.answer);
  return true;
}

/** Ends a pause whose holder has died. If systemd runs the node, its watchdog does that instead. */
async function endAbandoned(folder: NodeFolder): Promise<HeldPause | null> {
  const pause = folder.keeper === 'supervisor' ? await endAbandonedPause(folder.nodeDir) : null;
  if (pause) await pollUntil(() => !isStopped(pause.node), agentTimeoutsMs.answer);
  return pause;
}

interface Checked {
  /** null: the node is not running, or that cannot be determined. */
  readonly node: ProcessIdentity | null;
  readonly whyUnknown: string | null;
}

async function processOf(folder: NodeFolder): Promise<Checked> {
  // A supervisor may be too busy to answer, and is not needed for this.
  if (folder.keeper === 'supervisor') return { node: await findNodeProcess(folder.nodeDir), whyUnknown: null };
  const { pid, state, reason } = await nodeServiceOf(folder).state();
  return { node: pid === null ? null : identifyProcess(pid), whyUnknown: state === 'unknown' ? reason : null };
}

/** The process table is searched only for a process that is stopped. */
function heldOn(node: ProcessIdentity | null): HeldPause | null {
  return node && isStopped(node) ? findPause(node) : null;
}

function activeOf({ faultId, untilUptimeMs }: Pick<HeldPause, 'faultId' | 'untilUptimeMs'>): ActiveFault {
  const remainingMs = Math.max(0, untilUptimeMs - uptimeMs());
  return { faultId, fault: { kind: 'pause' }, remainingMs, droppedMessages: 0 };
}
