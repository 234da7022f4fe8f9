/** `synod cluster plan|apply` and `synod audit`: shows pending changes, applies them, and lists past ones. */
import type { Command } from 'commander';
import type { AuditEntry } from '../../contract/audit.ts';
import type { ClusterPlan } from '../../contract/clusters.ts';
import { consentToRestarts } from '../../contract/consent.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { commandLine } from '../again.ts';
import {
  addClusterOptions,
  type ClusterOptions,
  newCluster,
  refuseDifferences,
  refuseIgnoredCas,
  refuseOtherCas,
} from '../cluster-options.ts';
import { agreeToPlan } from '../consent.ts';
import {
  type GlobalOptions,
  note,
  planExitCodes,
  printResult,
  UsageError,
  withEngine,
  withEngineToRead,
} from '../context.ts';
import { parseName } from '../find.ts';
import { follow } from '../follow.ts';
import type { Lines } from '../lines.ts';
import { observedCluster } from '../observed.ts';
import { joinByComma } from '../options.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { applyFromFile, planFromFile } from './cluster-file.ts';
import { wholeNumber } from './lab.ts';
import { describePlan, refused } from './plan-text.ts';

const EXIT_CODES = `
Exit codes: 0 nothing to do, or applied and verified; 1 failed; 2 changes are
pending; 3 refused because of a problem on a host; 64 wrong use. A plan changes
nothing.`;

export function addPlanCommands(program: Command, cluster: Command): void {
  const inEngine = <T>(work: (client: EngineClient) => Promise<T>) =>
    withEngine(resolveStateDir(program.opts<GlobalOptions>().state), work);

  addClusterOptions(
    cluster
      .command('plan')
      .argument('[cluster]', 'may be left out with --file')
      .description('show the pending changes on each host, without changing anything')
      .option('--file <file>', 'plan the way to what this cluster file says; "-" reads stdin')
      .option('--hosts <hosts>', 'host names for a new cluster, separated by commas', joinByComma),
  )
    .addHelpText('after', EXIT_CODES)
    .action(async (text: string | undefined, { file, ...given }: ClusterOptions & { file?: string }) => {
      if (file !== undefined && Object.keys(given).length > 0)
        throw new UsageError('--file describes the whole cluster: give no other option with it');
      if (file !== undefined) return await planFromFile({ ...program.opts(), file, name: text });
      const name = namedCluster(text);
      await inEngine(async (client) => {
        const plan = await planOf(client, name, given);
        printResult(program.opts(), { ok: plan.refusals.length === 0, plan }, () => describePlan(plan));
        process.exitCode = exitCodeOf(plan);
      });
    });

  cluster
    .command('apply')
    .argument('[cluster]', 'may be left out with --file')
    .description('apply the pending changes and verify them')
    .option('--file <file>', 'bring the cluster to what this cluster file says; "-" reads stdin')
    .option('--confirm <nodes>', 'with --file: the nodes that it deletes; --yes is not enough for that', joinByComma)
    .option('--plan <hash>', 'apply exactly this plan; refused if anything has changed since')
    .option('--why <text>', 'the reason, for the audit')
    .option('--yes', 'apply the current plan without asking')
    .addHelpText('after', EXIT_CODES)
    .action(async (text: string | undefined, { file, ...given }: ApplyOptions & { file?: string }) => {
      if (file !== undefined) return await applyFromFile({ ...program.opts(), ...given, file, name: text });
      if (given.confirm !== undefined) throw new UsageError('--confirm needs --file');
      const name = namedCluster(text);
      await inEngine(async (client) => {
        await apply(client, program.opts(), { name, ...given });
      });
    });

  program
    .command('audit')
    .description('list who changed what, when and why; --json adds every step and command')
    .option('--limit <n>', 'number of entries, newest first', wholeNumber(1, 10_000), 20)
    .option('--search <words>', 'only entries with all these words, also in commands')
    .action(async (given: { limit: number; search?: string }) => {
      await withEngineToRead(resolveStateDir(program.opts<GlobalOptions>().state), async (client) => {
        const entries = await client.audit.list(given);
        printResult(program.opts(), { ok: true, entries }, () => describeAudit(entries));
      });
    });
}

interface ApplyOptions {
  readonly plan?: string;
  readonly why?: string;
  readonly yes?: boolean;
  readonly confirm?: string;
}

function namedCluster(text: string | undefined): string {
  if (text === undefined) throw new UsageError('give a cluster, or --file');
  return parseName(text);
}

async function apply(
  client: EngineClient,
  options: GlobalOptions,
  given: ApplyOptions & { name: string },
): Promise<void> {
  const { name } = given;
  const existing = (await client.fleet.get()).clusters.find((one) => one.name === name);
  if (existing !== undefined && given.plan === undefined) {
    const plan = await client.clusters.plan({ clusterId: existing.clusterId });
    if (plan.refusals.length > 0) throw refused(plan);
    const isApplied = plan.changes === 0 && existing.lifecycle === 'provisioned';
    // Only the nodes know of members that an etcd client has added, and a new engine has not heard them yet.
    if (isApplied && !(await observedCluster(client, existing.clusterId)).hasUnrecordedMembers) {
      printResult(options, { ok: true, changes: 0, plan }, () => `Nothing to do: ${name} needs no changes.`);
      return;
    }
    if (!given.yes && !isApplied) {
      printResult(options, { ok: true, changes: plan.changes, plan }, () => describePlan(plan));
      note('Nothing was changed.');
      process.exitCode = planExitCodes.pending;
      return;
    }
  }
  if (existing === undefined && given.plan === undefined && !given.yes)
    throw new UsageError(`there is no cluster ${name} yet. Plan it first: synod cluster plan ${name} --hosts a,b,c`);
  if (existing !== undefined) await agreeToPlan(client, given, existing);
  const { operationId, clusterId } = await client.clusters.apply({
    name,
    plan: given.plan ?? null,
    why: given.why ?? null,
    consent: existing && consentToRestarts(existing),
  });
  // Without --plan: after some steps, the rest is a different plan.
  const goOn = commandLine(['cluster', 'apply', name, '--yes']);
  const operation = await follow(client, operationId, goOn);
  printResult(
    options,
    { ok: true, clusterId, operation },
    () => operation.outcome ?? `The plan for ${name} was applied.`,
  );
}

async function planOf(client: EngineClient, name: string, given: ClusterOptions): Promise<ClusterPlan> {
  refuseIgnoredCas(client, given);
  const fleet = await client.fleet.get();
  const existing = fleet.clusters.find((one) => one.name === name);
  if (existing === undefined) return client.clusters.plan(await newCluster(fleet, name, given));
  refuseDifferences(fleet, existing, given);
  await refuseOtherCas(client, existing, given);
  return client.clusters.plan({ clusterId: existing.clusterId });
}

function exitCodeOf(plan: ClusterPlan): number {
  if (plan.refusals.length > 0) return planExitCodes.refused;
  return plan.changes === 0 ? planExitCodes.nothingToDo : planExitCodes.pending;
}

function describeAudit(entries: readonly AuditEntry[]): Lines {
  if (entries.length === 0) return 'No entries found.';
  const rows = entries.map((entry) => [
    new Date(entry.startedAtUnixMs).toISOString(),
    entry.who,
    entry.title,
    entry.cluster ?? entry.host ?? '',
    entry.result,
    entry.commands.length,
    entry.why ?? '',
  ]);
  return table(['when', 'who', 'what', 'target', 'result', 'commands', 'why'], rows);
}
