import type { Command } from 'commander';
import { etcdctlCall } from '../../contract/client-call.ts';
import type { ClusterRequest } from '../../contract/clusters.ts';
import { consentToRestarts } from '../../contract/consent.ts';
import { sayWhatOutlivesHosts } from '../../contract/scheduled-backups.ts';
import { survived } from '../../contract/survival.ts';
import { act } from '../act.ts';
import {
  addClusterOptions,
  type ClusterOptions,
  newCluster,
  refuseDifferences,
  refuseIgnoredCas,
  refuseOtherCas,
} from '../cluster-options.ts';
import { addConsentOption, agree, agreeToPlan, type Consent } from '../consent.ts';
import { type GlobalOptions, note, printResult, withEngine } from '../context.ts';
import { findCluster, parseName } from '../find.ts';
import { follow } from '../follow.ts';
import { hintsFor } from '../hints.ts';
import { observedCluster } from '../observed.ts';
import { joinByComma } from '../options.ts';
import { resolveStateDir } from '../state-dir.ts';
import { addAbandonCommand } from './abandon.ts';
import { addAdoptCommands } from './adopt.ts';
import { addBackupCommands } from './backup.ts';
import { addClusterFileCommand } from './cluster-file.ts';
import { addClusterListCommand } from './cluster-list.ts';
import { addConfigureCommand } from './configure.ts';
import { addDisarmCommand } from './disarm.ts';
import { addMemberCommands } from './members.ts';
import { addPlanCommands } from './plan.ts';
import { refused } from './plan-text.ts';
import { addRecoverCommand } from './recover.ts';
import { addRollingCommands } from './rolling.ts';
import { addRotateCommand } from './rotate.ts';
import { addSharedCommand } from './shared.ts';
import { addStatusCommand } from './status.ts';
import { addUnwatchCommand } from './unwatch.ts';

/** `synod cluster create|plan|apply|restart|configure|shared|adopt|export-keys|import-keys|list|status|access|stop-operation|destroy`. */
export function addClusterCommands(program: Command): void {
  const cluster = program.command('cluster').description('create, change and inspect clusters');
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);

  addConsentOption(
    addClusterOptions(
      cluster
        .command('create')
        .argument('<name>')
        .description('create a cluster with a node on each host; after a failure, run it again to continue')
        .requiredOption('--hosts <hosts>', 'host names, separated by commas', joinByComma),
    ),
  ).action(async (text: string, given: ClusterOptions & Consent) => {
    const name = parseName(text);
    const options = program.opts<GlobalOptions>();
    await withEngine(stateDir(), async (client) => {
      refuseIgnoredCas(client, given);
      const fleet = await client.fleet.get();
      const existing = fleet.clusters.find((view) => view.name === name);
      if (existing !== undefined) {
        refuseDifferences(fleet, existing, given);
        await refuseOtherCas(client, existing, given);
        if (existing.lifecycle !== 'destroying') note(`${name} exists. Continuing with the missing steps.`);
        await agreeToPlan(client, given, existing);
      }
      const started =
        existing === undefined
          ? await create(client, await newCluster(fleet, name, given))
          : await client.clusters.apply({ name, plan: null, why: null, consent: consentToRestarts(existing) });
      const operation = await follow(client, started.operationId);
      const access = await client.clusters.access({ clusterId: started.clusterId });
      printResult(
        options,
        { ok: true, clusterId: started.clusterId, ...access },
        () => operation.outcome ?? `${name} is running.`,
      );
      if (existing !== undefined || options.json) return;
      note('This computer has the only copy of its keys.');
      for (const hint of hintsFor({ remedies: [{ kind: 'saveKeys', cluster: name }] })) note(`  ${hint}`);
    });
  });

  addClusterListCommand(program, cluster);
  addStatusCommand(program, cluster);
  addUnwatchCommand(program, cluster);

  cluster
    .command('access')
    .argument('[cluster]')
    .description('show endpoints and certificate files for etcd clients')
    .option('--user <name>', 'issue a certificate that acts as this user once authentication is enabled')
    .action(async (name: string | undefined, { user }: { user?: string }) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(stateDir(), async (client) => {
        const { clusterId } = findCluster(await client.fleet.get(), name);
        const access = await client.clusters.access({ clusterId, user });
        printResult(options, { ok: true, ...access }, () => etcdctlCall(access));
        const who =
          user === undefined
            ? 'If authentication is enabled, add --user NAME.'
            : `If authentication is enabled and the user ${user} exists, this certificate acts as that user, without a password.`;
        if (!options.json)
          note(
            `For other commands, replace "endpoint status -w table". "snapshot save FILE" needs a single endpoint. ${who}`,
          );
      });
    });

  addPlanCommands(program, cluster);
  addClusterFileCommand(program, cluster);
  addRollingCommands(program, cluster);
  addConfigureCommand(program, cluster);
  addRotateCommand(program, cluster);
  addMemberCommands(program, cluster);
  addBackupCommands(program, cluster);
  addRecoverCommand(program, cluster);
  addAdoptCommands(program, cluster);
  addSharedCommand(program, cluster);
  addAbandonCommand(program, cluster);
  addDisarmCommand(program, cluster);

  cluster
    .command('stop-operation')
    .argument('<cluster>')
    .description('stop the operation that a console is running on the cluster, at a point from which it can be resumed')
    .action(async (name: string) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(stateDir(), async (client) => {
        const fleet = await client.fleet.get();
        const { clusterId } = findCluster(fleet, name);
        const running = fleet.operations.find((one) => one.clusterId === clusterId && one.endedAtUnixMs === null);
        if (running === undefined)
          return printResult(options, { ok: true, operation: null }, () => `No operation is running on ${name}.`);
        const operation = await client.operations.stop(running);
        printResult(options, { ok: true, operation }, () =>
          operation.state === 'succeeded'
            ? `"${operation.title}" had already succeeded.`
            : `"${operation.title}" was stopped. Completed steps are kept.`,
        );
      });
    });

  addConsentOption(cluster.command('destroy'))
    .argument('<cluster>')
    .description('stop all nodes and delete them with their data')
    .option('--confirm <cluster>', "like --yes, but only if this is the cluster's name")
    .action(async (name: string, given: Consent) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(stateDir(), async (client) => {
        const { clusterId, backups } = findCluster(await client.fleet.get(), name);
        const action = { kind: 'clusterDestroy', clusterId, confirmName: name } as const;
        const { consent } = await client.actions.preview(action);
        const staying = backups === undefined ? '' : ` ${sayWhatOutlivesHosts(backups)}`;
        await agree(given, {
          what: `This deletes the nodes of ${name} with all their data, and the scheduled backups on their hosts.${staying}`,
          name,
          isTyped: true,
        });
        await observedCluster(client, clusterId);
        const operation = await act(client, action, { yes: true, shown: consent && { ...consent, outage: true } });
        printResult(options, { ok: true, operation }, () => operation.outcome ?? `${name} was destroyed.`);
      });
    });
}

async function create(client: Parameters<typeof follow>[0], request: ClusterRequest) {
  const plan = await client.clusters.plan(request);
  for (const warning of [...survived(plan), ...plan.warnings]) note(`  note: ${warning}`);
  if (plan.refusals.length > 0) throw refused(plan);
  for (const hint of hintsFor(plan)) note(`  ${hint}`);
  return client.clusters.create(request);
}
