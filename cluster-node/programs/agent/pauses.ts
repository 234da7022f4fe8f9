/** Pausing nodes. The pause is held by a process of its own (supervisor/pause-holder.ts), which outlives this agent. */
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { spawn } from 'node:child_process';
import { type ActiveFault, type FaultLease, MAX_NODE_PAUSE_MS } from '../../shared/contract/faults/fault.ts';
import { inheritedEnvironment } from '../supervisor/launch.ts';
import { findNodePause, PAUSE_NOT_SAVED_EXIT_CODE, pauseHolderArguments } from '../supervisor/pause-holder.ts';
import { endAbandonedNodePause, type NodePause, hostUptimeMs } from '../supervisor/pause-note.ts';
import {
  identifyProcess,
  isSameProcessAlive,
  isProcessSuspended,
  type ProcessIdentity,
  signalProcess,
} from '../supervisor/process-identity.ts';
import { findNodeProcess } from '../supervisor/run-records.ts';
import { type CallFailedError, callFailedError } from '../supervisor/socket-call.ts';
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
  const longestMs = MAX_NODE_PAUSE_MS[folder.keeper === 'systemd' ? 'system' : 'home'];
  if (lease.ttlMs > longestMs) {
    const message = `systemd's watchdog would restart ${nodeId} during a pause of ${lease.ttlMs} ms`;
    throw callFailedError('refused', message, `pause it for ${longestMs} ms at most`);
  }
  const { node, whyUnknown } = await processOf(folder);
  if (whyUnknown !== null)
    throw callFailedError('failed', `cannot determine whether node ${nodeId} is running: ${whyUnknown}`, 'try again');
  if (!node) throw callFailedError('notRunning', `node ${nodeId} is not running`, 'start it first');
  await endAbandoned(folder);
  if (isProcessSuspended(node)) throw alreadyStopped(nodeId, node);
  const nodeDir = folder.keeper === 'supervisor' ? folder.nodeDir : null;
  const pause = { faultId: lease.faultId, node, untilUptimeMs: hostUptimeMs() + lease.ttlMs, nodeDir };
  await holdIn(nodeId, node, pauseHolderArguments(pause));
  return activeOf(pause);
}

function alreadyStopped(nodeId: string, node: ProcessIdentity): CallFailedError {
  if (findNodePause(node))
    return callFailedError('refused', `node ${nodeId} is already paused`, 'end that pause first');
  const message = `node ${nodeId} was stopped by a signal that Synod did not send`;
  return callFailedError('refused', message, `resume it with "kill -CONT ${node.pid}" on its host, then try again`);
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
  const hasEnded = await pollUntil(() => why !== null || isProcessSuspended(node), agentTimeoutsMs.answer, working);
  if (hasEnded && why === null) return;
  // The holder first resumes the node if it has paused it meanwhile.
  holder.kill('SIGTERM');
  why ??= `its process is still not suspended after ${formatDuration(performance.now() - beganAtMs)}`;
  throw callFailedError('failed', `node ${nodeId} is not paused: ${why}`, WHAT_TO_CHECK);
}

/** The pause of this node; null: it is not paused by Synod. */
export async function activePauseFaultOf(folder: NodeFolder): Promise<ActiveFault | null> {
  const held = heldOn((await processOf(folder)).node);
  return held && activeOf(held);
}

/** Like `activePauseFaultOf`, for a process whose pid is known. */
export function pauseFaultOfProcess(pid: number): ActiveFault | null {
  const held = heldOn(identifyProcess(pid));
  return held && activeOf(held);
}

/** Ends the node's pause, even if it is only about to begin. False if there is no pause, or its ID is not `faultId`. */
export async function endPauseFault(folder: NodeFolder, faultId?: string): Promise<boolean> {
  const abandoned = await endAbandoned(folder);
  if (abandoned && (faultId ?? abandoned.faultId) === abandoned.faultId) return true;
  const { node } = await processOf(folder);
  const held = node && findNodePause(node);
  if (!held || (faultId !== undefined && held.faultId !== faultId)) return false;
  signalProcess(held.holder, 'SIGTERM');
  await pollUntil(() => !isSameProcessAlive(held.holder), HOLDER_GRACE_MS);
  // The holder resumes the node before it exits, unless it is stuck.
  signalProcess(held.holder, 'SIGKILL');
  signalProcess(held.node, 'SIGCONT');
  await pollUntil(() => !isProcessSuspended(held.node), agentTimeoutsMs.answer);
  return true;
}

/** Ends a pause whose holder has died. If systemd runs the node, its watchdog does that instead. */
async function endAbandoned(folder: NodeFolder): Promise<NodePause | null> {
  const pause = folder.keeper === 'supervisor' ? await endAbandonedNodePause(folder.nodeDir) : null;
  if (pause) await pollUntil(() => !isProcessSuspended(pause.node), agentTimeoutsMs.answer);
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
function heldOn(node: ProcessIdentity | null): NodePause | null {
  return node && isProcessSuspended(node) ? findNodePause(node) : null;
}

function activeOf({ faultId, untilUptimeMs }: Pick<NodePause, 'faultId' | 'untilUptimeMs'>): ActiveFault {
  const remainingMs = Math.max(0, untilUptimeMs - hostUptimeMs());
  return { faultId, fault: { kind: 'pause' }, remainingMs, droppedMessages: 0 };
}
