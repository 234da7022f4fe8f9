/** A replacement resumes from the progress that an earlier release has stored. See runner/progress.ts. */
import { expect, it } from 'vitest';
import type { MembershipChange } from '../../../contract/changes/members.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { NOW, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { foundingMemberFields, type StoredCluster } from '../../state/store/records.ts';
import { ScriptedCluster } from '../actions/cluster-under-test.ts';
import type { AnyChangePlan } from '../runner/change.ts';
import { fleetContext } from '../runner/fleet-under-test.ts';
import { withoutDoneSteps } from '../runner/progress.ts';
import { membershipChangesByKind } from './members.ts';

function planOf(change: MembershipChange) {
  return membershipChangesByKind[change.kind].plan(change, {
    change,
    status: { ...status, members: [...status.members, newNode] },
    cluster: status.cluster as StoredCluster,
    member: { ...node, ...foundingMemberFields, clusterId, dataFolder: null },
    begun: { ...newNode, ...foundingMemberFields, clusterId, dataFolder: null },
    hosts: { coming: 'host-1', present: 'host-1' },
    unfit: [],
    behind: null,
    missingKey: null,
  });
}

const status = clusterStatusOf(observedExample({ voters: 3 }));
const { clusterId, name } = status.cluster;
const node = status.members[0]!;
/** Its agent reports, but it does not run, so only the stored progress says whether it was installed. */
const newNode = { ...node, nodeId: 'n-00000004', memberSlot: 4, standing: 'outside', alive: false } as const;

/** 0.7.0 keyed a step by its title and its lines. */
const REMOVED = '["Remove from the cluster","remove node-1 from the configuration"]';
const DELETED = '["Delete the old node","host-1: stop node-1 and delete it with its data"]';
const INSTALLED =
  '["Install the new node","host-1: put runtime, program, configuration and certificates of a new node there"]';

it.for([
  [[], [REMOVED]],
  [['deleteOldNode'], [REMOVED, DELETED]],
  [
    ['deleteOldNode', 'installNewNode'],
    [REMOVED, DELETED, INSTALLED],
  ],
] as const)('resuming a node replacement skips the steps %j that release 0.7.0 stored as done', ([ids, done]) => {
  const { nodeId, hostId } = node;
  const plan = planOf({
    kind: 'replace',
    clusterId,
    nodeId,
    hostId,
    dataFolder: null,
    peerPort: null,
    clientPort: null,
  });
  const deps = { ...fleetContext(), nodes: new ScriptedCluster({ voters: 3 }) };
  const title = `Replace node-1 of ${name} by a new node on its own host host-1`;
  const order = { kind: 'replaceNode', cluster: name, node: 'node-1', host: 'host-1' };
  deps.store.putDocument('unfinishedChange', clusterId, [
    { kind: 'membersChange', title, order, skipsDone: false, done, atUnixMs: NOW },
  ]);
  const { steps } = withoutDoneSteps(deps, plan as AnyChangePlan);
  expect(steps.filter(({ isDone }) => isDone === true).map(({ id }) => id)).toEqual(ids);
});
