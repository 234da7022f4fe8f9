/** What the commands for keys, leases, users and roles have in common. */
import type { RevisionStamp } from '../../../cluster-node/shared/contract/clients/stamp.ts';
import { upperFirst } from '../../../cluster-node/shared/contract/common/wording.ts';
import { stampAuthorText, NOT_RECORDED_LABEL, stampReasonText } from '../../contract/keys/change-list.ts';
import { keyBytes } from '../../contract/basics/key-text.ts';
import type { ArchiveAccess, MissingHistory } from '../../contract/keys/kv.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { formatRerunCommand } from '../printing/rerun-command.ts';
import { readAgeIdentity } from '../running/backup-source.ts';
import type { OptionValues } from '../parsing/command.ts';
import { CommandFailure, UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote } from '../printing/result.ts';
import { findNode, fetchStoredCluster } from '../parsing/find.ts';
import { showProgress } from '../running/progress.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { clusterOption, parseTimeOption } from '../parsing/options.ts';
import { recoveryHints } from '../printing/stopped.ts';

export const singleNodeReadOption = {
  '--as-known-by <node>': 'read from this node only; works without a quorum, but the latest changes may be missing',
};
export const currentKvReadOptions = { ...clusterOption, ...singleNodeReadOption };
export const ageIdentityOption = {
  '--identity <file>':
    'age secret key file that decrypts your backups; specify it to read compacted revisions from encrypted backups',
};
export const kvReadOptions = {
  ...currentKvReadOptions,
  '--revision <number>': 'read at an earlier revision',
  '--at <time>': 'read at an earlier point in time: a relative time (15m), a time of day (14:02), or a date and time',
  ...ageIdentityOption,
};

export type KvReadTarget = Awaited<ReturnType<typeof resolveKvReadTarget>>;

/** The cluster, node and revision that the options name. */
export async function resolveKvReadTarget(client: EngineClient, given: OptionValues<typeof kvReadOptions>) {
  const cluster = await fetchStoredCluster(client, given.cluster);
  const asKnownBy = given.asKnownBy === undefined ? null : findNode(cluster, given.asKnownBy).nodeId;
  const source = { clusterId: cluster.clusterId, asKnownBy, archive: await readArchiveAccess(given) };
  if (given.at === undefined) return { ...source, revision: parseRevision(given.revision) };
  if (given.revision !== undefined) throw new UsageError('specify either --at or --revision');
  const timeQuery = { ...source, atUnixMs: parseTimeOption('--at', given.at) };
  const { revision } = await readClusterWithAdvice(client, client.keys.revisionAt, timeQuery);
  return { ...source, revision };
}

export async function readArchiveAccess(given: OptionValues<typeof ageIdentityOption>): Promise<ArchiveAccess> {
  return { identity: await readAgeIdentity(given) };
}

/** Lines that say which history a listing omits, with the command that reads that history. */
export function missingHistoryLines(unread: MissingHistory | undefined): string[] {
  const { reasons = [], archivedUpTo, needsIdentity } = unread ?? {};
  return [
    ...reasons,
    ...(archivedUpTo
      ? [`To search it: ${formatRerunCommand({ '--at': null, '--revision': String(archivedUpTo) })}`]
      : []),
    ...(needsIdentity ? [`Run: ${formatRerunCommand({ '--identity': 'FILE' })}`] : []),
  ];
}

const ARCHIVE_POLL_MS = 500;

/** Shows the progress while a call waits for the archived log. */
async function withArchiveProgress<T>(client: EngineClient, clusterId: string, work: Promise<T>): Promise<T> {
  const state = { lines: [] as string[], isDone: false, stopTelling: null as (() => void) | null };
  const poll = async () => {
    const progress = await client.keys.archiveProgress({ clusterId }).catch(() => null);
    state.lines = progress === null ? [] : [`  ${progress.text}`];
    if (progress === null || state.isDone || state.stopTelling !== null) return;
    printNote(`Reading compacted history from the archived log: ${progress.text}`);
    state.stopTelling = showProgress(() => state.lines);
  };
  const polling = setInterval(() => void poll(), ARCHIVE_POLL_MS);
  return await work.finally(() => {
    clearInterval(polling);
    state.isDone = true;
    state.stopTelling?.();
  });
}

/** Time and author, and the reason if a row has one. */
export function stampColumns<Row extends { stamp: RevisionStamp | null }>(rows: readonly Row[]): TableColumns<Row> {
  return {
    time: ({ stamp }) => (stamp === null ? NOT_RECORDED_LABEL : formatZonedTime(stamp.atUnixMs)),
    by: ({ stamp }) => (stamp === null ? '' : stampAuthorText(stamp)),
    ...(rows.some(({ stamp }) => stampReasonText(stamp) !== '') && { why: ({ stamp }: Row) => stampReasonText(stamp) }),
  };
}

export function parseKvKey(text: string): string {
  if (keyBytes(text) !== null) return text;
  throw new UsageError(
    String.raw`the key "${text}" is not valid: write a backslash as \\ and a byte as \x with two hex digits`,
  );
}

export function parseRevision(text: string | undefined): number | null {
  if (text === undefined) return null;
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new UsageError(`"${text}" is not a revision. "synod kv get" prints the revision of a key`);
}

/** `readClusterWithAdvice` for a command that has --as-known-by, otherwise `callClusterWithAdvice`. */
export type ClusterCallWrapper = typeof callClusterWithAdvice;

/** If the cluster does not answer because of stopped nodes or faults, adds the commands that fix this to the failure. */
export async function callClusterWithAdvice<Order extends { clusterId: string }, T>(
  client: EngineClient,
  call: (order: Order) => Promise<T>,
  order: Order,
): Promise<T> {
  try {
    return await withArchiveProgress(client, order.clusterId, call(order));
  } catch (error) {
    const failure = toCliFailure(error);
    if (failure.kind !== 'noAnswer' && failure.kind !== 'changeUnknown') throw error;
    const hints = recoveryHints(await awaitObservedCluster(client, order.clusterId));
    const nextStep = [...hints.map(upperFirst), failure.nextStep].join('\n');
    throw new CommandFailure({ ...failure, nextStep });
  }
}

/** If the cluster does not answer, the failure includes the command that reads from a single node. */
export async function readClusterWithAdvice<Order extends { clusterId: string }, T>(
  client: EngineClient,
  call: (order: Order) => Promise<T>,
  order: Order,
): Promise<T> {
  try {
    return await callClusterWithAdvice(client, call, order);
  } catch (error) {
    const failure = toCliFailure(error);
    const nodes = (await client.fleet.get()).clusters.find((one) => one.clusterId === order.clusterId)?.nodes ?? [];
    const alone = (nodes.find(({ sample }) => sample !== null) ?? nodes[0])?.name;
    if (failure.kind !== 'noAnswer' || alone === undefined) throw error;
    const nextStep = `${failure.nextStep}\nTo read from a single node, whose data may be stale: ${formatRerunCommand({ '--as-known-by': alone })}`;
    throw new CommandFailure({ ...failure, nextStep });
  }
}

export function noSuchKeyFailure(key: string, source: string): CommandFailure {
  const nextStep = 'For a list of keys: synod kv list';
  return new CommandFailure({ kind: 'notFound', message: `There is no key ${key}, ${source}.`, nextStep });
}
