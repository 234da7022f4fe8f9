/** `synod cluster rotate-certificates`: replaces certificates while the cluster keeps running. */
import { type Command, Option } from 'commander';
import { consentToRestarts } from '../../contract/consent.ts';
import type { ClusterView } from '../../contract/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { addConsentOption, agree, agreeToRestarts, type Consent, refuseOtherName } from '../consent.ts';
import { type GlobalOptions, printResult, refuseEarlierEngine, UsageError, withEngine } from '../context.ts';
import { findCluster } from '../find.ts';
import { describeOutcome, follow } from '../follow.ts';
import { observedCluster } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';

const STAGES = `
Nodes load new certificates while they run; those of earlier releases are restarted.
It needs no quorum, works after expiry, and leaves out hosts that do not answer.
After an interruption, run it again. The clients' files change only if they expire
within 30 days. An authority that has expired is replaced.

A new authority comes in stages: nodes trust both, clients move, the old one is
dropped. --hold stops after the first stage, and --finish does the rest. If the
key of the old authority is lost, --authority always stops there.

An intermediate under the same root needs only --ca. Another root, and --own-ca,
need --authority too, because clients must move.`;

interface RotateOptions extends Consent {
  readonly authority?: boolean;
  readonly hold?: boolean;
  readonly finish?: boolean;
  readonly clients?: boolean;
  readonly ca?: string;
  readonly ownCa?: boolean;
  readonly why?: string;
}

export function addRotateCommand(program: Command, cluster: Command): void {
  addConsentOption(cluster.command('rotate-certificates'))
    .argument('<cluster>')
    .description("renew the nodes' certificates and keys, or replace their authority")
    .option('--clients', "also replace the clients' certificates that are still good")
    .option('--authority', 'replace the certificate authority too; its old certificates are refused afterwards')
    .option('--hold', 'with --authority: stop while both authorities are trusted, so that clients can move')
    .addOption(new Option('--finish', 'stop trusting the old authority, after clients have moved').conflicts('hold'))
    .option('--ca <name>', 'from now on, this intermediate signs the certificates that nodes show to clients')
    .addOption(new Option('--own-ca', "from now on, the cluster's own authority signs them").conflicts('ca'))
    .option('--confirm <cluster>', "like --yes, but only if this is the cluster's name")
    .option('--why <text>', 'the reason, for the audit')
    .addHelpText('after', STAGES)
    .action(async (name: string, given: RotateOptions) => {
      if (given.hold && !given.authority) throw new UsageError('--hold can only be used with --authority');
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        refuseEarlierEngine(client, { '--ca': given.ca, '--own-ca': given.ownCa });
        const found = findCluster(await client.fleet.get(), name);
        const isLost = given.authority === true && found.keys?.authorityKey === 'missing';
        await agreeToRotation(client, given, { cluster: found, isLost });
        const { operationId } = await client.clusters.rotateCertificates({
          clusterId: found.clusterId,
          authority: given.authority ?? false,
          hold: given.hold ?? false,
          finish: given.finish ?? false,
          clients: given.clients ?? false,
          ca: given.ownCa ? null : given.ca,
          ...(isLost && { confirmName: found.name }),
          consent: consentToRestarts(found),
          why: given.why ?? null,
        });
        const operation = await follow(client, operationId);
        printResult(options, { ok: true, operation }, () => describeOutcome(operation));
      });
    });
}

async function agreeToRotation(
  client: EngineClient,
  given: RotateOptions,
  { cluster, isLost }: { cluster: ClusterView; isLost: boolean },
): Promise<void> {
  const { name, clusterId, nodes, keys } = cluster;
  refuseOtherName(given, name);
  const refused = 'Clients that still have files of the old authority are refused afterwards.';
  if (isLost) {
    const clients = given.finish ? refused : 'Clients keep working with the files that they have.';
    const what = `The key of the authority of ${name} is not on this console. This puts a new authority in place, and other consoles must take the cluster over again. ${clients}`;
    return agree(given, { what, name, isTyped: true });
  }
  if (given.finish && keys?.replacement) return agree(given, { what: refused, name });
  if (keys?.replacement === 'paused' && !given.hold)
    return agree(given, { what: `This ends the pause of ${name}'s new authority. ${refused}`, name, scriptsMay: true });
  if (given.yes || nodes.length > 2) return;
  const observed = await observedCluster(client, clusterId);
  if (observed.nodes.some(({ sample }) => sample !== null && sample.certificates === undefined))
    await agreeToRestarts(given, observed);
}
