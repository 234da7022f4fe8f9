/** The changes in a node's flight record, and the times for which it cannot have any. */
import type { NodeRecording, PeriodChanges } from '../../../../contract/incidents/causes.ts';
import { recordsChanges } from '../../../migrations/host-files.ts';

type Recording = Pick<NodeRecording, 'name' | 'hostName' | 'events' | 'lastRun' | 'readAtUnixMs' | 'problem'>;

interface RecordingContext {
  /** The node's release. */
  readonly release: string;
  /** The end of the period. */
  readonly toUnixMs: number;
}

export function recordedChangesOf(recording: Recording, context: RecordingContext): PeriodChanges {
  const { events, hostName } = recording;
  const found = events.flatMap(({ change, atUnixMs, ms = 0 }) =>
    change ? { ...change, atUnixMs: atUnixMs - ms, host: change.author ? null : hostName } : [],
  );
  const text = describeGap(recording, context);
  return { found, unread: text === null ? [] : [{ host: hostName, text }] };
}

function describeGap(
  { name, events, lastRun, readAtUnixMs, problem }: Recording,
  { release, toUnixMs }: RecordingContext,
): string | null {
  if (problem !== null)
    return `The changes that ${name} has recorded are not listed, because its flight record could not be read.`;
  if (!recordsChanges(release))
    return "Changes of mounts, addresses, routes and the firewall, and those through etcd's API, are recorded only once the cluster is upgraded.";
  const wasDown =
    events.some((event) => event.lastRun !== undefined || event.kind === 'runEnded') ||
    (lastRun !== null && readAtUnixMs - lastRun.agoMs < toUnixMs);
  return wasDown
    ? 'Mounts, addresses, routes and the firewall were not observed while the node was not running.'
    : null;
}
