/** Who led when, and whether clients were served. */
import { clientServiceStates } from '../../cluster-node/shared/contract/clients/client-service.ts';
import { seriesValueAt, type ValuePeriod, type SampleRow } from '../live/rows.ts';
import { statePeriodsIn } from './gaps.ts';

export interface LeaderTerm {
  /** Member slot. 0: there was no leader. */
  readonly leader: number;
  readonly ballot: number | null;
}

const isNode = (subject: string) => subject.startsWith('n-');

/** The series of a cluster's leader and ballot, or of those that one node believes in. */
export function leaderSeriesKeys(subject: string): readonly [leader: string, ballot: string] {
  return isNode(subject)
    ? [`${subject}/believedLeader`, `${subject}/leaderBallot`]
    : [`${subject}/leader`, `${subject}/ballot`];
}

/** For a cluster, a term continues across a gap if the ballot is unchanged. Not so for one node, which may have been down. */
export function leaderTermsIn(rows: readonly SampleRow[], subject: string): ValuePeriod<LeaderTerm>[] {
  const [leaders, ballots] = leaderSeriesKeys(subject);
  let last: LeaderTerm | null = null;
  const termAt = (row: SampleRow) => {
    const leader = seriesValueAt(row, leaders);
    if (leader === null) return null;
    const ballot = leader === 0 ? null : seriesValueAt(row, ballots);
    if (last?.leader !== leader || last.ballot !== ballot) last = { leader, ballot };
    return last;
  };
  return statePeriodsIn(rows, termAt, ({ ballot }) => ballot !== null && !isNode(subject));
}

export function availabilityPeriodsIn(rows: readonly SampleRow[], clusterId: string) {
  const series = `${clusterId}/clientService`;
  return statePeriodsIn(rows, (row) => clientServiceStates[seriesValueAt(row, series) ?? -1] ?? null);
}
