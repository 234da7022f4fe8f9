import { expect, test } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import { MAX_BOOTS_PER_ORIGIN, ClientSessions } from './sessions.ts';

const envelope = (sequence: number, acknowledgedBelow = 0, boot = 1) => ({
  request: { origin: 1, boot, sequence },
  acknowledgedBelow,
});

test('request deduplication lets each request be applied once, in whatever order requests come', () => {
  const sessions = new ClientSessions();
  expect([3, 1, 2, 3, 1, 2, 4].map((sequence) => sessions.admit(envelope(sequence)))).toEqual([
    true,
    true,
    true,
    false,
    false,
    false,
    true,
  ]);
});

test('request deduplication rejects a sequence number below the one that the proposing node has acknowledged, even if it never saw that request', () => {
  const sessions = new ClientSessions();
  expect(sessions.admit(envelope(10, 9))).toBe(true);
  expect(sessions.admit(envelope(8, 1))).toBe(false);
  expect(sessions.admit(envelope(9, 1))).toBe(true);
  expect(sessions.admit(envelope(9, 9))).toBe(false);
});

test('request deduplication tracks each run of a proposing node separately, so a late command of an earlier run does not reset the current one', () => {
  const sessions = new ClientSessions();
  expect(sessions.admit(envelope(5, 5, 1))).toBe(true);
  expect(sessions.admit(envelope(1, 1, 2))).toBe(true);
  expect(sessions.admit(envelope(6, 5, 1))).toBe(true);
  expect(sessions.admit(envelope(2, 1, 2))).toBe(true);
  expect(sessions.admit(envelope(1, 1, 2))).toBe(false);
});

test("request deduplication keeps the session of a node's active run, however many other runs of that node appear", () => {
  const sessions = new ClientSessions();
  for (let boot = 2; boot < 500; boot++) {
    expect(sessions.admit(envelope(boot, 0, 1))).toBe(true);
    sessions.admit(envelope(1, 0, boot));
  }
  expect(sessions.admit(envelope(2, 0, 1))).toBe(false);
});

test('request deduplication forgets the least recently used run of a node only when it tracks more runs than its limit', () => {
  const sessions = new ClientSessions();
  const boots = () => sessions.states().map(({ boot }) => boot);
  for (let boot = 1; boot <= MAX_BOOTS_PER_ORIGIN; boot++) sessions.admit(envelope(1, 0, boot));
  expect(sessions.admit(envelope(1, 0, 1))).toBe(false);
  sessions.admit(envelope(1, 0, 999));
  expect([boots().length, boots()[0], ...boots().slice(-2)]).toEqual([MAX_BOOTS_PER_ORIGIN, 3, 1, 999]);
});

test.for([1, 2])('deduplication admits a request once and stores only unfinished ones (seed %i)', (seed) => {
  const random = new Random(seed);
  const origins = [1, 2, 10].map((origin) => ({ origin, boot: 7, floor: 0, applied: new Float64Array() }));
  let sessions = new ClientSessions();
  for (let step = 0; step < 400; step++) {
    const model = origins.at(-1 - step) ?? random.pick(origins);
    const acknowledgedBelow = Math.max(0, model.floor + random.pick([-300, -1, 0, 0, 0, 1, 300]));
    const sequence = acknowledgedBelow + random.pick([0, 1, 2, 300, 301]);
    model.floor = Math.max(model.floor, acknowledgedBelow);
    const isNew = sequence >= model.floor && !model.applied.includes(sequence);
    model.applied = Float64Array.from(new Set([...model.applied, sequence]))
      .filter((each) => each >= model.floor)
      .sort();
    expect(sessions.admit({ request: { origin: model.origin, boot: 7, sequence }, acknowledgedBelow })).toBe(isNew);
    if (step % 10 !== 9) continue;
    expect(sessions.states()).toEqual(origins);
    const { checksum } = sessions;
    sessions = new ClientSessions();
    for (const state of origins) sessions.restore(state);
    expect(sessions.checksum).toBe(checksum);
  }
});
