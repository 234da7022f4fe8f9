/**
 * Derives the state of an operator's command from its host's answer. Unlike a lease, a command never counts as ended
 * just because time has passed.
 */
import type { Failure, FaultView } from '../../../contract/model/model.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import {
  type CommandFaultLease,
  COMMAND_FAULTS_FOLDER,
  type HostCommandFault,
  describeFaultCommandExit,
} from './command-holder.ts';
import { newFault } from './pure/fault-state.ts';

export type CommandFaultView = FaultView & { command: NonNullable<FaultView['command']> };

export const isOpenCommandFault = (view: FaultView | null): view is CommandFaultView =>
  view?.command !== undefined && view.endedAtUnixMs === null;

export function newCommandFault(
  lease: CommandFaultLease,
  at: Pick<CommandFaultView['command'], 'hostId' | 'host' | 'isOwn'>,
  nowUnixMs: number,
): CommandFaultView {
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

export function withFaultState(
  view: CommandFaultView,
  state: FaultView['state'],
  failure: Failure | null,
): CommandFaultView {
  return { ...view, state, command: { ...view.command, failure } };
}

/** `held` null: the host has no record of the fault. Only the injecting console deletes the record, after the undo. */
export function withHostState(
  view: CommandFaultView,
  held: HostCommandFault | null,
  nowUnixMs: number,
): CommandFaultView {
  const { host, isOwn } = view.command;
  if (held === null && isOwn)
    return withFaultState(
      view,
      'unknown',
      notUndone(view, `${host} has no record of the undo command.`, 'Heal the fault to run the undo command.'),
    );
  if (held === null) return { ...withFaultState(view, 'healed', null), endedAtUnixMs: nowUnixMs };
  if (held.undoneMsAgo !== null) {
    const endedAtUnixMs = Math.max(view.injectedAtUnixMs, nowUnixMs - held.undoneMsAgo);
    return { ...withFaultState(view, held.hasExpired ? 'expired' : 'healed', null), endedAtUnixMs };
  }
  const after = held.run === 'cut' ? ' The command itself had already been terminated.' : '';
  const failure =
    held.failedUndo &&
    notUndone(
      view,
      `The undo failed on ${host} with ${describeFaultCommandExit(held.failedUndo)}.${after}`,
      `Fix the cause, or correct ~/${COMMAND_FAULTS_FOLDER}/${view.faultId}/undo on ${host}. Then heal the fault again.`,
    );
  const healsAtUnixMs = view.state === 'injecting' ? nowUnixMs + held.remainingMs : view.healsAtUnixMs;
  return { ...withFaultState(view, held.isUndoing ? 'healing' : 'active', failure), healsAtUnixMs };
}

function notUndone({ command: { host, undo } }: CommandFaultView, message: string, nextStep: string): Failure {
  return failureOf(new FailureError({ kind: 'stillHeld', host, command: undo, message, nextStep }));
}
