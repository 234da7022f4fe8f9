/**
 * A run may outlast its record: a power cut loses the last seconds, and a failed disk takes no lines. The time in
 * between is unknown, and must not count as an outage. So a run ends when a peer last heard it.
 */
import type { RecordedEvent, RunEnd } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { NodeRecording } from '../../../contract/causes.ts';

/** The recorder syncs its files this often. */
const UNSYNCED_MS = 10_000;
/** No host restarts faster. */
const SHORTEST_RESTART_MS = 1000;

/** What a peer measured of the node in one sample. */
interface Report {
  readonly atUnixMs: number;
  /** When it last heard the node. null: not in this sample. */
  readonly heardUnixMs: number | null;
}

/** `sinceUnixMs`: where the recordings begin. Each `agoMs` of the result counts from the end of its run. */
export function withTrueEnds(nodes: readonly NodeRecording[], sinceUnixMs: number): NodeRecording[] {
  return nodes.map((node) => {
    const reports = reportsOf(nodes, node.memberSlot);
    let next = 0;
    const corrected = (end: RunEnd, atUnixMs: number, before: RecordedEvent | undefined): RunEnd => {
      const first = next;
      while ((reports[next]?.atUnixMs ?? atUnixMs) < atUnixMs) next += 1;
      if (before?.kind === 'runEnded') return end;
      const lastLineUnixMs = atUnixMs - end.agoMs;
      const since = reports.slice(first, next).filter((report) => report.atUnixMs > lastLineUnixMs);
      const heardUnixMs = since.reduce((last, report) => Math.max(last, report.heardUnixMs ?? 0), lastLineUnixMs);
      const isWitnessed = since.some(
        (report) =>
          report.heardUnixMs === null && report.atUnixMs >= heardUnixMs && report.atUnixMs <= heardUnixMs + UNSYNCED_MS,
      );
      // If its peers went down with it, nobody knows how much of the record is lost.
      const isInDoubt = end.way === 'hostRestarted' && !isWitnessed && lastLineUnixMs >= sinceUnixMs;
      const latestUnixMs = Math.min(lastLineUnixMs + UNSYNCED_MS, atUnixMs - SHORTEST_RESTART_MS);
      return { ...end, agoMs: atUnixMs - Math.max(heardUnixMs, isInDoubt ? latestUnixMs : 0) };
    };
    const events = node.events.map((event, at) =>
      event.lastRun ? { ...event, lastRun: corrected(event.lastRun, event.atUnixMs, node.events[at - 1]) } : event,
    );
    return { ...node, events, lastRun: node.lastRun && corrected(node.lastRun, node.readAtUnixMs, events.at(-1)) };
  });
}

/** Oldest first. */
function reportsOf(nodes: readonly NodeRecording[], about: number): Report[] {
  const reports = nodes.flatMap(({ samples }) =>
    samples.flatMap(({ atUnixMs, spanMs, peers }) => {
      const peer = peers.find(({ memberSlot }) => memberSlot === about);
      if (peer === undefined) return [];
      return { atUnixMs, heardUnixMs: peer.heartbeats ? atUnixMs - Math.min(spanMs, peer.silentMs ?? 0) : null };
    }),
  );
  return reports.sort((a, b) => a.atUnixMs - b.atUnixMs);
}
