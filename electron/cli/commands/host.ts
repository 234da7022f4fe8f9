import type { Command } from 'commander';
import { formatPercent } from '../../../cluster-node/contract/wording.ts';
import { networkFields, networkTexts } from '../../contract/host-network.ts';
import { showLabels } from '../../contract/labels.ts';
import type { HostView } from '../../contract/model.ts';
import { again } from '../again.ts';
import { addConsentOption, agree, type Consent, refuseOtherName } from '../consent.ts';
import { type GlobalOptions, note, printResult, withEngine, withEngineAnew, withEngineToRead } from '../context.ts';
import { findHost, parseName } from '../find.ts';
import { parseFingerprint } from '../fingerprint.ts';
import type { Lines } from '../lines.ts';
import { observedFleet } from '../observed.ts';
import { joinByComma } from '../options.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { addAndTrust, settleHostKey } from './host-adding.ts';
import { addHostChangeCommand } from './host-change.ts';
import { addHostCheckCommand } from './host-check.ts';
import { addHostHealthCommand } from './host-health.ts';
import { addHostImportCommand } from './host-import.ts';
import { addHostLabelCommand } from './host-label.ts';
import { addLoginOptions, type LoginOptions } from './host-login.ts';
import { addHostMaintenanceCommands } from './host-maintenance.ts';
import { addNetworkOptions } from './host-network.ts';
import { addHostWayCommand, transportOption } from './host-way.ts';

/** `synod host add|import|list|trust|check|health|label|way|change|remove|maintenance|reboot`. */
export function addHostCommands(program: Command): void {
  const host = program.command('host').description('manage the hosts of the fleet');

  const add = host
    .command('add')
    .argument('<name>', 'name in the fleet: lower-case letters, digits and hyphens')
    .description('add a host and connect to it; defaults come from ~/.ssh/config')
    .option('--address <address>', 'host name or IP address (default: from ~/.ssh/config)');
  addLoginOptions(add, 'expected host key fingerprint; only this key is trusted')
    .option('--alias <name>', 'name in ~/.ssh/config (default: the name, without --address)')
    .option('--via <jumps>', 'jump hosts: [user@]host[:port],…; "none" connects directly')
    .addOption(transportOption('builtin'))
    .option('--label <key=value>', 'where the host is, such as rack=r1 or site=a; can be repeated', joinByComma);
  addNetworkOptions(add).action(async (name: string, given: LoginOptions) => {
    const options = program.opts<GlobalOptions>();
    await withEngineAnew(resolveStateDir(options.state), async (client) => {
      const trusted = await addAndTrust(client, { name: parseName(name), given });
      printResult(options, { ok: true, host: trusted }, () => `${trusted.name}: ${describeReach(trusted)}`);
    });
  });

  addHostImportCommand(host, program);

  host
    .command('list')
    .description('list hosts with state and load')
    .action(async () => {
      const options = program.opts<GlobalOptions>();
      await withEngineToRead(resolveStateDir(options.state), async (client) => {
        const { hosts } = await observedFleet(client);
        printResult(options, { ok: true, hosts }, () => describeHosts(hosts));
      });
    });

  host
    .command('trust')
    .argument('<host>')
    .description('trust the host key of a host')
    .option('--fingerprint <SHA256:…>', 'expected fingerprint; without it, the command asks', parseFingerprint)
    .action(async (name: string, given: { fingerprint?: string }) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const { hostId } = findHost(await client.fleet.get(), name);
        const { host: seen } = await client.hosts.check({ hostId });
        const trusted = await settleHostKey(client, seen, { expected: given.fingerprint, withKey: again });
        printResult(options, { ok: true, host: trusted }, () => `${trusted.name}: ${describeReach(trusted)}`);
      });
    });

  addConsentOption(host.command('remove'))
    .argument('<host>')
    .description('remove a host from the fleet; refused while a cluster has a node there')
    .option('--gone', 'the host is lost: remove it even if files of removed nodes are still on it')
    .option('--confirm <host>', "like --yes, but only if this is the host's name")
    .action(async (name: string, given: Consent & { gone?: boolean }) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const fleet = await client.fleet.get();
        const found = findHost(fleet, name);
        const { hostId } = found;
        refuseOtherName(given, found.name);
        // The engine refuses a host that a cluster still uses, and says what to do. There is nothing to confirm then.
        const isUsed = fleet.clusters.some(
          ({ lifecycle, nodes }) => lifecycle !== 'destroying' && nodes.some((node) => node.hostId === hostId),
        );
        if (given.gone && !isUsed) {
          const what = `Files that are still on ${found.name} will never be cleaned up.`;
          await agree(given, { what, name: found.name, isTyped: true });
        }
        await client.hosts.remove({ hostId, isGone: given.gone ?? false, confirmName: isUsed ? null : found.name });
        printResult(
          options,
          { ok: true },
          () => `${name} was removed from the fleet. Nothing was changed on the host.`,
        );
      });
    });

  addHostCheckCommand(host, program);
  addHostHealthCommand(host, program);
  addHostLabelCommand(host, program);
  addHostWayCommand(host, program);
  addHostChangeCommand(host, program);
  addHostMaintenanceCommands(host, program);
}

function describeReach(host: HostView): string {
  const { state, failure } = host.reachability;
  return failure === null ? state : `${state}: ${failure.message}`;
}

function describeHosts(hosts: readonly HostView[]): Lines {
  if (hosts.length === 0) {
    note('No hosts yet. Add one with "synod host add NAME", or start some on this computer with "synod lab up".');
    return [];
  }
  const unasked = hosts.filter((host) => host.nodeIds.length === 0 && host.reachability.state === 'unknown');
  if (unasked.length > 0)
    note(
      `Hosts without nodes are not monitored. To check them: synod host check ${unasked.map(({ name }) => name).join(' ')}`,
    );
  const percent = (ratio: number | null | undefined) =>
    ratio === null || ratio === undefined ? null : formatPercent(ratio);
  const hasLabels = hosts.some(({ labels }) => labels !== undefined);
  const others = networkFields.filter((field) => hosts.some((host) => host[field] !== undefined));
  return table(
    [
      'host',
      'address',
      'user',
      'transport',
      'state',
      'cpu',
      'nodes',
      ...others.map((field) => networkTexts[field].label.toLowerCase()),
      ...(hasLabels ? ['labels'] : []),
    ],
    hosts.map((host) => [
      host.name,
      `${host.address}:${host.port}`,
      host.user,
      host.transport,
      host.reachability.state,
      percent(host.sample?.cpuRatio),
      host.nodeIds.length,
      ...others.map((field) => host[field] ?? 'default'),
      ...(hasLabels ? [showLabels(host).join(' ')] : []),
    ]),
  );
}
