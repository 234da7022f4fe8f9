/** Carries out one step on a real cluster, with the refusals that an operator would get. */
import { setTimeout as delay } from 'node:timers/promises';
import { faultEndsProcess } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Action } from '../../../contract/changes/actions.ts';
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import { type Remedy } from '../../../contract/model/remedies.ts';
import { noOpMessage, actionConsequenceOf } from '../../changes/actions/consequence.ts';
import { runFailover } from '../../changes/actions/hand-over.ts';
import { VERIFY_FAULT_STEP } from '../../changes/actions/verify-partition.ts';
import { runActionInDrill } from '../../changes/actions/actions.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import {
  type DrillEvent,
  type DrillStep,
  type DrillAction,
  type DrillActionOf,
  type DrillActionGenerator,
  NO_WRITES_THRESHOLD_MS,
  DRILL_STEP_RETRY_TIMEOUT_MS,
} from '../file/actions.ts';
import { equivalentFaultFor } from '../file/custom-fault.ts';
import { Ended } from '../file/verdict.ts';
import { LOCK_LEASE_SECONDS } from '../probe/lock-clients.ts';
import { runDrillMembersChange } from './change-members.ts';
import { healDrillFaults } from './healing.ts';
import { drilledClusterOf, nestedOperationRun, type RunningDrill, waitUntil } from './running.ts';

const RETRY_MS = 250;
const NO_QUORUM = 'it would leave no quorum, and this drill was not allowed to stop writes.';
/** These failures change nothing, so the step can be retried. */
const RETRIED = new Set<FailureKind>(['refused', 'notLeader', 'transferFailed']);
const DISTURBING = new Set<DrillAction['kind']>(['act', 'command', 'members']);

/** Each entry begins to watch, and returns a function that tells whether the event has happened. */
const events: Record<DrillEvent, (running: RunningDrill) => () => boolean> = {
  writes: ({ probe: { log } }) => {
    const sinceMs = log.elapsedMs;
    return () => log.hasWrittenSince(sinceMs);
  },
  'no writes': (running) => () => running.probe.log.gapMs >= NO_WRITES_THRESHOLD_MS,
  'new leader': (running) => () => running.watch.hasNewLeader,
  healthy: ({ watch }) => {
    const unrecovered = watch.followRecovery();
    return () => watch.heldFaults.length === 0 && unrecovered().length === 0;
  },
  'new lock holder': (running) => () => running.probe.lock.hasNewHolder,
};

/** Returns the step's outcome. Throws Ended or FailureError. */
export async function runDrillStep(
  running: RunningDrill,
  { step, moves }: { step: DrillStep; moves: DrillActionGenerator },
  signal: AbortSignal,
): Promise<string> {
  const giveUpAtMs = performance.now() + DRILL_STEP_RETRY_TIMEOUT_MS;
  for (;;)
    try {
      const move = moves.of(step, drilledClusterOf(running.watch.status));
      if (typeof move === 'string') throw refused(`${move}.`);
      const unsettled = DISTURBING.has(move.kind) ? running.ownFaults.unsettled(running.watch.status) : null;
      if (unsettled !== null) throw refused(`${unsettled}.`);
      return await make(running, move, signal);
    } catch (error) {
      if (!RETRIED.has(failureOf(error).kind) || performance.now() > giveUpAtMs) throw error;
      await delay(RETRY_MS, undefined, { signal });
    }
}

async function make(running: RunningDrill, move: DrillAction, signal: AbortSignal): Promise<string> {
  const { log, lock } = running.probe;
  const beganMs = log.elapsedMs;
  switch (move.kind) {
    case 'wait':
      await delay(move.ms, undefined, { signal });
      return `waited ${formatDuration(move.ms)}`;
    case 'until':
      await waitUntil(events[move.event](running), signal);
      return `seen after ${formatDuration(log.elapsedMs - beganMs)}`;
    case 'act':
      return act(running, move.action, signal);
    case 'command':
      return runCommand(running, move, signal);
    case 'heal':
      return (await healDrillFaults(running, signal)).text;
    case 'pauseClient':
      await waitUntil(lock.pauseHolder(move), signal);
      return `The lock holder is paused for ${formatDuration(move.ms)}. Its lease lasts ${LOCK_LEASE_SECONDS} s.`;
    case 'members':
      return runDrillMembersChange(running, move, signal);
  }
}

async function act(running: RunningDrill, action: Action, signal: AbortSignal): Promise<string> {
  const { port, watch, doubts, foreignHeals, order } = running;
  // The action may end a process, and with it the evidence of an earlier fault.
  await doubts.seekProofs();
  signal.throwIfAborted();
  const { status } = watch;
  const { refusals, remedies, after, consent } = actionConsequenceOf(status, action);
  if (refusals.length > 0) throw refused(refusals.join(' '), remedies);
  if (!order.mayStopWrites && after.writable !== true) throw refused(NO_QUORUM);
  const already = noOpMessage(status, action);
  if (already !== null) return already;
  watch.noteLeader();
  if (action.kind === 'nodeRestart') foreignHeals.release([action.nodeId]);
  if ('ttlMs' in action && faultEndsProcess(action.kind))
    foreignHeals.release('nodeIds' in action ? action.nodeIds : undefined);
  const beganAtUnixMs = port.faults.clock();
  const inner = nestedOperationRun(running, signal);
  // A drill's failover does not pin the leader permanently.
  const outcome = await (action.kind === 'failover'
    ? runFailover(port.nodes, inner, action)
    : runActionInDrill(port, inner, { action, consent: { ...consent, serving: [], outage: order.mayStopWrites } }));
  if (typeof outcome !== 'string') throw new Ended('unknown', outcome.outcome);
  if (inner.unknown.includes(VERIFY_FAULT_STEP)) doubts.addLastFault(status);
  const injected = port.faults.ledger
    .list(order.clusterId)
    .findLast(({ kind, injectedAtUnixMs }) => kind === action.kind && injectedAtUnixMs >= beganAtUnixMs);
  if (injected && 'ttlMs' in action) foreignHeals.follow(injected, { before: status, ttlMs: action.ttlMs });
  return outcome;
}

async function runCommand(running: RunningDrill, move: DrillActionOf<'command'>, signal: AbortSignal): Promise<string> {
  const { watch, doubts, foreignHeals, ownFaults, sharedHosts, disks, order } = running;
  await Promise.all([doubts.seekProofs(), disks.begin()]);
  if (disks.ended !== null) throw disks.ended;
  const { status } = watch;
  const standIn = equivalentFaultFor(move);
  if (standIn && !order.mayStopWrites && actionConsequenceOf(status, standIn).after.writable !== true)
    throw refused(NO_QUORUM);
  // Keep the locks until the stops are undone: a host that is still shutting down looks alive to its other clusters.
  if (ownFaults.areStopsUndone) await sharedHosts.release(signal);
  await sharedHosts.reserve(move, signal);
  watch.noteLeader();
  foreignHeals.release(move.stops.map(({ nodeId }) => nodeId));
  return ownFaults.begin(move, status, signal);
}

function refused(message: string, remedies?: readonly Remedy[]): FailureError {
  return new FailureError({
    kind: 'refused',
    message,
    nextStep: 'Check the status of the cluster, then run the drill again.',
    remedies,
  });
}
