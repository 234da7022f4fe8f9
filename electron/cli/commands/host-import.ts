/** Hosts from the SSH configuration, or from an Ansible inventory. */
import { formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { hostNetworkFields, hostNetworkOf } from '../../contract/model/host-network.ts';
import { type InventoryHost, parseInventoryLabelMap } from '../../contract/hosts/inventory.ts';
import { formatLabels } from '../../contract/model/labels.ts';
import type { SshConfigHost } from '../../contract/model/login.ts';
import type { Failure, HostView } from '../../contract/model/model.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import {
  hasNewLabels,
  isInGroup,
  describeSkippedHosts,
  hostLoginIdentity,
  hostLoginOf,
  type ImportableHost,
  type SkippedHost,
  formatPeerAddress,
  oneForEachSshTarget,
} from '../../shared/host-import.ts';
import { formatRerunCommand, formatSynodCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import { defineCommand, type CommandArgs } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import { parseNewName } from '../parsing/find.ts';
import { type OutputLines, labelledLines } from '../printing/lines.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { auditReasonOption, commaListOption, repeatedOption } from '../parsing/options.ts';
import { wasInterrupted } from '../starting/signals.ts';
import { formatGrid, formatTable } from '../printing/table.ts';
import { addAndTrustHost, type HostLoginOptions, printHostWarnings } from './host-login.ts';

const options = {
  '--all': 'add all hosts that have not been added to Synod yet',
  '--inventory <file>': 'Ansible inventory to read: an INI file, a YAML file or a directory',
  '--group <name>': repeatedOption('add the hosts in this inventory group'),
  '--user <user>': 'SSH user; overrides the inventory',
  '--key <file>': 'SSH private key file; overrides the inventory',
  '--via <jumps>': 'jump hosts, or "none" to connect directly; overrides the inventory',
  '--label-from <label=variable>': commaListOption(
    'set host labels from these inventory variables (default: site=site,rack=rack)',
  ),
  ...auditReasonOption,
};
type Request = CommandArgs<typeof options> & { readonly aliases: readonly string[] };

interface Imported {
  readonly alias: string;
  readonly host: HostView | null;
  readonly failure: Failure | null;
  readonly isNew: boolean;
  /** The host was already in the fleet, and received labels from the inventory. */
  readonly isRelabelled?: boolean;
}

export const hostImportCommand = defineCommand('host import [aliases...]', {
  about:
    'add hosts from ~/.ssh/config or an Ansible inventory; if you do not select any hosts, list the hosts that can be added',
  options,
  engine: 'anew',
  prepare({ all, aliases, group, inventory, labelFrom = '', flags }) {
    if (all && aliases.length > 0) throw new UsageError('specify either names or --all');
    if (group && (all || aliases.length > 0))
      throw new UsageError(`specify either --group or ${all ? '--all' : 'names'}`);
    const other = flags.find((flag) => flag !== '--all' && flag !== '--why');
    if (inventory === undefined && other !== undefined) throw new UsageError(`${other} needs --inventory`);
    const sources = parseInventoryLabelMap(labelFrom);
    if (typeof sources === 'string') throw new UsageError(`--label-from: ${sources}`);
  },
  async run(given, client) {
    const { inventory } = given;
    const results = await (inventory ? fromInventory(client, inventory, given) : fromConfiguration(client, given));
    if (results === null) return;
    printResult(given, { ok: results.every(({ failure }) => failure === null), results }, () => [
      formatTable(results, { alias: (one) => one.alias, result: resultOf }) ??
        'Nothing to add. All hosts are already in the fleet.',
      nextStepsOf(results),
    ]);
  },
});

/** Hosts that fail for one reason, such as their jump host, share one next step. */
function nextStepsOf(results: readonly Imported[]): OutputLines {
  return [...Map.groupBy(results, ({ failure }) => failure?.nextStep)].map(([nextStep, [first, ...others]]) => {
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    return nextStep === undefined ? [] : labelledLines(`${first?.alias}${more}: `, nextStep);
  });
}

function resultOf({ failure, isNew, host, isRelabelled }: Imported): string {
  const labels = isRelabelled && host ? `, now with ${formatLabels(host).join(' ')}` : '';
  return failure?.message ?? (isNew ? 'added' : `already in the fleet as ${host?.name}${labels}`);
}

/** null: the hosts were only listed. */
async function fromConfiguration(client: EngineClient, request: Request): Promise<Imported[] | null> {
  const { aliases: names, all } = request;
  const configured = await client.hosts.listConfigured();
  const skipped = names.length === 0 ? await client.hosts.listUnreadable() : [];
  noteSkipped(skipped);
  if (names.length === 0 && !all) {
    printHostWarnings(configured);
    printResult(request, { configured, skipped }, () => describeConfigured(configured));
    return null;
  }
  const missing = namesNotIn(configured, names);
  // The list omits hosts with an invalid entry. This call throws the error for such an entry.
  for (const alias of missing) await client.hosts.resolve({ alias });
  if (missing.length > 0) throw new UsageError(`~/.ssh/config has no host ${missing.join(', ')}`);
  const named = new Set(names);
  const wanted = configured.filter(({ alias, inFleetAs }) => (all ? inFleetAs === null : named.has(alias)));
  return await importHosts(client, all ? oneForEachSshTarget(wanted) : wanted, { mayRepeat: !all });
}

/** null: the hosts were only listed. */
async function fromInventory(client: EngineClient, path: string, request: Request): Promise<Imported[] | null> {
  const { aliases: names, all, group: wantedGroups = all ? ['all'] : [], user, key, via } = request;
  const keyFile = key === undefined ? undefined : resolveLocalPath(key);
  const inventory = await client.hosts.readInventory({
    path: resolveLocalPath(path),
    workingFolder: process.cwd(),
    user,
    keyFile,
    via,
    labelFrom: request.labelFrom,
  });
  const { hosts, skipped, groups, warnings } = inventory;
  for (const warning of warnings) printNote(`warning: ${warning}`);
  if (names.length === 0 && wantedGroups.length === 0) {
    noteSkipped(skipped);
    printHostWarnings(hosts);
    printResult(request, { configured: hosts, skipped, groups, warnings }, () => describeInventory(hosts));
    if (!request.json && hosts.some(({ inFleetAs }) => inFleetAs === null))
      printNote(
        `Nothing was added. Use --group NAME to add one group. To add all hosts: ${formatRerunCommand({ '--all': true })}`,
      );
    return null;
  }
  const missing = namesNotIn([...hosts, ...skipped], names);
  if (missing.length > 0) throw new UsageError(`${path} has no host ${missing.join(', ')}`);
  const unknown = wantedGroups.filter((group) => !isInGroup(inventory, group));
  if (unknown.length > 0)
    throw new UsageError(`${path} has no group ${unknown.join(', ')}. Available groups: ${formatList(groups)}`);
  const named = new Set(names);
  const isWanted = (one: { alias: string; groups: string[] }) =>
    named.has(one.alias) || wantedGroups.some((group) => isInGroup(one, group));
  // Many inventories list the computer that runs Ansible. Skipping it is a failure only if the user named it.
  const isPassedOver = ({ alias, failure }: SkippedHost) => failure.kind === 'notOverSsh' && !named.has(alias);
  const [wanted, unread] = [hosts.filter(isWanted), skipped.filter(isWanted)];
  noteSkipped(unread.filter(isPassedOver));
  printHostWarnings(wanted);
  const failed = unread.filter((one) => !isPassedOver(one));
  if (wanted.length + failed.length === 0)
    throw new UsageError(`${path} has no SSH hosts in ${formatList(wantedGroups)}`);
  const results = await importHosts(client, wanted, { mayRepeat: names.length > 0 });
  return [...results, ...failed.map(({ alias, failure }) => ({ alias, host: null, failure, isNew: false }))];
}

function namesNotIn(hosts: readonly { readonly alias: string }[], names: readonly string[]): string[] {
  const known = new Set(hosts.map(({ alias }) => alias));
  return names.filter((name) => !known.has(name));
}

function noteSkipped(skipped: readonly SkippedHost[]): void {
  for (const { sentence } of describeSkippedHosts(skipped)) printNote(`warning: ${sentence}`);
}

function describeConfigured(hosts: readonly SshConfigHost[]): OutputLines {
  if (hosts.length === 0) return '~/.ssh/config has no hosts.';
  return formatGrid(
    ['alias', 'address', 'user', 'via', 'in the fleet as'],
    hosts.map((one) => [one.alias, `${one.address}:${one.port}`, one.user, one.via ?? 'directly', one.inFleetAs ?? '']),
  );
}

function describeInventory(hosts: readonly InventoryHost[]): OutputLines {
  const columns: TableColumns<InventoryHost> = {
    host: (one) => one.alias,
    address: (one) => `${one.address}:${one.port}`,
    ...(hosts.some(({ login }) => formatPeerAddress(login)) && {
      'peer address': (one) => formatPeerAddress(one.login),
    }),
    user: (one) => one.user,
    key: ({ login }) => (login.auth.kind === 'key' ? login.auth.path : 'default'),
    via: (one) => one.via ?? 'directly',
    groups: (one) => one.groups.join(', '),
    ...(hosts.some(({ login }) => login.labels) && { labels: (one) => formatLabels(one.login).join(' ') }),
    'in the fleet as': (one) => one.inFleetAs ?? '',
  };
  return formatTable(hosts, columns) ?? 'The inventory has no hosts to add.';
}

/** Adds hosts one by one, because each may ask about its key. */
async function importHosts(
  client: EngineClient,
  wanted: readonly ImportableHost[],
  { mayRepeat }: { mayRepeat: boolean },
) {
  const results: Imported[] = [];
  const byName = new Map<string, HostView>();
  const machines = new Set<string>();
  const readFleet = async () => {
    for (const host of (await client.fleet.get()).hosts) {
      byName.set(host.name, host);
      machines.add(machineOf(host));
    }
  };
  await readFleet();
  // An earlier host of this import may have the same login.
  const byLogin = new Map<string, HostView>();
  for (const offered of wanted) {
    const [{ alias }, login, given] = [offered, hostLoginOf(offered), optionsFor(offered)];
    try {
      const { inFleetAs } = 'login' in offered ? offered : await client.hosts.resolve({ alias });
      // Another command has added the host meanwhile.
      if (inFleetAs !== null && !byName.has(inFleetAs)) await readFleet();
      const known = byName.get(inFleetAs ?? '') ?? byLogin.get(hostLoginIdentity(login));
      noteUnusedAddresses(offered, known);
      if (known !== undefined && inFleetAs !== null && !mayRepeat && hasNewLabels(offered, known)) {
        const host = await client.hosts.label({ hostId: known.hostId, labels: login.labels ?? {} });
        results.push({ alias, host, failure: null, isNew: false, isRelabelled: true });
        continue;
      }
      if (known !== undefined && !mayRepeat) {
        results.push({ alias, host: known, failure: null, isNew: false });
        continue;
      }
      const name = parseNewName(login.name);
      const host = await addAndTrustHost(client, {
        name,
        given,
        withKey: (others) => addCommand(name, given, others),
        isNameFree: inFleetAs === null && !byName.has(name),
      });
      const twin = !mayRepeat && machines.has(machineOf(host)) ? await twinOf(client, host) : undefined;
      if (twin) await client.hosts.remove({ hostId: host.hostId, confirmName: host.name });
      else byName.set(name, host);
      machines.add(machineOf(host));
      byLogin.set(hostLoginIdentity(login), twin ?? host);
      results.push({ alias, host: twin ?? host, failure: null, isNew: twin === undefined });
    } catch (error) {
      if (wasInterrupted()) throw error;
      const failure = toCliFailure(error);
      const isNameTaken = failure.kind === 'duplicateHost' && offered.inFleetAs === null && byName.has(login.name);
      const hints = isNameTaken ? [`To do so: ${addCommand('NAME', given)}`] : [];
      const nextStep = [failure.nextStep, ...hints].join('\n');
      results.push({ alias, host: null, failure: { ...failure, nextStep }, isNew: false });
    }
  }
  return results;
}

function asOptions(given: HostLoginOptions): Record<string, string> {
  const optionOf = (field: string) => `--${field.replace(/[A-Z]/g, '-$&').toLowerCase()}`;
  return Object.fromEntries(Object.entries(given).map(([field, value]) => [optionOf(field), String(value)]));
}

/** An import changes no address of a known host, because its nodes would move. */
function noteUnusedAddresses(offered: ImportableHost, known: HostView | undefined): void {
  const wanted = hostNetworkOf(hostLoginOf(offered));
  if (known === undefined || hostNetworkFields.every((field) => [undefined, known[field]].includes(wanted[field])))
    return;
  const change = formatSynodCommand(['host', 'change', known.name, ...Object.entries(asOptions(wanted)).flat()]);
  printNote(
    `warning: ${known.name} is already in the fleet, so its ip and access_ip are not used. To use them: ${change}`,
  );
}

function addCommand(name: string, given: HostLoginOptions, others: OptionOverrides = {}): string {
  const words = Object.entries({ ...asOptions(given), ...others }).flat();
  return formatSynodCommand(['host', 'add', name, ...words.map(String)]);
}

/** The options of `host add` for this host. */
function optionsFor(offered: ImportableHost): HostLoginOptions {
  if (!('login' in offered)) return { alias: offered.alias };
  const { alias, address, port, user, auth, via } = offered.login;
  return {
    ...(alias === null ? { address } : { alias }),
    port,
    user,
    ...(auth.kind === 'key' && { key: auth.path }),
    ...(via !== null && { via }),
    ...hostNetworkOf(offered.login),
    ...(offered.login.labels && { label: formatLabels(offered.login).join(',') }),
  };
}

async function twinOf(client: EngineClient, host: HostView): Promise<HostView | undefined> {
  const { hosts } = await client.fleet.get();
  return hosts.find((other) => other.hostId !== host.hostId && machineOf(other) === machineOf(host));
}

/**
 * A key that is equal for the same login on the same machine, whatever the address. It includes the host name, because
 * copies of a disk image share the machine id.
 */
function machineOf({ hostId, facts }: HostView): string {
  return facts?.machineId ? [facts.machineId, facts.hostname, facts.user, facts.home].join('\n') : hostId;
}
