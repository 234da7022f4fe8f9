/** Changes the name, address or login of a host: form, preview, then progress. */
import { useState } from 'react';
import type { ResultOf } from '../../../../electron/contract/change-kinds.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { HostLoginFields } from '../../../dialogs/hosts/login-fields.tsx';
import { hostChangeFromForm, hostLoginFormOf } from '../../../dialogs/hosts/login-form.ts';
import { StartedOperationView } from '../../../dialogs/operation-progress.tsx';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { useOperation } from '../../../live/operations.ts';
import { TextField } from '../../../ui/field.tsx';
import { remedyHints } from '../../../ui/hints.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { useForm } from '../../../ui/use-form.ts';

export function EditHostDialog({ host, onClose }: { host: HostView; onClose: () => void }) {
  // The host from when the dialog was opened. `host` changes as soon as the change is done.
  const [before] = useState(host);
  const form = useForm({ ...hostLoginFormOf(before), fingerprint: '' }, (values, reject) =>
    hostChangeFromForm(before, values, reject),
  );
  const { fingerprint } = form.trimmed;
  return (
    <RequestDialog
      onClose={onClose}
      size="lg"
      title={`Change the connection to ${before.name}`}
      description="Synod tests the new SSH settings first, and refuses them if they lead to a different machine."
      verb="Change"
      testId="host-change-run"
      request={form.order && { kind: 'hostChange', ...form.order, ...(fingerprint !== '' && { fingerprint }) }}
      preview={{
        button: { label: 'Show the consequences', testId: 'host-change-show' },
        busy: 'Testing the login without making changes…',
        terms: ({ title }) => ({ title }),
      }}
      run={(send, request, { consents }) => send({ ...request, consents })}
      result={{ render: (done) => <HostChangeResult name={form.values.name} done={done} /> }}
    >
      <HostLoginFields form={form} />
      <TextField
        label="Fingerprint of a new host key"
        placeholder="SHA256:…"
        hint="Normally left empty. If Synod reports an unknown host key, enter the key's fingerprint here to trust it."
        {...form.field('fingerprint')}
      />
    </RequestDialog>
  );
}

type HostChanged = Omit<ResultOf<'hostChange'>, 'host'>;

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
