/** Imports a file of keys. It compares the file with the cluster first, and says where it stands when it is stopped. */
import { skipToken, useMutation, useQuery } from '@tanstack/react-query';
import { useEffect, useRef, useState } from 'react';
import type { Imported } from '../../../../../electron/contract/key-file.ts';
import {
  entriesIn,
  type ImportPlan,
  keysIn,
  previewImport,
  refuseLargeFile,
  runImport,
} from '../../../../../electron/contract/key-transfer.ts';
import { WhyField } from '../../../../actions/why-field.tsx';
import { calls } from '../../../../state/calls.ts';
import { failureOf } from '../../../../state/failure.ts';
import { Busy } from '../../../../ui/busy.tsx';
import { Button } from '../../../../ui/button.tsx';
import { CheckField } from '../../../../ui/check-field.tsx';
import { Dialog } from '../../../../ui/dialog.tsx';
import { FailureNote } from '../../../../ui/failure-note.tsx';
import { TextField } from '../../../../ui/field.tsx';
import { plural } from '../../../../words/format.ts';
import type { ChangedCluster } from '../change-dialog.tsx';
import { readAgain } from '../read-again.ts';
import { failureOfImport, ImportPreview } from './import-preview.tsx';

export function ImportDialog({ clusterId, clusterName, onClose }: ChangedCluster & { onClose: () => void }) {
  /** `round` counts the choices of a file. */
  const [{ file, round }, setFile] = useState<{ file: File | undefined; round: number }>({ file: undefined, round: 0 });
  const [withLeased, setWithLeased] = useState(false);
  const [overwrite, setOverwrite] = useState(false);
  const [why, setWhy] = useState('');
  const [standing, setStanding] = useState<Imported | null>(null);
  const isStopped = useRef(false);
  useEffect(() => () => void (isStopped.current = true), []);
  const preview = useQuery({
    queryKey: ['import', clusterId, round, withLeased],
    queryFn: file === undefined ? skipToken : ({ signal }) => planOf(file, { clusterId, withLeased, signal }),
    structuralSharing: false,
  });
  const run = useMutation({
    mutationFn: async (plan: ImportPlan) => {
      isStopped.current = false;
      setStanding(null);
      const about = { clusterId, overwrite, fileName: file?.name ?? '', why: why.trim() || null };
      for await (const done of runImport((batch) => calls.kv.import.call(batch), plan, about)) {
        setStanding(done);
        if (isStopped.current) break;
      }
    },
    onSettled: readAgain,
  });
  const compareAgain = (chosen: File | undefined) => {
    run.reset();
    setStanding(null);
    setFile({ file: chosen, round: round + 1 });
  };
  const plan = preview.data;
  const writes = plan === undefined ? 0 : plan.tallies.missing + (overwrite ? plan.tallies.different : 0);
  const through = standing === null ? 0 : keysIn(standing.tallies);
  const isComplete = run.isSuccess && through === plan?.total;
  // The engine's own failures say how far the import got.
  const isCutOff = run.error !== null && failureOf(run.error).kind === 'engine';
  const footer = run.isPending ? (
    <>
      <span className="mr-auto text-xs text-faint">Closing or reloading this window stops the import.</span>
      <Button onClick={() => (isStopped.current = true)}>Stop</Button>
    </>
  ) : (
    <>
      <Button onClick={onClose}>{run.isIdle ? 'Cancel' : 'Done'}</Button>
      {run.isIdle && (
        <Button
          needsEngine
          look={overwrite ? 'dangerSolid' : 'primary'}
          disabled={writes === 0}
          data-testid="import-run"
          onClick={() => plan && run.mutate(plan)}
        >
          {plan === undefined ? 'Import' : `Write ${plural(writes, 'key')}`}
        </Button>
      )}
      {!run.isIdle && !isComplete && (
        <Button needsEngine look="primary" onClick={() => compareAgain(file)}>
          Show what is left
        </Button>
      )}
    </>
  );
  return (
    <Dialog
      open
      size="lg"
      onClose={run.isPending ? () => (isStopped.current = true) : onClose}
      title={`Import keys into ${clusterName}`}
      description="From a file that an export made. No key is deleted."
      footer={footer}
    >
      <div className="grid grid-cols-[minmax(0,1fr)] gap-3">
        <TextField
          type="file"
          label="File"
          accept=".json,application/json"
          disabled={run.isPending}
          onChange={(event) => compareAgain(event.target.files?.[0])}
        />
        {preview.isFetching && <Busy>Comparing the file with the cluster…</Busy>}
        <FailureNote failure={preview.error && failureOfImport(preview.error)} />
        {plan !== undefined && run.isIdle && (
          <>
            <ImportPreview plan={plan} overwrite={overwrite} />
            {plan.tallies.different > 0 && (
              <CheckField
                label={`Overwrite ${plural(plan.tallies.different, 'key')} with another value`}
                hint="The import stops at a key that a client has written since this preview. A key keeps its lease."
                checked={overwrite}
                onChange={setOverwrite}
              />
            )}
            {plan.leased > 0 && (
              <CheckField
                label={`Also import ${plural(plan.leased, 'key')} that had a lease`}
                hint="New ones get no lease and never expire. A lock among them would be held for good."
                checked={withLeased}
                onChange={setWithLeased}
              />
            )}
            <WhyField value={why} onChange={setWhy} />
          </>
        )}
        {!run.isIdle && (
          <progress aria-label="Keys imported" className="h-2 w-full accent-accent" max={plan?.total} value={through} />
        )}
        {!run.isIdle && (run.error === null || (isCutOff && standing !== null)) && (
          <output data-testid="import-standing">
            {standing?.outcome ?? 'Writing…'}
            {isCutOff && ' More keys may have been written since.'}
          </output>
        )}
        <FailureNote failure={run.error} />
      </div>
    </Dialog>
  );
}

async function planOf(
  file: File,
  { signal, ...asked }: { clusterId: string; withLeased: boolean; signal: AbortSignal },
) {
  refuseLargeFile(file.size);
  const entries = entriesIn(new Uint8Array(await file.arrayBuffer()));
  return previewImport((batch) => calls.kv.previewImport.call(batch, { signal }), { ...asked, entries });
}
