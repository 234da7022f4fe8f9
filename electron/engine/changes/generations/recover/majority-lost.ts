/** The operator accepts a recovery because the majority is lost. It may return at any time, so each step rechecks. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { loginForInstallMode } from '../../../hosts/port/host-port.ts';
import { pingHostScript } from '../../../hosts/port/probes.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { isHeldBack } from '../../../monitoring/status/unfinished-order.ts';
import { committedGenerationOf } from '../../../state/store/pure/generation-order.ts';
import { unfinishedAttempt } from '../../../state/store/pure/reseed-states.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../../../state/failures/pure/advice.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { previewAgainAdvice } from '../../runner/data-consent.ts';
import { judgeRerun } from '../steps/attempt.ts';
import { probeClientPorts } from './ask-ports.ts';

/** A slower host is still detected by probing its client port. */
const ANSWERS_WITHIN_MS = 3000;

/** `lost`: the nodes whose hosts did not answer when the operator consented. Throws FailureError `consentOutdated`. */
export async function refuseIfMajorityReturned(
  { deps, cluster: { clusterId }, run }: ClusterStepContext,
  lost: readonly StoredMember[],
): Promise<void> {
  const cluster = deps.store.cluster(clusterId);
  const isStopping = unfinishedAttempt(cluster)?.hasBegun === false;
  const isBegun = cluster.lifecycle === 'provisioning' && !isStopping;
  const samples = deps.nodes.status(clusterId).members.flatMap(({ sample }) => sample ?? []);
  const hasServed = committedGenerationOf(cluster, samples) === generationOf(cluster);
  if (isBegun && hasServed) return;
  const signs = await signsOfLife(deps, cluster, { lost, signal: run.signal });
  // An attempt that has stopped some nodes must be replaced, even if the others have a quorum.
  const isRunning = hasServed && cluster.lifecycle !== 'provisioning' && !isStopping;
  if (isRunning && isServing(deps.nodes.status(clusterId)) === true) signs.push(`${cluster.name} has a quorum again`);
  if (isBegun && signs.length === 0 && isHeldBack(deps.nodes.status(clusterId)))
    signs.push('former members have returned');
  if (signs.length === 0) return;
  throw new FailureError({
    kind: 'consentOutdated',
    message: `The recovery was accepted without ${formatList(lost.map(({ name }) => name)) || 'a quorum'}, but ${formatList(signs)}. ${isBegun ? 'The recovered data has received no writes.' : 'No data was changed.'}`,
    ...asNextStep(
      isBegun && judgeRerun(cluster, 'abandon') === 'discards'
        ? abandonRecoveryAdvice(cluster.name)
        : previewAgainAdvice(cluster.name),
    ),
  });
}

export const abandonRecoveryAdvice = (cluster: string): Advice =>
  advice('Abandon the recovery, which discards nothing. If you then cannot bring a quorum back, recover again.', {
    kind: 'abandonChange',
    cluster,
  });

async function signsOfLife(
  deps: ClusterContext,
  cluster: StoredCluster,
  { lost, signal }: { lost: readonly StoredMember[]; signal: AbortSignal },
): Promise<string[]> {
  const { hosts, keysOf } = deps;
  const within = AbortSignal.any([signal, AbortSignal.timeout(ANSWERS_WITHIN_MS)]);
  const ask = (member: StoredMember) =>
    deps.port.read(pingHostScript, null, { login: loginForInstallMode(cluster, member), signal: within });
  const [connections, { serving }] = await Promise.all([
    Promise.allSettled(lost.map(ask)),
    keysOf(cluster.clusterId)
      .consoleTls()
      .then((tls) => probeClientPorts(lost, tls)),
  ]);
  signal.throwIfAborted();
  const back = lost.filter((_, at) => connections[at]?.status === 'fulfilled');
  return [
    ...back.map(({ hostId }) => `${hosts.get(hostId).name} is responding again`),
    ...serving.map((node) => `${node} serves clients`),
  ];
}
