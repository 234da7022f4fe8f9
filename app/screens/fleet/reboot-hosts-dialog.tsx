import { useState } from 'react';
import { RebootDialog } from '../../actions/hosts/reboot-dialog.tsx';
import { useHosts } from '../../live/fleet.ts';
import { HostChoice } from './host-choice.tsx';

export function RebootHostsDialog({ onClose }: { onClose: () => void }) {
  const hosts = useHosts();
  const [chosen, setChosen] = useState<readonly string[]>([]);
  return (
    <RebootDialog hosts={hosts.filter(({ hostId }) => chosen.includes(hostId))} onClose={onClose}>
      <HostChoice hosts={hosts} chosen={chosen} onChange={setChosen} purpose="check" />
    </RebootDialog>
  );
}
