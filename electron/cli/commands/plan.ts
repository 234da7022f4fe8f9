/** Creates clusters, shows their pending changes, and applies them. */
import type { NewClusterRequest } from '../../contract/changes/clusters.ts';
import type { ClusterView } from '../../contract/model/model.ts';
import { describeToleratedLosses } from '../../contract/model/survival.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import {
  type NewClusterOptionValues,
  loadClusterRequest,
  newClusterOptions,
  checkOptionsMatchCluster,
  checkCaOptionsMatchCluster,
} from '../parsing/cluster-options.ts';
import { defineCommand, type CommandArgs } from '../parsing/command.ts';
import { confirmPlan, type ConsentOptions, printStepsBeforeConsent, votersOf } from '../running/consent.ts';
import { printNote, planExitCodes, printResult, UsageError, withEngine } from '../starting/context.ts';
import { parseNewName, fetchStoredCluster } from '../parsing/find.ts';
import { followOperation } from '../running/follow.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { auditReasonOption, commaListOption, yesOption } from '../parsing/options.ts';
import { addNotes } from '../printing/report.ts';
import { agreeToPlan, reportApplied, runApply } from './apply-plan.ts';
import { applyClusterFile, clusterApplyOptions, clusterFileOption, planFromClusterFile } from './cluster-file.ts';
import { throwIfPlanRefused, planApplyHint, reportPlan, warnOfOnlyCaKeyCopy } from './plan-text.ts';

const notes = 'Exit codes: 0 applied, or nothing to do; 1 failed; 2 changes are pending; 3 refused; 64 usage error.';

export const planCommands = [
  defineCommand('cluster create <name>', {
    about: 'create a cluster with one node on each host; if the command fails, run it again to continue',
    options: {
      ...newClusterOptions,
      '--hosts <hosts>': { ...commaListOption("hosts that will run the cluster's nodes"), isRequired: true },
      ...yesOption,
      ...auditReasonOption,
    },
    prepare: (given) => parseNewName(given.name),
    async run(given, client, name) {
      const { fleet, existing } = await findDescribed(client, name, given);
      if (existing && existing.lifecycle !== 'destroying')
        printNote(`${name} exists. Continuing with the missing steps.`);
      const consent = existing && (await confirmPlan(given, existing, await planOf(client, existing)));
      const { clusterId, operationId } = existing
        ? await client.clusters.apply({ name, plan: null, why: given.why ?? null, consent })
        : await create(given, client, await loadClusterRequest(fleet, name, given));
      const operation = await followOperation(client, operationId);
      const access = await client.clusters.access({ clusterId });
      printResult(given, { clusterId, ...access }, () => {
        const outcome = operation.outcome ?? `${name} is running.`;
        const next = remedyHintsFor({ remedies: [{ kind: 'showAccess', cluster: name }] });
        return { outcome, next, full: () => outcome };
      });
      if (!existing && !given.json) warnOfOnlyCaKeyCopy(name);
    },
  }),
  defineCommand('cluster plan [cluster]', {
    about: 'preview the changes that "cluster apply" would make on each host',
    options: { ...clusterFileOption, ...newClusterOptions },
    notes,
    engine: 'none',
    run({ file, ...given }) {
      if (file && given.flags.length > 1)
        throw new UsageError('--file describes the whole cluster and cannot be combined with other options');
      if (file) return planFromClusterFile({ ...given, file });
      return withEngine(given, async (client) => {
        const name = await nameOf(client, given.cluster);
        const { fleet, existing } = await findDescribed(client, name, given);
        const request = existing ? { clusterId: existing.clusterId } : await loadClusterRequest(fleet, name, given);
        const plan = await client.clusters.plan(request);
        const ok = plan.refusals.length === 0;
        printResult(given, { ok, plan }, () => ({
          ...reportPlan(plan, existing && votersOf(existing)),
          ...(ok && plan.changes > 0 && { next: planApplyHint(plan) }),
        }));
        process.exitCode = planExitCodes[!ok ? 'refused' : plan.changes === 0 ? 'nothingToDo' : 'pending'];
      });
    },
  }),
  defineCommand('cluster apply [cluster]', {
    about: 'make and verify the changes that "cluster plan" shows, such as new settings or an upgrade',
    options: clusterApplyOptions,
    notes,
    engine: 'none',
    run({ file, ...given }) {
      if (file) return applyClusterFile({ ...given, file });
      if (given.confirm !== undefined) throw new UsageError('--confirm needs --file');
      return withEngine(given, async (client) => apply(client, await nameOf(client, given.cluster), given));
    },
  }),
];

const planOf = (client: EngineClient, { clusterId }: ClusterView) => client.clusters.plan({ clusterId });

/** A named cluster need not exist yet. */
async function nameOf(client: EngineClient, text: string | undefined): Promise<string> {
  return text === undefined ? (await fetchStoredCluster(client, undefined)).name : parseNewName(text);
}

/** Throws UsageError if the cluster exists, and is not as the options describe it. */
async function findDescribed(client: EngineClient, name: string, given: NewClusterOptionValues) {
  const fleet = await client.fleet.get({ follow: name });
  const existing = fleet.clusters.find((one) => one.name === name);
  if (existing !== undefined) {
    checkOptionsMatchCluster(fleet, existing, given);
    await checkCaOptionsMatchCluster(client, existing, given);
  }
  return { fleet, existing };
}

async function create(given: ConsentOptions & { why?: string }, client: EngineClient, request: NewClusterRequest) {
  const plan = await client.clusters.plan(request);
  const hints = plan.refusals.length === 0 ? remedyHintsFor(plan) : [];
  addNotes([...describeToleratedLosses(plan), ...plan.warnings], hints);
  throwIfPlanRefused(plan);
  printStepsBeforeConsent(given, plan.runs);
  return client.clusters.create({ ...request, why: given.why });
}

async function apply(
  client: EngineClient,
  name: string,
  given: CommandArgs<typeof clusterApplyOptions>,
): Promise<void> {
  const existing = (await client.fleet.get()).clusters.find((one) => one.name === name);
  const plan = existing && (await planOf(client, existing));
  if (existing && plan && given.plan === undefined) {
    throwIfPlanRefused(plan);
    const isDone = plan.changes === 0 && existing.lifecycle === 'provisioned';
    // Only the nodes know about members that an etcd client has added, so wait until a new engine has heard from them.
    if (isDone && !(await awaitObservedCluster(client, existing.clusterId)).hasUnrecordedMembers)
      return printResult(given, { changes: 0, plan }, () => `Nothing to do: ${name} needs no changes.`);
  }
  if (existing === undefined && given.plan === undefined && !given.yes)
    throw new UsageError(`there is no cluster ${name} yet. Plan it first: synod cluster plan ${name} --hosts a,b,c`);
  // The same command resumes an upgrade whose remaining steps are an ordinary plan.
  const consenting = { ...given, yes: given.yes || given.acceptOutage };
  const agreed = existing && plan ? await agreeToPlan(consenting, existing, plan) : { plan: given.plan ?? null };
  const applied = await runApply(client, { ...agreed, name, why: given.why });
  printResult(given, applied, () => ({
    ...reportApplied(applied.operation, plan?.settingChanges ?? []),
    full: () => [applied.operation.outcome ?? applied.operation.title, remedyHintsFor(applied.operation)],
  }));
}
