/** Simulates one drill on a cluster and on variants of it, each with the same seeds. */
import { paxosTimingBounds } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { MAX_SIMULATED_NODES, type DrillPrediction, seedOfRepetition } from '../../../contract/drills/drills.ts';
import {
  type WhatIfVariantResult,
  type WhatIfVariant,
  variantTitle,
  type WhatIfResult,
  type WhatIfRequest,
} from '../../../contract/drills/what-if.ts';
import { type Drill, parseDrill } from '../file/drill-file.ts';
import { type DrillStep, NO_WRITES_THRESHOLD_MS } from '../file/actions.ts';
import type { ClusterModel, SimulatorRequest } from '../library/simulator.ts';

/** Elections are random, so a single run could make a variant look better by luck. */
const RUNS = 3;
const STOP_PAUSES = 4;
/** A node refuses a shorter election timeout. */
const MIN_HEARTBEATS = 3;

/** Throws FailureError `drillInvalid`, and what `predict` throws. */
export async function compareWhatIfVariants(
  { text, source, seed, speed, variants }: Omit<WhatIfRequest, 'clusterId'>,
  real: ClusterModel,
  predict: (requests: SimulatorRequest[]) => Promise<DrillPrediction[]>,
): Promise<WhatIfResult> {
  const drill = parseDrill(text, source);
  // The clients of a long drill call less often, and their pauses must not count as stopped writes.
  const stopMs = Math.max(NO_WRITES_THRESHOLD_MS, STOP_PAUSES * drill.thinkMs);
  const seeds = Array.from({ length: RUNS }, (_, at) => seedOfRepetition(seed, at));
  const asked = new Map([{}, ...(variants ?? defaultVariants(real, drill))].map((one) => [variantTitle(one), one]));
  const rows = [...asked].map(([title, variant]) => ({
    title,
    variant,
    model: applyVariant(real, { ...speed, ...variant }, drill),
  }));
  const requests = rows.flatMap(({ model }) =>
    typeof model === 'string' ? [] : seeds.map((one) => ({ text, seed: one, model })),
  );
  const runs = await predict(requests);
  const answers = rows.map(({ model, ...row }): WhatIfVariantResult => {
    const own = runs.filter((_, at) => requests[at]?.model === model);
    return Object.assign(row, typeof model === 'string' ? { figures: null, problem: model } : summed(own, stopMs));
  });
  const hasMore = answers.some(({ variant }) => (variant.nodes ?? 0) > real.voters.length);
  return {
    answers,
    limits: [
      `Each row is the median of ${RUNS} runs, starting from seed ${seed}. All nodes are up at first. Writes count as stopped if no write succeeds for ${formatDuration(stopMs)}.`,
      ...(hasMore ? ['Added nodes have no labels and are not affected by steps that name other nodes.'] : []),
      ...(runs[0]?.limits ?? []),
    ],
  };
}

function summed(runs: readonly DrillPrediction[], stopMs: number): Pick<WhatIfVariantResult, 'figures' | 'problem'> {
  const problem = runs.find(({ isWhole }) => !isWhole)?.summary ?? null;
  const middle = runs.toSorted((a, b) => a.figures.writeGapMs - b.figures.writeGapMs)[runs.length >> 1];
  if (middle === undefined || runs.some(({ verdict }) => verdict === 'notInjected')) return { figures: null, problem };
  const gapsMs = runs.map(({ figures }) => figures.writeGapMs);
  const [shortestGapMs, longestGapMs] = [Math.min(...gapsMs), Math.max(...gapsMs)];
  const otherwise = problem === null ? 'no' : 'unknown';
  const writesStop = shortestGapMs >= stopMs ? 'yes' : longestGapMs >= stopMs ? 'sometimes' : otherwise;
  const { writeGapMs, operations, errors, p99Ms, leaderChanges } = middle.figures;
  return {
    figures: { writeGapMs, shortestGapMs, longestGapMs, writesStop, operations, errors, p99Ms, leaderChanges },
    problem,
  };
}

type Voters = ClusterModel['voters'];

function namedIn(steps: readonly DrillStep[], voters: Voters): Voters {
  const words = new Set(steps.flatMap(({ name }) => name.toLowerCase().split(/->|[\s,]/)));
  return voters.filter(({ name }) => words.has(name));
}

/** The node that the drill's first step makes the leader. */
function openingLeader([first]: readonly DrillStep[], voters: Voters): Voters[number] | undefined {
  return first?.verb === 'failover' ? namedIn([first], voters)[0] : undefined;
}

/**
 * The default variants: the next odd cluster size, a shorter and a longer election timeout, a leader that the faults
 * hit, and a leader that they miss.
 */
function defaultVariants({ voters, electionTimeoutMs, heartbeatMs }: ClusterModel, { steps }: Drill): WhatIfVariant[] {
  const nodes = voters.length + 1 + (voters.length % 2);
  const { min, max } = paxosTimingBounds.electionTimeoutMs;
  const shorterMs = Math.max(min, MIN_HEARTBEATS * heartbeatMs, Math.round(electionTimeoutMs / 2));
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

/**
 * Returns the variant's model, or an error message. All its nodes are up, even if the incident still affects the real
 * cluster.
 */
function applyVariant(real: ClusterModel, variant: WhatIfVariant, { steps }: Drill): ClusterModel | string {
  const { nodes = real.voters.length, syncMs = real.syncMs, roundTripMs = real.roundTripMs } = variant;
  const { heartbeatMs = real.heartbeatMs, electionTimeoutMs = real.electionTimeoutMs } = variant;
  if (electionTimeoutMs < MIN_HEARTBEATS * heartbeatMs)
    return `The election timeout must be at least three heartbeats of ${formatDuration(heartbeatMs)}. Change both.`;
  const leader = variant.leader ?? openingLeader(steps, real.voters)?.name;
  const needed = [...real.voters.filter(({ name }) => name === leader), ...namedIn(steps, real.voters)];
  const voters = resized(real.voters, nodes, needed).map((voter) =>
    Object.assign({}, voter, { isDown: false, leads: leader === undefined ? voter.leads : voter.name === leader }),
  );
  if (leader !== undefined && !voters.some(({ leads }) => leads))
    return `There is no voter ${leader}. Choose ${formatList(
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
