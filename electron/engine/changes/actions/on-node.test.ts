import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { unreachableRefusals } from './on-node.ts';

it("the error of a node action on an unreachable host includes the suggested fix for that host, with the cluster's name added", () => {
  const { failure } = new FailureError({
    kind: 'notStarted',
    message: 'No agent.',
    nextStep: 'Apply.',
    remedies: [{ kind: 'applyPlan' }],
  });
  const hosts = new Map([['h-00000001', { name: 'db1', agentConnected: false, failure }]]);
  const status = clusterStatusOf({ ...observedExample({ voters: 1 }), hosts });
  expect(status.members.flatMap((member) => unreachableRefusals(status, member))).toMatchObject([
    { remedies: [{ kind: 'applyPlan', cluster: 'orders' }] },
  ]);
});
