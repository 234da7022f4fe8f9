/** Revokes the certificate with which a standby calls its source. It has root's rights in all clusters of the service. */
import { isCertificateRevoked } from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { EMPTY_CLIENT_TRUST } from '../../state/certificates/client-trust.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { servingSideOf } from '../../state/store/pure/pairs.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { trustChange } from '../certificates/trust-change.ts';
import { issuedSerialsOf } from '../install/cluster/duties.ts';
import { CLUSTER_WIDE_STEP, type ClusterStep, type ClusterStepContext } from '../install/cluster/rollout.ts';
import { beginChange, runNestedChange } from '../runner/runner.ts';

const ROW = { ...CLUSTER_WIDE_STEP, step: "Revoke the standby's certificate" };

interface Revocation {
  /** Empty: Synod has issued no certificate for the source. */
  readonly steps: readonly ClusterStep[];
  /** What became of the credentials, once the steps have run. */
  readonly outcome: readonly Advice[];
}

/** The steps never fail because another cluster is away. `isDestroyed`: the cluster itself needs no revocation. */
export function planLoginRevocation(cluster: StoredCluster, { isDestroyed }: { isDestroyed: boolean }): Revocation {
  const source = cluster.duties?.standby;
  if (source === undefined) return { steps: [], outcome: [] };
  if (source.clusterId === undefined || source.cert === undefined) {
    const given = [...(source.cert ? ['certificate'] : []), ...(source.user ? [`password of ${source.user}`] : [])];
    const text = `Only etcd can revoke the ${formatList(given)} that ${cluster.name} has used for it.`;
    return { steps: [], outcome: given.length === 0 ? [] : [text] };
  }
  const ids = new Set([servingSideOf(cluster)?.clusterId ?? source.clusterId, source.clusterId]);
  if (isDestroyed) ids.delete(cluster.clusterId);
  const outcome: Advice[] = [];
  const step: ClusterStep = {
    id: 'revokeLogin',
    title: ROW.step,
    says: `revoke the certificate with which ${cluster.name} calls ${source.name}`,
    rows: [ROW],
    run: (work) =>
      work.run.step(ROW, async () => {
        const known = [...ids].flatMap((id) => work.deps.store.getCluster(id) ?? []);
        for (const one of known)
          for (const serial of issuedSerialsOf(source)) outcome.push(...(await revokeIn(work, one, serial)));
        if (outcome.length > 0) return { state: 'skipped', detail: 'not on all nodes yet' };
        if (known.length === 0) return { state: 'skipped', detail: `this console does not know ${source.name}` };
        outcome.push(`Its certificate for ${source.name} is revoked.`);
        return { state: 'succeeded', detail: null };
      }),
  };
  return { steps: [step], outcome };
}

/** Returns what is left to do. */
async function revokeIn(work: ClusterStepContext, { clusterId, name }: StoredCluster, serial: string) {
  const { deps, run, asPart } = work;
  const order = { clusterId, change: { kind: 'revokeSerial', serial } } as const;
  // The standby is the client that is locked out.
  const request = { order, risks: [{ kind: 'lockout' }] } as const;
  if (clusterId === work.cluster.clusterId) return runNestedChange(work, trustChange, request).then(() => []);
  const deliver = async () => {
    const { members, hosts } = deps.nodes.status(clusterId);
    if (!members.some(({ fresh, hostId }) => fresh || hosts.get(hostId)?.isAgentStarting))
      return 'Its hosts do not respond.';
    const { operationId } = await beginChange(deps, trustChange, {
      ...request,
      askedBy: run.operationId,
      why: asPart.why ?? null,
    });
    return (await deps.operations.settled(operationId)).failure?.message;
  };
  const obstacle = await deliver().catch((error: unknown) => failureOf(error).message);
  if (obstacle === undefined) return [];
  const stored = deps.store.cluster(clusterId);
  const { revoked, clientCas } = stored.trust ?? EMPTY_CLIENT_TRUST;
  if (!isCertificateRevoked(revoked, { serialNumber: serial, issuer: null })) {
    const added = { serial, issuer: null, name: null, atUnixMs: deps.clock() };
    deps.store.putCluster({ ...stored, trust: { clientCas, revoked: [...revoked, added] } });
  }
  const text = `${name} accepts the standby's certificate ${serial} until its plan is applied. ${obstacle}`;
  return [advice(text, { kind: 'applyPlan', cluster: name })];
}
