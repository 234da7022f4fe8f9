import { EllipsisVertical } from 'lucide-react';
import { Button } from '../../ui/button.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';

type FleetMenuChoice =
  | 'importHosts'
  | 'applyFile'
  | 'restore'
  | 'adopt'
  | 'importKeys'
  | 'cas'
  | 'rebootHosts'
  | 'stopLab';

/** Less frequent actions on the fleet. */
export function FleetMenu(props: { hasHosts: boolean; hasLab: boolean; onChoose: (choice: FleetMenuChoice) => void }) {
  const item = (choice: FleetMenuChoice, disabled = false) => ({
    needsEngine: true,
    disabled,
    testId: `fleet-${choice}`,
    onClick: () => props.onChoose(choice),
  });
  return (
    <Menu
      trigger={
        <Button size="icon" className="size-8" aria-label="More on the fleet" data-testid="fleet-menu">
          <EllipsisVertical aria-hidden className="size-4" />
        </Button>
      }
    >
      <MenuItem {...item('importHosts')}>Import hosts from ~/.ssh/config or Ansible…</MenuItem>
      <MenuItem {...item('applyFile')}>Open a cluster file…</MenuItem>
      <MenuItem {...item('restore', !props.hasHosts)}>Restore a backup into a new cluster…</MenuItem>
      <MenuItem {...item('adopt', !props.hasHosts)}>Take over a cluster from its hosts…</MenuItem>
      <MenuItem {...item('importKeys')}>Import keys from another console…</MenuItem>
      <MenuItem {...item('cas')}>Company CAs…</MenuItem>
      <MenuItem {...item('rebootHosts', !props.hasHosts)}>Reboot hosts…</MenuItem>
      {props.hasLab && (
        <MenuItem {...item('stopLab')} danger>
          Remove the trial cluster…
        </MenuItem>
      )}
    </Menu>
  );
}
