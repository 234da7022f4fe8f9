/** Previews an undo. A node evaluates the keys, so no values are transferred. */
import type { InspectionAnswer } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import {
  commonPrefix,
  maxUndoExampleKeys,
  emptyUndoCounts,
  buildUndoCounts,
  type UndoCounts,
} from '../../../../cluster-node/shared/contract/clients/key-changes.ts';
import type { KeySelection } from '../../../../cluster-node/shared/contract/clients/key-selection.ts';
import {
  mergeRevisionSpans,
  onlyRevision,
  type RevisionSpans,
  formatRevisionSpans,
} from '../../../../cluster-node/shared/contract/clients/revision-spans.ts';
import { pluralize, formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { stampAuthorText, formatKeyCount } from '../../../contract/keys/change-list.ts';
import {
  formatExampleKeys,
  undoWriteCount,
  describeSkippedKeys,
  type KeyUndoPreview,
  type KeyUndoPreviewRequest,
} from '../../../contract/keys/key-undo.ts';
import { settingTexts } from '../../../contract/model/settings.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { askNodes } from './ask-nodes.ts';
import { keyChangeAtRevision, revisionAt, revisionOnNodeAt } from './change-list.ts';
import { toRawKey, rawKeyToText, rawPrefixToText } from './key-forms.ts';
import type { KvDeps } from './nodes-to-ask.ts';
import { toRawKeySelection } from './selection.ts';

/** The kind of an undo's entries in the audit log. */
export const KEY_UNDO_AUDIT_KIND = 'keysUndo';
/** From this size on, the preview shows how many bytes the undo writes. */
const MUCH_BYTES = 16 * 2 ** 20;
const TITLED_SPANS = 3;
const TITLED_PATTERNS = 5;
/** Each step sends the selected changes' revisions, which must fit the lowest request limit that a cluster can set. */
const MAX_PICKED = 20_000;

type Since = Extract<KeyUndoPreviewRequest['target'], { kind: 'since' }>;

export async function previewKeyUndo(
  { nodesFor, audit }: KvDeps,
  asked: KeyUndoPreviewRequest,
): Promise<KeyUndoPreview> {
  const { target } = asked;
  const timeQuery = target.kind === 'since' && { ...asked, ...target, asKnownBy: null };
  const after = timeQuery ? (await revisionAt(nodesFor, timeQuery)).revision : 0;
  const untilUnixMs = target.kind === 'since' ? (target.untilUnixMs ?? null) : null;
  const nodes = await nodesFor(asked);
  const { cluster, maxRequestBytes: requestBytes } = nodes;
  // A revision that the operator names is undone whole, even if it is one of Synod's own tests.
  const keys = toRawKeySelection({ ...asked, ...(target.kind === 'revisions' && { hidesTestKeys: false }) });
  const { value } = await askNodes(nodes, async (client) => {
    const { header } = await client.range({ key: Uint8Array.of(0), countOnly: true });
    const now = Number(header?.revision);
    const seen = asked.seen ?? now;
    const end =
      untilUnixMs === null
        ? seen
        : Math.min(seen, await revisionOnNodeAt(client, { cluster, unixMs: untilUnixMs, serializable: false }));
    const { spans, hasUnrecorded, authors } =
      target.kind === 'revisions'
        ? { spans: target.spans, hasUnrecorded: false, authors: [] }
        : await spansSince(client, target, { keys, after, end });
    const last = spans.at(-1)?.[1] ?? 0;
    refuseFuture(Math.max(seen, last), { cluster, now });
    if (seen < last)
      throw new FailureError({
        kind: 'badInput',
        message: `A preview at revision ${seen} cannot have shown revision ${last}.`,
        nextStep: 'Specify the revision shown in the earlier preview, or omit it.',
      });
    const only = onlyRevision(spans);
    const change = only === null ? null : await keyChangeAtRevision(client, only, { ...keys, serializable: false });
    // Narrow the prefix, so that undoing one change to a few keys does not scan all other keys.
    const prefix = change !== null && change.prefix.length > asked.prefix.length ? change.prefix : asked.prefix;
    const found = await tally(client, { ...keys, prefix: toRawKey(prefix), spans, seen, requestBytes });
    return { seen, spans, authors, hasUnrecorded, change, ...found };
  });
  const { seen, spans, authors, hasUnrecorded, change, tallies, common, bytes } = value;
  const title = titleOf(asked);
  const total = undoWriteCount(tallies);
  const period = target.kind === 'since' && { fromUnixMs: target.atUnixMs, toUnixMs: untilUnixMs ?? Infinity };
  const earlier = period && total > 0 && asked.seen === null ? audit.during({ cluster, ...period, limit: 1000 }) : [];
  const covered = earlier.find(({ kind }) => kind === KEY_UNDO_AUDIT_KIND);
  const prefix = common === null ? asked.prefix : rawPrefixToText(common);
  return {
    title,
    runs: runsOf(tallies),
    refusals: [],
    warnings: [
      ...describeSkippedKeys(tallies),
      tallies.liveLease.count > 0 &&
        'A key with a live lease belongs to the client that holds the lease. If such a key is wrong or missing, have that client write it again.',
      total === 0 &&
        tallies.writtenSince.count > 0 &&
        'To revert those keys, undo their latest change, or undo all changes to their prefix since a given time.',
      tallies.tooLarge.count > 0 &&
        `To write large keys too, raise the setting “${settingTexts.maxRequestBytes.label}”, apply it, and undo again.`,
      hasUnrecorded && 'Some changes since then have no recorded author, and are not reverted.',
      bytes >= MUCH_BYTES && `This writes ${formatBytes(bytes)}, which count towards the quota.`,
      covered !== undefined &&
        `An undo ran after that time: “${covered.title}”. If it wrote these keys, those writes are reverted too.`,
    ].filter((warning) => warning !== false),
    plan: {
      title,
      prefix: prefix.startsWith(asked.prefix) ? prefix : asked.prefix,
      match: asked.match,
      hidesTestKeys: keys.hidesTestKeys,
      spans,
      seen,
      total,
    },
    tallies,
    change: target.kind === 'revisions' ? change : null,
    authors,
    notes: authors.map(({ name, changes }) => `Matched author: ${name} (${pluralize(changes, 'change')}).`),
    coversUndo: covered !== undefined,
  };
}

/** The revisions after `after` and up to `end` that the target selects. */
async function spansSince(
  client: EtcdClient,
  { atUnixMs, by, onlyDeletions }: Since,
  { keys, after, end }: { keys: KeySelection; after: number; end: number },
): Promise<{ spans: RevisionSpans; hasUnrecorded: boolean; authors: NonNullable<KeyUndoPreview['authors']> }> {
  if (by === '' && !onlyDeletions)
    return { spans: after < end ? [[after + 1, end]] : [], hasUnrecorded: false, authors: [] };
  const filter = { ...keys, by, onlyDeletions, fromUnixMs: atUnixMs, toUnixMs: null, serializable: false };
  const picked: RevisionSpans = [];
  const counts = new Map<string, number>();
  let hasUnrecorded = false;
  for (let upTo: number | null = end; upTo !== null && upTo > after;) {
    const page: InspectionAnswer<'Changes'> = await client.inspect('Changes', { ...filter, upTo, limit: 1000 });
    if (page.oldest.revision > after + 1) throw compacted(after + 1);
    for (const { revision, stamp } of page.changes.filter((change) => change.revision > after)) {
      picked.push([revision, revision]);
      const name = stamp?.author.kind === 'expiry' ? 'expiry of a lease' : stampAuthorText(stamp);
      counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    if (picked.length > MAX_PICKED)
      throw new FailureError({
        kind: 'refused',
        message: `More than ${MAX_PICKED.toLocaleString('en-US')} changes match, which is too many to select individually.`,
        nextStep: 'Undo longer prefixes one at a time, or undo all changes to this prefix regardless of author.',
      });
    hasUnrecorded ||= page.hasUnrecorded;
    upTo = page.next;
  }
  return {
    spans: mergeRevisionSpans(picked),
    hasUnrecorded,
    authors: Array.from(counts, ([name, changes]) => ({ name, changes })),
  };
}

async function tally(
  client: EtcdClient,
  asked: KeySelection & { spans: RevisionSpans; seen: number; requestBytes: number },
) {
  const sum = { tallies: emptyUndoCounts(), common: null as string | null, bytes: 0 };
  for (let from = asked.spans.length === 0 ? null : ''; from !== null;) {
    const request = { ...asked, from, writing: null, knowsLiveLease: true, serializable: false };
    const page = await client.inspect('Undo', request).catch((error: unknown) => {
      throw error instanceof EtcdCallError && error.refusal === 'compacted'
        ? compacted(asked.spans[0]?.[0] ?? 0)
        : error;
    });
    sum.tallies = addRawUndoCounts(sum.tallies, page.tallies);
    sum.common = page.common === null ? sum.common : commonPrefix(sum.common, page.common);
    sum.bytes += page.bytes;
    from = page.next;
  }
  return sum;
}

/** Adds the tallies of a node's answer. */
export function addRawUndoCounts(sum: UndoCounts, raw: UndoCounts): UndoCounts {
  return buildUndoCounts((fate) => ({
    count: sum[fate].count + raw[fate].count,
    keys: [...sum[fate].keys, ...raw[fate].keys.map(rawKeyToText)].slice(0, maxUndoExampleKeys(fate)),
  }));
}

function titleOf({ target, prefix, match = [] }: KeyUndoPreviewRequest): string {
  const patterns = match.slice(0, TITLED_PATTERNS).join(' or ') + (match.length > TITLED_PATTERNS ? ' or others' : '');
  const keys = match.length === 0 ? prefix : `${prefix || 'keys'} matching ${patterns}`;
  if (target.kind === 'since') {
    const what = `the ${target.onlyDeletions ? 'deletions of' : 'changes to'} ${keys || 'all keys'}`;
    // The first change that is undone can be one millisecond after `atUnixMs`.
    const [start, until] = [formatZonedTime(target.atUnixMs + 1), target.untilUnixMs ?? null];
    const period = until === null ? `since ${start}` : `from ${start} to ${formatZonedTime(until)}`;
    return `Undo ${what}${target.by === '' ? '' : ` by ${target.by}`} ${period}`;
  }
  const { spans } = target;
  const list = formatRevisionSpans(spans.slice(0, TITLED_SPANS)) + (spans.length > TITLED_SPANS ? ' and more' : '');
  return `Undo revision${onlyRevision(spans) === null ? 's' : ''} ${list}${keys === '' ? '' : ` for ${keys}`}`;
}

function runsOf({ returns, changes, goes }: UndoCounts): string[] {
  return [
    returns.count > 0 && `Recreate ${formatKeyCount(returns.count)} (${formatExampleKeys(returns)}).`,
    changes.count > 0 && `Write the earlier value of ${formatKeyCount(changes.count)} (${formatExampleKeys(changes)}).`,
    goes.count > 0 && `Delete ${formatKeyCount(goes.count)} that did not exist before (${formatExampleKeys(goes)}).`,
  ].filter((line) => line !== false);
}

function refuseFuture(revision: number, { cluster, now }: { cluster: string; now: number }): void {
  if (revision <= now) return;
  throw new FailureError({
    kind: 'noSuchRevision',
    message: `There is no revision ${revision} yet: ${cluster} is at revision ${now}.`,
    nextStep: 'Find the revision in the list of changes.',
    remedies: [{ kind: 'showChanges', cluster }],
  });
}

function compacted(revision: number): FailureError {
  return new FailureError({
    kind: 'noSuchRevision',
    message: `The values from before revision ${revision} have been compacted.`,
    nextStep: 'Older values are only in backups.',
    remedies: [{ kind: 'readRunbook', runbook: 'keys-deleted' }],
  });
}
