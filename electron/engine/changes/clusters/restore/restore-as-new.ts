/** Restores a backup on new hosts: as a copy, or in place of a lost cluster. */
import { mkdir, stat } from 'node:fs/promises';
import { MAX_CLIENT_LIMIT_TTL_MS } from '../../../../../cluster-node/shared/contract/clients/client-limits.ts';
import { type BackupContent, DEFAULT_REVISION_BUMP, type RestoreRequest } from '../../../../contract/changes/backup.ts';
import type { ClusterPlan } from '../../../../contract/changes/clusters.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import { readBackupManifest } from '../../../backups/backup-file.ts';
import { saveDutySecrets } from '../../../state/certificates/duty-secrets.ts';
import { type Advice, refusalAndWarningFields, remediesOf } from '../../../state/failures/pure/advice.ts';
import { beginPair } from '../../../state/store/pure/pairs.ts';
import { generationOf, type Pair, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import { type SourceDuty, withSource } from '../../install/cluster/duties.ts';
import { signingRefusals } from '../../install/cluster/planned-cas.ts';
import { refusedPlan } from '../../install/cluster/planning.ts';
import type { ClusterStep, ProvisioningDeps } from '../../install/cluster/rollout.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import type { Change } from '../../runner/change.ts';
import { joinChangeOutcomes } from '../../runner/outcomes.ts';
import { saveAuthorities } from '../../sharing/adoption/adopted-keys.ts';
import { type NewClusterFacts, observeNew, planned, planNew, previewClusterCreation } from '../new-cluster.ts';
import { type ClusterApplyFacts, planApply, readClusterApplyFacts } from '../provisioning.ts';
import { findInheritance, type Inheritance, type InheritedService } from './inheritance.ts';
import {
  asNextGeneration,
  firstFreeSlotOf,
  lostClusterRisks,
  refusalsUnlessLost,
  storeNextGeneration,
} from './lost-cluster.ts';
import { describeInheritance, keepsCaFile } from './notes.ts';
import { inspectOriginal, succeedOriginal } from './original-cluster.ts';
import type { SeedFile } from '../../install/plan/desired.ts';

const REVISIONS_PER_MS = 10;

export interface RestoreOrder {
  readonly inheritance: Inheritance;
  readonly manifest: BackupContent;
  /** The cluster becomes a standby of this source. */
  readonly standby?: SourceDuty;
}

/** The unfinished cluster of this name that has never served on its hosts, so that a restore can only continue it. */
export function findBegunCluster({ store }: ClusterContext, name: string): StoredCluster | undefined {
  return store.listClusters().find((cluster) => {
    const start = cluster.beginnings?.at(-1);
    const isNew = start ? start.isOnNewHosts && !start.hasServed : !cluster.wasProvisioned;
    return cluster.name === name && ['incomplete', 'provisioning'].includes(cluster.lifecycle) && isNew;
  });
}

/** Reads only the backup's manifest. `refusals`: why the cluster of this name cannot be replaced. */
export async function inspectRestore(deps: ClusterContext, order: RestoreRequest) {
  const namesake = deps.store.listClusters().find(({ name }) => name === order.name);
  const known =
    namesake && namesake.lifecycle !== 'destroying' && !findBegunCluster(deps, order.name) ? namesake : null;
  const manifest = await readBackupManifest(order.path);
  const inheritance = await findInheritance(deps, order, { manifest, known });
  const { request, service } = inheritance;
  const nodes = { tlsSans: request.settings?.tlsSans ?? undefined, nowUnixMs: deps.clock() };
  const members = request.hostIds.map((hostId) => nodeAddressesOf(deps.hosts.get(hostId)));
  const isOfOriginal = namesake === undefined && manifest?.clusterName === order.name;
  const original = isOfOriginal ? await inspectOriginal(deps, manifest, inheritance) : { refusals: [], risks: [] };
  const refusals: Advice[] = [
    ...original.refusals,
    ...(known ? await refusalsUnlessLost(deps, known) : []),
    ...(request.ca === undefined ? await signingRefusals(service?.issuer ?? null, { ...nodes, members }) : []),
  ];
  return {
    inheritance,
    refusals,
    risks: known && refusals.length === 0 ? await lostClusterRisks(deps, known, order.path) : original.risks,
  };
}

const planOptionsOf = ({ store }: ClusterContext, { service }: Inheritance) => ({
  isRestore: true,
  ...(service?.known && { firstSlot: firstFreeSlotOf(store, service.known) }),
});

export async function previewRestoreAsNew(deps: ClusterContext, order: RestoreRequest): Promise<ClusterPlan> {
  const { inheritance, refusals, risks } = await inspectRestore(deps, order);
  if (refusals.length > 0)
    return refusedPlan({ name: order.name, members: [], puts: [], refusals: [], warnings: [] }, refusals);
  const plan = await previewClusterCreation(deps, inheritance.request, planOptionsOf(deps, inheritance));
  if (plan.refusals.length > 0) return plan;
  const own = refusalAndWarningFields([], [...describeInheritance(inheritance), ...risks]);
  const warnings = [...own.warnings, ...plan.warnings];
  return { ...plan, ...own, title: `Restore ${order.name}`, warnings, ...remediesOf([own, plan]) };
}

/** Repeating the same request resumes a restore that left its cluster unfinished. The caller has checked `inspectRestore`. */
export const restoreAsNewClusterChange: Change<RestoreOrder, NewClusterFacts | ClusterApplyFacts, ProvisioningDeps> = {
  name: 'restoreAsNew',
  async observe(deps, order) {
    const begun = findBegunCluster(deps, order.inheritance.request.name);
    return begun && isBegunBy(deps, order, begun) ? readClusterApplyFacts(deps, begun.clusterId) : prepare(deps, order);
  },
  plan({ inheritance }, facts) {
    const options = { title: `Restore ${facts.before.name}` };
    const plan = 'members' in facts ? planNew(options, facts) : planApply(options, facts);
    const steps = [...plan.steps, restoreClientLimits(inheritance)];
    const outcome: typeof plan.outcome = async (work) => {
      const { ca } = work.deps.keysOf(work.cluster.clusterId).access();
      const needsFile = inheritance.service !== null && 'members' in facts && !keepsCaFile(inheritance);
      const done = await plan.outcome(work);
      return needsFile ? joinChangeOutcomes([done, `Give its clients the new CA file ${ca}`]) : done;
    };
    if (!('members' in facts) || !inheritance.service?.known) return { ...plan, steps, outcome };
    const admit = ({ store }: ProvisioningDeps) => storeNextGeneration(store, { ...facts, cluster: facts.before });
    return { ...plan, steps, outcome, admit, touches: undefined, unfinished: 'ends' };
  },
};

/** Writes the seed, keys and secrets before the cluster is stored, so that any apply can finish the restore. */
async function prepare(deps: ClusterContext, order: RestoreOrder): Promise<NewClusterFacts> {
  const { inheritance, manifest } = order;
  const { request, service } = inheritance;
  const known = service?.known;
  const blank = observeNew(deps, await planned(deps, request, planOptionsOf(deps, inheritance)));
  const { clusterId } = known ?? blank.before;
  const wanted = { path: request.path, revisionBump: await revisionBumpOf(order, deps.clock()) };
  const { seed } = await deps.seeds.take(clusterId, wanted, { generation: known ? generationOf(known) + 1 : 1 });
  const fresh = { cluster: withInheritance(blank.before, inheritance), members: blank.members };
  const revision = manifest.revision + seed.revisionBump;
  const { cluster, members } = known ? asNextGeneration(deps.store, fresh, { known, seed, revision }) : fresh;
  const issuer = request.ca === undefined ? (service?.issuer ?? null) : deps.cas.get(request.ca);
  if (service) await saveKeys(deps, cluster, { ...service, issuer });
  const facts = { ...blank, members, issuer };
  const { pairs, guarded, role } = await pairingOf(deps, { cluster, members }, order);
  const paired = pairs.length === 0 ? cluster : { ...cluster, pairs };
  if (guarded === undefined) return { ...facts, before: paired, wanted: paired, seed };
  const { duties, secrets } = withSource({ duties: cluster.duties ?? {}, secrets: service?.secrets ?? {} }, guarded);
  const stored = { ...paired, duties: { ...duties, revision: 1 } };
  await saveDutySecrets(deps.keysOf(clusterId).dir, { duties: stored.duties, secrets }, () => undefined);
  return { ...facts, before: stored, wanted: stored, seed: { ...seed, ...role } };
}

/** `guarded`: the source that the new cluster follows or keeps frozen. A known cluster keeps the pairs that it has. */
async function pairingOf(
  deps: ClusterContext,
  placed: Parameters<typeof succeedOriginal>[1],
  { inheritance, manifest, standby }: RestoreOrder,
): Promise<{ pairs: Pair[]; guarded?: SourceDuty; role?: Pick<SeedFile, 'isStandby' | 'role'> }> {
  if (standby) return { pairs: beginPair(placed.cluster, standby.source), guarded: standby, role: { isStandby: true } };
  if (inheritance.service?.known !== null || !('clusterId' in manifest)) return { pairs: [] };
  return { ...(await succeedOriginal(deps, placed, { manifest, inheritance })), role: { role: 'successor' } };
}

/** Without its key, the old CA can no longer sign for nodes or consoles, and becomes a client CA. */
function withInheritance(cluster: StoredCluster, { definition, revoked, service }: Inheritance): StoredCluster {
  const inherited = service ? [...(definition?.clientCas ?? []), ...(service.pair ? [] : service.authorities)] : [];
  const clientCas = [...new Set([...inherited, ...(cluster.trust?.clientCas ?? [])])];
  const hasTrust = cluster.trust ?? service?.issuer ?? clientCas.length + revoked.length > 0;
  return {
    ...cluster,
    ...(hasTrust && { trust: { clientCas, revoked: [...revoked] } }),
    ...(service && definition?.duties && { duties: definition.duties }),
  };
}

async function saveKeys({ keysOf }: ClusterContext, { clusterId, duties }: StoredCluster, service: InheritedService) {
  const { known, pair, authorities, secrets, issuer } = service;
  const keys = keysOf(clusterId);
  if (known === null || (await keys.authorityHere()).pair === null) {
    await mkdir(keys.dir, { recursive: true, mode: 0o700 });
    await saveAuthorities(keys, pair ? authorities : []);
    if (pair) await keys.keepKey(pair).then(() => keys.noteCopied(pair));
  }
  if (known === null && duties) await saveDutySecrets(keys.dir, { duties, secrets }, () => undefined);
  keys.issuers.begin(issuer);
}

/** Nodes pass a limit on to each other, so one node is enough. */
const restoreClientLimits = ({ definition, service }: Inheritance): ClusterStep => ({
  id: 'restoreClientLimits',
  title: 'Restore the limits on clients',
  applies: () => service !== null && Boolean(definition?.clientLimits.length),
  async run({ deps: { store, nodes, clock }, cluster }) {
    for (const { client, rate, untilUnixMs } of definition?.clientLimits ?? []) {
      const limit = { client, rate, ttlMs: Math.min(untilUnixMs - clock(), MAX_CLIENT_LIMIT_TTL_MS) };
      if (limit.ttlMs <= 0) continue;
      const send = ({ hostId, nodeId }: StoredMember) =>
        nodes.agents.call(hostId, 'limitClient', { nodeId, ...limit, version: Math.round(clock()) });
      await Promise.any(store.listMembers(cluster.clusterId).map(send));
    }
  },
});

/**
 * No console knows all clusters that were restored from a file. So the default grows with the backup's age, faster than
 * such a cluster writes on average, and a later restore begins above the revisions that clients have seen there.
 */
async function revisionBumpOf({ inheritance, manifest }: RestoreOrder, nowUnixMs: number): Promise<number> {
  const { revisionBump, path } = inheritance.request;
  if (revisionBump !== DEFAULT_REVISION_BUMP) return revisionBump;
  const takenAtUnixMs = 'createdAtUnixMs' in manifest ? manifest.createdAtUnixMs : (await stat(path)).mtimeMs;
  // A backup from before the lost cluster's last restore lacks the revisions that this restore has skipped.
  const skipped = Math.max(0, (inheritance.service?.known?.beginnings?.at(-1)?.revision ?? 0) - manifest.revision);
  return revisionBump + skipped + REVISIONS_PER_MS * Math.max(0, Math.round(nowUnixMs - takenAtUnixMs));
}

function isBegunBy({ seeds, store }: ClusterContext, { inheritance, manifest }: RestoreOrder, cluster: StoredCluster) {
  const { revisionBump, hostIds } = inheritance.request;
  const seed = cluster.lifecycle === 'incomplete' ? seeds.of(cluster) : null;
  const placed = store.listMembers(cluster.clusterId).map(({ hostId }) => hostId);
  const isSameSeed =
    seed?.isPlanted === false &&
    seed.sha256 === manifest.snapshotSha256 &&
    (revisionBump === DEFAULT_REVISION_BUMP ? seed.revisionBump >= revisionBump : seed.revisionBump === revisionBump);
  return isSameSeed && placed.toSorted().join() === hostIds.toSorted().join();
}
