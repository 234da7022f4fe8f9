import { expect, it } from 'vitest';
import { axisPercentAt } from './time-axis.ts';
import { layoutTimelineSpans } from './spans.tsx';

const span = (text: string, at: number, priority = 0) => ({
  text,
  colour: '',
  fromUnixMs: at,
  toUnixMs: at + 1,
  priority,
});
const axis = { fromUnixMs: 0, toUnixMs: 101 };
const others = [
  span('Fault: node-2 is cut off', 54),
  span('Fault: node-1 is paused', 57),
  span('Restart node-1', 60),
  span('Replace node-3 of demo by a new node on its own host host-3', 82),
];

it('the timeline of a chart labels an injected fault and a simultaneous incident in separate rows', () => {
  const placed = layoutTimelineSpans([span('Fault: slow disk', 50), span('Commits were slow', 50, 1)], axis, 1000);
  expect(placed.map(({ row, nameAt }) => [row, nameAt !== null])).toEqual([
    [0, true],
    [1, true],
  ]);
});

it("the timeline of a chart keeps an incident's label inside the axis and clear of other marked periods, wherever the incident is", () => {
  for (let at = 0; at <= 100; at++) {
    const incident = span('demo had no quorum', at, 2);
    const placed = layoutTimelineSpans([...others, incident], axis, 1000);
    const named = placed.filter(({ nameAt }) => nameAt !== null);
    expect(placed).toHaveLength(others.length + 1);
    expect(named.map((one) => one.span)).toContain(incident);
    for (const one of named) {
      expect([one.from >= 0, one.to <= 100.001]).toEqual([true, true]);
      const isBelow = ({ span: { fromUnixMs, toUnixMs }, row }: typeof one) =>
        row === one.row && axisPercentAt(fromUnixMs, axis) < one.to && one.from < axisPercentAt(toUnixMs, axis);
      expect(placed.filter(isBelow)).toEqual([one]);
    }
  }
});

it('the timeline omits a label that is wider than the axis', () => {
  expect(layoutTimelineSpans([span('node-2, node-3: no samples', 90)], axis, 100)).toMatchObject([{ nameAt: null }]);
});
