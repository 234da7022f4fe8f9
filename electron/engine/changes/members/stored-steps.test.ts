/** An interrupted change is recognised by these texts, which earlier releases have stored. See runner/progress.ts. */
import { expect, it } from 'vitest';
import type { MembershipChange } from '../../../contract/changes/members.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { foundingMemberFields, type StoredCluster } from '../../state/store/records.ts';
import { membershipChangesByKind } from './members.ts';

function planOf(change: MembershipChange) {
  return membershipChangesByKind[change.kind].plan(change, {
    change,
    status,
    cluster: status.cluster as StoredCluster,
    member: { ...node, ...foundingMemberFields, clusterId, dataFolder: null },
    begun: null,
    hosts: { coming: 'host-1', present: 'host-1' },
    unfit: [],
    behind: null,
    missingKey: null,
  });
}

const status = clusterStatusOf(observedExample({ voters: 3 }));
const { clusterId, name } = status.cluster;
const node = status.members[0]!;

it('a replacement on the same host keeps the wording of its stored progress', () => {
  const { nodeId, hostId } = node;
  const defaults = { dataFolder: null, peerPort: null, clientPort: null };
  const plan = planOf({ kind: 'replace', clusterId, nodeId, hostId, ...defaults });
  expect(plan.title).toBe(`Replace node-1 of ${name} by a new node on its own host host-1`);
  expect(Object.fromEntries(plan.steps.map(({ title, says }) => [title, says]))).toMatchObject({
    'Delete the old node': 'host-1: stop node-1 and delete it with its data',
    'Install the new node': 'host-1: put runtime, program, configuration and certificates of a new node there',
  });
});
