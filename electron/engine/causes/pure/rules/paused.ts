/** The event loop had one long stall that lack of CPU time does not explain. */
import { type Cause, type Found, inChart, nodeSeries } from '../cause.ts';
import { pauseIn } from '../effect.ts';
import { atWorst, type IndexedFacts, type NodeFacts, type Sample } from '../facts.ts';
import { during, endingAt, lengthOf } from '../periods.ts';
import { duration } from '../words.ts';

const SHORTEST_MS = 300;

export const paused: Cause = {
  title: 'Process paused',
  find: (facts) => facts.nodes.flatMap((node) => [...pastPauses(facts, node), ...lastingPause(facts, node)]),
  against: (facts) =>
    atWorst(
      facts,
      (sample) => (isLong(sample) && isForCpu(sample) ? 0 : sample.longestPauseMs),
      (ms) => `Apart from long waits for a CPU, the longest pause of an event loop was ${duration(ms)}.`,
    ),
};

const isLong = (sample: Sample) => lengthOf(pauseIn(sample)) >= SHORTEST_MS;
const isForCpu = (sample: Sample) => (sample.cpuWaitMs ?? 0) >= lengthOf(pauseIn(sample)) / 2;

function pastPauses(facts: IndexedFacts, node: NodeFacts): Found[] {
  return node.samples
    .filter((sample) => isLong(sample) && !isForCpu(sample))
    .map((sample) => {
      const pause = pauseIn(sample);
      const isBusy = (sample.cpuRunMs ?? 0) >= lengthOf(pause) * 0.8;
      const cpu = `it ran for ${duration(sample.cpuRunMs)} and waited for a CPU for ${duration(sample.cpuWaitMs)}`;
      return {
        ...pause,
        nodes: [node],
        text: `${node.name}'s process ${isBusy ? 'was busy with one task' : 'was frozen'} for ${duration(lengthOf(pause))} ${facts.when(pause)}`,
        evidence: [
          inChart(
            sample,
            nodeSeries([node], 'eventLoopLagMs'),
            `${node.name} paused for ${duration(lengthOf(pause))}; within ${duration(sample.spanMs)} ${cpu}.`,
          ),
        ],
        symptomOf: ['cpuStarved', ...(isBusy ? ['snapshot', 'catchUp', 'clientsLoad'] : [])],
      };
    });
}

/** The process is there, but its record has ended and its peers hear nothing. */
function lastingPause(facts: IndexedFacts, node: NodeFacts): Found[] {
  const last = node.samples.at(-1);
  if (last === undefined || node.problem !== null || last.toUnixMs > facts.toUnixMs) return [];
  const period = { fromUnixMs: last.toUnixMs, toUnixMs: node.readAtUnixMs };
  // The process may have run for a second after its last sample.
  const since = node.reports.filter(({ fromUnixMs }) => fromUnixMs > last.toUnixMs + 1000);
  if (since.length === 0 || since.some(({ heartbeats }) => heartbeats) || during(node.absences, period).length > 0)
    return [];
  const text = `${node.name}'s process froze ${facts.when(endingAt(period.fromUnixMs, 0))} and has not resumed`;
  const proof = `The process of ${node.name} exists, but it records nothing and its peers hear nothing.`;
  return [
    { ...period, nodes: [node], text, evidence: [inChart(period, nodeSeries(facts.nodes, 'decidedUpTo'), proof)] },
  ];
}
