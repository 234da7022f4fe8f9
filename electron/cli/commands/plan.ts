/** Creates clusters, shows their pending changes, and applies them. */
import type { ClusterRequest } from '../../contract/clusters.ts';
import type { ClusterView } from '../../contract/model.ts';
import { describeToleratedLosses } from '../../contract/survival.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { commandLine } from '../rerun-command.ts';
import {
  type ClusterOptions,
  newClusterRequest,
  newClusterOptions,
  refuseDifferences,
  refuseIgnoredCas,
  refuseOtherCas,
} from '../cluster-options.ts';
import { command, type CommandArgs } from '../command.ts';
import { requireConsent, confirmDowngrade, confirmPlan, type ConsentOptions, printSteps } from '../consent.ts';
import { printNote, planExitCodes, printResult, UsageError, withEngine } from '../context.ts';
import { parseName, storedCluster } from '../find.ts';
import { followOperation, printOutcome } from '../follow.ts';
import { hintsFor } from '../hints.ts';
import { observedCluster } from '../observed.ts';
import { commaListOption, yesOption } from '../options.ts';
import { applyFromFile, applyOptions, fileOption, planFromFile } from './cluster-file.ts';
import { checkPlan, describePlan, warnOfOnlyKeyCopy } from './plan-text.ts';

const notes = 'Exit codes: 0 applied, or nothing to do; 1 failed; 2 changes are pending; 3 refused; 64 usage error.';

export const planCommands = [
  command('cluster create <name>', {
    about: 'create a cluster with one node on each host; if the command fails, run it again to continue',
    options: {
      ...newClusterOptions,
      '--hosts <hosts>': { ...commaListOption("hosts that will run the cluster's nodes"), isRequired: true },
      ...yesOption,
    },
    prepare: (given) => parseName(given.name),
    async run(given, client, name) {
      const { fleet, existing } = await findDescribed(client, name, given);
      if (existing && existing.lifecycle !== 'destroying')
        printNote(`${name} exists. Continuing with the missing steps.`);
      const consent = existing && (await confirmPlan(given, existing, await planOf(client, existing)));
      const { clusterId, operationId } = existing
        ? await client.clusters.apply({ name, plan: null, why: null, consent })
        : await create(given, client, await newClusterRequest(fleet, name, given));
      const operation = await followOperation(client, operationId);
      const access = await client.clusters.access({ clusterId });
      printResult(given, { clusterId, ...access }, () => operation.outcome ?? `${name} is running.`);
      if (!existing && !given.json) warnOfOnlyKeyCopy(name);
    },
  }),
  command('cluster plan [cluster]', {
    about: 'preview the changes that "cluster apply" would make on each host',
    options: { ...fileOption, ...newClusterOptions },
    notes,
    engine: 'none',
    run({ file, ...given }) {
      if (file && given.flags.length > 1)
        throw new UsageError('--file describes the whole cluster and cannot be combined with other options');
      if (file) return planFromFile({ ...given, file });
      return withEngine(given, async (client) => {
        const name = await nameOf(client, given.cluster);
        const { fleet, existing } = await findDescribed(client, name, given);
        const request = existing ? { clusterId: existing.clusterId } : await newClusterRequest(fleet, name, given);
        const plan = await client.clusters.plan(request);
        const ok = plan.refusals.length === 0;
        printResult(given, { ok, plan }, () => describePlan(plan));
        process.exitCode = planExitCodes[!ok ? 'refused' : plan.changes === 0 ? 'nothingToDo' : 'pending'];
      });
    },
  }),
  command('cluster apply [cluster]', {
    about: 'make and verify the changes that "cluster plan" shows, such as new settings or an upgrade',
    options: applyOptions,
    notes,
    engine: 'none',
    run({ file, ...given }) {
      if (file) return applyFromFile({ ...given, file });
      if (given.confirm !== undefined) throw new UsageError('--confirm needs --file');
      return withEngine(given, async (client) => apply(client, await nameOf(client, given.cluster), given));
    },
  }),
];

const planOf = (client: EngineClient, { clusterId }: ClusterView) => client.clusters.plan({ clusterId });

/** A named cluster need not exist yet. */
async function nameOf(client: EngineClient, text: string | undefined): Promise<string> {
  return text === undefined ? (await storedCluster(client, undefined)).name : parseName(text);
}

/** Throws UsageError if the cluster exists, and is not as the options describe it. */
async function findDescribed(client: EngineClient, name: string, given: ClusterOptions) {
  refuseIgnoredCas(client, given);
  const fleet = await client.fleet.get({ follow: name });
  const existing = fleet.clusters.find((one) => one.name === name);
  if (existing !== undefined) {
    refuseDifferences(fleet, existing, given);
    await refuseOtherCas(client, existing, given);
  }
  return { fleet, existing };
}

async function create(given: ConsentOptions, client: EngineClient, request: ClusterRequest) {
  const plan = await client.clusters.plan(request);
  for (const warning of [...describeToleratedLosses(plan), ...plan.warnings]) printNote(`  note: ${warning}`);
  checkPlan(plan);
  for (const hint of hintsFor(plan)) printNote(`  ${hint}`);
  printSteps(given, plan.runs);
  return client.clusters.create(request);
}

async function apply(client: EngineClient, name: string, given: CommandArgs<typeof applyOptions>): Promise<void> {
  const existing = (await client.fleet.get()).clusters.find((one) => one.name === name);
  const plan = existing && (await planOf(client, existing));
  if (existing && plan && given.plan === undefined) {
    checkPlan(plan);
    const result = { changes: plan.changes, plan };
    if (plan.changes > 0 || existing.lifecycle !== 'provisioned')
      await requireConsent(given, { mode: 'plan', show: () => printResult(given, result, () => describePlan(plan)) });
    // Only the nodes know about members that an etcd client has added, so wait until a new engine has heard from them.
    else if (!(await observedCluster(client, existing.clusterId)).hasUnrecordedMembers)
      return printResult(given, result, () => `Nothing to do: ${name} needs no changes.`);
  }
  if (existing === undefined && given.plan === undefined && !given.yes)
    throw new UsageError(`there is no cluster ${name} yet. Plan it first: synod cluster plan ${name} --hosts a,b,c`);
  const acceptDowngrade = plan && (await confirmDowngrade(given, plan));
  const consent = existing && plan && (await confirmPlan(given, existing, plan));
  const { plan: hash = null, why = null } = given;
  const { operationId, clusterId } = await client.clusters.apply({ name, plan: hash, why, consent, acceptDowngrade });
  // The command that resumes omits --plan, because the remaining steps form a plan with a different hash.
  const rest = commandLine(['cluster', 'apply', name, '--yes', ...(acceptDowngrade ? ['--allow-downgrade'] : [])]);
  const operation = await followOperation(client, operationId, rest);
  printOutcome(given, operation, { clusterId });
}
