import { expect, it } from 'vitest';
import { cluster, nodes } from '../install/cluster/nodes-under-test.ts';
import { refuseTakenMemberSlot } from './newcomer.ts';

const stored = nodes.map(({ member }) => member);

it('a new node may take a member number that no node known to the admin console has', () => {
  expect(() => refuseTakenMemberSlot(cluster, stored, 4)).not.toThrow();
});

it('a new node is refused the member number of a node whose addition was interrupted, with advice on how to free it', () => {
  const remedies = [{ kind: 'removeNode', cluster: cluster.name, node: 'node-3' }];
  expect(() => refuseTakenMemberSlot(cluster, stored, 3)).toThrow(
    expect.objectContaining({ failure: expect.objectContaining({ kind: 'unfinishedChange', remedies }) }),
  );
});
