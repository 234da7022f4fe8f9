import { expect, it } from 'vitest';
import { failureOf } from '../../state/failures/failure.ts';
import { ScriptedCluster } from '../actions/cluster-under-test.ts';
import { cluster, nodes } from '../install/cluster/nodes-under-test.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import type { MembershipFacts } from './facts.ts';
import { leaveSteps } from './leave.ts';

it.for([
  [{ hasStoodDown: true }, true, null],
  [{ hasStoodDown: true }, false, 'consentOutdated'],
  [{ hasStoodDown: false, isRival: true }, false, null],
] as const)(
  'deleting a former member that the preview showed as %j (still on its pre-recovery data: %s) gives the error %s',
  async ([former, isOld, kind]) => {
    const host = { ...nodes[1]!.host, facts: { home: '/home/ops' } };
    const member = { ...nodes[1]!.member, isLeaving: true, former };
    const deps = {
      nodes: new ScriptedCluster({ voters: 3 }),
      hosts: { get: () => host, isReachable: () => true },
      port: { connect() {}, read: async () => ({ records: new Map(), nodes: [] }), run: async () => isOld },
      store: { getMember: () => member, putMember() {} },
    };
    const { handOver } = leaveSteps({ cluster, member, hosts: { present: host.name } } as unknown as MembershipFacts, {
      ifNotCleaned: 'fail',
    });
    const end = Promise.resolve(handOver.run({ deps, cluster, run: {} } as unknown as ClusterStepContext));
    expect(
      await end.then(
        () => null,
        (error) => failureOf(error).kind,
      ),
    ).toBe(kind);
  },
);
