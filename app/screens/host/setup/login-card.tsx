/** A host's name, address and login, with a button to change them. */
import { useState } from 'react';
import { networkFields, networkTexts } from '../../../../electron/contract/host-network.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { transports } from '../../../actions/hosts/way-fields.tsx';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { LoginDialog } from './change-dialog.tsx';

export function LoginCard({ host }: { host: HostView }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <Card title="Connection" testId="host-way">
      <div className="grid gap-3">
        <dl className="grid grid-cols-[minmax(100px,auto)_1fr] gap-y-1">
          {linesOf(host).map(([term, value]) => (
            <div key={term} className="contents">
              <dt className="pr-3 text-faint">{term}</dt>
              <dd className="[overflow-wrap:anywhere]">{value}</dd>
            </div>
          ))}
        </dl>
        <Button needsEngine className="justify-self-start" data-testid="host-change" onClick={() => setOpen(true)}>
          Change…
        </Button>
      </div>
      {isOpen && <LoginDialog host={host} onClose={() => setOpen(false)} />}
    </Card>
  );
}

function linesOf(host: HostView): readonly (readonly [string, string])[] {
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
    ['SSH client', transports.find(({ value }) => value === transport)?.label ?? transport],
    ...networkFields.flatMap((field) =>
      host[field] ? [[networkTexts[field].label.toLowerCase(), host[field]] as const] : [],
    ),
  ];
}
