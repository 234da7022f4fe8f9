/** Finds the compaction point of the nodes' history, and has shared helpers for calls that read older revisions. */
import type { KeyChangeList } from '../../../../contract/keys/change-list.ts';
import type { ArchiveAccess } from '../../../../contract/keys/kv.ts';
import { formatZonedTime } from '../../../../shared/times.ts';
import { EtcdCallError } from '../../../hosts/etcd/call-error.ts';
import type { EtcdChannel, EtcdClient } from '../../../hosts/etcd/client.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { askNodes } from '../ask-nodes.ts';
import type { KvDeps } from '../nodes-to-ask.ts';
import { EMPTY_CHANGE_FILTER, toRawKeySelection } from '../selection.ts';
import type { ArchiveRequest, LogArchives } from './archives.ts';
import type { ArchiveReaderProcess } from './history-process.ts';

/** The parts for one call. */
export interface KeyHistoryDeps extends KvDeps {
  readonly archives: LogArchives | null;
  readonly signal: AbortSignal | undefined;
}

export interface KeyHistoryQuery {
  readonly clusterId: string;
  readonly asKnownBy?: string | null;
  readonly archive?: ArchiveAccess | undefined;
  readonly key?: string;
  readonly prefix?: string | undefined;
  readonly match?: string[] | undefined;
}

export interface ArchiveHandle {
  readonly archives: LogArchives;
  readonly request: ArchiveRequest;
}

/** null: the cluster has no archive, or the call does not allow reading it. */
export function archiveFor({ archives, signal }: KeyHistoryDeps, asked: KeyHistoryQuery): ArchiveHandle | null {
  const { clusterId, archive, key = '', prefix = key, match } = asked;
  if (archive === undefined || !archives?.has(clusterId)) return null;
  const keys = toRawKeySelection({ prefix, match });
  return { archives, request: { clusterId, identity: archive.identity ?? '', keys, signal } };
}

export interface Compaction {
  /** The first revision that can be read. What that revision changed is no longer known. */
  readonly revision: number;
  /** The time of that revision. null: not recorded. */
  readonly atUnixMs: number | null;
  /** The history has all changes after this time. */
  readonly completeAfterUnixMs: number;
}

/** null: nothing was compacted. */
export function compactionIn(
  list: Pick<KeyChangeList, 'oldest' | 'recordedFromUnixMs' | 'revision'>,
): Compaction | null {
  const { oldest, recordedFromUnixMs } = list;
  if (!oldest.isCompacted) return null;
  const isRecorded = oldest.atUnixMs !== null || oldest.revision > list.revision;
  return {
    revision: oldest.revision - 1,
    atUnixMs: isRecorded ? recordedFromUnixMs : null,
    completeAfterUnixMs: recordedFromUnixMs ?? Infinity,
  };
}

/** The node's revision and its last compaction. */
export async function historyBounds(client: EtcdClient, serializable: boolean) {
  const list = await client.inspect('Changes', { ...EMPTY_CHANGE_FILTER, prefix: '', upTo: 0, limit: 1, serializable });
  return { revision: list.revision, compaction: compactionIn(list) };
}

/** null: nothing was compacted. */
export async function lastCompaction({ nodesFor }: KvDeps, asked: KeyHistoryQuery): Promise<Compaction | null> {
  const ends = await askNodes(await nodesFor(asked), (client) => historyBounds(client, Boolean(asked.asKnownBy)));
  return ends.value.compaction;
}

export function describeCompaction({ revision, atUnixMs }: Compaction, { isArchived = false } = {}): string {
  // Rounded up, so that the displayed time is accepted as input.
  const time = atUnixMs === null ? null : formatZonedTime(Math.ceil(atUnixMs / 1000) * 1000);
  const rest = isArchived
    ? 'The archived log was not searched'
    : 'There is no archived log, so earlier changes are unknown';
  return `The history was compacted up to ${time === null ? `revision ${revision}` : `${time}, revision ${revision}`}. ${rest}.`;
}

export function notArchivedError(compaction: Compaction): FailureError {
  return new FailureError({
    kind: 'noSuchRevision',
    message: describeCompaction(compaction),
    nextStep:
      'Choose that point or a later one. Older values are only in backups. To keep the history in future, configure a backup destination.',
    remedies: [{ kind: 'readRunbook', runbook: 'keys-deleted' }],
  });
}

export const isCompactedError = (error: unknown): boolean =>
  error instanceof EtcdCallError && error.refusal === 'compacted';

/** Returns a copy of `deps` in which `route` wraps each connection to a node. */
export function withEtcdCallInterceptor(deps: KvDeps, route: (node: EtcdChannel) => EtcdChannel['unary']): KvDeps {
  const through = (node: EtcdChannel): EtcdChannel => ({
    unary: route(node),
    stream: (path, message) => node.stream(path, message),
    close: () => node.close(),
  });
  return { ...deps, nodesFor: async (about) => ({ ...(await deps.nodesFor(about)), through }) };
}

export function withArchiveSource(history: ArchiveReaderProcess, deps: KvDeps): KvDeps {
  return withEtcdCallInterceptor(deps, () => (path, message) => history.unary(path, message));
}
