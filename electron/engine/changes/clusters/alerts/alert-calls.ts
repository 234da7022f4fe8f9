import { randomUUID } from 'node:crypto';
import { implement } from '@orpc/server';
import { ALERT_SEND_TIMEOUT_MS } from '../../../../../cluster-node/shared/contract/services/alerts.ts';
import { type AlertTestResult, alertCalls } from '../../../../contract/changes/alerts.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { receiverNamed } from './changes.ts';
import { alertRules } from './rules.ts';

const os = implement(alertCalls);
/** Long enough to outlast a node's timeout for a mail server, which is longer than a user would normally wait. */
const TEST_WITHIN_MS = 120_000;

export function alertHandlers(deps: ProvisioningDeps) {
  const { store, audit, nodes } = deps;
  return os.router({
    rules: os.rules.handler(alertRules),
    test: os.test.handler(async ({ input: { clusterId, receiver } }) => {
      const { name: cluster, duties } = store.cluster(clusterId);
      const all = duties?.alerts?.receivers ?? [];
      const names = (receiver === null ? all : [receiverNamed(all, receiver, cluster)]).map(({ name }) => name);
      if (names.length === 0)
        throw new FailureError({
          kind: 'notFound',
          message: `${cluster} has no receivers.`,
          nextStep: 'Add a receiver first.',
        });
      const test = async () => {
        const { members } = nodes.status(clusterId);
        return (await Promise.all(members.map((member) => testFrom(deps, member, { receiver, names })))).flat();
      };
      const say = (results: AlertTestResult[]) =>
        `${results.filter(({ failure }) => failure === null).length} of ${results.length} messages were accepted`;
      return {
        results: await audit.act({ kind: 'alertsTest', title: `Test the alerts of ${cluster}`, cluster }, test, say),
      };
    }),
  });
}

async function testFrom(
  { agents }: Pick<ProvisioningDeps, 'agents'>,
  { hostId, nodeId, name: node }: MemberStatus,
  { receiver, names }: { receiver: string | null; names: readonly string[] },
): Promise<AlertTestResult[]> {
  const failing = (failure: string) => names.map((name) => ({ node, receiver: name, failure }));
  try {
    const params = { nodeId, receiver, timeoutMs: ALERT_SEND_TIMEOUT_MS, testId: randomUUID() } as const;
    let { results } = await agents.call(hostId, 'testAlerts', params);
    for (let waitedMs = ALERT_SEND_TIMEOUT_MS; waitedMs < TEST_WITHIN_MS; waitedMs += ALERT_SEND_TIMEOUT_MS) {
      if (!results.some(({ cause }) => cause === 'waiting')) break;
      ({ results } = await agents.call(hostId, 'testAlerts', params));
    }
    return failing('the node does not have this receiver; apply the plan').map((missing) => ({
      ...missing,
      ...results.find((one) => one.receiver === missing.receiver),
    }));
  } catch (error) {
    return failing(failureOf(error).message);
  }
}
