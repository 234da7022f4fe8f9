/** The flight records of 0.4.0 and earlier have no count of transitions in their samples. */
import { nodeMetricAggregations, type PackedSample, unpackSample } from '../contract/calls/recording.ts';
import { AnomalyDetector, hasAnomalyTransition } from '../judgement/anomalies.ts';

const TRANSITIONS = Object.keys(nodeMetricAggregations).indexOf('transitions');

/** The returned function takes the samples of one record, oldest first. It unpacks only those that have no count. */
export function createTransitionCounter(): (packed: PackedSample, atUnixMs: number) => number {
  const detector = new AnomalyDetector();
  return (packed, atUnixMs) =>
    packed[1][TRANSITIONS] ??
    Number(hasAnomalyTransition(detector.takeSample(unpackSample(atUnixMs, packed), atUnixMs)));
}

/** For a sample without its predecessors, within a coarser one that has transitions. Without a count, it may hold one. */
export const transitionsInDetail = ([, values]: PackedSample): number => values[TRANSITIONS] ?? 1;
