/** `synod host change`: changes the name, address or login of a host. */
import type { Command } from 'commander';
import type { HostChange } from '../../contract/host-change.ts';
import { hasOwnNetwork, networkFields, networkTexts } from '../../contract/host-network.ts';
import type { Operation } from '../../contract/model.ts';
import { again, commandLine } from '../again.ts';
import { type GlobalOptions, planExitCodes, printResult, UsageError, withEngine } from '../context.ts';
import { findHost, parseName } from '../find.ts';
import { follow } from '../follow.ts';
import { hintsFor } from '../hints.ts';
import { secretFromStdin } from '../secret.ts';
import { resolveStateDir } from '../state-dir.ts';
import { tellFirst } from '../told-first.ts';
import { addLoginOptions, authOf, type LoginOptions } from './host-login.ts';
import { addNetworkOptions, engineTooOld, networkChangeOf } from './host-network.ts';
import { transportOption, viaOption } from './host-way.ts';

interface ChangeOptions extends LoginOptions {
  readonly name?: string;
  readonly yes?: boolean;
}

const HOW = `
The new login must lead to the same machine, which is checked by its host key. A new
address of a node restarts nodes, so the command first shows the effect on their
clusters and asks. In a script, it then changes nothing without --yes.
The word "default" removes a peer, client or listen address.
After an interruption, \`synod cluster apply CLUSTER\` completes the change.
Exit codes: 0 done; 1 refused, failed or partly done; 2 nothing was changed, or some
nodes are not updated yet.`;

export function addHostChangeCommand(host: Command, program: Command): void {
  const change = host.command('change').argument('<name>').option('--address <address>', 'host name or IP address');
  addLoginOptions(change, 'expected host key fingerprint')
    .option('--name <name>', 'new name')
    .option('--alias <name>', 'name in ~/.ssh/config')
    .addOption(transportOption())
    .addOption(viaOption());
  addNetworkOptions(change)
    .option('--yes', 'run without asking for confirmation')
    .description('change the name, address or login of a host; its clusters are updated')
    .addHelpText('after', HOW)
    .action(async (name: string, given: ChangeOptions) => {
      const options = program.opts<GlobalOptions>();
      if (Object.keys(given).every((option) => option === 'yes' || option === 'fingerprint'))
        throw new UsageError('select what to change, for example with --address');
      await withEngine(resolveStateDir(options.state), async (client) => {
        const found = findHost(await client.fleet.get(), name);
        const change = await changeOf(found.hostId, name, given);
        const preview = await client.hosts.previewChange(change);
        if (preview.restartsNodes === undefined && hasOwnNetwork(given)) throw engineTooOld();
        // For an engine of an earlier release, which does not say it: the first step is the login.
        const { restartsNodes = given.address !== undefined && preview.runs.length > 1 } = preview;
        const isAgreed = given.yes === true || !restartsNodes;
        if (!(await tellFirst(preview, { options, isAgreed }))) return;
        const {
          host: view,
          operationIds,
          waiting,
          remedies,
        } = await client.hosts.change({ ...change, consents: preview.consents });
        const operations: Operation[] = [];
        const { clusters } = await client.fleet.get();
        for (const operationId of operationIds) {
          const { clusterId } = await client.operations.get({ operationId });
          const name = clusters.find((cluster) => cluster.clusterId === clusterId)?.name;
          const goOn = name === undefined ? again({}) : commandLine(['cluster', 'apply', name, '--yes']);
          operations.push(await follow(client, operationId, goOn));
        }
        if (waiting.length > 0) process.exitCode = planExitCodes.pending;
        printResult(options, { ok: true, host: view, operations, waiting, remedies }, () => [
          `${view.name}: ${view.user}@${view.address}, port ${view.port}, is ${view.reachability.state}.`,
          ...networkFields
            .filter((field) => change[field] !== undefined)
            .map((field) => `${networkTexts[field].label}: ${view[field] ?? networkTexts[field].standard}.`),
          ...operations.map(({ title, outcome }) => outcome ?? title),
          ...waiting,
          ...hintsFor({ remedies }),
        ]);
      });
    });
}

async function changeOf(hostId: string, host: string, given: ChangeOptions): Promise<HostChange> {
  const { name, address, port, user, alias, via, transport, fingerprint } = given;
  const auth = authOf(given);
  return {
    hostId,
    ...(name !== undefined && { name: parseName(name) }),
    ...(auth.kind !== 'default' && { auth }),
    ...(via !== undefined && { via: via === 'configured' ? null : via }),
    ...(given.passwordStdin && { secret: await secretFromStdin('--password-stdin', `Password for ${host}: `) }),
    ...networkChangeOf(given),
    address,
    port,
    user,
    alias,
    transport,
    fingerprint,
  };
}
