import { expect, it } from 'vitest';
import { layoutTimelineSpans } from './spans.tsx';

const span = (text: string, at: number, priority = 0) => ({
  text,
  colour: '',
  fromUnixMs: at,
  toUnixMs: at + 1,
  priority,
});
const namesOf = (...spans: ReturnType<typeof span>[]) =>
  layoutTimelineSpans(spans, { fromUnixMs: 0, toUnixMs: 100 }, 1000)
    .filter(({ room }) => room > 0)
    .sort((a, b) => a.left - b.left);
const fault = span('Fault: node-2 is cut off', 54);
const change = span('Replace node-3 of demo by a new node on its own host host-3', 82);

it('names an outage in place of the fault before it, and shortens the change after it', () => {
  const outage = span('demo had no quorum', 59, 2);
  expect(namesOf(fault, outage, change).map((name) => name.span)).toEqual([outage, change]);
});

it('names an outage anywhere on the axis, and lets no names overlap', () => {
  for (let at = 0; at <= 100; at++) {
    const outage = span('demo had no quorum', at, 2);
    const names = namesOf(fault, outage, change);
    expect(names.map((name) => name.span)).toContain(outage);
    for (const [index, { left, room }] of names.entries())
      expect(left + room).toBeLessThanOrEqual(names[index + 1]?.left ?? 100);
  }
});

it("keeps a name off another subject's bar", () => {
  const silent = (subject: string, at: number) => ({ ...span(`${subject}: no samples`, at), subject });
  expect(namesOf(silent('a', 80), silent('b, c', 99))).toMatchObject([{ left: 80 }, { isAtEnd: true }]);
  expect(namesOf(silent('a', 95), silent('b, c', 99))).toEqual([]);
});
