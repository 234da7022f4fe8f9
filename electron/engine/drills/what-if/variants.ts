/** Models of clusters that differ from a real one. */
import { timeoutBounds } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { formatDuration, listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { MAX_SIMULATED_NODES } from '../../../contract/drills.ts';
import type { Variant } from '../../../contract/what-if.ts';
import type { Drill } from '../file/drill-file.ts';
import type { DrillStep } from '../file/moves.ts';
import type { ClusterModel } from '../library/simulator.ts';

/** A node refuses a shorter election timeout. */
const FEWEST_HEARTBEATS = 3;

type Voters = ClusterModel['voters'];

function namedIn(steps: readonly DrillStep[], voters: Voters): Voters {
  const words = new Set(steps.flatMap(({ name }) => name.toLowerCase().split(/->|[\s,]/)));
  return voters.filter(({ name }) => words.has(name));
}

/** The node that the drill's first step makes the leader. */
function openingLeader([first]: readonly DrillStep[], voters: Voters): Voters[number] | undefined {
  return first?.verb === 'failover' ? namedIn([first], voters)[0] : undefined;
}

/** The next odd size, a shorter and a longer election timeout, a leader that the faults hit and one that they spare. */
export function usualVariants({ voters, electionTimeoutMs, heartbeatMs }: ClusterModel, { steps }: Drill): Variant[] {
  const nodes = voters.length + 1 + (voters.length % 2);
  const { min, max } = timeoutBounds.electionTimeoutMs;
  const shorterMs = Math.max(min, FEWEST_HEARTBEATS * heartbeatMs, Math.round(electionTimeoutMs / 2));
  const leader = openingLeader(steps, voters) ?? voters.find(({ leads }) => leads);
  const others = voters.filter((voter) => voter !== leader);
  const hit = namedIn(steps, others);
  return [
    ...(nodes <= MAX_SIMULATED_NODES ? [{ nodes }] : []),
    ...[shorterMs, Math.min(max, 4 * electionTimeoutMs)].flatMap((ms) =>
      ms === electionTimeoutMs ? [] : { electionTimeoutMs: ms },
    ),
    ...[hit[0], others.find((voter) => !hit.includes(voter))].flatMap((voter) => (voter ? { leader: voter.name } : [])),
  ];
}

/** All its nodes are up, because the real cluster may still suffer from the incident. A text says why there is no such cluster. */
export function varied(real: ClusterModel, variant: Variant, { steps }: Drill): ClusterModel | string {
  const { nodes = real.voters.length, syncMs = real.syncMs, roundTripMs = real.roundTripMs } = variant;
  const { heartbeatMs = real.heartbeatMs, electionTimeoutMs = real.electionTimeoutMs } = variant;
  if (electionTimeoutMs < FEWEST_HEARTBEATS * heartbeatMs)
    return `The election timeout must be at least three heartbeats of ${formatDuration(heartbeatMs)}. Change both.`;
  const leader = variant.leader ?? openingLeader(steps, real.voters)?.name;
  const needed = [...real.voters.filter(({ name }) => name === leader), ...namedIn(steps, real.voters)];
  const voters = resized(real.voters, nodes, needed).map((voter) =>
    Object.assign({}, voter, { isDown: false, leads: leader === undefined ? voter.leads : voter.name === leader }),
  );
  if (leader !== undefined && !voters.some(({ leads }) => leads))
    return `There is no voter ${leader}. Choose ${listed(
      voters.map(({ name }) => name),
      'or',
    )}.`;
  return { ...real, voters, heartbeatMs, electionTimeoutMs, syncMs, roundTripMs, isLeaderChosen: leader !== undefined };
}

/** A smaller cluster keeps the `needed` voters, as far as they fit. */
function resized(voters: Voters, count: number, needed: Voters): Voters {
  const kept = new Set([...new Set([...needed, ...voters])].slice(0, count));
  const highest = Math.max(voters.length, ...voters.map(({ name }) => Number(/\d+$/.exec(name)?.[0] ?? 0)));
  const added = Array.from({ length: count - kept.size }, (_, at) => ({
    name: `node-${highest + at + 1}`,
    isDown: false,
    leads: false,
  }));
  return [...voters.filter((voter) => kept.has(voter)), ...added];
}
