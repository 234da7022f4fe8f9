/** The setup of a host: check, system, connection, labels, and removal from the fleet. */
import type { HostView } from '../../../../electron/contract/model.ts';
import { CheckCard } from './check-card.tsx';
import { Facts } from './facts.tsx';
import { LabelsCard } from './labels-card.tsx';
import { LoginCard } from './login-card.tsx';
import { RemoveCard } from './remove-card.tsx';

export function SetupTab({ host }: { host: HostView }) {
  return (
    <div className="grid grid-cols-[minmax(0,1fr)_380px] items-start gap-3.5 min-[1700px]:grid-cols-[minmax(0,2fr)_minmax(0,1fr)]">
      <div className="grid items-start gap-3.5 min-[1700px]:grid-cols-2">
        <CheckCard host={host} />
        <Facts host={host} />
      </div>
      <div className="grid gap-3.5">
        <LoginCard host={host} />
        <LabelsCard key={host.hostId} host={host} />
        <RemoveCard host={host} />
      </div>
    </div>
  );
}
