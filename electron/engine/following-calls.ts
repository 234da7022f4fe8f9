/**
 * Every call passes here. It syncs the clusters that the call's input names, and refuses the call if this console is
 * behind and the call's `whenBehind` says so.
 */
import { basename } from 'node:path';
import { os } from '@orpc/server';
import * as z from 'zod';
import { parseBackupName } from '../../cluster-node/shared/contract/services/backups.ts';
import type { CallRules } from '../contract/model/call.ts';
import type { ClusterRecordSyncer } from './changes/sharing/adoption/follower.ts';
import { rulesOfCall } from './role-gate.ts';
import { FailureError } from './state/failures/failure.ts';
import type { FleetStore } from './state/store/store.ts';

const namesSchema = z
  .object({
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

/** The clusters that a call's subject names, or else those on the hosts that it names. */
export function clusterIdsOfCall(store: Store, subject: unknown, { namesBackup }: CallRules): string[] {
  const { change, on, source, ...given } = inputSchema.safeParse(subject).data ?? {};
  const all = { ...source, ...change, ...on, ...given };
  const {
    // A backup's name has its cluster, whose encryption setting applies to the saved file.
    cluster = namesBackup ? parseBackupName(basename(all.from ?? ''))?.clusterId : undefined,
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
  return os.middleware(async ({ next, path, procedure }, input: unknown, answer) => {
    const rules = rulesOfCall(procedure, input);
    if (rules.whenBehind === 'independent') return next();
    const clusterIds = clusterIdsOfCall(store, subjectOfCall(path, input), rules);
    const isForced = rules.rereads === 'allHosts';
    await Promise.all(
      clusterIds.map((one) => (rules.rereads ? follower.follow(one, { isForced }) : follower.followOnce(one))),
    );
    const [outdated] = clusterIds.flatMap((one) => follower.whyOutdated(one) ?? []);
    if (outdated === undefined) return next();
    if (rules.whenBehind === 'refused') throw new FailureError(outdated);
    const result = await next();
    const preview = previewSchema.safeParse(result.output).data;
    if (preview === undefined || preview.refusals?.some((text) => text.includes(outdated.message))) return result;
    return answer({ ...preview, warnings: [`${outdated.message} ${outdated.nextStep}`, ...preview.warnings] });
  });
}
