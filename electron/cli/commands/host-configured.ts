/** The hosts of the SSH configuration as text. */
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

/** A line of the SSH configuration that concerns several hosts is reported once. */
const noted = new Set<string>();

export function noteWarnings(hosts: readonly ConfiguredHost[]): void {
  for (const warning of hosts.flatMap(({ warnings = [] }) => warnings)) {
    if (!noted.has(warning)) note(`warning: ${warning}`);
    noted.add(warning);
  }
}
