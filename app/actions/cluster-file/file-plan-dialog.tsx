/** The plan of a cluster file. New hosts come into the fleet first; then the plan is confirmed and applied. */
import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { type FilePlan, type GivenFile, hasNothingToDo } from '../../../electron/contract/cluster-files.ts';
import { fleet } from '../../live/fleet.ts';
import { isRunning } from '../../live/operations.ts';
import { calls } from '../../state/calls.ts';
import { engine } from '../../state/connection.ts';
import { useStore } from '../../state/store.ts';
import { Busy } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { CheckField } from '../../ui/check-field.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { plural } from '../../words/format.ts';
import { HostAnswer } from '../hosts/host-answer.tsx';
import { StartedView } from '../started-view.tsx';
import { useStart } from '../use-start.ts';
import { WhyField } from '../why-field.tsx';
import { FilePlanView } from './file-plan-view.tsx';

export function FilePlanDialog(props: { file: GivenFile; onBack: () => void; onClose: () => void }) {
  const { file, onBack, onClose } = props;
  const [typed, setTyped] = useState('');
  const [agrees, setAgrees] = useState(false);
  const [why, setWhy] = useState('');
  const started = useStart();
  const isBegun = started.operationId !== null;
  const planned = useQuery(calls.clusterFiles.plan.queryOptions({ input: file, enabled: !isBegun }));
  const adding = useMutation(
    calls.clusterFiles.addHosts.mutationOptions({
      onSuccess: ({ waiting }) => (waiting.length === 0 ? planned.refetch() : undefined),
    }),
  );
  const waiting = useStore(fleet)?.hosts.find(({ hostId }) => hostId === adding.data?.waiting[0]?.hostId);
  const plan = planned.isFetching || isBegun ? null : (planned.data ?? null);
  const next = plan === null ? null : nextFor(plan);
  const confirmNames = typed.split(/[\s,]+/);
  const mayRun = plan?.deletes.every((name) => confirmNames.includes(name)) && (agrees || !plan.stopsWrites);
  const apply = () => {
    const order = { plan: plan?.hash ?? '', confirmNames, acceptOutage: agrees, why: why.trim() || null };
    void started.start(() => engine().clusterFiles.apply({ ...file, ...order }));
  };
  return (
    <Dialog
      open
      onClose={onClose}
      size="xl"
      title={`The plan of ${planned.data?.name ?? 'the file'}`}
      description={<span className="font-mono text-xs">{file.source}</span>}
      footer={
        <>
          {started.operation !== null && isRunning(started.operation) ? (
            <span className="mr-auto text-xs text-faint">This continues if you close the dialog.</span>
          ) : (
            <Button className="mr-auto" onClick={onBack}>
              Back to the file
            </Button>
          )}
          <Button onClick={onClose}>Close</Button>
          {next === 'addHosts' && (
            <Button needsEngine look="primary" disabled={adding.isPending} onClick={() => adding.mutate(file)}>
              {waiting ? 'Continue' : `Add ${plural(plan?.newHosts.length ?? 0, 'host')} to the fleet`}
            </Button>
          )}
          {next === 'apply' && (
            <Button
              needsEngine
              look={plan?.stopsWrites ? 'dangerSolid' : plan?.deletes.length ? 'danger' : 'primary'}
              disabled={!mayRun || started.isAsked}
              onClick={apply}
            >
              {started.isAsked ? 'Starting…' : 'Apply this plan'}
            </Button>
          )}
        </>
      }
    >
      <div className="grid gap-3">
        <StartedView started={started} />
        {(planned.isFetching || adding.isPending) && (
          <Busy className="justify-center py-10">Checking the hosts. Nothing is changed on them…</Busy>
        )}
        <FailureNote failure={planned.error ?? adding.error} />
        {waiting && <HostAnswer key={waiting.hostId} host={waiting} />}
        {plan !== null && <FilePlanView plan={plan} />}
        {plan !== null && next === 'apply' && (
          <>
            {plan.stopsWrites && (
              <CheckField label="Accept that writes may stop during the change" checked={agrees} onChange={setAgrees} />
            )}
            {plan.deletes.length > 0 && (
              <TextField
                label={`Type ${plan.deletes.join(', ')} to confirm that ${plan.deletes.length === 1 ? 'its' : 'their'} data will be deleted`}
                value={typed}
                onChange={(event) => setTyped(event.target.value)}
              />
            )}
            <WhyField value={why} onChange={setWhy} />
          </>
        )}
      </div>
    </Dialog>
  );
}

function nextFor(plan: FilePlan): 'addHosts' | 'apply' | null {
  if (plan.refusals.length > 0 || hasNothingToDo(plan)) return null;
  return plan.newHosts.length > 0 ? 'addHosts' : 'apply';
}
