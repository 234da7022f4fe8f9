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
export const leaderTermsIn = cached((rows, subject): ValuePeriod<LeaderTerm>[] => {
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
});

export const availabilityPeriodsIn = cached((rows, clusterId) => {
  const series = `${clusterId}/clientService`;
  return statePeriodsIn(rows, (row) => clientServiceStates[seriesValueAt(row, series) ?? -1] ?? null);
});

export function outagesIn(rows: readonly SampleRow[], clusterId: string | null) {
  return clusterId === null ? [] : availabilityPeriodsIn(rows, clusterId).filter(({ value }) => value === 'stopped');
}

/** All charts and lanes of a panel ask about the same rows. */
function cached<T>(find: (rows: readonly SampleRow[], subject: string) => T): typeof find {
  const known = new WeakMap<readonly SampleRow[], Record<string, T>>();
  return (rows, subject) => {
    const ofRows = known.get(rows) ?? {};
    known.set(rows, ofRows);
    return (ofRows[subject] ??= find(rows, subject));
  };
}
