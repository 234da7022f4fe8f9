/** Heals operators' commands: each host runs the undo, and only its success counts. */

import { type CommandView, isOpenCommand } from '../../monitoring/faults/command-view.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { Outcome } from '../runner/change.ts';
import { joinOutcomes } from '../runner/outcomes.ts';
import type { FaultPort } from './fault-port.ts';

/** Throws FailureError `stillHeld` if the undo fails. */
export async function undoCommand(port: FaultPort, run: OperationRun, fault: CommandView): Promise<Outcome> {
  const { hostId, host, undo } = fault.command;
  const { state, detail } = await run.step({ hostId, host, step: `Undo ${fault.faultId}` }, async () => {
    const after = await port.commands.heal(fault, run.signal);
    if (after?.endedAtUnixMs) return { state: 'succeeded', detail: `${fault.title} is undone.` } as const;
    const failure = after?.command?.failure;
    if (failure?.kind === 'stillHeld') {
      const { message, nextStep } = failure;
      throw new FailureError({ kind: 'stillHeld', host, command: undo, message, nextStep });
    }
    const why = failure ? ` ${failure.message} ${failure.nextStep}` : '';
    return { state: 'unknown', detail: `The undo of ${fault.title} is not confirmed.${why}` } as const;
  });
  return state === 'succeeded' ? detail : { state, outcome: detail };
}

/**
 * On each host the newest is undone first, because a command may build on an earlier one. A failure stops no other undo.
 * `search`: afterwards, also undo what other consoles have begun.
 */
export async function undoCommands(
  port: FaultPort,
  run: OperationRun,
  { clusterId, search }: { clusterId: string; search?: boolean },
): Promise<PromiseSettledResult<Outcome>[]> {
  const results = new Map<string, PromiseSettledResult<Outcome>>();
  const inTurn = async (faults: readonly CommandView[]) => {
    for (const fault of faults.filter(({ faultId }) => !results.has(faultId)))
      results.set(fault.faultId, ...(await Promise.allSettled([undoCommand(port, run, fault)])));
  };
  const undoKnown = () => {
    const byHost = Map.groupBy(port.ledger.list(clusterId).filter(isOpenCommand), ({ command }) => command.hostId);
    return Promise.all([...byHost.values()].map(inTurn));
  };
  await undoKnown();
  if (search) await port.commands.search().then(undoKnown);
  return [...results.values()];
}

/** One outcome for several parts of a healing. Throws the first failure. */
export function together(results: readonly PromiseSettledResult<Outcome>[]): Outcome {
  const outcomes = results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
  return joinOutcomes(outcomes);
}
