/** Ends all faults of a drill's cluster, and checks that it has recovered. */

import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DrillReport } from '../../../contract/drills/drills.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import { healAllFaults } from '../../changes/actions/healing.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { nestedOperationRun, type RunningDrill, waitUntil } from './running.ts';
import { formatZonedTime } from '../../../shared/times.ts';

/** A CI runner kills a cancelled job after about ten seconds, and the report must be written by then. */
const AFTER_STOP_MS = 2000;

type Proof = DrillReport['healing'][number];

export function recoveryCheck(holds: boolean, yes: string, no: string): Proof {
  return { holds, text: holds ? yes : no };
}

/** The result's `holds` is true if every node has confirmed that it has no fault. */
export async function healDrillFaults(running: RunningDrill, signal: AbortSignal): Promise<Proof> {
  running.probe.lock.wake();
  running.foreignHeals.release();
  running.ownFaults.release();
  await running.doubts.seekProofs();
  const outcome = await healAllFaults(running.port.faults, nestedOperationRun(running, signal), running.order);
  return typeof outcome === 'string' ? { holds: true, text: outcome } : { holds: false, text: outcome.outcome };
}

/** Waits for the recovery until `signal` aborts, and returns what was seen. */
export async function healAndCheckRecovery(running: RunningDrill, signal: AbortSignal): Promise<Proof[]> {
  const { port, order, probe, watch } = running;
  const asked = await healDrillFaults(running, signal).catch((error: unknown) => ({
    holds: false,
    text: failureOf(error).message,
  }));
  const healedAtMs = probe.log.elapsedMs;
  const unrecovered = watch.followRecovery();
  const down = formatList(watch.downBefore.map(({ name }) => name));
  const poll = (): Proof[] => {
    const held = watch.heldFaults
      .filter(({ command }) => !command)
      .map(({ title, healsAtUnixMs }) => `${title} until ${formatZonedTime(healsAtUnixMs)}`);
    const missing = unrecovered();
    const changes = port.operations
      .running()
      .filter(({ kind, clusterId }) => kind === 'membersChange' && clusterId === order.clusterId);
    return [
      recoveryCheck(
        held.length === 0,
        asked.holds
          ? 'Every node was checked, and none has an active fault.'
          : 'All known faults on the nodes have ended.',
        `Nodes may still be affected by ${formatList(held)}. ${asked.text}`,
      ),
      recoveryCheck(
        missing.length === 0,
        `Every node is in contact with the leader and has caught up${down && `, except ${down} (down before the drill)`}.`,
        `Recovery not confirmed for: ${formatList(missing)}.`,
      ),
      recoveryCheck(
        probe.log.hasWrittenSince(healedAtMs),
        'A write was acknowledged after healing.',
        'No write was acknowledged after healing.',
      ),
      ...probe.lock.answers.map((answer) =>
        recoveryCheck(
          answer !== null,
          `The paused lock holder resumed, and its write was ${answer}.`,
          'The paused lock holder received no response to its write.',
        ),
      ),
      ...changes.map(({ title }) => ({ holds: false, text: `"${title}" is still running.` })),
    ];
  };
  let proofs: Proof[] = [];
  const isHealed = () => {
    proofs = poll();
    // A failed undo needs the operator, so the report does not wait for it.
    const isUndoing = watch.heldFaults.some(({ command }) => command && command.failure?.kind !== 'stillHeld');
    return !isUndoing && proofs.every(({ holds }) => holds);
  };
  await waitUntil(isHealed, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  await running.sharedHosts.release(signal);
  return [...watch.heldFaults.flatMap(notUndone), ...proofs];
}

function notUndone({ title, command }: FaultView): Proof[] {
  if (!command) return [];
  const why = command.failure
    ? `${command.failure.message} ${command.failure.nextStep}`
    : 'Its undo command has not finished.';
  return [{ holds: false, text: `${title} may still be in effect. ${why}` }];
}

/** Waits until the application's probes are good, or `limit` aborts. A drill that was `stopped` waits only briefly. */
export async function checkApplicationRecovery(
  { application, probe: { log } }: RunningDrill,
  { limit, stopped }: { limit: AbortSignal; stopped: AbortSignal },
): Promise<Proof[]> {
  const healedAtMs = log.elapsedMs;
  const isOver = () =>
    application.isGoodSince(healedAtMs) || (stopped.aborted && log.elapsedMs > healedAtMs + AFTER_STOP_MS);
  await waitUntil(isOver, limit).catch(() => undefined);
  return application.finish({ healedAtMs, hasWaited: !stopped.aborted });
}
