/** When a node's alarms stood, from its events and from what it reports now. */
import type { Alarm, AlarmKind } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import type { NodeRecording } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { type Absence, RECORD_LAG_MS } from './absences.ts';

export type AlarmPeriod = Alarm & Period;

/** A node tells of these once, and never says that they are over. */
const MOMENTARY: ReadonlySet<AlarmKind> = new Set(['logDamaged', 'peerMessage', 'stateDiffers']);

/** `read`: what was read of the record. An alarm ends with the run that raised it. */
export function alarmsOf(node: NodeRecording, absences: readonly Absence[], read: Period): AlarmPeriod[] {
  const spans: (Alarm & { fromUnixMs: number; toUnixMs: number })[] = [];
  const standing = (kind: AlarmKind, memberSlot: number | undefined, atUnixMs: number) =>
    spans.findLast((span) => span.kind === kind && span.memberSlot === memberSlot && span.toUnixMs >= atUnixMs);
  const startOfRun = (atUnixMs: number) =>
    absences.findLast(({ toUnixMs }) => toUnixMs <= atUnixMs)?.toUnixMs ?? read.fromUnixMs;
  const endOfRun = (atUnixMs: number) =>
    Math.max(atUnixMs, absences.find(({ toUnixMs }) => toUnixMs > atUnixMs)?.fromUnixMs ?? node.readAtUnixMs);
  for (const { alarm, atUnixMs, text, systemError, ...event } of node.events) {
    if (alarm === undefined) continue;
    const { kind, isOver } = alarm;
    const memberSlot = event.memberSlot ?? undefined;
    const span = standing(kind, memberSlot, atUnixMs);
    if (span !== undefined && isOver) span.toUnixMs = atUnixMs;
    if (span !== undefined && systemError) Object.assign(span, { text, systemError });
    if (span !== undefined) continue;
    // It was raised before what was read.
    const isOld = isOver || (event.kind === 'alarmStands' && !MOMENTARY.has(kind));
    const toUnixMs = isOver || MOMENTARY.has(kind) ? atUnixMs : Math.min(endOfRun(atUnixMs), read.toUnixMs);
    spans.push({ kind, memberSlot, text, systemError, fromUnixMs: isOld ? startOfRun(atUnixMs) : atUnixMs, toUnixMs });
  }
  const last = node.samples.at(-1);
  const isWritten = last !== undefined && node.readAtUnixMs - last.atUnixMs < RECORD_LAG_MS;
  // The record lacks an alarm if it cannot be written any more, or if an earlier release raised it long ago.
  if (node.readAtUnixMs > read.toUnixMs || (isWritten && last.okCalls !== null)) return spans;
  const fromUnixMs = isWritten || last === undefined ? startOfRun(node.readAtUnixMs) : last.atUnixMs;
  const unrecorded = (node.present?.alarms ?? []).filter(
    ({ kind, memberSlot }) => !standing(kind, memberSlot, fromUnixMs),
  );
  return [...spans, ...unrecorded.map((alarm) => ({ ...alarm, fromUnixMs, toUnixMs: node.readAtUnixMs }))];
}
