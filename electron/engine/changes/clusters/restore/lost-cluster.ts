/** Replaces a cluster that this console knows, and whose hosts are all lost, with its next generation on new hosts. */
import { nextGeneration } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { probeClientPorts } from '../../generations/recover/ask-ports.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import type { SeedFile } from '../../install/plan/desired.ts';
import { isSilence } from '../../../monitoring/status/site-lost.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { lastSeenOf } from '../../../monitoring/telemetry/last-seen.ts';
import { readBackup } from '../../../backups/backup-file.ts';
import { keysOfBackup } from '../../../backups/backup-keys.ts';
import { AUTH_OFF_RISK } from '../../generations/restore/objections.ts';
import { seedRoleOf } from '../../../state/store/pure/pairs.ts';

/** A host that responds may have newer data than any backup. */
export async function refusalsUnlessLost(deps: ClusterContext, known: StoredCluster): Promise<Advice[]> {
  const { store, hosts, port, keysOf } = deps;
  const { clusterId, name: cluster } = known;
  const members = store.listMembers(clusterId);
  const keys = keysOf(clusterId);
  const hasKey = (await keys.authorityHere()).pair !== null;
  const [ends, ports] = await Promise.all([
    Promise.allSettled(members.map(({ hostId }) => port.connect({ hostId, asRoot: false }))),
    hasKey ? keys.consoleTls().then((tls) => probeClientPorts(members, tls)) : null,
  ]);
  const responding = members
    .filter((_, at) => ends[at]?.status !== 'rejected' || !isSilence(failureOf(ends[at].reason)))
    .map(({ hostId }) => hosts.get(hostId).name);
  const alive = responding.length > 0 ? responding : [...(ports?.serving ?? []), ...(ports?.unasked ?? [])];
  if (alive.length === 0) return [];
  return [
    advice(
      `A cluster named ${cluster} already exists, and is not lost: ${formatList(alive)} ${alive.length === 1 ? 'responds' : 'respond'}, or cannot be asked. Choose another name for a copy, restore the backup in place, or recover the cluster from the remaining hosts.`,
      { kind: 'restoreInPlace', cluster },
      { kind: 'recoverCluster', cluster },
    ),
  ];
}

/** Throws FailureError `badBackup`, so that nobody confirms a restore that cannot run. */
export async function lostClusterRisks({ store }: ClusterContext, known: StoredCluster, path: string): Promise<Risk[]> {
  const { name, clusterId, settings } = known;
  const text = `This gives up the present hosts of ${name}, and all writes after the backup.`;
  const wasAuthEnabled = lastSeenOf(store, clusterId).isAuthEnabled ?? settings?.clientCertificates === 'optional';
  const content = await readBackup(path);
  const turnsAuthOff = wasAuthEnabled && !(await keysOfBackup(path, content)).isAuthEnabled;
  return [{ kind: 'deletion', subject: name, text }, ...(turnsAuthOff ? [AUTH_OFF_RISK] : [])];
}

/** Member slots are not used again, so the new nodes are numbered from this one. */
export function firstFreeSlotOf(store: FleetStore, known: StoredCluster): number {
  return nextGeneration(known, store.listNodes(known.clusterId), 0).nextMemberSlot;
}

interface Successor {
  readonly cluster: StoredCluster;
  readonly members: readonly StoredMember[];
}

/** Turns the records of a new cluster into those of the lost cluster's next generation. Stores nothing. */
export function asNextGeneration(
  store: FleetStore,
  { cluster, members }: Successor,
  { known, seed, revision }: { known: StoredCluster; seed: SeedFile; revision: number },
): Successor {
  const { clusterId, createdAtUnixMs, beginnings = [] } = known;
  const first = firstFreeSlotOf(store, known);
  const renumbered = members.map((member, at) => ({ ...member, clusterId, memberSlot: first + at }));
  const generation = { ...nextGeneration(known, renumbered, cluster.createdAtUnixMs), takenBackTo: seed.slot };
  const start = {
    generation: generation.number,
    startedAtUnixMs: generation.startedAtUnixMs,
    kind: 'restore',
    beganAtUnixMs: cluster.createdAtUnixMs,
    seed: { ...seed, ...seedRoleOf(known) },
    revision,
    membersBefore: store.listMembers(clusterId).length,
    hasServed: false,
    isOnNewHosts: true,
  } as const;
  return {
    // A definition omits the former source that a successor keeps frozen.
    cluster: {
      ...cluster,
      clusterId,
      createdAtUnixMs,
      duties: known.duties,
      generation,
      beginnings: [...beginnings, start],
    },
    members: renumbered,
  };
}

/** The lost members become former members, which the console stops once the new generation has served. */
export function storeNextGeneration(store: FleetStore, { cluster, members }: Successor): void {
  store.transaction(() => {
    for (const member of store.listNodes(cluster.clusterId))
      store.putMember({ ...member, isLeaving: true, former: member.former ?? { hasStoodDown: false } });
    for (const member of members) store.putMember(member);
    store.putUnfinishedChanges(cluster.clusterId, []);
    store.putCluster(cluster);
  });
}
