import { pino } from 'pino';
import { expect, test } from 'vitest';
import { RecorderSampleCounters } from '../../monitoring/recorder/tally.ts';
import { NodeEventLog } from './event-log.ts';

test("a node's event log records a peer's repeated error only 20 times, and still records other events", () => {
  const lines: string[] = [];
  const eventLog = new NodeEventLog({
    logger: pino({}, { write: (line: string) => void lines.push(line) }),
    meters: { leaderChanges: 0, tally: new RecorderSampleCounters() },
    nameOf: (member) => `node-${member}`,
  });
  for (let slot = 1; slot <= 1000; slot++) eventLog.onCoreEvent({ kind: 'digestMismatch', from: 2, slot });
  expect(lines).toHaveLength(20);
  eventLog.onCoreEvent({ kind: 'leaderChanged', leader: 3, ballot: 1027 });
  expect(lines).toHaveLength(21);
  expect(eventLog.after(0).at(-1)?.text).toBe('sees node-3 as leader under ballot 1.3');
});

test('the logged event of a leader that steps down after a process stall says how long the stall was, before and after the next timer tick', () => {
  const tally = new RecorderSampleCounters();
  const eventLog = new NodeEventLog({
    logger: pino({ level: 'silent' }),
    meters: { leaderChanges: 0, tally },
    nameOf: String,
  });
  const stepDown = () => {
    eventLog.onCoreEvent({ kind: 'steppedDown', ballot: 1025, reason: 'noQuorum' });
    return eventLog.after(0).at(-1)?.lateMs;
  };
  expect(stepDown()).toBeUndefined();
  tally.onTick(performance.now() - 40_000, 10, 0);
  expect(stepDown()).toBeGreaterThanOrEqual(40_000);
  const resumedMs = performance.now();
  tally.onTick(resumedMs, 10, 0);
  expect(tally.sinceStandstillMs(resumedMs + 300)).toBeGreaterThan(40_000);
  tally.onTick(resumedMs + 900, 10, 0);
  expect(tally.sinceStandstillMs(resumedMs + 1100)).toBe(0);
});
