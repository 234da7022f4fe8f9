/**
 * Changes to what this console stores about clusters. They change no host. Each one is recorded in the audit log with
 * its result.
 */
import type { Adoption, AdoptionRequest } from '../../contract/adoption.ts';
import type { ConfigureRequest } from '../../contract/clusters.ts';
import { changedSettings, describeSettings } from '../../contract/settings.ts';
import type { Audit } from '../audit/audit.ts';
import { objections } from '../status/advice.ts';
import type { StoredCluster } from '../store/records.ts';
import type { FleetStore } from '../store/store.ts';
import type { Clusters } from './clusters.ts';
import { unsignableNames } from './rollout/planned-cas.ts';
import { refusedBy } from './rollout/planning.ts';

export interface ClusterActParts {
  readonly clusters: Clusters;
  readonly audit: Audit;
  readonly store: FleetStore;
  readonly clock: () => number;
}

export class ClusterActs {
  readonly #clusters: Clusters;
  readonly #audit: Audit;
  readonly #store: FleetStore;
  readonly #clock: () => number;

  constructor({ clusters, audit, store, clock }: ClusterActParts) {
    this.#store = store;
    this.#clock = clock;
    this.#clusters = clusters;
    this.#audit = audit;
  }

  async configure(wanted: ConfigureRequest) {
    const { name: cluster } = this.#clusters.get(wanted.clusterId);
    const verb = Object.keys(wanted.settings ?? {}).length > 0 ? 'Change the settings' : 'Set the timeouts';
    const act = { kind: 'clusterConfigure', title: `${verb} of ${cluster}`, cluster };
    const say = ({ heartbeatMs, electionTimeoutMs, settings }: StoredCluster) =>
      `heartbeat ${heartbeatMs} ms, election timeout ${electionTimeoutMs} ms, ${describeSettings(settings)}, effective at the next apply`;
    await this.#refuseUnsignable(wanted);
    const stored = await this.#audit.act(act, () => this.#clusters.configure(wanted), say);
    return { heartbeatMs: stored.heartbeatMs, electionTimeoutMs: stored.electionTimeoutMs, settings: stored.settings };
  }

  /** A recovery or a restore would meet such names only after it has stopped the nodes. */
  async #refuseUnsignable({ clusterId, settings: change }: ConfigureRequest): Promise<void> {
    const { name: cluster, settings } = this.#clusters.get(clusterId);
    const { tlsSans } = changedSettings(settings, change);
    if (String(tlsSans) === String(settings?.tlsSans)) return;
    const nodes = { members: this.#store.listMembers(clusterId), tlsSans, cluster, nowUnixMs: this.#clock() };
    const refusals = await unsignableNames(this.#clusters.keysOf(clusterId), nodes);
    if (refusals.length > 0) throw refusedBy(objections(refusals, []));
  }

  async access({ clusterId, user }: { clusterId: string; user?: string | undefined }) {
    const access = await this.#clusters.access(clusterId);
    if (user === undefined) return access;
    const { name: cluster } = this.#clusters.get(clusterId);
    const act = { kind: 'certificateIssue', title: `Issue a certificate for the user ${user} of ${cluster}`, cluster };
    return { ...access, tls: await this.#audit.act(act, () => this.#clusters.keysOf(clusterId).issueFor(user)) };
  }

  adopt(request: AdoptionRequest & { digest: string }): Promise<Adoption> {
    const act = { kind: 'clusterAdopt', title: 'Take over a cluster from its hosts' };
    const say = ({ name, sequence, authority }: Adoption) => `${name}, record ${sequence}, authority ${authority}`;
    return this.#audit.act(act, () => this.#clusters.sharing.adopt(request), say);
  }

  exportKeys(request: { clusterId: string; passphrase: string }) {
    const { name: cluster } = this.#clusters.get(request.clusterId);
    const act = { kind: 'keysExport', title: `Export the key of ${cluster}'s authority`, cluster };
    const say = ({ authority }: { authority: string }) => `authority ${authority}`;
    return this.#audit.act(act, () => this.#clusters.sharing.exportKeys(request), say);
  }

  importKeys(request: { sealed: string; passphrase: string }) {
    const act = { kind: 'keysImport', title: "Import the key of a cluster's authority" };
    const say = ({ name, authority }: { name: string; authority: string }) => `${name}, authority ${authority}`;
    return this.#audit.act(act, () => this.#clusters.sharing.importKeys(request), say);
  }
}
