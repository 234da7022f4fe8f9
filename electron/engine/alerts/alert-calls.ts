import { implement } from '@orpc/server';
import { SEND_WITHIN_MS } from '../../../cluster-node/contract/alerts.ts';
import { type AlertTested, alertCalls } from '../../contract/alerts.ts';
import type { Agents } from '../agents/agents.ts';
import type { Audit } from '../audit/audit.ts';
import { FailureError, failureOf } from '../failures/failure.ts';
import type { Clusters } from '../provision/clusters.ts';
import type { ClusterStatus, MemberStatus } from '../status/cluster-status.ts';
import type { FleetStore } from '../store/store.ts';
import { type ChangeContext, changed, receiverNamed, wordsFor } from './changes.ts';

const os = implement(alertCalls);

interface AlertParts {
  readonly store: FleetStore;
  readonly clusters: Clusters;
  readonly agents: Agents;
  readonly audit: Audit;
  readonly status: (clusterId: string) => ClusterStatus;
  readonly clock: () => number;
}

export function alertHandlers(parts: AlertParts) {
  const { store, clusters, audit, clock } = parts;
  return os.router({
    change: os.change.handler(async ({ input: { clusterId, changes, why } }) => {
      const context: ChangeContext = {
        cluster: store.cluster(clusterId).name,
        nowUnixMs: clock(),
        members: store.listMembers(clusterId),
        silences: store.cluster(clusterId).duties?.alerts?.silences ?? [],
        hostName: (hostId) => store.getHost(hostId)?.name ?? hostId,
      };
      const words = changes.map((change) => wordsFor(change, context));
      const { operationId } = await clusters.duties.change({
        clusterId,
        why,
        title: (words.length === 1 && words[0]?.title) || `Change the alerts of ${context.cluster}`,
        outcome: words.map(({ outcome }) => outcome).join(' '),
        change: (now) => changes.reduce((duties, change) => changed(duties, change, context), now),
      });
      return { operationId };
    }),
    test: os.test.handler(async ({ input: { clusterId, receiver } }) => {
      const { name: cluster, duties } = store.cluster(clusterId);
      const all = duties?.alerts?.receivers ?? [];
      const names = (receiver === null ? all : [receiverNamed(all, receiver, cluster)]).map(({ name }) => name);
      if (names.length === 0)
        throw new FailureError({
          kind: 'notFound',
          message: `${cluster} has no receivers.`,
          nextStep: 'Add one first.',
        });
      const test = async () => {
        const { members } = parts.status(clusterId);
        return (await Promise.all(members.map((member) => testFrom(parts, member, { receiver, names })))).flat();
      };
      const say = (results: AlertTested[]) =>
        `${results.filter(({ failure }) => failure === null).length} of ${results.length} messages were taken`;
      return {
        results: await audit.act({ kind: 'alertsTest', title: `Test the alerts of ${cluster}`, cluster }, test, say),
      };
    }),
  });
}

async function testFrom(
  { agents }: AlertParts,
  { hostId, nodeId, name: node, sample }: MemberStatus,
  { receiver, names }: { receiver: string | null; names: readonly string[] },
): Promise<AlertTested[]> {
  const failing = (failure: string) => names.map((name) => ({ node, receiver: name, failure }));
  if (sample !== null && sample.dutiesRevision === undefined)
    return failing('the node runs an earlier release; apply the plan');
  try {
    const { results } = await agents.call(hostId, 'testAlerts', { nodeId, receiver, timeoutMs: SEND_WITHIN_MS });
    return failing('the node does not have this receiver; apply the plan').map((missing) => ({
      ...missing,
      ...results.find((one) => one.receiver === missing.receiver),
    }));
  } catch (error) {
    return failing(failureOf(error).message);
  }
}
