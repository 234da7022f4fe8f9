import { expect, test } from 'vitest';
import { AnomalyDetector } from './anomalies.ts';

test('a repeated peer link error counts as a new anomaly only after the link has worked again', () => {
  const detector = new AnomalyDetector();
  const flawed = { kind: 'linkFlawed', flaw: 'expired', memberSlot: 2, text: '' } as const;
  const events = [flawed, flawed, { kind: 'peerUp', memberSlot: 2, text: '' }, flawed];
  expect(events.map((event) => detector.takeEvent(event))).toEqual([true, false, true, true]);
});

test('a host problem, such as low disk space, counts as an anomaly when it appears, gets worse or ends, but not when it repeats', () => {
  const detector = new AnomalyDetector();
  const take = (level: 'warn' | 'bad', kind = 'hostFinding') =>
    detector.takeEvent({ kind, text: '', finding: { part: 'space', subject: '/', level, text: '', nextStep: '' } });
  expect([take('warn'), take('warn'), take('bad'), take('bad', 'hostMended')]).toEqual([true, false, true, true]);
});
