/** Decides whether the operator's consent to a restore still holds. Pure. */
import { pluralize } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { DataLossConsent } from '../../../../contract/changes/consent.ts';
import { dataChangeSinceConsent } from '../../runner/data-consent.ts';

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
