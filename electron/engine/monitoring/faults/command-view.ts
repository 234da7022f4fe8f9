/** The state of an operator's command, from its host's answer. Unlike a lease, it never ends because time has passed. */
import type { Failure, FaultView } from '../../../contract/model.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { type CommandLease, FAULTS_FOLDER, type HeldCommand, sayExit } from './command-holder.ts';
import { newFault } from './pure/fault-state.ts';

export type CommandView = FaultView & { command: NonNullable<FaultView['command']> };

export const isOpenCommand = (view: FaultView | null): view is CommandView =>
  view?.command !== undefined && view.endedAtUnixMs === null;

export function newCommand(
  lease: CommandLease,
  at: Pick<CommandView['command'], 'hostId' | 'host' | 'isOwn'>,
  nowUnixMs: number,
): CommandView {
  const { view } = newFault({
    ...lease,
    kind: 'command',
    links: [],
    pausesNodes: false,
    state: 'injecting',
    nowUnixMs,
  });
  return { ...view, command: { ...at, undo: lease.undo, failure: null } };
}

export function withState(view: CommandView, state: FaultView['state'], failure: Failure | null): CommandView {
  return { ...view, state, command: { ...view.command, failure } };
}

/** `held` null: the host has no record of it. Only the console that began a fault deletes that, after the undo. */
export function asHeld(view: CommandView, held: HeldCommand | null, nowUnixMs: number): CommandView {
  const { host, isOwn } = view.command;
  if (held === null && isOwn)
    return withState(
      view,
      'unknown',
      notUndone(view, `${host} has no record of the undo command.`, 'Heal the fault to run the undo command.'),
    );
  if (held === null) return { ...withState(view, 'healed', null), endedAtUnixMs: nowUnixMs };
  if (held.undoneMsAgo !== null) {
    const endedAtUnixMs = Math.max(view.injectedAtUnixMs, nowUnixMs - held.undoneMsAgo);
    return { ...withState(view, held.hasExpired ? 'expired' : 'healed', null), endedAtUnixMs };
  }
  const after = held.run === 'cut' ? ' The command itself had already been terminated.' : '';
  const failure =
    held.failedUndo &&
    notUndone(
      view,
      `The undo failed on ${host} with ${sayExit(held.failedUndo)}.${after}`,
      `Fix the cause, or correct ~/${FAULTS_FOLDER}/${view.faultId}/undo on ${host}. Then heal the fault again.`,
    );
  const healsAtUnixMs = view.state === 'injecting' ? nowUnixMs + held.remainingMs : view.healsAtUnixMs;
  return { ...withState(view, held.isUndoing ? 'healing' : 'active', failure), healsAtUnixMs };
}

function notUndone({ command: { host, undo } }: CommandView, message: string, nextStep: string): Failure {
  return failureOf(new FailureError({ kind: 'stillHeld', host, command: undo, message, nextStep }));
}
