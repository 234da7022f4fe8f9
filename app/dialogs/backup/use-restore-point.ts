/** The operator's choices for a point-in-time restore, and the replay that creates a backup of that point. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { RestoreTarget } from '../../../cluster-node/shared/contract/services/replay.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import {
  type ArchiveReplayProgress,
  type ArchiveReplayRequest,
  awaitReplayResult,
} from '../../../electron/contract/changes/restore.ts';
import { fleetStore } from '../../live/fleet.ts';
import { engineCalls } from '../../state/calls.ts';
import { useStore } from '../../state/store.ts';
import { useForm } from '../../ui/use-form.ts';
import { parseTypedTime } from '../../words/format.ts';
import { useBackupLocation } from './place-fields.tsx';

export const OTHER_BACKUP_LOCATION_ID = '';
const NO_CLUSTERS: readonly ClusterView[] = [];

export interface RestoreTargetInput {
  readonly kind: RestoreTarget['kind'];
  readonly text: string;
}

/** A string says what is wrong. null: nothing is typed yet. */
export function parseRestoreTarget(
  { kind, text }: RestoreTargetInput,
  nowUnixMs: number,
): RestoreTarget | string | null {
  if (kind === 'latest') return { kind };
  if (text.trim() === '') return null;
  if (kind === 'revision') {
    const digits = text.replaceAll(/[\s,]/g, '');
    return /^[1-9]\d{0,15}$/.test(digits) ? { kind, revision: Number(digits) } : 'enter a whole number';
  }
  const atUnixMs = parseTypedTime(text, nowUnixMs);
  if (typeof atUnixMs !== 'number') return atUnixMs.message;
  return atUnixMs > nowUnixMs ? 'this time is in the future' : { kind, atUnixMs: Math.floor(atUnixMs) };
}

/** `into`: the cluster whose data is replaced. `unfinished`: the target revision of an unfinished restore to continue. */
export function useRestorePoint({
  into,
  unfinished,
  isShown,
}: {
  into?: ClusterView;
  unfinished?: number | undefined;
  isShown: boolean;
}) {
  const clusters = useStore(fleetStore, (value) => value?.clusters ?? NO_CLUSTERS);
  const owners = clusters.filter(({ backups }) => backups?.settings.store);
  const owner = into ? owners.find(({ clusterId }) => clusterId === into.clusterId) : owners[0];
  const form = useForm({
    ownerId: owner?.clusterId ?? OTHER_BACKUP_LOCATION_ID,
    pickedId: '',
    kind: 'time' as RestoreTargetInput['kind'],
    text: '',
    identity: '',
  });
  const { ownerId, pickedId, identity } = form.values;
  const place = useBackupLocation();
  const isOwn = ownerId !== OTHER_BACKUP_LOCATION_ID;
  const own = useQuery(
    engineCalls.backups.scheduled.queryOptions({ input: isShown && isOwn ? { clusterId: ownerId } : skipToken }),
  );
  const found = isOwn ? own.data : place.listing.data;
  const [request, setRequest] = useState<ArchiveReplayRequest | null>(
    unfinished === undefined ? null : { target: { kind: 'revision', revision: unfinished }, into: into?.name },
  );
  const [progress, setProgress] = useState<ArchiveReplayProgress | null>(null);
  const replay = useQuery({
    queryKey: ['replay', request],
    queryFn: request
      ? ({ signal }) => awaitReplayResult(engineCalls.restores.replay.call(request, { signal }), setProgress)
      : skipToken,
  });
  const ids = new Set(found?.periods.map(({ clusterId }) => clusterId));
  const cluster = isOwn
    ? ownerId
    : ids.size === 1
      ? [...ids][0]
      : [pickedId, into?.clusterId].find((id) => id && ids.has(id));
  const begin = (target: RestoreTarget, text?: string) => {
    const { location: from, login } = (!isOwn && place.listing.variables) || {};
    const next = { target, typed: text, from, login, cluster, into: into?.name, ...(identity !== '' && { identity }) };
    setProgress(null);
    if (JSON.stringify(next) === JSON.stringify(request)) void replay.refetch();
    else setRequest(next);
  };
  /** Also stops a replay. */
  const reset = () => setRequest(null);
  const [replayed, login] = [replay.data ?? null, request?.login];
  return { form, owners, place, own, found, cluster, begin, reset, progress, replay, replayed, login };
}
export type RestorePointSource = ReturnType<typeof useRestorePoint>;
