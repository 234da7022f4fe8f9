import { expect, it } from 'vitest';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { ObservationStore } from './observations.ts';

it('monitoring concludes that a host runs no nodes only after several reports without any, and only while those are recent', () => {
  const observations = new ObservationStore();
  const nodes: ReceivedSample['sample']['nodes'] = [];
  const foundAt = (atUnixMs: number) => {
    observations.take({ hostId: 'h', atUnixMs, sample: { nodes, host: { pressure: {} } } } as ReceivedSample);
    return observations.nodesFoundOn('h', atUnixMs);
  };
  expect([1000, 2000, 4000].map(foundAt)).toEqual([null, null, []]);
  expect(observations.nodesFoundOn('h', 9000)).toBeNull();
});
