/** The hosts of the fleet: list, labels, maintenance, reboots and removal. */
import { maintenanceTtlBounds, lockWaitBounds } from '../../../cluster-node/shared/contract/services/maintenance.ts';
import { formatPercent, formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { hostNetworkFields, hostNetworkFieldTexts } from '../../contract/model/host-network.ts';
import { type Labels, labelKeySchema, labelOf, parseLabelList, formatLabels } from '../../contract/model/labels.ts';
import { rebootWaitBounds } from '../../contract/changes/maintenance.ts';
import type { HostView } from '../../contract/model/model.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import { isSameOsInstallation } from '../../engine/state/computer/identity.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { requireConsent, checkConfirmedName } from '../running/consent.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { findHost } from '../parsing/find.ts';
import type { OutputLines } from '../printing/lines.ts';
import { awaitObservedFleet, awaitObservedHosts } from '../running/observed.ts';
import { commaListOption, consentOptions, durationParser, auditReasonOption, yesOption } from '../parsing/options.ts';
import { formatTable } from '../printing/table.ts';

export const hostCommands = [
  defineCommand('host list', {
    about: 'list hosts with their state and load',
    engine: 'reading',
    async run(given, client) {
      const { hosts } = await awaitObservedFleet(client);
      printResult(given, { hosts }, () => describeHosts(hosts));
    },
  }),
  defineCommand('host label <hosts> [labels...]', {
    about: 'set host labels such as rack and site; if no labels are specified, show the current labels',
    args: {
      hosts: 'host names; comma-separated',
      labels: 'labels to set, such as rack=r1 site=a; other labels are kept',
    },
    options: { '--remove <key>': commaListOption('labels to remove'), ...auditReasonOption },
    prepare(given) {
      const added = parseLabels(given.labels.join(' '));
      return { ...added, ...removed(given.remove, added) };
    },
    async run(given, client, labels) {
      const fleet = await client.fleet.get();
      const before = given.hosts.split(',').map((name) => findHost(fleet, name.trim()));
      const hosts: HostView[] = [];
      for (const { hostId } of before) hosts.push(await client.hosts.label({ hostId, labels }));
      printResult(given, { hosts }, () =>
        hosts.map((one) => `${one.name}: ${formatLabels(one).join(' ') || 'no labels'}`),
      );
      for (const { name, nodes, settings: { leaderSite } = {} } of fleet.clusters) {
        const isInSite = (one: { labels?: Labels | undefined }) => labelOf(one, 'site') === leaderSite;
        const hasMoved = (one: HostView) =>
          nodes.some((node) => node.hostId === one.hostId && isInSite(node) !== isInSite(one));
        if (leaderSite !== undefined && hosts.some(hasMoved))
          printNote(
            `${name} prefers site ${leaderSite} for its leader. To update its nodes: synod cluster apply ${name} --yes`,
          );
      }
    },
  }),
  defineCommandGroup(
    'host maintenance',
    'prepare a host for planned downtime, so that it triggers no incidents or alerts',
  ),
  defineCommand('host maintenance enter <host>', {
    about: 'move cluster leadership away from a host and silence its alerts, so that you can shut it down',
    notes: `
The command fails if a cluster would lose its quorum without this host.
Only one host of a cluster can be in maintenance at a time.`,
    options: {
      '--for <duration>': {
        about: 'time until the maintenance expires (default: 1h)',
        parse: durationParser(maintenanceTtlBounds),
      },
      '--wait <duration>': {
        about:
          'how long to keep trying if maintenance cannot start yet, for example because another host is in maintenance (default: 0s)',
        parse: durationParser(lockWaitBounds),
      },
      ...auditReasonOption,
    },
    isOnDemand: true,
    async run({ for: forMs, wait: waitMs, ...given }, client) {
      const { hostId } = findHost(await awaitObservedHosts(client, [given.host]), given.host);
      await makeAndPrintChange(given, client, {
        request: { kind: 'maintenanceEnter', hostId, forMs, waitMs },
        hasNoRisks: true,
      });
    },
  }),
  defineCommand('host maintenance exit <host>', {
    about: 'take a host out of maintenance once its nodes have caught up with their clusters',
    options: {
      '--wait <duration>': {
        about: "how long to wait for the host's nodes to catch up (default: 1m)",
        parse: durationParser(lockWaitBounds),
      },
      '--force': "end the maintenance even if the host's nodes have not caught up",
      ...auditReasonOption,
    },
    isOnDemand: true,
    async run({ force: isForced, wait: waitMs, ...given }, client) {
      const { hostId } = findHost(await awaitObservedHosts(client, [given.host]), given.host);
      await makeAndPrintChange(given, client, {
        request: { kind: 'maintenanceExit', hostId, isForced, waitMs },
        hasNoRisks: true,
      });
    },
  }),
  defineCommand('host reboot <hosts...>', {
    about: 'reboot hosts one by one while their clusters keep serving',
    options: {
      '--run <command>': 'run this command as root on each host before rebooting it',
      '--for <duration>': {
        about:
          'silence the alerts of each host for at most this long; the --run command has the same time limit (default: 1h)',
        parse: durationParser(maintenanceTtlBounds),
      },
      '--wait <duration>': {
        about:
          'how long to wait at each step: for a host to enter maintenance, for it to boot, and for its nodes to catch up (default: 15m)',
        parse: durationParser(rebootWaitBounds),
      },
      '--allow-degraded': 'reboot even if a node on another host is down, as long as each cluster keeps its quorum',
      ...yesOption,
      ...auditReasonOption,
    },
    notes: `
After each reboot, the command waits for the host's nodes to catch up. It stops at the first
failure. If you run the command again within a day, it continues where it stopped. The computer
on which you run the command is never rebooted.`,
    isOnDemand: true,
    async run({ for: forMs, wait: waitMs, ...given }, client) {
      const fleet = await awaitObservedHosts(client, withOtherLogins((await client.fleet.get()).hosts, given.hosts));
      const hostIds = given.hosts.map((name) => findHost(fleet, name).hostId);
      await makeAndPrintChange(given, client, {
        request: {
          kind: 'hostReboot',
          hostIds,
          command: given.run,
          forMs,
          waitMs,
          allowsDegraded: given.allowDegraded,
        },
        hasNoRisks: true,
        what: `This reboots ${formatList(given.hosts)}, with everything that runs there.`,
      });
    },
  }),
  defineCommand('host remove <host>', {
    about: 'remove a host from Synod; the host must have no nodes',
    options: {
      '--gone': 'remove a permanently lost host, even though Synod could not delete the files of its former nodes',
      ...consentOptions('host'),
      ...auditReasonOption,
    },
    async run(given, client) {
      const fleet = await client.fleet.get({ follow: null });
      const { hostId, name } = findHost(fleet, given.host);
      checkConfirmedName(given, name);
      // Do not ask for confirmation if a cluster still uses the host: the engine refuses the removal and says what to do.
      const isUsed = fleet.clusters.some(
        ({ lifecycle, nodes }) => lifecycle !== 'destroying' && nodes.some((node) => node.hostId === hostId),
      );
      if (given.gone && !isUsed)
        await requireConsent(given, {
          what: `Files that are still on ${name} will never be cleaned up.`,
          names: [name],
        });
      const found = given.gone || isUsed ? null : await client.hosts.previewRemoval({ hostId });
      const { unlisted = [], warnings = [] } = found ?? {};
      if (unlisted.length > 0) {
        const what = `${warnings.join(' ')} Do not take the host down before its nodes are removed from their clusters.`;
        await requireConsent(given, {
          by: ['confirm'],
          what,
          names: [name],
          lead: 'To remove it from this console only',
        });
      }
      await client.hosts.remove({ hostId, isGone: given.gone ?? false, confirmName: isUsed ? null : name });
      printResult(given, { ...found }, () => [
        `${given.host} was removed from the fleet. Nothing was changed on the host.`,
        warnings,
      ]);
    },
  }),
];

/** A reboot also stops the nodes of other logins on the same machine. */
function withOtherLogins(hosts: readonly HostView[], namesOrIds: readonly string[]): string[] {
  const named = hosts.filter(({ hostId, name }) => namesOrIds.includes(hostId) || namesOrIds.includes(name));
  const others = hosts.filter(
    ({ facts }) => facts && named.some((one) => one.facts && isSameOsInstallation(one.facts, facts)),
  );
  return [...namesOrIds, ...others.map(({ hostId }) => hostId)];
}

/** Throws UsageError. */
export function parseLabels(text: string): Labels {
  const labels = parseLabelList(text);
  if (typeof labels === 'string') throw new UsageError(labels);
  return labels;
}

function removed(text: string | undefined, added: Labels): Record<string, null> {
  const keys = text?.toLowerCase().split(',') ?? [];
  for (const key of keys) {
    if (!labelKeySchema.safeParse(key).success)
      throw new UsageError(`--remove takes a key, such as rack, not "${key}"`);
    if (Object.hasOwn(added, key)) throw new UsageError(`${key} is both set and removed`);
  }
  return Object.fromEntries(keys.map((key) => [key, null]));
}

function describeHosts(hosts: readonly HostView[]): OutputLines {
  if (hosts.length === 0)
    printNote('No hosts yet. Add one with "synod host add NAME", or start some on this computer with "synod lab up".');
  const unasked = hosts.filter((host) => host.nodeIds.length === 0 && host.reachability.state === 'unknown');
  const names = unasked.map(({ name }) => name).join(' ');
  if (names !== '') printNote(`Hosts without nodes are not monitored. To check them: synod host check ${names}`);
  const columns: TableColumns<HostView> = {
    host: (one) => one.name,
    address: (one) => `${one.address}:${one.port}`,
    user: (one) => one.user,
    transport: (one) => one.transport,
    state: (one) => one.reachability.state,
    cpu: ({ sample }) => (sample?.cpuRatio == null ? null : formatPercent(sample.cpuRatio)),
    nodes: (one) => one.nodeIds.length,
  };
  for (const field of hostNetworkFields.filter((one) => hosts.some((host) => host[one] !== undefined)))
    columns[hostNetworkFieldTexts[field].label.toLowerCase()] = (one) => one[field] ?? 'default';
  if (hosts.some(({ labels }) => labels !== undefined)) columns['labels'] = (one) => formatLabels(one).join(' ');
  return formatTable(hosts, columns) ?? [];
}
