/**
 * Every call passes here. It syncs the clusters that the call's input names, and refuses the call if this console is
 * behind and the answer would come from its copy. That is the default, so a new call cannot be silently stale.
 */
import { basename } from 'node:path';
import { os } from '@orpc/server';
import * as z from 'zod';
import { parseBackupName } from '../../cluster-node/shared/contract/services/backups.ts';
import type { ClusterRecordSyncer } from './changes/sharing/adoption/follower.ts';
import { FailureError } from './state/failures/failure.ts';
import type { FleetStore } from './state/store/store.ts';

/** Each entry is a group of calls, one call, or a kind of change. */
const calls = (...lines: string[]) => new Set(lines.flatMap((line) => line.split(' ')));

/** The nodes, a host or this console's own history give the answer. These calls never wait for the record. */
export const INDEPENDENT_CALLS = calls(
  'keys leases users.get usersChange nodes journal terminals health probes lab',
  'events history incidents causes bundles audit drills.reports drills.imitate',
  'hosts.add hosts.trustKey hosts.setConnection hosts.label hosts.provideSecret hosts.check hosts.preflight hostFix',
  'backups.list restores.lastRehearsals',
  'cas.request cas.add cas.remove drills.delete',
);

/** These refuse in their own way, must work nevertheless, or only ask the known nodes. Previews get a warning. */
export const SELF_GUARDED_CALLS = calls(
  'changes hosts backups.take backups.save backups.scheduled restores.setAside clients.traffic clients.sizes slots users.certificates',
  'clusters.configure clusters.shared clusters.previewAdoption clusters.adopt clusters.exportKeys clusters.noteKeysSaved',
);

/** These read the hosts first. For the others, a record as recent as the last samples is enough. */
const REREADING_CALLS = calls('changes hosts clusters backups restores alerts');
/** Calls that screens poll. They begin no change, so they read only the hosts whose samples show news. */
const REPEATED = new Set(['preview', 'offers', 'scheduled']);
/** No screen polls these previews. They examine the hosts, which must be compared with the current desired state. */
const EXAMINING = calls('clusterApply hostChange');

const BY_BACKUP_NAME = calls('backups.save');

const namesSchema = z
  .object({
    kind: z.string(),
    cluster: z.string(),
    clusterId: z.string(),
    name: z.string(),
    from: z.string().catch(''),
    hostId: z.string(),
    hostIds: z.array(z.string()),
  })
  .partial();
const nested = namesSchema.optional().catch(undefined);
const inputSchema = namesSchema.extend({ change: nested, on: nested, source: nested });

const previewSchema = z.looseObject({ refusals: z.array(z.string()).optional(), warnings: z.array(z.string()) });

/** The part of a call's input that names its cluster or hosts. */
export function subjectOfCall(path: readonly string[], input: unknown): unknown {
  return path.join('.') === 'changes.run' ? (input as { request?: unknown } | undefined)?.request : input;
}

type Store = Pick<FleetStore, 'listClusters' | 'listMembersOnHost'>;

/** The clusters that a call's input names, or else those on the hosts that it names. */
export function clusterIdsOfCall(store: Store, path: readonly string[], input: unknown): string[] {
  const { change, on, source, ...given } = inputSchema.safeParse(subjectOfCall(path, input)).data ?? {};
  const all = { ...source, ...change, ...on, ...given };
  const {
    // A backup's name has its cluster, whose encryption setting applies to the saved file.
    cluster = BY_BACKUP_NAME.has(path.join('.')) ? parseBackupName(basename(all.from ?? ''))?.clusterId : undefined,
    clusterId = cluster,
    name = cluster,
    hostId,
    hostIds = hostId === undefined ? [] : [hostId],
  } = all;
  const concerned =
    (clusterId ?? name) === undefined
      ? hostIds.flatMap((one) => store.listMembersOnHost(one))
      : store.listClusters().filter((one) => one.clusterId === clusterId || one.name === name);
  return [...new Set(concerned.map((one) => one.clusterId))];
}

type Follower = Pick<ClusterRecordSyncer, 'follow' | 'followOnce' | 'whyOutdated'>;

export function withClusterRecordSync(store: Store, follower: Follower) {
  return os.middleware(async ({ next, path }, input: unknown, answer) => {
    const { kind = '' } = inputSchema.safeParse(subjectOfCall(path, input)).data ?? {};
    const names = [path[0] ?? '', path.join('.'), ...(path[0] === 'changes' ? [kind] : [])];
    const isIn = (listed: ReadonlySet<string>) => names.some((one) => listed.has(one));
    if (isIn(INDEPENDENT_CALLS)) return next();
    const clusterIds = clusterIdsOfCall(store, path, input);
    const isForced = isIn(EXAMINING) || !REPEATED.has(path.at(-1) ?? '');
    await Promise.all(
      clusterIds.map((one) => (isIn(REREADING_CALLS) ? follower.follow(one, { isForced }) : follower.followOnce(one))),
    );
    const [outdated] = clusterIds.flatMap((one) => follower.whyOutdated(one) ?? []);
    if (outdated === undefined) return next();
    if (!isIn(SELF_GUARDED_CALLS)) throw new FailureError(outdated);
    const result = await next();
    const preview = previewSchema.safeParse(result.output).data;
    if (preview === undefined || preview.refusals?.some((text) => text.includes(outdated.message))) return result;
    return answer({ ...preview, warnings: [`${outdated.message} ${outdated.nextStep}`, ...preview.warnings] });
  });
}
