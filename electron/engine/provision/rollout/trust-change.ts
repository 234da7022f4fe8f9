/**
 * Changes which clients a cluster admits: further authorities, and revoked certificates. The change is wanted state, so
 * an apply brings it to hosts that were left out. Nodes also tell each other what is revoked.
 */
import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { TrustChange, TrustPreview, TrustQuestion } from '../../../contract/cas.ts';
import type { Operation } from '../../../contract/model.ts';
import { follow } from '../../actions/follow.ts';
import { dropRevokedFiles, issuedClients } from '../../certificates/client-files.ts';
import { EMPTY_TRUST, planTrust, type TrustPlan } from '../../certificates/client-trust.ts';
import { noAuthorityKey } from '../../certificates/cluster-keys.ts';
import { readNotes } from '../../certificates/key-notes.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import {
  type Advice,
  advice,
  asNextStep,
  failureAsAdvice,
  joined,
  objections,
  remediesOf,
  textOf,
} from '../../status/advice.ts';
import { asSentence } from '../../status/wording.ts';
import type { StoredCluster } from '../../store/records.ts';
import type { ClusterChanges } from '../record/cluster-changes.ts';
import { CertificateHosts, type CertificateWork } from './certificate-hosts.ts';
import { refusedBy } from './planning.ts';
import type { ProvisioningParts } from './rollout.ts';

const HEARD_WITHIN_MS = 5000;

interface ClientTrustParts {
  readonly provisioning: ProvisioningParts;
  readonly changes: ClusterChanges;
  readonly refuseWhileBusy: (cluster: StoredCluster) => void;
}

export class ClientTrust {
  readonly #parts: ClientTrustParts;

  constructor(parts: ClientTrustParts) {
    this.#parts = parts;
  }

  /** Throws FailureError `badCa`, `notFound`. */
  preview({ clusterId, change }: TrustQuestion): Promise<TrustPreview> {
    const { provisioning } = this.#parts;
    return previewTrust(provisioning, provisioning.store.cluster(clusterId), change);
  }

  /** Throws FailureError `badCa`, `notFound`, `refused`, `busy`. */
  async change({ why, ...question }: TrustQuestion & { why: string | null }): Promise<Operation> {
    const { provisioning: parts, changes, refuseWhileBusy } = this.#parts;
    const preview = await this.preview(question);
    if (preview.refusals.length > 0) throw refusedBy(preview);
    const cluster = parts.store.cluster(question.clusterId);
    refuseWhileBusy(cluster);
    return changes.begin({
      kind: 'certificatesRotate',
      title: preview.title,
      cluster,
      why,
      needs: 'some',
      work: (claim, log) => changeTrust({ parts, cluster, claim, log }, question.change),
    });
  }
}

async function previewTrust(
  parts: ProvisioningParts,
  cluster: StoredCluster,
  change: TrustChange,
): Promise<TrustPreview> {
  const { title, runs, warnings } = await planOf(parts, cluster, change);
  const { pair, certificates } = await parts.keysOf(cluster.clusterId).authorityHere();
  const { name } = cluster;
  const noKey =
    certificates.length === 0
      ? advice(`${name} has no certificates yet. Apply its plan first.`, { kind: 'applyPlan', cluster: name })
      : failureAsAdvice(failureOf(noAuthorityKey(name)));
  const refusals = pair === null ? [noKey] : await earlierReleases(parts, cluster);
  return { title, runs: [...runs], ...objections(refusals, warnings) };
}

/** Nodes of earlier releases would ignore the file, and go on admitting a revoked certificate. */
export async function earlierReleases(parts: ProvisioningParts, cluster: StoredCluster): Promise<Advice[]> {
  const { clusterId, name, releaseVersion, lifecycle, trust } = cluster;
  if (trust !== undefined) return [];
  if (lifecycle === 'provisioned' && releaseVersion === parts.planning.resources.nodeBundleVersion) return [];
  const wait = { clusterId, timeoutMs: HEARD_WITHIN_MS, signal: new AbortController().signal };
  await follow(parts.nodes, wait, (now) => (now.members.every(({ sample }) => sample !== null) ? now : null));
  const { members } = parts.nodes.status(clusterId);
  const isEarlier = ({ sample }: (typeof members)[number]) =>
    sample === null ? lifecycle !== 'provisioned' : sample.certificates?.revoked === undefined;
  const earlier = members.every(({ sample }) => sample === null) ? members : members.filter(isEarlier);
  if (earlier.length === 0) return [];
  const text = `Not known to run a release that can do this: ${listed(earlier.map((one) => one.name))}. Apply the plan first, which upgrades the nodes.`;
  return [advice(text, { kind: 'applyPlan', cluster: name })];
}

async function planOf(parts: ProvisioningParts, cluster: StoredCluster, change: TrustChange): Promise<TrustPlan> {
  const keys = parts.keysOf(cluster.clusterId);
  const { certificates: authorities } = await keys.authorityHere();
  const [before, nowUnixMs] = [cluster.trust ?? EMPTY_TRUST, parts.clock()];
  const issued = await issuedClients(keys.dir, { authorities, revoked: before.revoked, nowUnixMs });
  return planTrust(change, { cluster: cluster.name, before, authorities, issued, nowUnixMs });
}

async function changeTrust(work: CertificateWork, change: TrustChange): Promise<string> {
  const { parts, claim } = work;
  const { clusterId, name } = work.cluster;
  const keys = parts.keysOf(clusterId);
  await claim.take();
  const cluster = parts.store.cluster(clusterId);
  const { after, runs } = await planOf(parts, cluster, change);
  parts.store.putCluster({ ...cluster, trust: after });
  await claim.recordProgress();
  await dropRevokedFiles(keys.dir, after.revoked);
  await keys.ensure();
  const hosts = new CertificateHosts(work);
  const apply = { kind: 'applyPlan', cluster: name } as const;
  await hosts.install({ name: 'Trust', isExpired: false, keysOf: (member) => keys.ofNode(member) }).catch((error) => {
    const { kind, message } = failureOf(error);
    const again = advice('The change is stored. Once the hosts answer, apply the plan.', apply);
    throw new FailureError({ kind, message: `No node was seen to take it. ${message}`, ...asNextStep(again) });
  });
  const left = [...hosts.left];
  const isRevocation = change.kind === 'revokeFile' || change.kind === 'revokeSerial';
  if (!isRevocation)
    await keys.noteLeftOut([...new Set([...readNotes(keys.dir).leftOut, ...left.map(([one]) => one.member.nodeId)])]);
  const later = isRevocation
    ? 'A node that was left out learns of it as soon as it reaches another node. The next apply brings its host the file.'
    : 'A node that was left out goes on as before. Apply the plan once its host answers.';
  const said = joined([
    `Done: ${runs.join(' ')}`,
    ...left.map(([{ member }, error]) => `${member.name} was left out: ${asSentence(failureOf(error).message)}`),
    ...(left.length > 0 ? [advice(later, apply)] : []),
  ]);
  claim.run.recommend(remediesOf([said]).remedies);
  return textOf(said);
}
