/** The setup of a host: check, system, connection, labels, and removal from the fleet. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { hostNetworkFields, hostNetworkFieldTexts } from '../../../../electron/contract/model/host-network.ts';
import { labelKeysOf, parseLabelList, formatLabels } from '../../../../electron/contract/model/labels.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { HostLabelsField } from '../../../dialogs/hosts/labels-field.tsx';
import { sshTransports } from '../../../dialogs/hosts/login-fields.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { isAllowed } from '../../../state/person.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Form } from '../../../ui/form.tsx';
import { TermList, type TermRow } from '../../../ui/term-list.tsx';
import { INCOMPLETE_FORM, NOTHING_TO_CHANGE } from '../../../words/obstacles.ts';
import { EditHostDialog } from './change-dialog.tsx';
import { HostCheckCard } from './check-card.tsx';
import { HostFactsCard } from './facts.tsx';
import { RemoveHostCard } from './remove-card.tsx';

export function HostSetupTab({ host }: { host: HostView }) {
  return (
    <div className="grid grid-cols-[minmax(0,1fr)_380px] items-start gap-3.5 min-[1700px]:grid-cols-[minmax(0,2fr)_minmax(0,1fr)]">
      <div className="grid items-start gap-3.5 min-[1700px]:grid-cols-2">
        {isAllowed('hosts.check') && <HostCheckCard host={host} />}
        <HostFactsCard host={host} />
      </div>
      <div className="grid gap-3.5">
        <LoginCard host={host} />
        <LabelsCard key={host.hostId} host={host} />
        {isAllowed('hosts.remove') && <RemoveHostCard host={host} />}
      </div>
    </div>
  );
}

/** A host's rack, site and other labels. */
function LabelsCard({ host }: { host: HostView }) {
  const [typed, setTyped] = useState<string | null>(null);
  const save = useMutation(engineCalls.hosts.label.mutationOptions());
  const present = formatLabels(host).join(' ');
  const labels = parseLabelList(typed ?? present);
  const isChanged = typeof labels !== 'string' && formatLabels({ labels }).join(' ') !== present;
  if (!isAllowed('hosts.label'))
    return <Card title="Rack and site">{present || <p className="text-dim">No labels.</p>}</Card>;
  return (
    <Card title="Rack and site" testId="host-labels">
      <Form
        isBusy={save.isPending}
        className="grid gap-3"
        onSubmit={() => {
          const none = Object.fromEntries(labelKeysOf([host]).map((key) => [key, null]));
          if (isChanged) save.mutate({ hostId: host.hostId, labels: { ...none, ...labels } });
        }}
      >
        <HostLabelsField text={typed ?? present} onChange={setTyped} />
        <FailureNote failure={save.error} />
        <Button
          needs="hosts.label"
          type="submit"
          className="justify-self-start"
          disabled={save.isPending}
          obstacle={!isChanged && (typeof labels === 'string' ? INCOMPLETE_FORM : NOTHING_TO_CHANGE)}
        >
          Save labels
        </Button>
      </Form>
    </Card>
  );
}

/** A host's name, address and login, with a button to change them. */
function LoginCard({ host }: { host: HostView }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <Card title="Connection" testId="host-way">
      <div className="grid gap-3">
        <TermList rows={linesOf(host)} />
        <Button
          needs="hostChange"
          className="justify-self-start"
          data-testid="host-change"
          onClick={() => setOpen(true)}
        >
          Change…
        </Button>
      </div>
      {isOpen && <EditHostDialog host={host} onClose={() => setOpen(false)} />}
    </Card>
  );
}

function linesOf(host: HostView): TermRow[] {
  const { name, address, port, user, auth, via, transport } = host;
  const logins = {
    default: "SSH agent, then the user's default keys",
    agent: 'SSH agent',
    key: '',
    password: 'a password',
  };
  return [
    ['name', name],
    ['address', `${address}, port ${port}`],
    ['user', user],
    ['login with', auth.kind === 'key' ? auth.path : logins[auth.kind]],
    ['jump hosts', via === null ? 'from the SSH configuration' : via],
    ['SSH client', sshTransports.find(({ value }) => value === transport)?.label ?? transport],
    ...hostNetworkFields.map((field): TermRow => [hostNetworkFieldTexts[field].label.toLowerCase(), host[field]]),
  ];
}
