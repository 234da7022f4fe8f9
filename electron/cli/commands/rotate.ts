/** `synod cluster rotate-certificates`: replaces certificates while the cluster keeps running. */
import type { Command } from 'commander';
import { addConsentOption, agreeToRestarts, type Consent } from '../consent.ts';
import { type GlobalOptions, printResult, UsageError, withEngine } from '../context.ts';
import { findCluster } from '../find.ts';
import { describeOutcome, follow } from '../follow.ts';
import { resolveStateDir } from '../state-dir.ts';

const PHASES = `
Nodes are restarted one by one, the leader last. With --authority, this happens
three times: first all nodes trust both authorities, then they use certificates of
the new one, then they trust only the new one. After an interruption, run the
command again to continue. Clients with copies of the certificate files need new
copies between the first and the second restart: use --hold to stop there.`;

interface RotateOptions extends Consent {
  readonly authority?: boolean;
  readonly hold?: boolean;
  readonly why?: string;
}

export function addRotateCommand(program: Command, cluster: Command): void {
  addConsentOption(cluster.command('rotate-certificates'))
    .argument('<cluster>')
    .description('replace the certificates and keys of nodes and clients')
    .option('--authority', 'replace the certificate authority too; its old certificates are refused afterwards')
    .option('--hold', 'with --authority: stop while both authorities are trusted; run the command again to continue')
    .option('--why <text>', 'the reason, for the audit')
    .addHelpText('after', PHASES)
    .action(async (name: string, given: RotateOptions) => {
      if (given.hold && !given.authority) throw new UsageError('--hold can only be used with --authority');
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const found = findCluster(await client.fleet.get(), name);
        await agreeToRestarts(given, found);
        const { clusterId } = found;
        const { operationId } = await client.clusters.rotateCertificates({
          clusterId,
          authority: given.authority ?? false,
          hold: given.hold ?? false,
          why: given.why ?? null,
        });
        const operation = await follow(client, operationId);
        printResult(options, { ok: true, operation }, () => describeOutcome(operation));
      });
    });
}
