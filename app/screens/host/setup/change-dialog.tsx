/** Changes the name, address or login of a host: form, preview, then progress. */
import { skipToken, useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { HostView } from '../../../../electron/contract/model.ts';
import { LoginFields } from '../../../actions/hosts/login-fields.tsx';
import { changeOf, type LoginForm, loginFormOf } from '../../../actions/hosts/login-form.ts';
import { InOrder } from '../../../actions/in-order.tsx';
import { FollowedOperation } from '../../../actions/started-view.tsx';
import { calls } from '../../../state/calls.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { CheckField } from '../../../ui/check-field.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { Sentences } from '../../../ui/sentences.tsx';
import { hintsFor } from '../../../words/next-step.ts';

export function ChangeDialog({ host, onClose }: { host: HostView; onClose: () => void }) {
  // The host from when the dialog was opened. `host` changes as soon as the change is done.
  const [before] = useState(host);
  const [form, setForm] = useState<LoginForm>(() => loginFormOf(host));
  const [fingerprint, setFingerprint] = useState('');
  const [isShown, setShown] = useState(false);
  const [agrees, setAgrees] = useState(false);
  const { data: done = null, error, isPending, mutate } = useMutation(calls.hosts.change.mutationOptions());
  const isDone = done !== null;
  const changed = changeOf(before, form);
  const change = changed && { ...changed, ...(fingerprint !== '' && { fingerprint }) };
  const preview = useQuery(
    calls.hosts.previewChange.queryOptions({ input: (isShown && !isDone && change) || skipToken }),
  );
  const found = preview.data ?? null;
  const mayRun = found !== null && found.refusals.length === 0 && (!found.stopsWrites || agrees) && !isPending;
  const run = () => {
    if (change !== null) mutate({ ...change, consents: found?.consents });
  };
  const back = () => {
    setShown(false);
    setAgrees(false);
  };
  return (
    <Dialog
      open
      onClose={onClose}
      size="lg"
      title={found?.title ?? `Change the connection to ${before.name}`}
      description="The new login must lead to the same machine: its host key is compared."
      footer={
        <>
          {isShown && !isDone && (
            <Button className="mr-auto" onClick={back}>
              Back
            </Button>
          )}
          <Button onClick={onClose}>{isDone ? 'Close' : 'Cancel'}</Button>
          {!isShown && (
            <Button
              needsEngine
              look="primary"
              disabled={change === null}
              data-testid="host-change-show"
              onClick={() => setShown(true)}
            >
              Show the consequences
            </Button>
          )}
          {isShown && !isDone && (
            <Button
              needsEngine
              look={found?.stopsWrites ? 'dangerSolid' : 'primary'}
              disabled={!mayRun}
              data-testid="host-change-run"
              onClick={run}
            >
              {isPending ? 'Connecting…' : found?.stopsWrites ? 'Change and stop writes' : 'Change'}
            </Button>
          )}
        </>
      }
    >
      <div className="grid gap-3">
        <FailureNote failure={error} />
        {isDone && <ChangedView name={form.name} done={done} />}
        {!isShown && <LoginFields form={form} onChange={(part) => setForm({ ...form, ...part })} />}
        {!isShown && (
          <TextField
            label="Fingerprint of a new host key"
            placeholder="SHA256:…"
            hint="only needed for a key that is not known yet, for example on a new route to the host"
            value={fingerprint}
            onChange={(event) => setFingerprint(event.target.value.trim())}
          />
        )}
        {preview.isFetching && <Busy className="justify-center py-10">Testing the login. Nothing is changed…</Busy>}
        <FailureNote failure={preview.error} />
        {!isDone && found !== null && found.refusals.length > 0 && (
          <Sentences items={found.refusals} hints={hintsFor(found.remedies)} tone="refusal" />
        )}
        {!isDone && found !== null && found.refusals.length === 0 && (
          <>
            <Sentences items={found.warnings} tone="warning" />
            <InOrder runs={found.runs} />
            {found.stopsWrites && (
              <CheckField
                label="Accept that writes may stop during the change"
                hint="While a node restarts, there are not enough voters for a quorum."
                checked={agrees}
                onChange={setAgrees}
              />
            )}
          </>
        )}
      </div>
    </Dialog>
  );
}

type HostChanged = Pick<Awaited<ReturnType<typeof calls.hosts.change.call>>, 'operationIds' | 'waiting' | 'remedies'>;

/** Each cluster with nodes on the host is updated by its own operation. */
export function ChangedView({ name, done }: { name: string; done: HostChanged }) {
  return (
    <>
      {done.operationIds.map((operationId) => (
        <FollowedOperation key={operationId} operationId={operationId} />
      ))}
      <Sentences items={done.waiting} hints={hintsFor(done.remedies)} tone="warning" />
      {done.operationIds.length === 0 && <p>{name} is now reached this way.</p>}
    </>
  );
}
