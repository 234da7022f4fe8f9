/** Undoes some revisions, or the changes that match a filter. If stopped, it reports how far it got. */
import { useState } from 'react';
import {
  type UndoCounts,
  writtenUndoOutcomes,
} from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import { pluralizeWithCommas } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  skippedKeyCount,
  describeSkippedKeys,
  runKeyUndo,
  type KeyUndoPlan,
  type KeyUndoPreview,
  type KeyUndoProgress,
} from '../../../../../electron/contract/keys/key-undo.ts';
import type { Failure } from '../../../../../electron/contract/model/model.ts';
import { ChangeDialog } from '../../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../../dialogs/change/options.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { failureOf } from '../../../../state/failure.ts';
import { FailureNote } from '../../../../ui/failure-note.tsx';
import { MessageList } from '../../../../ui/message-list.tsx';
import { Paragraphs } from '../../../../ui/prose.tsx';
import { NOTHING_TO_CHANGE } from '../../../../words/obstacles.ts';
import { ArchiveQueryStatus, useArchiveAccess } from '../archive.tsx';
import { PreviewKeyGroups } from '../key-groups.tsx';
import { useBatchedWrites } from '../use-batches.ts';
import { KeyVersionDiff } from '../versions/difference.tsx';
import { KeyChangeSummary } from './change-table.tsx';
import { type UndoSelection, useUndoForm } from './undo-form.tsx';

interface Ended {
  readonly plan: KeyUndoPlan;
  readonly failure: Failure | null;
}

export function UndoKeyChangesDialog(props: {
  cluster: TargetCluster;
  undoing: UndoSelection;
  onOther: (undoing: UndoSelection) => void;
  onClose: () => void;
}) {
  const { cluster, undoing } = props;
  const { clusterId } = cluster;
  const archive = useArchiveAccess();
  const { question, form } = useUndoForm(undoing);
  /** The revision of the earlier preview, if a stopped undo is being continued. */
  const [seen, setSeen] = useState<number | null>(null);
  const { last, run, stop } = useBatchedWrites<KeyUndoProgress>();
  const [total, setTotal] = useState(0);
  /** Resolves even after a failure, because the earlier keys have already been written. */
  const write = async (plan: KeyUndoPlan, why: string | null): Promise<Ended> => {
    setTotal(plan.total);
    try {
      await run(runKeyUndo((step) => engineCalls.keys.undo.call(step), { clusterId, plan, why, archive }));
      return { plan, failure: null };
    } catch (error) {
      return { plan, failure: failureOf(error) };
    }
  };
  return (
    <ChangeDialog
      size="lg"
      cluster={cluster}
      onClose={props.onClose}
      title={form === null ? 'Undo' : 'Undo recent changes'}
      verb="Undo"
      terms={{
        note: 'The changes are undone with new writes, which you can also undo. If a key changes after this preview, the undo skips it.',
        asksWhy: true,
      }}
      testId="undo-run"
      order={question && { clusterId, ...question, seen, archive }}
      preview={{
        ask: (order, options) => engineCalls.keys.previewUndo.call(order, options),
        busy: 'Comparing the keys with their history…',
        ...(form !== null && { follows: 'typing' }),
        terms: ({ title, plan, tallies }) => ({
          ...(form === null && { title }),
          verb: verbOf(plan, tallies),
          variant: tallies.returns.count === plan.total ? 'primary' : 'dangerSolid',
          obstacle: plan.total === 0 && NOTHING_TO_CHANGE,
          confirm: form !== null &&
            question?.prefix === '' &&
            plan.total > 0 && { name: cluster.clusterName, that: 'the undo can affect any key in the cluster' },
        }),
        render: (preview) => <Preview {...{ preview, clusterId }} showsTitle={form !== null} />,
      }}
      run={(_, { shown, why }) => write(shown.plan, why)}
      running={{ progress: <Standing total={total} last={last} failure={null} />, onStop: stop }}
      result={{
        render: ({ failure }) => <Standing total={total} last={last} failure={failure} />,
        buttons: ({ plan }, { startOver }) => [
          last !== null &&
            last.revisions.length > 0 && {
              label: 'Revert this undo…',
              isAside: true,
              onClick: () => props.onOther({ prefix: '', spans: last.revisions }),
            },
          last?.next !== null && {
            label: 'Show remaining keys',
            variant: 'primary',
            onClick: () => {
              setSeen(plan.seen);
              startOver();
            },
          },
        ],
      }}
    >
      {seen === null && form}
      <ArchiveQueryStatus clusterId={clusterId} />
    </ChangeDialog>
  );
}

function verbOf({ total }: KeyUndoPlan, tallies: UndoCounts): string {
  if (total === 0) return 'Undo';
  return `${tallies.returns.count === total ? 'Restore' : tallies.goes.count === total ? 'Delete' : 'Write'} ${pluralizeWithCommas(total, 'key')}`;
}

const groups = {
  returns: { title: 'to restore', effect: 'were deleted' },
  changes: { title: 'to change', effect: 'revert to their earlier value' },
  goes: { title: 'to delete', effect: 'did not exist before' },
};

function Preview(props: { preview: KeyUndoPreview; clusterId: string; showsTitle: boolean }) {
  const { preview, clusterId } = props;
  const { change, tallies, warnings, plan } = preview;
  const same = tallies.same.count;
  return (
    <>
      {props.showsTitle && (
        <p className="[overflow-wrap:anywhere]" data-testid="undo-scope">
          {preview.title}.
        </p>
      )}
      {change && (
        <p>
          <KeyChangeSummary change={change} />
        </p>
      )}
      <Paragraphs texts={preview.notes} className="[overflow-wrap:anywhere]" />
      <PreviewKeyGroups
        testId="undo-preview"
        groups={writtenUndoOutcomes.map((fate) => ({ ...groups[fate], ...tallies[fate] }))}
      />
      {change?.isOneKey && plan.total > 0 && (
        <KeyVersionDiff
          asked={{ clusterId, asKnownBy: null, key: change.prefix, from: change.revision, to: change.revision - 1 }}
          className="max-h-60"
        />
      )}
      {same > 0 && (
        <p className="text-dim">
          {pluralizeWithCommas(same, 'key')} will be skipped, because the undo would not change{' '}
          {same === 1 ? 'it' : 'them'}.
        </p>
      )}
      {plan.total + same + skippedKeyCount(tallies) === 0 && (
        <p className="text-dim">There are no matching changes to undo.</p>
      )}
      <MessageList tone="warning" items={warnings} />
    </>
  );
}

function Standing({ total, last, failure }: { total: number; last: KeyUndoProgress | null; failure: Failure | null }) {
  const isComplete = last?.next === null;
  return (
    <>
      {!isComplete && (
        <progress
          aria-label="Keys written"
          className="h-2 w-full accent-accent"
          max={total}
          value={last?.written ?? 0}
        />
      )}
      {/* The engine's own failures say how far the undo got. */}
      {(failure === null || (failure.kind === 'engine' && last !== null)) && (
        <output data-testid="undo-standing">
          {last?.outcome ?? 'Writing…'}
          {failure && ' The request that failed may have written more keys.'}
        </output>
      )}
      {isComplete && <MessageList tone="warning" items={describeSkippedKeys(last.tallies)} />}
      <FailureNote failure={failure} />
    </>
  );
}
