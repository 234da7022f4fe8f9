/** Who led when, and whether clients were served. */
import { clientStates } from '../../cluster-node/shared/contract/clients/client-service.ts';
import { figureAt, type Held, type Row } from '../live/rows.ts';
import { statesIn } from './gaps.ts';

export interface Reign {
  /** Member slot. 0: there was no leader. */
  readonly leader: number;
  readonly ballot: number | null;
}

const isNode = (subject: string) => subject.startsWith('n-');

/** The series of a cluster's leader and ballot, or of those that one node believes in. */
export function reignSeries(subject: string): readonly [leader: string, ballot: string] {
  return isNode(subject)
    ? [`${subject}/believedLeader`, `${subject}/leaderBallot`]
    : [`${subject}/leader`, `${subject}/ballot`];
}

/** The same ballot before and after a gap is one reign. A single node may have been down meanwhile. */
export function reignsIn(rows: readonly Row[], subject: string): Held<Reign>[] {
  const [leaders, ballots] = reignSeries(subject);
  let last: Reign | null = null;
  const reignAt = (row: Row) => {
    const leader = figureAt(row, leaders);
    if (leader === null) return null;
    const ballot = leader === 0 ? null : figureAt(row, ballots);
    if (last?.leader !== leader || last.ballot !== ballot) last = { leader, ballot };
    return last;
  };
  return statesIn(rows, reignAt, ({ ballot }) => ballot !== null && !isNode(subject));
}

export function serviceIn(rows: readonly Row[], clusterId: string) {
  const series = `${clusterId}/clientService`;
  return statesIn(rows, (row) => clientStates[figureAt(row, series) ?? -1] ?? null);
}
