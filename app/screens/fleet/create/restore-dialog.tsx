/**
 * Creates a new cluster with the content of a backup: select and verify the file, then continue as for any new cluster.
 */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { USUAL_REVISION_BUMP } from '../../../../electron/contract/backup.ts';
import { SourcePicker, SourceProgress, useBackupSource } from '../../../actions/backup/backup-source.tsx';
import { useVerified, VerifiedView } from '../../../actions/backup/verified-view.tsx';
import { PlanView } from '../../../actions/rollout/plan-view.tsx';
import { StartedView } from '../../../actions/started-view.tsx';
import { useStart } from '../../../actions/use-start.ts';
import { useHosts } from '../../../live/fleet.ts';
import { calls } from '../../../state/calls.ts';
import { engine } from '../../../state/connection.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { CheckField } from '../../../ui/check-field.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { plural } from '../../../words/format.ts';
import { ClusterFormView } from './cluster-form-view.tsx';
import { useClusterForm } from './use-cluster-form.ts';

type Step = 'file' | 'form' | 'plan' | 'progress';
const titles: Record<Step, string> = {
  file: 'Restore a backup',
  form: 'Restore into a new cluster',
  plan: 'Plan for the restore',
  progress: 'Restoring',
};
const before: Partial<Record<Step, Step>> = { form: 'file', plan: 'form' };
const after: Partial<Record<Step, Step>> = { file: 'form', form: 'plan' };

export function RestoreDialog({ onClose }: { onClose: () => void }) {
  const [chosen, setChosen] = useState<Step>('file');
  const [raises, setRaises] = useState(true);
  const source = useBackupSource();
  const { path } = source;
  const verified = useVerified(path);
  const hosts = useHosts();
  const form = useClusterForm();
  const started = useStart();
  const step = started.operationId === null ? chosen : 'progress';
  const planned = useQuery(calls.clusters.plan.queryOptions({ input: (step === 'plan' && form.request) || skipToken }));
  const restore = async () => {
    const { request } = form;
    const revisionBump = raises ? USUAL_REVISION_BUMP : 0;
    if (request !== null && path !== null)
      await started.start(() => engine().backups.restore({ ...request, path, revisionBump }));
  };
  const isReady = {
    file: verified.isSuccess,
    form: form.request !== null,
    plan: planned.data?.hash != null && !started.isAsked,
    progress: false,
  }[step];
  const [back, next] = [before[step], after[step]];
  return (
    <Dialog
      open
      onClose={onClose}
      size={step === 'plan' ? 'xl' : 'lg'}
      title={titles[step]}
      description="The new cluster gets the keys, leases and users of a backup, or of a snapshot of etcd. The old cluster is not changed."
      footer={
        <>
          {back !== undefined && (
            <Button className="mr-auto" onClick={() => setChosen(back)}>
              Back
            </Button>
          )}
          <Button onClick={onClose}>{step === 'progress' ? 'Close' : 'Cancel'}</Button>
          {next !== undefined && (
            <Button
              needsEngine
              look="primary"
              disabled={!isReady}
              data-testid="restore-next"
              onClick={() => setChosen(next)}
            >
              {step === 'file' ? 'Select hosts' : 'Show the plan'}
            </Button>
          )}
          {step === 'plan' && (
            <Button
              needsEngine
              look="primary"
              disabled={!isReady}
              data-testid="restore-run"
              onClick={() => void restore()}
            >
              {started.isAsked ? 'Starting…' : 'Restore'}
            </Button>
          )}
        </>
      }
    >
      <div className="grid gap-3">
        <StartedView started={started} />
        {step === 'file' && (
          <>
            <SourcePicker source={source} />
            <SourceProgress source={source} failure={verified.error} />
            <VerifiedView verified={verified} />
            <CheckField
              label="Raise the revision and compact the history"
              hint="Clients that have seen later revisions then read again. Without this, their watches miss changes."
              checked={raises}
              onChange={setRaises}
            />
          </>
        )}
        {step === 'form' && <ClusterFormView form={form} hosts={hosts} />}
        {step === 'plan' && (
          <>
            {planned.isFetching && (
              <Busy className="justify-center py-10">
                Checking {plural(form.fields.hostIds.length, 'host')}. Nothing is changed…
              </Busy>
            )}
            <FailureNote failure={planned.error} />
            {planned.isSuccess && <PlanView plan={planned.data} />}
            {planned.isSuccess && (
              <p className="text-dim">
                The content of {source.picked?.from} is also sent to each host. The plan is computed again when the
                restore starts.
              </p>
            )}
          </>
        )}
      </div>
    </Dialog>
  );
}
