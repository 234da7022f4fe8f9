/** Decides whether a restore is new or resumed, and whether the operator's consent still holds. Pure. */
import { pluralize } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { DataLossConsent } from '../../../../contract/changes/consent.ts';
import { isSameReseedCommand, type ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { unfinishedReseed } from '../../../state/store/pure/reseed-states.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { dataChangeSinceConsent } from '../../runner/data-consent.ts';

export type RestoreCommand = Exclude<ReseedCommand, { kind: 'recover' }>;

/** `continues`: only the steps after "Begin the generation" remain. `isAnother`: not the unfinished request. */
export function judgeRestoreCommand(cluster: StoredCluster, command: RestoreCommand) {
  const unfinished = unfinishedReseed(cluster);
  if (unfinished === null) return { continues: false, isAnother: false };
  const { stage } = unfinished;
  // Another console replays the log again, and may end in another slot of the same revision.
  const isReplayedAgain =
    stage === 'stopping' &&
    restorePointOf(command) !== null &&
    restorePointOf(command) === restorePointOf(unfinished.command);
  const isAnother = !(isReplayedAgain || isSameReseedCommand(unfinished.command, command)) || stage === 'abandoning';
  return { continues: !isAnother && (stage === 'begun' || stage === 'served'), isAnother };
}

function restorePointOf(command: ReseedCommand): string | null {
  return command.kind === 'restore' && command.revision !== undefined ? command.file : null;
}

/**
 * The generation that an unfinished undo returns to, or null. A repeated command that names no generation must use this
 * one instead of choosing again.
 */
export function pendingUndoGeneration(cluster: StoredCluster): number | null {
  const { command, stage } = unfinishedReseed(cluster) ?? {};
  return command?.kind === 'undoRestore' && stage !== 'abandoned' ? command.generation : null;
}

interface AboutToStop {
  /** Names of the hosts that do not answer. */
  readonly away: readonly string[];
  /** Member slots. */
  readonly stopped: readonly number[];
  readonly voters: readonly number[];
  readonly quorumSize: number;
}

/**
 * Nodes that cannot be stopped keep the old data. Returns why that blocks the restore, or null if the operator accepted
 * those nodes and they are not a quorum.
 */
export function describeNodesKeepingOldData(
  accepted: DataLossConsent,
  { away, stopped, voters, quorumSize }: AboutToStop,
): string | null {
  const left = voters.filter((voter) => !stopped.includes(voter)).length;
  const quorum =
    left < quorumSize
      ? null
      : `${pluralize(left, 'voter')} cannot be stopped, and would keep running with the old data`;
  return dataChangeSinceConsent(accepted, { ...accepted, data: { ...accepted.data, away: [...away] } }) ?? quorum;
}
