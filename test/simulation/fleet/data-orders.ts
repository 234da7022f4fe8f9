/** The commands that save or replace a cluster's data, each with the loss that its preview names. */
import { previewChange } from '../../../electron/contract/change-kinds.ts';
import type { BackupManifest } from '../../../electron/contract/changes/backup.ts';
import {
  type ArchiveReplayRequest,
  type RestoreSource,
  awaitReplayResult,
} from '../../../electron/contract/changes/restore.ts';
import { RECOVERY_LOSSES, UNSEEN_COMMIT, yes } from './accepting.ts';
import {
  accepting,
  atCluster,
  differsBy,
  type Loss,
  type Order,
  type Preview,
  runAccepting,
  type SeatAtCluster,
  unseen,
} from './order.ts';
import { BEGIN_UNIX_MS } from './virtual/timers.ts';
import { CLUSTER } from './world.ts';

export interface Backup {
  readonly path: string;
  /** It has every write of its generation that was acknowledged before this virtual time. */
  readonly orderedAtMs: number;
}

export function backUp({ path }: Backup): Order {
  return {
    title: 'back up',
    preview: atCluster(({ calls, clusterId }) => ({
      run: () => calls.backups.take({ clusterId, path, force: true, why: null }),
    })),
  };
}

export function restore({ path, orderedAtMs }: Backup): Order {
  return {
    title: 'restore the backup',
    replacesDataOnce: true,
    hasEnded: differsBy({ generations: 1 }),
    preview: atCluster((seat) => previewRestore(seat, { kind: 'backup', path }, () => ({ sinceMs: orderedAtMs }))),
  };
}

export function restoreMoment({
  onReplayed,
  ...request
}: Pick<ArchiveReplayRequest, 'from' | 'target'> & { onReplayed?: (manifest: BackupManifest) => void }): Order {
  return {
    title: `restore a moment by its ${request.target.kind}`,
    replacesDataOnce: true,
    hasEnded: differsBy({ generations: 1 }),
    preview: atCluster(async (seat) => {
      const { path, name, manifest } = await awaitReplayResult(
        seat.calls.restores.replay({ ...request, into: CLUSTER }),
      );
      if (manifest !== null) onReplayed?.(manifest);
      // A restore that only continues may lose nothing.
      return previewRestore(seat, { kind: 'backup', path, name }, () => ({
        sinceMs: (manifest?.createdAtUnixMs ?? Infinity) - BEGIN_UNIX_MS,
      }));
    }),
  };
}

export function undoRestore(generation: number | null): Order {
  return {
    title: `go back to ${generation === null ? 'the data from before' : `generation ${generation}`}`,
    replacesDataOnce: true,
    hasEnded: differsBy({ generations: 1 }),
    preview: atCluster((seat) =>
      previewRestore(seat, { kind: 'setAside', generation }, (source) => ({ afterGeneration: Number(source) })),
    ),
  };
}

async function previewRestore(
  { calls, clusterId }: SeatAtCluster,
  source: RestoreSource,
  keeps: (source: string) => Partial<Loss>,
): Promise<Preview> {
  const request = { kind: 'clusterRestore', clusterId, source } as const;
  const preview = await previewChange(calls, request);
  const { generation = 0, data } = preview.consent ?? {};
  const loss = data?.continues === false ? { upToGeneration: generation, ...keeps(data.source ?? '') } : undefined;
  return { ...accepting(calls, request, preview), outage: true, loss };
}

/** The operator accepts a loss only after the engine has demanded that. */
export function recover(without: readonly string[] = []): Order {
  return { ...recoverOnce(without, false), acceptingLoss: recoverOnce(without, true) };
}

function recoverOnce(without: readonly string[], acceptLoss: boolean): Order {
  return {
    title: `recover${without.length === 0 ? '' : ` without ${without.join(', ')}`}${acceptLoss ? ', accepting the loss' : ''}`,
    preview: atCluster(async ({ calls, clusterId, cluster }) => {
      const request = { kind: 'clusterRecover' as const, clusterId, without: [...without] };
      const previewedAtMs = Date.now() - BEGIN_UNIX_MS;
      const { refusals, remedies, consent, nodes, account, risks: shown = [] } = await previewChange(calls, request);
      const savesMemory = shown.some(({ subject }) => subject === 'memory');
      const losses = shown.filter(({ kind }) => kind === 'loss');
      const keepsReadable = losses.length > 0 && losses.every(({ subject }) => subject === UNSEEN_COMMIT.subject);
      const risks = [...yes(cluster.name), ...(!acceptLoss ? [] : keepsReadable ? [UNSEEN_COMMIT] : RECOVERY_LOSSES)];
      const survivors = nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId);
      const untilUnixMs = account?.isComplete ? Date.now() : (account?.knownUntilUnixMs ?? null);
      // The report counts on a node's memory, and the consent covers a failure to save that.
      const isDated = untilUnixMs !== null && !(acceptLoss && savesMemory);
      return {
        refusals,
        remedies,
        outage: true,
        recovery: {
          previewedAtMs,
          survivors,
          acceptsLoss: acceptLoss && !keepsReadable,
          keepsUntilMs: isDated ? untilUnixMs - BEGIN_UNIX_MS : undefined,
        },
        run: () => runAccepting(calls, { ...request, survivors }, { risks, consent }),
      };
    }),
  };
}

export const deleteSetAside: Order = {
  title: 'delete what was set aside',
  preview: atCluster(async ({ calls, clusterId }) => {
    const generations = (await calls.restores.setAside({ clusterId })).generations.map((one) => one.generation);
    return unseen(calls, { kind: 'setAsideDelete', clusterId, generations }, CLUSTER);
  }),
};
