/** Simulates one drill on a cluster and on variants of it, each with the same seeds. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type Prediction, seedAfter } from '../../../contract/drills.ts';
import { type Answer, variantTitle, type WhatIf, type WhatIfQuestion } from '../../../contract/what-if.ts';
import { parseDrill } from '../file/drill-file.ts';
import { NO_WRITES_MS } from '../file/moves.ts';
import { meanThinkMs } from '../file/pace.ts';
import type { ClusterModel, SimulatorRequest } from '../library/simulator.ts';
import { usualVariants, varied } from './variants.ts';

/** Elections are random, so a single run could make a variant look better by luck. */
const RUNS = 3;
const STOP_PAUSES = 4;

/** Throws FailureError `drillInvalid`, and what `predict` throws. */
export async function compare(
  { text, source, seed, speed, variants }: Omit<WhatIfQuestion, 'clusterId'>,
  real: ClusterModel,
  predict: (requests: SimulatorRequest[]) => Promise<Prediction[]>,
): Promise<WhatIf> {
  const drill = parseDrill(text, source);
  // The clients of a long drill call less often, which must not look like a stop.
  const stopMs = Math.max(NO_WRITES_MS, STOP_PAUSES * meanThinkMs(drill.budgetMs));
  const seeds = Array.from({ length: RUNS }, (_, at) => seedAfter(seed, at));
  const asked = new Map([{}, ...(variants ?? usualVariants(real, drill))].map((one) => [variantTitle(one), one]));
  const rows = [...asked].map(([title, variant]) => ({
    title,
    variant,
    model: varied(real, { ...speed, ...variant }, drill),
  }));
  const requests = rows.flatMap(({ model }) =>
    typeof model === 'string' ? [] : seeds.map((one) => ({ text, seed: one, model })),
  );
  const runs = await predict(requests);
  const answers = rows.map(({ model, ...row }): Answer => {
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

function summed(runs: readonly Prediction[], stopMs: number): Pick<Answer, 'figures' | 'problem'> {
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
