/**
 * Converts a node's flight record. A record outlasts upgrades, so each of its samples and events may come from another
 * release. A figure that cannot be derived stays null, which means that it was not measured.
 */
import type { RecordedEvent, RecordedSample } from '../../../cluster-node/shared/contract/calls/recording.ts';
import type { AlarmKind } from '../../../cluster-node/shared/contract/common/alarms.ts';
import { REQUESTS_STALLED_AFTER_MS } from '../../../cluster-node/shared/judgement/client-service.ts';
import type { NodeRecording } from '../../contract/incidents/causes.ts';

export function migrateFlightRecord<Node extends Pick<NodeRecording, 'memberSlot' | 'samples' | 'events'>>(
  node: Node,
): Node {
  const samples = node.samples.map((sample, at) =>
    sample.stalledMs === null ? withClientService(sample, node.samples[at - 1], node.memberSlot) : sample,
  );
  return { ...node, samples, events: node.events.map(withTypedFields) };
}

/** Whether the node recorded conflicts, compactions and what each client held. That began together with rate limits. */
export const hasClientDetails = ({ limitedCalls }: Pick<RecordedSample, 'limitedCalls'>) => limitedCalls !== null;

/** The first releases did not report whether clients were served, and counted only the writes and their bytes. */
function withClientService(sample: RecordedSample, before: RecordedSample | undefined, self: number): RecordedSample {
  const refusesPuts = sample.isMemoryShort === 1;
  const leads = sample.believedLeader === self && (sample.hasQuorum ?? 0) >= 0.5;
  const isStalled = leads && before?.decidedUpTo === sample.decidedUpTo && (sample.undecidedSlots ?? 0) > 0;
  return {
    ...sample,
    servedMsAgo: sample.writes && !refusesPuts ? 0 : null,
    refusesPuts: Number(refusesPuts),
    stalledMs: isStalled ? REQUESTS_STALLED_AFTER_MS : 0,
    receivedBytes: sample.receivedBytes ?? sample.requestBytes,
  };
}

/** The first releases gave an alarm's kind and a fault's id only in the event's text. */
function withTypedFields(event: RecordedEvent): RecordedEvent {
  const { kind, text, alarm, faultId } = event;
  if (kind === 'alarm' && !alarm)
    return { ...event, alarm: { kind: alarmKindIn(text), isOver: text.startsWith('over: ') } };
  if (kind !== 'faultInjected' && kind !== 'faultEnded') return event;
  return { ...event, faultId: faultId ?? /^fault (\S+) /.exec(text)?.[1] };
}

function alarmKindIn(text: string): AlarmKind {
  if (text.includes('votes for nothing')) return 'diskFull';
  if (text.includes('puts are refused')) return text.startsWith('memory is short') ? 'memoryShort' : 'activated';
  return text.startsWith('the disk damaged the log') ? 'logDamaged' : 'unknown';
}
