/** The sentences are those of the releases 0.1.0 and 0.1.1. */
import { expect, it } from 'vitest';
import { recordedEventSchema, recordedSampleSchema } from '../../../cluster-node/shared/contract/calls/recording.ts';
import { judgeRecordedClientService } from '../../../cluster-node/shared/judgement/client-service.ts';
import { migrateFlightRecord } from './flight-record.ts';

const DISK_FULL = 'no space left for the log in /d: this node votes for nothing until there is room; free some space';
const MEMORY = 'memory is short: this node holds 9 versions of 3 keys, and puts are refused. Compact the history';
const ACTIVATED = 'puts are refused because a client has activated an alarm; etcdctl alarm disarm ends it';
const DAMAGE = 'the disk damaged the log: bitRot in log/1.log, offset 512: the value of slot 7';

function migratedEvent(fields: object) {
  const events = [recordedEventSchema.parse({ atUnixMs: 1, ...fields })];
  return migrateFlightRecord({ memberSlot: 1, samples: [], events }).events[0];
}

function migratedSamples(...seconds: object[]) {
  const leading = { atUnixMs: 0, spanMs: 1000, peers: [], believedLeader: 1, hasQuorum: 1 };
  const samples = seconds.map((figures) => recordedSampleSchema.parse({ ...leading, ...figures }));
  return migrateFlightRecord({ memberSlot: 1, samples, events: [] }).samples;
}

it.each([
  ['alarm', DISK_FULL, { alarm: { kind: 'diskFull', isOver: false } }],
  ['alarm', MEMORY, { alarm: { kind: 'memoryShort' } }],
  ['alarm', ACTIVATED, { alarm: { kind: 'activated' } }],
  ['alarm', DAMAGE, { alarm: { kind: 'logDamaged' } }],
  ['alarm', 'the log could not be read for a peer: EIO', { alarm: { kind: 'unknown' } }],
  ['alarm', 'over: there is room for the log in /d again', { alarm: { isOver: true } }],
  ['faultInjected', 'fault f-ab12cd34 for 5000 ms: messages vanish on node-1→node-2', { faultId: 'f-ab12cd34' }],
  ['faultEnded', 'fault f-ab12cd34 ended: healed', { faultId: 'f-ab12cd34' }],
])('migrating an old node event %s parses typed fields from its text: %s', (kind, text, fields) => {
  expect(migratedEvent({ kind, text })).toMatchObject({ text, ...fields });
});

it("migrating a node's recorded event that already has its typed fields ignores its text", () => {
  const alarm = { kind: 'peerLog', isOver: true };
  expect(migratedEvent({ kind: 'alarm', alarm, text: DISK_FULL })?.alarm).toEqual(alarm);
  expect(migratedEvent({ kind: 'faultEnded', faultId: 'f-1', text: 'fault f-2 ended: healed' })?.faultId).toBe('f-1');
});

it("migrating a node's old metric samples infers from the write count whether clients were served, and leaves request counts unmeasured", () => {
  expect(
    migratedSamples({ writes: 3, requestBytes: 90 }, { writes: 0 }, { writes: 3, isMemoryShort: 1 }),
  ).toMatchObject([
    { servedMsAgo: 0, refusesPuts: 0, receivedBytes: 90, okCalls: null },
    { servedMsAgo: null, refusesPuts: 0 },
    { servedMsAgo: null, refusesPuts: 1 },
  ]);
});

it("migrating a node's old metric samples infers stalled commits only at a leader that decides none of its open Paxos slots", () => {
  const open = { decidedUpTo: 8, undecidedSlots: 2 };
  const samples = migratedSamples({ decidedUpTo: 7 }, open, open, { ...open, believedLeader: 2 }, { decidedUpTo: 8 });
  const states = samples.map((sample) => judgeRecordedClientService([{ memberSlot: 1, sample }]).state);
  expect(states).toEqual(['served', 'served', 'stopped', 'served', 'served']);
});

it("migrating a node's metric sample that already says whether clients were served leaves it unchanged", () => {
  const figures = { stalledMs: 0, servedMsAgo: 700, writes: 3, decidedUpTo: 8, undecidedSlots: 2 };
  expect(migratedSamples(figures, figures)).toMatchObject([figures, figures]);
});
