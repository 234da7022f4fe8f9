/** `synod cluster configure`. */
import type { Command } from 'commander';
import { timeoutBounds } from '../../../cluster-node/contract/node-config.ts';
import { describeSettings, notAppliedOf } from '../../contract/settings.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine } from '../context.ts';
import { findCluster } from '../find.ts';
import { describeOutcome, follow } from '../follow.ts';
import { addSettingOptions, type SettingOptions, settingsChangeOf } from '../setting-options.ts';
import { resolveStateDir } from '../state-dir.ts';
import { milliseconds } from '../values.ts';
import { addProxyOptions, type ProxyOptions, proxyIn } from './proxy-options.ts';

interface ConfigureOptions extends SettingOptions, ProxyOptions {
  readonly heartbeat?: number;
  readonly electionTimeout?: number;
}

export function addConfigureCommand(program: Command, cluster: Command): void {
  const command = cluster
    .command('configure')
    .argument('<cluster>')
    .description('change timeouts and settings; `cluster plan` and `cluster apply` change the nodes')
    .option(
      '--heartbeat <ms>',
      'how often the leader contacts the other nodes',
      milliseconds(timeoutBounds.heartbeatMs),
    )
    .option(
      '--election-timeout <ms>',
      'how long the leader may be silent before the others elect a new one',
      milliseconds(timeoutBounds.electionTimeoutMs),
    );
  addProxyOptions(addSettingOptions(command)).action(async (name: string, given: ConfigureOptions) => {
    await withEngine(resolveStateDir(program.opts<GlobalOptions>().state), async (client) => {
      const found = findCluster(await client.fleet.get(), name);
      if (Object.keys(given).length === 0)
        throw new UsageError(
          `give at least one option. ${name} has ${describeSettings((found.lastApplied ?? found).settings)}${found.lastApplied ? `; not yet applied: ${notAppliedOf(found).join(', ')}` : ''}`,
        );
      const ofProxy = Object.keys(given).filter((option) => option.startsWith('proxy'));
      if (ofProxy.length > 0) {
        if (ofProxy.length < Object.keys(given).length)
          throw new UsageError(
            'the proxy changes at once, and other settings with the next apply: give them in two commands',
          );
        const changes = [{ kind: 'proxy', proxy: await proxyIn(given, found.proxy) } as const];
        const { operationId } = await client.alerts.change({ clusterId: found.clusterId, changes });
        const operation = await follow(client, operationId);
        return printResult(program.opts(), { ok: true, operation }, () => describeOutcome(operation));
      }
      const chosen = await client.clusters.configure({
        clusterId: found.clusterId,
        heartbeatMs: given.heartbeat ?? found.heartbeatMs,
        electionTimeoutMs: given.electionTimeout ?? found.electionTimeoutMs,
        settings: settingsChangeOf(given),
      });
      const timeouts = `heartbeat ${chosen.heartbeatMs} ms, election timeout ${chosen.electionTimeoutMs} ms`;
      printResult(
        program.opts(),
        { ok: true, ...chosen },
        () => `Saved for ${name}: ${timeouts}, ${describeSettings(chosen.settings)}. No node was changed yet.`,
      );
      note(`To see the changes: synod cluster plan ${name}`);
    });
  });
}
