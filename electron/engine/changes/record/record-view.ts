/** Converts lock and record to the console's view. */
import type { SharedRecord } from '../../../contract/adoption.ts';
import type { Failure } from '../../../contract/model.ts';
import { attempt } from '../../state/basics/attempt.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { verifyRecord } from './cluster-record.ts';
import { type Judging, refuseOthersRecords, type SeenOn } from './judge.ts';
import type { SeenRecords } from './look-at-record.ts';

export function recordView({ seen, hosts, unreached }: SeenRecords, judging: Judging): SharedRecord {
  return {
    behind: whyBehind(seen, judging),
    lock: lockIn(seen),
    record: newestIn(seen, judging),
    hosts: hosts.length,
    unreached: unreached.map(({ host, error }) => `${host}: ${failureOf(error).message}`),
  };
}

export function whyBehind(seen: readonly SeenOn[], judging: Judging): Failure | null {
  // Without keys, the cluster has no valid record yet.
  if (judging.authorities.length === 0) return null;
  try {
    refuseOthersRecords(seen, judging);
    return null;
  } catch (error) {
    return failureOf(error);
  }
}

/** The lock of another console is more important than an expired one. */
const weight = { held: 0, foreign: 1, own: 2, expired: 3 } as const;

function lockIn(seen: readonly SeenOn[]): SharedRecord['lock'] {
  const locks = seen.flatMap(({ host, kept: { lock: state, leftSeconds, owner } }) =>
    state === 'free' ? [] : [{ host, state, leftSeconds, owner: owner && ownerOf(owner) }],
  );
  return locks.toSorted((a, b) => weight[a.state] - weight[b.state])[0] ?? null;
}

function ownerOf({ who, title, sinceUnixMs }: { who: string; title: string; sinceUnixMs: number }) {
  return { who, title, sinceUnixMs };
}

function newestIn(seen: readonly SeenOn[], { authorities }: Judging): SharedRecord['record'] {
  // `whyBehind` reports an invalid record.
  const records = seen.flatMap(
    ({ kept }) => attempt(() => verifyRecord(kept.recordText ?? '', authorities).record) ?? [],
  );
  const newest = records.toSorted((a, b) => b.sequence - a.sequence)[0];
  if (newest === undefined) return null;
  const { title, who, startedAtUnixMs, result } = newest.lastOperation;
  return { sequence: newest.sequence, title, who, startedAtUnixMs, result };
}
