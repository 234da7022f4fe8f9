/** Imports a file of keys, after comparing it with the cluster. If stopped, it reports how far it got. */
import { useState } from 'react';
import { pluralizeWithCommas } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { KeyImportResult } from '../../../../../electron/contract/keys/key-file.ts';
import type { Failure } from '../../../../../electron/contract/model/model.ts';
import { type FileSource, fileSourceOfBlob } from '../../../../../electron/contract/basics/text-file.ts';
import { KeyFileError, validateKeyFile } from '../../../../../electron/shared/key-file-reader.ts';
import {
  type KeyImportPlan,
  totalKeyCount,
  overwriteRefusalOf,
  previewKeyImport,
  runKeyImport,
} from '../../../../../electron/shared/key-transfer.ts';
import { ChangeDialog } from '../../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../../dialogs/change/options.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { failureOf } from '../../../../state/failure.ts';
import { CheckboxField } from '../../../../ui/check-field.tsx';
import { FailureNote } from '../../../../ui/failure-note.tsx';
import { TextField } from '../../../../ui/field.tsx';
import { MessageList } from '../../../../ui/message-list.tsx';
import { useForm } from '../../../../ui/use-form.ts';
import { NOTHING_TO_CHANGE, REFUSED_CHANGE } from '../../../../words/obstacles.ts';
import { PreviewKeyGroups } from '../key-groups.tsx';
import { useBatchedWrites } from '../use-batches.ts';

export function ImportKeyValuesDialog({ clusterId, clusterName, onClose }: TargetCluster & { onClose: () => void }) {
  /** `round` counts the choices of a file. */
  const [{ file, round }, setFile] = useState<{ file: File | undefined; round: number }>({ file: undefined, round: 0 });
  const form = useForm({ withLeased: false, overwrite: false });
  const { withLeased, overwrite } = form.values;
  const { last, run, stop } = useBatchedWrites<KeyImportResult>();
  const [total, setTotal] = useState<number>();
  /** Resolves with the error instead of rejecting, because the keys before the failure have already been written. */
  const write = async (plan: KeyImportPlan, why: string | null) => {
    setTotal(plan.total);
    const about = { clusterId, overwrite, fileName: file?.name ?? '', why };
    try {
      await run(runKeyImport((batch) => engineCalls.keys.import.call(batch), plan, about));
      return null;
    } catch (error) {
      return failureOf(withFailure(error));
    }
  };
  const through = last === null ? 0 : totalKeyCount(last.tallies);
  const progress = (failure: Failure | null) => (
    <>
      <progress aria-label="Keys imported" className="h-2 w-full accent-accent" max={total} value={through} />
      {/* The engine's own failures say how far the import got. */}
      {(failure === null || (failure.kind === 'engine' && last !== null)) && (
        <output data-testid="import-standing">
          {last?.outcome ?? 'Writing…'}
          {failure && ' The request that failed may have written more keys.'}
        </output>
      )}
      <FailureNote failure={failure} />
    </>
  );
  return (
    <ChangeDialog
      size="lg"
      onClose={onClose}
      title={`Import keys into ${clusterName}`}
      description="Imports keys from an exported file. No key is deleted."
      verb="Import"
      variant={overwrite ? 'dangerSolid' : 'primary'}
      testId="import-run"
      terms={{ asksWhy: true }}
      order={file ? { file, round, clusterId, withLeased } : null}
      preview={{
        ask: planOf,
        busy: 'Comparing the file with the cluster…',
        terms: (plan) => {
          const { tallies } = plan;
          const writes = tallies.missing + (overwrite ? tallies.different : 0);
          const obstacle = overwrite && overwriteRefusalOf(plan) ? REFUSED_CHANGE : writes === 0 && NOTHING_TO_CHANGE;
          return { verb: `Write ${pluralizeWithCommas(writes, 'key')}`, obstacle };
        },
        render: (plan) => (
          <>
            <MessageList tone="warning" items={plan.file.warnings} />
            <ImportPreview plan={plan} overwrite={overwrite} />
            {plan.tallies.different > 0 && (
              <CheckboxField
                label={`Overwrite ${pluralizeWithCommas(plan.tallies.different, 'key')} whose value differs from the file`}
                hint="The import stops if it reaches a key that a client has changed since this preview. Overwritten keys keep their leases."
                {...form.check('overwrite')}
              />
            )}
            {overwrite && <MessageList tone="refusal" items={[overwriteRefusalOf(plan) ?? []].flat()} />}
            {plan.leased > 0 && (
              <CheckboxField
                label={`Also import ${pluralizeWithCommas(plan.leased, 'key')} that had a lease`}
                hint="New keys are created without a lease, so they never expire. An imported lock would be held forever."
                {...form.check('withLeased')}
              />
            )}
          </>
        ),
      }}
      run={(_, { shown, why }) => write(shown, why)}
      running={{ progress: progress(null), onStop: stop }}
      result={{
        render: progress,
        buttons: (_, { startOver }) => [
          through !== total && { label: 'Show remaining keys', variant: 'primary', onClick: startOver },
        ],
      }}
    >
      <TextField
        type="file"
        label="File"
        hint={file?.name ?? 'An export from Synod, or the output of “etcdctl get -w json” or “consul kv export”.'}
        accept=".json,application/json"
        // Otherwise, choosing the same file again after correcting it fires no event.
        onClick={(event) => (event.currentTarget.value = '')}
        onChange={(event) => setFile({ file: event.target.files?.[0], round: round + 1 })}
      />
    </ChangeDialog>
  );
}

async function planOf(
  { file, clusterId, withLeased }: { file: File; clusterId: string; withLeased: boolean },
  options: { signal: AbortSignal },
) {
  try {
    return await previewKeyImport((batch) => engineCalls.keys.previewImport.call(batch, options), {
      clusterId,
      withLeased,
      file: await validateKeyFile(sourceOfChosenFile(file)),
    });
  } catch (error) {
    throw withFailure(error);
  }
}

/** A problem in the file is found in the console, and shown like a failure of the engine. */
function withFailure(error: unknown): unknown {
  if (!(error instanceof KeyFileError)) return error;
  return Object.assign(error, { data: { ...failureOf(error), kind: error.kind, nextStep: error.nextStep } });
}

/** The file's keys, grouped by their state in the cluster, with some examples. */
function ImportPreview({ plan, overwrite }: { plan: KeyImportPlan; overwrite: boolean }) {
  const { tallies } = plan;
  const groups = [
    { title: 'new', effect: 'will be created', count: tallies.missing, keys: plan.missing },
    {
      title: 'with a different value',
      effect: overwrite ? 'will be overwritten' : 'will stay as they are',
      count: tallies.different,
      keys: plan.different,
    },
    { title: 'identical', effect: 'need no write', count: tallies.same, keys: [] },
  ];
  return <PreviewKeyGroups testId="import-preview" groups={groups} />;
}

/** Reads the file that was chosen for an import. Browsers refuse to read a file that has changed since it was chosen. */
export function sourceOfChosenFile(file: Blob): FileSource {
  const source = fileSourceOfBlob(file);
  return {
    size: source.size,
    read: (offset, length) =>
      source.read(offset, length).catch(() => {
        throw new KeyFileError('The file has changed since you chose it, or cannot be read.', 'Choose the file again.');
      }),
  };
}
