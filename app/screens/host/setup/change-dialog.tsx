/** Changes the name, address or login of a host: form, preview, then progress. */
import { useState } from 'react';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { ACCEPT_OUTAGE_LABEL, ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { HostLoginFields } from '../../../dialogs/hosts/login-fields.tsx';
import { hostChangeFromForm, hostLoginFormOf } from '../../../dialogs/hosts/login-form.ts';
import { ChangeStepList } from '../../../dialogs/ordered-steps.tsx';
import { StartedOperationView } from '../../../dialogs/operation-progress.tsx';
import { useOperation } from '../../../live/operations.ts';
import { engineCalls } from '../../../state/calls.ts';
import { TextField } from '../../../ui/field.tsx';
import { remedyHints } from '../../../ui/hints.tsx';
import { RefusalsAndWarnings } from '../../../ui/objections.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { useForm } from '../../../ui/use-form.ts';

export function EditHostDialog({ host, onClose }: { host: HostView; onClose: () => void }) {
  // The host from when the dialog was opened. `host` changes as soon as the change is done.
  const [before] = useState(host);
  const form = useForm({ ...hostLoginFormOf(before), fingerprint: '' }, (values, reject) =>
    hostChangeFromForm(before, values, reject),
  );
  const fingerprint = form.values.fingerprint.trim();
  return (
    <ChangeDialog
      onClose={onClose}
      size="lg"
      title={`Change the connection to ${before.name}`}
      description="Synod tests the new SSH settings first, and refuses them if they lead to a different machine."
      verb="Change"
      testId="host-change-run"
      order={form.order && { ...form.order, ...(fingerprint !== '' && { fingerprint }) }}
      preview={{
        button: { label: 'Show the consequences', testId: 'host-change-show' },
        ask: engineCalls.hosts.previewChange.call,
        busy: 'Testing the login without making changes…',
        render: (found) => (
          <>
            <RefusalsAndWarnings {...found} />
            {found.refusals.length === 0 && <ChangeStepList runs={found.runs} />}
          </>
        ),
        terms: ({ title, stopsWrites }) => ({
          title,
          accept: [
            stopsWrites && {
              label: ACCEPT_OUTAGE_LABEL,
              hint: 'This change restarts nodes. During each restart, the cluster has too few voters to accept writes.',
            },
          ],
          ...(stopsWrites && { verb: 'Change and stop writes', variant: 'dangerSolid' }),
        }),
      }}
      run={(change, { shown }) => engineCalls.hosts.change.call({ ...change, consents: shown.consents })}
      renderResult={(done) => <HostChangeResult name={form.values.name} done={done} />}
    >
      <HostLoginFields form={form} />
      <TextField
        label="Fingerprint of a new host key"
        placeholder="SHA256:…"
        hint="Normally left empty. If Synod reports an unknown host key, enter the key's fingerprint here to trust it."
        {...form.field('fingerprint')}
      />
    </ChangeDialog>
  );
}

type HostChanged = Pick<
  Awaited<ReturnType<typeof engineCalls.hosts.change.call>>,
  'operationIds' | 'waiting' | 'remedies'
>;

/** Each cluster with nodes on the host is updated by its own operation. */
export function HostChangeResult({ name, done }: { name: string; done: HostChanged }) {
  return (
    <>
      {done.operationIds.map((operationId) => (
        <FollowedOperation key={operationId} operationId={operationId} />
      ))}
      <MessageList items={done.waiting} hints={remedyHints(done.remedies)} tone="warning" />
      {done.operationIds.length === 0 && <p>Synod now connects to {name} with these settings.</p>}
    </>
  );
}

function FollowedOperation({ operationId }: { operationId: string }) {
  const operation = useOperation(operationId);
  return (
    <section className="grid gap-2">
      {operation !== null && <h3 className="font-medium">{operation.title}</h3>}
      <StartedOperationView operation={operation} />
    </section>
  );
}
