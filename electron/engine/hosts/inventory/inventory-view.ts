/** Joins an inventory with the SSH configuration and the fleet: the hosts as they would be added. */
import { resolve } from 'node:path';
import { hostLabelValueSchema } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import {
  type InventoryHost,
  type InventoryRequest,
  type InventoryView,
  parseInventoryLabelMap,
} from '../../../contract/hosts/inventory.ts';
import { applyLabelsChange, type Labels } from '../../../contract/model/labels.ts';
import { type HostAuth, hostNameFrom } from '../../../contract/model/login.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { settleEachHost } from '../registry/configured-hosts.ts';
import type { SshTargetResolver } from '../registry/host-targets.ts';
import { expandTilde } from '../ssh/config/tokens.ts';
import type { SshConfigEnvironment } from '../ssh/config/world.ts';
import type { ResolvedAnsibleHost } from './inventory.ts';
import { inventoryNetwork, unusedBastionWarnings } from './kubespray.ts';
import { inventoryLogin, variableText, whyVariableUnreadable } from './login.ts';
import { withSourceLocation } from './problems.ts';
import { readInventory } from './read-inventory.ts';

export interface InventoryDeps {
  readonly targets: Pick<SshTargetResolver, 'describer'>;
  readonly world: Pick<SshConfigEnvironment, 'home' | 'homeOf'>;
}

/** Throws FailureError `badInventory`. */
export async function inventoryView(
  request: InventoryRequest,
  { targets, world }: InventoryDeps,
): Promise<InventoryView> {
  const absolute = (path: string, from = '') => resolve(from, expandTilde(path, world));
  const read = await readInventory(absolute(request.path), request.workingFolder && absolute(request.workingFolder));
  const describe = await targets.describer();
  const hostOf = async ({ host, name }: Named): Promise<InventoryHost> => {
    const { address: alias, port, user, keyFile, via, warnings } = inventoryLogin(host, request);
    const { labels, warnings: ofLabels } = inventoryLabels(host, request.labelFrom);
    const auth: HostAuth =
      keyFile === undefined ? { kind: 'default' } : { kind: 'key', path: absolute(keyFile, read.workingFolder) };
    // Ansible calls ssh with this address, so it may be an alias of the SSH configuration.
    const seen = await describe({ alias, overrides: { port, user, proxyJump: via }, auth });
    const { network, warnings: ofNetwork } = inventoryNetwork(host, seen.address);
    const place = {
      address: seen.address,
      port: seen.port,
      user: seen.user,
      alias: seen.address === alias ? null : alias,
    };
    return {
      ...seen,
      alias: host.name,
      groups: host.groups,
      warnings: [...warnings, ...ofLabels, ...ofNetwork, ...(seen.warnings ?? [])],
      login: { name, ...place, ...network, auth, via: via ?? null, transport: 'builtin', ...(labels && { labels }) },
    };
  };
  const settled = await settleEachHost(named(read.hosts), hostOf);
  const hosts = settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  const ofBastion = request.via === undefined ? unusedBastionWarnings(read.hosts, hosts) : [];
  return {
    hosts,
    skipped: read.hosts.flatMap(({ name, groups }, at) => {
      const one = settled[at];
      return one?.status === 'rejected' ? [{ alias: name, groups, failure: failureOf(one.reason) }] : [];
    }),
    groups: read.groups,
    warnings: [...read.warnings, ...ofBastion, ...missingLabelVariables(read.hosts, request.labelFrom)],
  };
}

/** `name`: in the fleet. */
interface Named {
  readonly host: ResolvedAnsibleHost;
  readonly name: string;
}

/** Host names in the fleet have a limited length and alphabet, so two may collide. The later host gets a number. */
function named(hosts: readonly ResolvedAnsibleHost[]): Named[] {
  const plain = hosts.map((host) => ({ host, name: hostNameFrom(host.name) || 'host' }));
  const taken = new Set(plain.map(({ name }) => name));
  const given = new Set<string>();
  let number = 1;
  return plain.map(({ host, name: wanted }) => {
    let name = wanted;
    if (given.has(wanted)) while (taken.has(name)) name = `${wanted.slice(0, 26)}-${++number}`;
    given.add(wanted);
    return { host, name };
  });
}

/** Reads a host's labels from its variables. An invalid label is skipped with a warning that omits its value. Pure. */
function inventoryLabels(
  host: ResolvedAnsibleHost,
  labelFrom = '',
): { labels: Labels | undefined; warnings: string[] } {
  const found = new Map<string, string>();
  const warnings: string[] = [];
  for (const [key, name] of sourcesIn(labelFrom)) {
    const variable = host.variable(name);
    if (variable === undefined || variable.value === null || variable.value === '') continue;
    // Use the digits as written, because as numbers the racks 1.1 and 1.10 would be equal.
    const { data: value, error } = hostLabelValueSchema.safeParse(
      (variable.digits ?? variableText(variable)).toLowerCase(),
    );
    const problem = whyVariableUnreadable(variable) ?? (error && `is not valid: ${error.issues[0]?.message}`);
    if (problem)
      warnings.push(
        withSourceLocation(variable.origin, `${name} ${problem}. The label ${key} is therefore not set from it.`),
      );
    else if (value !== undefined) found.set(key, value);
  }
  return { labels: applyLabelsChange(undefined, Object.fromEntries(found)), warnings };
}

/** Names the variables that were asked for, but that no host has. */
function missingLabelVariables(hosts: readonly ResolvedAnsibleHost[], labelFrom = ''): string[] {
  const usual = sourcesIn('');
  return [...sourcesIn(labelFrom)]
    .filter(([key, name]) => usual.get(key) !== name && !hosts.some((host) => host.variable(name)))
    .map(([key, name]) => `No host has the variable ${name}, so no host gets the label ${key}.`);
}

function sourcesIn(labelFrom: string): Map<string, string> {
  const sources = parseInventoryLabelMap(labelFrom);
  if (typeof sources === 'string') throw new RangeError(sources);
  return sources;
}
