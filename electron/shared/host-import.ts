/** What the console and the command line share when they import hosts, from the SSH configuration or an inventory. */
import { formatList } from '../../cluster-node/shared/contract/common/wording.ts';
import type { InventoryHost } from '../contract/hosts/inventory.ts';
import { labelOf } from '../contract/model/labels.ts';
import { type SshConfigHost, hostNameFrom } from '../contract/model/login.ts';
import type { Failure, HostAddress } from '../contract/model/model.ts';

export type ImportableHost = SshConfigHost | InventoryHost;

export interface SkippedHost {
  readonly alias: string;
  readonly failure: Failure;
}

/** The input for `hosts.add`. */
export function hostLoginOf(host: ImportableHost): HostAddress {
  if ('login' in host) return host.login;
  const { alias, address, port, user } = host;
  const name = hostNameFrom(alias);
  return { name, alias, address, port, user, auth: { kind: 'default' }, via: null, transport: 'builtin' };
}

/** A key that is equal for two entries with the same login and route. */
export function hostLoginIdentity({ address, port, user, alias, via }: HostAddress): string {
  return JSON.stringify([address, port, user, alias, via]);
}

/** A key that is equal for names with the same address and login, as in "Host db-5 five". */
export const sshTargetOf = ({ address, port, user, via }: ImportableHost) => JSON.stringify([address, port, user, via]);

/** Keeps the first name of each SSH target. */
export function oneForEachSshTarget<Host extends ImportableHost>(hosts: readonly Host[]): Host[] {
  return [...Map.groupBy(hosts, sshTargetOf).values()].flatMap((same) => same.slice(0, 1));
}

/** Whether the inventory has a label that the fleet's host lacks. */
export function hasNewLabels(offered: ImportableHost, known: HostAddress): boolean {
  return Object.entries(hostLoginOf(offered).labels ?? {}).some(([key, value]) => labelOf(known, key) !== value);
}

/** Such as "10.0.0.2, listening on 10.0.0.1". Empty: its nodes use the address for SSH. */
export function formatPeerAddress({ address, peerAddress, listenPeer }: HostAddress): string {
  return listenPeer === undefined ? (peerAddress ?? '') : `${peerAddress ?? address}, listening on ${listenPeer}`;
}

export function isInGroup({ groups }: { readonly groups: readonly string[] }, group: string): boolean {
  return group === 'all' || groups.includes(group);
}

/** One entry for each reason, because one variable of a group can concern hundreds of hosts. */
export function describeSkippedHosts(skipped: readonly SkippedHost[]): { sentence: string; failure: Failure }[] {
  return [...Map.groupBy(skipped, ({ failure }) => failure.message).values()].flatMap((same) => {
    const names = same.map(({ alias }) => alias);
    const some = names.length > 4 ? [...names.slice(0, 3), `${names.length - 3} more`] : names;
    const who = `${formatList(some)} ${names.length === 1 ? 'is' : 'are'}`;
    return same.slice(0, 1).map(({ failure }) => ({ sentence: `${who} skipped: ${failure.message}`, failure }));
  });
}
