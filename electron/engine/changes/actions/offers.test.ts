import { expect, it } from 'vitest';
import { offerSchema } from '../../../contract/actions.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { type Example, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { offersOf } from './offers.ts';

const stopped = { service: { state: 'stopped', pid: null }, sample: false } as const;
const titles = (example: Example) =>
  offersOf(clusterStatusOf(observedExample(example))).map((offer) => offerSchema.parse(offer).title);

it('offers what is of use for each node as it is', () => {
  expect(titles({ voters: 3, change: { 2: stopped } })).toEqual([
    'Restart node-1',
    'Stop node-1',
    'Kill node-1 with SIGKILL',
    'Isolate node-1 for 60 s',
    'Pause node-1 for 10 s',
    'Start node-2',
    'Make node-3 the leader',
    'Restart node-3',
    'Stop node-3',
    'Kill node-3 with SIGKILL',
    'Isolate node-3 for 60 s',
    'Pause node-3 for 10 s',
    'Destroy orders and its data',
  ]);
});

it('offers first what is about the whole cluster', () => {
  const offered = titles({ voters: 3, partition: [[1], [2, 3]], change: { 2: stopped, 3: stopped } });
  expect(offered.slice(0, 2)).toEqual(['Heal everything on orders', 'Start node-2 and node-3']);
});
