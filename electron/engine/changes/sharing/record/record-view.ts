/** Converts lock and record to the console's view. */
import type { ClusterRecordStatus } from '../../../../contract/changes/adoption.ts';
import type { Failure } from '../../../../contract/model/model.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { commitEvidenceOf, newestRecordOf } from '../../../state/store/pure/generation-order.ts';
import { verifyClusterRecord } from './cluster-record.ts';
import { type ClusterRecordCheckContext, refuseForeignClusterRecords, type ClusterRecordOnHost } from './judge.ts';
import type { HostRecords } from './read-host-records.ts';

export function clusterRecordStatusOf(
  { seen, hosts, unreached }: HostRecords,
  judging: ClusterRecordCheckContext,
): ClusterRecordStatus {
  return {
    behind: staleClusterRecordFailure(seen, judging),
    lock: lockIn(seen),
    record: newestIn(seen, judging),
    hosts: hosts.length,
    unreached: unreached.map(({ host, error }) => `${host}: ${failureOf(error).message}`),
  };
}

export function staleClusterRecordFailure(
  seen: readonly ClusterRecordOnHost[],
  judging: ClusterRecordCheckContext,
): Failure | null {
  // Without keys, the cluster has no valid record yet.
  if (judging.authorities.length === 0) return null;
  try {
    refuseForeignClusterRecords(seen, judging);
    return null;
  } catch (error) {
    return failureOf(error);
  }
}

/** Which lock to show if the hosts differ, lowest first. Another console's lock matters more than an expired lock. */
const weight = { held: 0, foreign: 1, own: 2, expired: 3 } as const;

function lockIn(seen: readonly ClusterRecordOnHost[]): ClusterRecordStatus['lock'] {
  const locks = seen.flatMap(({ host, kept: { lock: state, leftSeconds, owner } }) =>
    state === 'free' ? [] : [{ host, state, leftSeconds, owner: owner && ownerOf(owner) }],
  );
  return locks.toSorted((a, b) => weight[a.state] - weight[b.state])[0] ?? null;
}

function ownerOf({ who, title, sinceUnixMs }: { who: string; title: string; sinceUnixMs: number }) {
  return { who, title, sinceUnixMs };
}

function newestIn(
  seen: readonly ClusterRecordOnHost[],
  { authorities, cluster, samples }: ClusterRecordCheckContext,
): ClusterRecordStatus['record'] {
  // `staleClusterRecordFailure` reports an invalid record.
  const valid = seen.flatMap(
    ({ kept }) => tryOrNull(() => verifyClusterRecord(kept.recordText ?? '', authorities)) ?? [],
  );
  const evidence = commitEvidenceOf([cluster, ...valid.map(({ record }) => record.cluster)], samples);
  const newest = newestRecordOf(valid, evidence)?.record;
  if (newest === undefined) return null;
  const { title, who, startedAtUnixMs, result } = newest.lastOperation;
  return { sequence: newest.sequence, title, who, startedAtUnixMs, result };
}
