/** Queries the history by revision and by time. Each request scans a bounded part of a node's history. */
import type { InspectionAnswer } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import type {
  WriteActivityBucket,
  ListedKeyChange,
} from '../../../../cluster-node/shared/contract/clients/key-changes.ts';
import type { KeySelection } from '../../../../cluster-node/shared/contract/clients/key-selection.ts';
import type {
  WriteActivity,
  WriteActivityRequest,
  KeyChangeList,
  KeyChangeListRequest,
  RevisionAtTimeRequest,
} from '../../../contract/keys/change-list.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { askNodes } from './ask-nodes.ts';
import { rawKeyToText, rawPrefixToText } from './key-forms.ts';
import { answeringNodeFields, type NodeSelector } from './nodes-to-ask.ts';
import { EMPTY_CHANGE_FILTER, toRawKeySelection } from './selection.ts';

/** The caller's clock may be a little ahead of the engine's. */
const AHEAD_MS = 2000;

export async function fetchKeyChangeList(nodesFor: NodeSelector, asked: KeyChangeListRequest): Promise<KeyChangeList> {
  const { value, member } = await askNodes(await nodesFor(asked), async (client) => {
    const ask = (upTo: number | null, limit: number) => client.inspect('Changes', { ...filterOf(asked), upTo, limit });
    const page = await ask(asked.upTo, asked.limit);
    while (page.next !== null && page.changes.length < asked.limit) {
      const { changes, next, hasUnrecorded, oldest, recordedFromUnixMs } = await ask(
        page.next,
        asked.limit - page.changes.length,
      );
      page.changes.push(...changes);
      Object.assign(page, { next, oldest, recordedFromUnixMs });
      page.hasUnrecorded ||= hasUnrecorded;
    }
    return page;
  });
  return { ...answeringNodeFields(member), ...value, changes: value.changes.map(asText) };
}

export async function writeActivityOf(
  nodesFor: NodeSelector,
  asked: WriteActivityRequest,
  newest: number | null = null,
): Promise<WriteActivity> {
  const filter = filterOf(asked);
  const { value, member } = await askNodes(await nodesFor(asked), async (client) => {
    const ask = (upTo: number | null) => client.inspect('Activity', { ...filter, bucketMs: asked.bucketMs, upTo });
    const buckets: WriteActivityBucket[] = [];
    let largest: InspectionAnswer<'Activity'>['largest'] = null;
    for (let page = await ask(newest); ; page = await ask(page.next)) {
      buckets.push(...page.buckets);
      if ((page.largest?.deletes ?? 0) > (largest?.deletes ?? 0)) largest = page.largest;
      if (page.next !== null) continue;
      const change = largest && (await keyChangeAtRevision(client, largest.revision, filter));
      return { revision: page.revision, buckets: mergeActivityBuckets(buckets.reverse()), largest: change };
    }
  });
  return { ...answeringNodeFields(member), ...value };
}

/** Adds up the buckets of the same time, and keeps their order. */
export function mergeActivityBuckets(buckets: readonly WriteActivityBucket[]): WriteActivityBucket[] {
  const sums = new Map<number, WriteActivityBucket>();
  for (const { atUnixMs, puts, deletes } of buckets) {
    const sum = sums.get(atUnixMs) ?? { puts: 0, deletes: 0 };
    sums.set(atUnixMs, { atUnixMs, puts: sum.puts + puts, deletes: sum.deletes + deletes });
  }
  return [...sums.values()];
}

/** What one revision did to the selected keys. null: nothing, or the history does not have it. */
export async function keyChangeAtRevision(
  client: EtcdClient,
  revision: number,
  keys: KeySelection & { serializable: boolean },
): Promise<ListedKeyChange | null> {
  const { changes } = await client.inspect('Changes', { ...keys, ...EMPTY_CHANGE_FILTER, upTo: revision, limit: 1 });
  return changes[0]?.revision === revision ? asText(changes[0]) : null;
}

/** Throws FailureError `noSuchRevision`. */
export async function revisionAt(nodesFor: NodeSelector, asked: RevisionAtTimeRequest) {
  const { atUnixMs: unixMs } = asked;
  if (unixMs > Date.now() + AHEAD_MS)
    throw new FailureError({
      kind: 'noSuchRevision',
      message: `${formatZonedTime(unixMs)} is in the future: it is ${formatZonedTime(Date.now())} now.`,
      nextStep: 'Choose an earlier time.',
    });
  const nodes = await nodesFor(asked);
  const { value, member } = await askNodes(nodes, (client) =>
    revisionOnNodeAt(client, { cluster: nodes.cluster, unixMs, serializable: asked.asKnownBy !== null }),
  );
  return { ...answeringNodeFields(member), revision: value };
}

/** For a time in the future, this is the node's present revision. Throws FailureError `noSuchRevision`. */
export async function revisionOnNodeAt(
  client: EtcdClient,
  { cluster, unixMs, serializable }: { cluster: string; unixMs: number; serializable: boolean },
): Promise<number> {
  const at = await client.inspect('RevisionAt', { unixMs, serializable });
  if (at.kind === 'known') return at.revision;
  const newest = { prefix: '', ...EMPTY_CHANGE_FILTER, upTo: null, limit: 1 };
  const { oldest } = await client.inspect('Changes', { ...newest, serializable });
  throw unknownAt(at, { cluster, time: formatZonedTime(unixMs), oldest });
}

function unknownAt(
  at: Exclude<InspectionAnswer<'RevisionAt'>, { kind: 'known' }>,
  { cluster, time, oldest }: { cluster: string; time: string; oldest: KeyChangeList['oldest'] },
): FailureError {
  const kind = 'noSuchRevision';
  const byRevision = 'find the revision in the list of changes';
  const listing = { kind: 'showChanges', cluster } as const;
  const untilUnixMs = at.kind === 'tooEarly' ? at.earliestUnixMs : at.untilUnixMs;
  if (untilUnixMs === null) {
    const since = at.kind === 'tooEarly' ? '' : ` since ${formatZonedTime(at.sinceUnixMs)}`;
    return new FailureError({
      kind,
      message: `${cluster} has not recorded the time of any change${since}, so its keys at ${time} are not known.`,
      nextStep: `Instead, ${byRevision}. Later changes have timestamps if the setting “Record changes” is on.`,
      remedies: [listing, { kind: 'recordChanges', cluster }],
    });
  }
  // Rounded up, so that the displayed time is accepted as input.
  const until = formatZonedTime(Math.ceil(untilUnixMs / 1000) * 1000);
  if (at.kind === 'notRecorded')
    return new FailureError({
      kind,
      message: `${cluster} recorded no timestamps between ${formatZonedTime(at.sinceUnixMs)} and ${until}, so its keys at ${time} are not known.`,
      nextStep: `Choose a time outside that period, or ${byRevision}.`,
      remedies: [listing],
    });
  if (oldest.isCompacted && oldest.atUnixMs !== null)
    return new FailureError({
      kind,
      message: `The history of ${cluster} begins at ${until}. Its data as of ${time} has been compacted.`,
      nextStep: 'Choose that time or a later one. Older values are only in backups.',
      remedies: [{ kind: 'readRunbook', runbook: 'keys-deleted' }],
    });
  return new FailureError({
    kind,
    message: `The earliest timestamp that ${cluster} has recorded is ${until}, so its keys at ${time} are not known.`,
    nextStep: `Choose that time or a later one, or ${byRevision}.`,
    remedies: [listing],
  });
}

function filterOf({
  fromUnixMs,
  toUnixMs,
  by,
  onlyDeletions,
  asKnownBy,
  ...keys
}: Omit<WriteActivityRequest, 'bucketMs'>) {
  return { ...toRawKeySelection(keys), fromUnixMs, toUnixMs, by, onlyDeletions, serializable: asKnownBy !== null };
}

function asText(change: ListedKeyChange): ListedKeyChange {
  return { ...change, prefix: (change.isOneKey ? rawKeyToText : rawPrefixToText)(change.prefix) };
}
