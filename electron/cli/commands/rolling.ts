/** `synod cluster restart`. */
import type { Command } from 'commander';
import { consentToRestarts } from '../../contract/consent.ts';
import { addConsentOption, agreeToRestarts, type Consent } from '../consent.ts';
import { type GlobalOptions, printResult, withEngine } from '../context.ts';
import { findCluster } from '../find.ts';
import { follow } from '../follow.ts';
import { resolveStateDir } from '../state-dir.ts';

export function addRollingCommands(program: Command, cluster: Command): void {
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);

  addConsentOption(cluster.command('restart'))
    .argument('<cluster>')
    .description('restart all nodes one by one, the leader last')
    .option('--why <text>', 'the reason, for the audit')
    .action(async (name: string, given: Consent & { why?: string }) => {
      await withEngine(stateDir(), async (client) => {
        const found = findCluster(await client.fleet.get(), name);
        await agreeToRestarts(given, found);
        const { clusterId } = found;
        const started = await client.clusters.restart({
          clusterId,
          why: given.why ?? null,
          consent: consentToRestarts(found),
        });
        const operation = await follow(client, started.operationId);
        printResult(program.opts(), { ok: true, operation }, () => operation.outcome ?? `${name} was restarted.`);
      });
    });
}
