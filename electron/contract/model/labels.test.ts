import { expect, it } from 'vitest';
import { applyLabelsChange, labelOf, parseLabelList, formatLabels } from './labels.ts';

it("a host's labels are lowercased when parsed, and the site label is shown first", () => {
  const labels = parseLabelList(' Feed=A,rack=R1  site=dc-1.east ');
  expect(typeof labels === 'string' ? labels : formatLabels({ labels })).toEqual([
    'site=dc-1.east',
    'rack=r1',
    'feed=a',
  ]);
});

const nine = Array.from({ length: 9 }, (_, at) => `k${at}=v`).join();
it.for([
  'rack',
  'rack=',
  '=r1',
  'rack=a=b',
  'rack=r 1',
  '__proto__=x',
  'rack=a rack=b',
  `rack=${'x'.repeat(33)}`,
  nine,
])('the invalid label list %s is refused', (text) => expect(parseLabelList(text)).toBeTypeOf('string'));

it("changing a host's labels affects only the labels that the change names", () => {
  expect(applyLabelsChange({ rack: 'r1', site: 'a' }, { rack: null, feed: 'b' })).toEqual({ site: 'a', feed: 'b' });
  expect(applyLabelsChange({ rack: 'r1' }, { rack: null })).toBeUndefined();
  expect(labelOf({ labels: {} }, 'constructor')).toBeUndefined();
});
