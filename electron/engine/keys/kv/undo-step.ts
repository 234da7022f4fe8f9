/**
 * One step of an undo: a node reports what remains to be written, and one guarded transaction writes it. The next step
 * starts at the same key, and so reads the result back. A step can therefore be retried on another node, and a whole
 * undo can be run again.
 */
import type { InspectionAnswer } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import { emptyUndoCounts } from '../../../../cluster-node/shared/contract/clients/key-changes.ts';
import {
  mergeRevisionSpans,
  type RevisionSpans,
  formatRevisionSpans,
} from '../../../../cluster-node/shared/contract/clients/revision-spans.ts';
import { formatKeyCount } from '../../../contract/keys/change-list.ts';
import {
  skippedKeyCount,
  type KeyUndoPlan,
  type KeyUndoProgress,
  type KeyUndoStep,
} from '../../../contract/keys/key-undo.ts';
import { nextTransferPageBytes } from '../../../shared/key-transfer.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError, type FailureFacts, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askLeader, type NodesToAsk, withKnownCause } from './ask-nodes.ts';
import { encodeKeyCursor, decodeKeyCursor } from './key-forms.ts';
import type { KvDeps } from './nodes-to-ask.ts';
import { toRawKeySelection } from './selection.ts';
import { KEY_UNDO_AUDIT_KIND, addRawUndoCounts } from './undo-preview.ts';
import { writeUndoPage } from './undo-write.ts';

type Answer = InspectionAnswer<'Undo'>;

/** Fits a few thousand small keys, which are then restored in one revision. Later pages adapt to the link speed. */
const FIRST_PAGE_BYTES = 384 * 1024;
const AGAIN = 'run the same undo again. It writes only the remaining keys.';

export async function runKeyUndoStep({ nodesFor, audit }: KvDeps, step: KeyUndoStep): Promise<KeyUndoProgress> {
  const { plan, why } = step;
  // The recorded reason distinguishes an undo from other writes in the list of changes.
  const nodes = await nodesFor({ ...step, why: why ?? plan.title });
  const before = step.before ?? beginning();
  const about = {
    operationId: before.undoId,
    kind: KEY_UNDO_AUDIT_KIND,
    title: plan.title,
    cluster: nodes.cluster,
    why,
  };
  const noted = (progress: KeyUndoProgress) =>
    standing(plan, progress) +
    (progress.revisions.length > 0 ? ` Its revisions: ${formatRevisionSpans(progress.revisions)}.` : '');
  if (step.before === null) audit.progress(about, { result: 'unknown', outcome: noted(before) });
  try {
    const { value: after } = await askLeader({ ...nodes, mayChange: true }, (client) =>
      advance(client, before, { plan, requestBytes: nodes.maxRequestBytes }),
    );
    audit.progress(about, { result: after.next === null ? 'succeeded' : 'unknown', outcome: noted(after) });
    return { ...after, outcome: standing(plan, after) };
  } catch (error) {
    const { message, ...facts } = causeOf(error, nodes);
    const failure = new FailureError({ ...facts, message: `${standing(plan, before)} ${message}` }, { cause: error });
    const result = facts.kind === 'changeUnknown' ? 'unknown' : 'failed';
    audit.progress(about, { result, outcome: `${noted(before)} ${message}`, failure: failure.failure });
    throw failure;
  }
}

function beginning(): KeyUndoProgress {
  const nothing = { tallies: emptyUndoCounts(), written: 0, revisions: [], undecided: [], outcome: '' };
  return { ...nothing, undoId: newId('a'), next: '', pageBytes: FIRST_PAGE_BYTES };
}

async function advance(
  client: EtcdClient,
  before: KeyUndoProgress,
  {
    plan: { prefix, match, hidesTestKeys = false, spans, seen },
    requestBytes,
  }: { plan: KeyUndoPlan; requestBytes: number },
): Promise<KeyUndoProgress> {
  if (spans.length === 0 || before.next === null) return { ...before, next: null };
  const beganAtMs = performance.now();
  const where = {
    ...toRawKeySelection({ prefix, match, hidesTestKeys }),
    from: decodeKeyCursor(before.next),
    serializable: false,
  };
  const writing = { pageBytes: before.pageBytes, wroteAt: null };
  const page = await client.inspect('Undo', { ...where, spans, seen, requestBytes, writing, knowsLiveLease: true });
  const { written: keys, revision } = await writeUndoPage(client, page);
  const { own, undecided } = decide([...before.undecided, ...page.undoneAt]);
  return {
    ...before,
    next: encodeKeyCursor(page.next),
    tallies: addRawUndoCounts(before.tallies, page.tallies),
    written: before.written + keys,
    revisions: mergeRevisionSpans([...before.revisions, ...own, ...(keys === 0 ? [] : [spanOf(revision)])]),
    undecided,
    pageBytes: keys === 0 ? before.pageBytes : nextTransferPageBytes(page.bytes, performance.now() - beganAtMs),
  };
}

const spanOf = (revision: number): RevisionSpans[number] => [revision, revision];

/**
 * Attributes a revision to the undo if it changed only keys that the undo restores. This also finds revisions from
 * earlier runs and from writes whose reply was lost.
 */
function decide(found: Answer['undoneAt']): { own: RevisionSpans; undecided: Answer['undoneAt'] } {
  const sums = new Map<number, Answer['undoneAt'][number]>();
  for (const one of found) sums.set(one.revision, { ...one, keys: one.keys + (sums.get(one.revision)?.keys ?? 0) });
  const all = [...sums.values()];
  return {
    own: all.filter(({ keys, of }) => keys === of).map(({ revision }) => spanOf(revision)),
    undecided: all.filter(({ keys, of }) => keys < of),
  };
}

function standing({ total }: KeyUndoPlan, { next, written, tallies }: KeyUndoProgress): string {
  if (next !== null)
    return `The undo has written ${Math.min(written, total).toLocaleString('en-US')} of ${formatKeyCount(total)}.`;
  const parts = [
    [tallies.returns.count, 'recreated'],
    [tallies.changes.count, 'reverted'],
    [tallies.goes.count, 'deleted'],
    [skippedKeyCount(tallies), 'skipped'],
  ] as const;
  const said = parts.filter(([count]) => count > 0).map(([count, what]) => `${formatKeyCount(count)} ${what}`);
  return `The undo is complete: ${said.join(', ') || 'no key needed a write'}.`;
}

/** The underlying errors say "Nothing was changed", which is true only of the last transaction. */
function causeOf(error: unknown, nodes: NodesToAsk): FailureFacts {
  const { cluster } = nodes;
  const { kind, message, nextStep, remedies } = failureOf(error);
  if (kind === 'noAnswer' || kind === 'changeUnknown') {
    const open = kind === 'changeUnknown' ? ' One more transaction may have been committed.' : '';
    const said = `Then the cluster did not respond in time.${open}`;
    return {
      kind,
      message: said,
      nextStep: withKnownCause(nodes, `Once the cluster responds again, ${AGAIN}`),
      remedies,
    };
  }
  const refusal = error instanceof Error && error.cause instanceof EtcdCallError ? error.cause.refusal : null;
  if (refusal === 'compacted')
    return {
      kind,
      message: 'Then the history was compacted, and no longer has the earlier values of the remaining keys.',
      nextStep: 'Restore a backup from before the change as a new cluster, and copy the remaining keys from it.',
      remedies: [{ kind: 'readRunbook', runbook: 'keys-deleted' }],
    };
  if (refusal === 'notLeader')
    return {
      kind: 'noAnswer',
      message: `Then the leader of ${cluster}, which checks the keys, could not be reached.`,
      nextStep: `Make the leader reachable from this computer, or fail over to another node. Then ${AGAIN}`,
      remedies: [{ kind: 'showStatus', cluster }],
    };
  if (refusal === 'noSpace')
    return {
      kind,
      message: `Then ${cluster} ran out of space: ${message}`,
      nextStep: `Do not compact: that would drop the values that the undo needs. Raise the quota, or free up space as described in the status. Then ${AGAIN}`,
      remedies: [{ kind: 'raiseQuota', cluster }, ...(remedies ?? [])],
    };
  return { kind, message: `Then it failed: ${message}`, nextStep, remedies };
}
