/** When a node was a member. Outside that time, it lacks no record, causes nothing and counts towards no majority. */
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodsOverlap } from '../../../shared/periods.ts';
import { highest, lowest } from '../../../shared/statistics.ts';

/** A node whose record begins this soon after it was created has lost none of it. */
export const SETUP_MS = 10 * 60_000;

type Report = Period & { readonly heartbeats: number | null };

/** An end is infinite if the node did not join, or did not leave. `reports`: what its peers measured of it. */
export function tenureOf(node: NodeRecording, reports: readonly Report[], all: readonly NodeRecording[]): Period {
  return { fromUnixMs: joinTimeOf(node, reports), toUnixMs: leaveTimeOf(node, reports, all) };
}

/** The console stores a node before it is installed, or long after another console added it. */
function joinTimeOf({ joinedAtUnixMs, samples: [first], events }: NodeRecording, reports: readonly Report[]): number {
  if (joinedAtUnixMs === undefined) return -Infinity;
  const recordedFrom = first ? first.atUnixMs - first.spanMs : Infinity;
  const isFirstRun = events.some(({ kind, lastRun }) => kind === 'runBegan' && !lastRun);
  if (isFirstRun && recordedFrom < joinedAtUnixMs + SETUP_MS) return recordedFrom;
  const heardFrom = lowest(reports, ({ heartbeats, fromUnixMs }) => (heartbeats ? fromUnixMs : null));
  return Math.min(joinedAtUnixMs, recordedFrom, heardFrom ?? Infinity);
}

/** The console forgets a node only when its host is clean. Its peers stop reporting on it as soon as it is removed. */
function leaveTimeOf({ leftAtUnixMs }: NodeRecording, reports: readonly Report[], all: readonly NodeRecording[]) {
  if (leftAtUnixMs === undefined) return Infinity;
  const reportedUntil = highest(reports, ({ toUnixMs }) => toUnixMs) ?? -Infinity;
  const next = all.flatMap(({ samples }) => samples.find(({ atUnixMs }) => atUnixMs > reportedUntil) ?? []);
  const droppedAt = lowest(next, ({ atUnixMs, spanMs }) => Math.max(reportedUntil, atUnixMs - spanMs));
  return Math.min(leftAtUnixMs, droppedAt ?? Infinity);
}

/** The nodes that were members at some time in the period. */
export const membersDuring = <Node extends { readonly tenure: Period }>(
  { nodes }: { readonly nodes: readonly Node[] },
  period: Period,
) => nodes.filter(({ tenure }) => periodsOverlap(tenure, period));
