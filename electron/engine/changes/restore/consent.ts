/** Whether a restore is a new order or continues one, and whether what the operator accepted still holds. Pure. */
import { listed } from '../../../../cluster-node/contract/wording.ts';
import { isSameCommand, type ReseedCommand } from '../../../contract/reseed-command.ts';
import type { RestoreConsent } from '../../../contract/restore.ts';
import { unfinishedGeneration, unfinishedReseed } from '../../monitoring/status/unfinished-order.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../../state/failures/pure/advice.ts';
import { counted } from '../../state/failures/pure/wording.ts';
import type { StoredCluster } from '../../state/store/records.ts';

export type RestoreCommand = Exclude<ReseedCommand, { kind: 'recover' }>;

/** `continues`: only the steps after "Begin the generation" are left. `inTheWay`: another order is unfinished. */
export function judgeCommand(
  cluster: StoredCluster,
  command: RestoreCommand,
): { continues: boolean; inTheWay: Advice | null } {
  const unfinished = unfinishedReseed(cluster);
  if (unfinished === null) return { continues: false, inTheWay: null };
  const { stage } = unfinished;
  const isSame = unfinished.command === null ? isAsBegun(cluster, command) : isSameCommand(unfinished.command, command);
  if (isSame && stage !== 'abandoning') return { continues: stage === 'begun' || stage === 'served', inTheWay: null };
  return { continues: false, inTheWay: unfinishedGeneration(cluster) };
}

/** An earlier release stored no order, only what its generation began with. */
function isAsBegun({ beginnings }: StoredCluster, command: RestoreCommand): boolean {
  const last = beginnings?.at(-1);
  return last?.kind === command.kind && (command.kind !== 'restore' || last.seed.sha256 === command.sha256);
}

/** The generation that an unfinished undo goes back to. Without a number, the command must not choose anew. null: none. */
export function orderedGeneration(cluster: StoredCluster): number | null {
  const { command, stage } = unfinishedReseed(cluster) ?? {};
  return command?.kind === 'undoRestore' && stage !== 'abandoned' ? command.generation : null;
}

/** null: nothing has changed that the operator would have to accept. */
export function changedSince(accepted: RestoreConsent, now: RestoreConsent): string | null {
  if (now.generation !== accepted.generation) return 'another restore or recovery has replaced its data';
  if (now.continues !== accepted.continues) return 'the interrupted restore was finished or abandoned';
  if (now.source !== accepted.source) return 'the data to restore is other data';
  if (now.nodeIds.join() !== accepted.nodeIds.join()) return 'its members are others';
  return goneSince(accepted, now.away);
}

interface AboutToStop {
  /** Names of the hosts that do not answer. */
  readonly away: readonly string[];
  /** Member slots. */
  readonly stopped: readonly number[];
  readonly voters: readonly number[];
  readonly quorumSize: number;
}

/** The nodes that are not stopped keep the old data. They must be those that were accepted, and no quorum. null: they are. */
export function whoKeepsOldData(
  accepted: RestoreConsent,
  { away, stopped, voters, quorumSize }: AboutToStop,
): string | null {
  const left = voters.filter((voter) => !stopped.includes(voter)).length;
  const quorum =
    left < quorumSize ? null : `${counted(left, 'voter')} cannot be stopped, and would go on with the old data`;
  return goneSince(accepted, away) ?? quorum;
}

function goneSince(accepted: RestoreConsent, away: readonly string[]): string | null {
  const gone = away.filter((host) => !accepted.away.includes(host));
  return gone.length === 0 ? null : `${listed(gone)} ${gone.length === 1 ? 'does' : 'do'} not answer`;
}

/** `change`: what is different from the preview, as a clause. */
export function outdated(cluster: string, change: string): FailureError {
  return new FailureError({
    kind: 'consentOutdated',
    message: `The restore of ${cluster} is not the one that was accepted: ${change}. No data was touched.`,
    ...asNextStep(advice('See the status, then run this again for a new preview.', { kind: 'showStatus', cluster })),
  });
}
