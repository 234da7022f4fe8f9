/** The hosts of the SSH configuration or of an inventory as text. */
import { showPeerAddress } from '../../contract/host-import.ts';
import type { InventoryHost } from '../../contract/inventory.ts';
import { showLabels } from '../../contract/labels.ts';
import type { ConfiguredHost } from '../../contract/login.ts';
import { note } from '../context.ts';
import type { Lines } from '../lines.ts';
import { table } from '../table.ts';

export function describeConfigured(hosts: readonly ConfiguredHost[]): Lines {
  if (hosts.length === 0) return '~/.ssh/config has no hosts.';
  return table(
    ['alias', 'address', 'user', 'via', 'in the fleet as'],
    hosts.map((one) => [one.alias, `${one.address}:${one.port}`, one.user, one.via ?? 'directly', one.inFleetAs ?? '']),
  );
}

export function describeInventory(hosts: readonly InventoryHost[]): Lines {
  if (hosts.length === 0) return 'The inventory has no hosts to add.';
  const hasPeers = hosts.some(({ login }) => showPeerAddress(login) !== '');
  const hasLabels = hosts.some(({ login }) => login.labels !== undefined);
  return table(
    [
      'host',
      'address',
      ...(hasPeers ? ['peer address'] : []),
      'user',
      'key',
      'via',
      'groups',
      ...(hasLabels ? ['labels'] : []),
      'in the fleet as',
    ],
    hosts.map(({ login, ...one }) => [
      one.alias,
      `${one.address}:${one.port}`,
      ...(hasPeers ? [showPeerAddress(login)] : []),
      one.user,
      login.auth.kind === 'key' ? login.auth.path : 'default',
      one.via ?? 'directly',
      one.groups.join(', '),
      ...(hasLabels ? [showLabels(login).join(' ')] : []),
      one.inFleetAs ?? '',
    ]),
  );
}

/** A line that concerns several hosts is reported once. */
const noted = new Set<string>();

export function noteWarnings(hosts: readonly ConfiguredHost[]): void {
  for (const warning of hosts.flatMap(({ warnings = [] }) => warnings)) {
    if (!noted.has(warning)) note(`warning: ${warning}`);
    noted.add(warning);
  }
}
