/**
 * Changes a cluster's duties, whatever else is pending on its hosts. It writes only their file, restarts nothing and
 * needs no quorum. A host that does not answer gets the file with the next apply.
 */
import { type Duties, type DutiesFile, dutiesText, type Secrets } from '../../../../cluster-node/contract/duties.ts';
import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { Operation } from '../../../contract/model.ts';
import { follow, memberOf } from '../../actions/follow.ts';
import type { CommandLog } from '../../audit/command-log.ts';
import { dutiesOf, keepSecrets } from '../../certificates/duty-secrets.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import type { StepResult } from '../../operations/operations.ts';
import type { MemberStatus } from '../../status/cluster-status.ts';
import type { StoredCluster } from '../../store/records.ts';
import { newestDuties } from '../adoption/adopted-keys.ts';
import { findOnHost } from '../adoption/found-on-host.ts';
import { stepName } from '../apply/host-apply.ts';
import { sha256 } from '../apply/look.ts';
import { dutiesResources } from '../plan/desired.ts';
import type { Claim } from '../record/claim.ts';
import type { ClusterChanges } from '../record/cluster-changes.ts';
import { allHosts } from './all-hosts.ts';
import { type CertificateWork, LOADED_WITHIN_MS, type NodeOnHost, writeOnHost } from './certificate-hosts.ts';
import type { ProvisioningParts } from './rollout.ts';

export interface WantedDuties {
  readonly duties: Omit<Duties, 'revision'>;
  readonly secrets: Secrets;
}

export interface DutiesChange {
  readonly clusterId: string;
  readonly title: string;
  readonly why: string | null;
  /** May be called more than once. Throws FailureError to refuse. */
  readonly change: (now: WantedDuties) => WantedDuties;
  /** The first sentence of the outcome. */
  readonly outcome?: string;
}

interface DutiesParts {
  readonly provisioning: ProvisioningParts;
  readonly changes: ClusterChanges;
  readonly refuseWhileBusy: (cluster: StoredCluster) => void;
  readonly refuseWithoutKey: (cluster: StoredCluster) => Promise<void>;
}

const NONE: WantedDuties = { duties: {}, secrets: {} };

export class ClusterDuties {
  readonly #parts: DutiesParts;

  constructor(parts: DutiesParts) {
    this.#parts = parts;
  }

  /** With their secrets. null: there are none. */
  of(clusterId: string): Promise<DutiesFile | null> {
    const { store, keysOf } = this.#parts.provisioning;
    return dutiesOf(keysOf(clusterId).dir, store.cluster(clusterId));
  }

  /** Throws FailureError `busy`, `notFound`, `noAuthorityKey`, and what the change throws. */
  async change(request: DutiesChange): Promise<Operation> {
    const { provisioning, changes, refuseWhileBusy, refuseWithoutKey } = this.#parts;
    const { clusterId, title, why } = request;
    const cluster = provisioning.store.cluster(clusterId);
    // Only a signed record tells other consoles that they are behind.
    await refuseWithoutKey(cluster);
    request.change((await this.of(clusterId)) ?? NONE);
    refuseWhileBusy(cluster);
    const work = (claim: Claim, log: CommandLog) => this.#work({ parts: provisioning, cluster, claim, log }, request);
    return changes.begin({ kind: 'dutiesChange', title, cluster, why, needs: 'some', work });
  }

  async #work(work: CertificateWork, { change, outcome = 'Done.' }: DutiesChange): Promise<string> {
    const { parts, cluster, claim } = work;
    const { store, hosts, keysOf } = parts;
    const { clusterId } = cluster;
    const all = store.listMembers(clusterId).map((member) => ({ member, host: hosts.get(member.hostId) }));
    await claim.take();
    const before = await this.#newest(work, all);
    const { duties, secrets } = change(before ?? NONE);
    const file = { duties: { ...duties, revision: (before?.duties.revision ?? 0) + 1 }, secrets };
    const text = dutiesText(file);
    // Whatever is stored has its secrets, wherever this is interrupted.
    await keepSecrets(keysOf(clusterId).dir, { ...before?.secrets, ...secrets });
    store.putCluster({ ...store.cluster(clusterId), duties: file.duties });
    await keepSecrets(keysOf(clusterId).dir, secrets);
    const left = new Map<NodeOnHost, string>();
    await allHosts(all, async (one) => {
      await claim.run.step(stepName(one.host, 'Settings'), () =>
        install(work, one, { text, revision: file.duties.revision }).catch((error: unknown): StepResult => {
          const { kind, message } = failureOf(error);
          if (claim.run.signal.aborted || kind === 'lockLost') throw error;
          left.set(one, message);
          return { state: 'skipped', detail: message };
        }),
      );
    });
    if (left.size === 0) return outcome;
    const names = listed(all.filter((one) => left.has(one)).map(({ member }) => member.name));
    if (left.size < all.length)
      return `${outcome} It is not in effect on ${names} until the cluster's plan is applied.`;
    throw new FailureError({
      kind: 'hostsLeft',
      message: `The change is stored, but in effect on no node. ${[...left.values()][0]}`,
      nextStep: `Apply the plan of ${cluster.name}.`,
      remedies: [{ kind: 'applyPlan', cluster: cluster.name }],
    });
  }

  /** The hosts are ahead if a console of an earlier release has rewritten this console's store. */
  async #newest({ parts, cluster, claim }: CertificateWork, all: readonly NodeOnHost[]): Promise<DutiesFile | null> {
    const { clusterId } = cluster;
    const here = await this.of(clusterId);
    if (here !== null) return here;
    const options = { withKeys: true, signal: claim.run.signal };
    const reached = all.filter(({ host }) => parts.hosts.isReachable(host.hostId));
    const found = (await Promise.all(reached.map(({ host }) => findOnHost(parts, host, options)))).flat();
    return newestDuties(found.flatMap(({ nodes }) => nodes).filter(({ config }) => config?.clusterId === clusterId));
  }
}

async function install(
  work: CertificateWork,
  one: NodeOnHost,
  { text, revision }: { text: string; revision: number },
): Promise<StepResult> {
  const { parts, cluster, claim } = work;
  const { member, host } = one;
  await writeOnHost(work, one, (place) => dutiesResources({ place, member, duties: text, digest: sha256 }));
  const wait = { clusterId: cluster.clusterId, timeoutMs: LOADED_WITHIN_MS, signal: claim.run.signal };
  const isSettled = ({ sample, service }: MemberStatus) =>
    sample === null
      ? service !== null && service.state !== 'running' && service.state !== 'unknown'
      : (sample.dutiesRevision ?? revision) === revision;
  const found = await follow(parts.nodes, wait, (now) => [memberOf(now, member.nodeId)].find(isSettled) ?? null);
  if (found?.sample === null) return { state: 'succeeded', detail: `${member.name} loads them when it starts` };
  if (found?.sample.dutiesRevision === revision) return { state: 'succeeded', detail: `${member.name} uses them` };
  const why = found === null ? 'was not seen to load them' : 'runs an earlier release, which ignores them';
  throw new FailureError({
    kind: 'notAsWanted',
    host: host.name,
    message: `${member.name} has the settings, but ${why}.`,
    nextStep: `Apply the plan of ${cluster.name}.`,
  });
}
