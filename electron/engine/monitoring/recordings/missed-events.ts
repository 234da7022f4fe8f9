/** Puts the recorded events of a gap into the timeline. */
import { nodeEventSchema } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import type { RecordedEvent, RecordingRequest } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { NodeRecording } from '../../../contract/causes.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { Timeline } from '../telemetry/timeline.ts';

/** A node in a crash loop must not push everything else out of the timeline. */
const MOST_EVENTS = 200;
const RECENT_OPERATIONS = 100;
/** A record ends up to a second before its process does. */
const DOUBT_MS = 1500;

export function tellMissedEvents(
  { store, timeline }: { readonly store: FleetStore; readonly timeline: Timeline },
  node: NodeRecording,
  gap: RecordingRequest,
): void {
  const member = store.getMember(node.nodeId);
  if (member === null) return;
  const { clusterId, hostId, nodeId, name } = member;
  const isMissed = ({ atUnixMs }: { atUnixMs: number }) => atUnixMs > gap.fromUnixMs && atUnixMs <= gap.toUnixMs;
  for (const recorded of ofEndedRuns(node).filter(isMissed).slice(-MOST_EVENTS)) {
    const event = nodeEventSchema.safeParse(recorded).data;
    if (event !== undefined && recorded.boot !== undefined) timeline.takeRecordedEvent(member, recorded.boot, event);
  }
  // The timeline has this console's own operations already.
  const operations = store
    .listOperations(RECENT_OPERATIONS)
    .filter((one) => one.clusterId === clusterId && (one.nodeId ?? nodeId) === nodeId);
  const isForeign = ({ atUnixMs }: { atUnixMs: number }) =>
    !operations.some(
      (one) => one.startedAtUnixMs - DOUBT_MS <= atUnixMs && atUnixMs <= (one.endedAtUnixMs ?? atUnixMs),
    );
  const ends = [...node.events, { atUnixMs: node.readAtUnixMs, lastRun: node.lastRun }].flatMap(
    ({ atUnixMs, lastRun }) => (lastRun ? { atUnixMs: atUnixMs - lastRun.agoMs, text: lastRun.text } : []),
  );
  const others = node.events.filter(({ kind }) => kind === 'clockStepped' || kind === 'recordLost');
  for (const { atUnixMs, text } of [...ends.filter(isForeign), ...others].filter(isMissed).slice(-MOST_EVENTS))
    store.appendEvent({ clusterId, hostId, nodeId, atUnixMs, level: 'warn', subject: name, text });
}

/** A running node sends the events of its current run by itself. */
function ofEndedRuns({ events, lastRun }: NodeRecording): RecordedEvent[] {
  return lastRun === null ? events.slice(0, events.findLastIndex(({ kind }) => kind === 'runBegan') + 1) : events;
}
