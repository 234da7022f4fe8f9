import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../status/cluster-status.ts';
import { type Example, nodeIdOf, observedExample } from '../../status/observed-example.ts';
import { asFounder } from '../../store/records.ts';
import { previewOf } from './preview.ts';

const maintenance = { turnId: 't', nodeId: nodeIdOf(2), remainingMs: 600_000 };

function removing(slot: number, { voters, change }: Example) {
  const status = clusterStatusOf(observedExample({ voters, change: { 1: { sample: { maintenance } }, ...change } }));
  const clusterId = 'c-00000001';
  return previewOf({
    change: { kind: 'remove', clusterId, nodeId: nodeIdOf(slot) },
    status,
    member: { ...status.members[slot - 1]!, ...asFounder, clusterId, dataFolder: null },
    begun: null,
    hosts: { coming: null, present: `host-${slot}` },
    unfit: [],
  });
}

it('refuses to make writes depend on a host in maintenance', () => {
  expect(removing(3, { voters: 3 })).toMatchObject({
    refusals: [expect.stringContaining('Writes would depend on node-2')],
    remedies: [{ kind: 'endMaintenance' }],
  });
});

it('lets the node in maintenance, a dead one or a spare one leave', () => {
  const down = { service: { state: 'stopped', pid: null }, sample: false } as const;
  expect(removing(2, { voters: 3 }).refusals).toEqual([]);
  expect(removing(3, { voters: 3, change: { 3: down } }).refusals).toEqual([]);
  expect(removing(3, { voters: 5 }).refusals).toEqual([]);
});
