/** Creates clusters, shows their pending changes, and applies them. */
import { previewChange } from '../../contract/change-kinds.ts';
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
import { type ChangeOptions, makeChange } from '../running/change.ts';
import { planExitCodes, UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { withEngine } from '../starting/with-engine.ts';
import { parseNewName, fetchStoredCluster } from '../parsing/find.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import {
  auditReasonOption,
  commaListOption,
  downgradeOption,
  outageOption,
  yesOption,
  lockoutOption,
} from '../parsing/options.ts';
import { addNotes } from '../printing/report.ts';
import { applyPlan, reportApplied, resumeApplyCommand } from './apply-plan.ts';
import { applyClusterFile, clusterApplyOptions, clusterFileOption, planFromClusterFile } from './cluster-file.ts';
import { costsOf, throwIfPlanRefused, planApplyHint, reportPlan, warnOfOnlyCaKeyCopy } from './plan-text.ts';

const notes = 'Exit codes: 0 applied, or nothing to do; 1 failed; 2 changes are pending; 3 refused; 64 usage error.';

export const planCommands = [
  defineCommand('cluster create <name>', {
    about: 'create a cluster with one node on each host; if the command fails, run it again to continue',
    options: {
      ...newClusterOptions,
      '--hosts <hosts>': { ...commaListOption("hosts that will run the cluster's nodes"), isRequired: true },
      ...yesOption,
      ...outageOption,
      ...lockoutOption,
      ...downgradeOption,
      ...auditReasonOption,
    },
    prepare: (given) => parseNewName(given.name),
    async run(given, client, name) {
      const { fleet, existing } = await findDescribed(client, name, given);
      if (existing && existing.lifecycle !== 'destroying')
        printNote(`${name} exists. Continuing with the missing steps.`);
      const { result, operation } = existing
        ? await resume(given, client, existing)
        : await create(given, client, await loadClusterRequest(fleet, name, given));
      const { clusterId } = result;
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
        const plan = existing
          ? await planOf(client, existing)
          : await previewChange(client, { kind: 'clusterCreate', ...(await loadClusterRequest(fleet, name, given)) });
        const ok = plan.refusals.length === 0;
        printResult(given, { ok, plan }, () => ({
          ...reportPlan(plan),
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

const planOf = (client: EngineClient, { clusterId }: ClusterView) =>
  previewChange(client, { kind: 'clusterApply', cluster: clusterId });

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

async function create(given: ChangeOptions, client: EngineClient, wanted: NewClusterRequest) {
  const request = { kind: 'clusterCreate', ...wanted } as const;
  const plan = await previewChange(client, request);
  const hints = plan.refusals.length === 0 ? remedyHintsFor(plan) : [];
  addNotes([...describeToleratedLosses(plan), ...plan.warnings], hints);
  throwIfPlanRefused(plan);
  return makeChange(given, client, { request, preview: plan });
}

async function resume(given: ChangeOptions, client: EngineClient, cluster: ClusterView) {
  const plan = await planOf(client, cluster);
  throwIfPlanRefused(plan);
  const request = { kind: 'clusterApply', cluster: cluster.name } as const;
  return makeChange(given, client, { request, preview: plan, notes: costsOf(plan) });
}

/** Creates the cluster that `cluster plan` has previewed. */
async function applyNew(given: ChangeOptions & { plan?: string }, client: EngineClient, name: string) {
  if (given.plan === undefined && !given.yes)
    throw new UsageError(`there is no cluster ${name} yet. Plan it first: synod cluster plan ${name} --hosts a,b,c`);
  const { result, operation } = await makeChange(given, client, {
    request: { kind: 'clusterApply', cluster: name, plan: given.plan ?? null },
    hasNoRisks: true,
    resumeCommand: resumeApplyCommand(name),
  });
  return { clusterId: result.clusterId, operation };
}

async function apply(
  client: EngineClient,
  name: string,
  given: CommandArgs<typeof clusterApplyOptions>,
): Promise<void> {
  const existing = (await client.fleet.get()).clusters.find((one) => one.name === name);
  const plan = existing && (await planOf(client, existing));
  if (plan) throwIfPlanRefused(plan);
  if (existing && plan && given.plan === undefined) {
    const isDone = plan.changes === 0 && existing.lifecycle === 'provisioned';
    // Only the nodes know about members that an etcd client has added, so wait until a new engine has heard from them.
    if (isDone && !(await awaitObservedCluster(client, existing.clusterId)).hasUnrecordedMembers)
      return printResult(given, { changes: 0, plan }, () => `Nothing to do: ${name} needs no changes.`);
  }
  // The same command resumes an upgrade whose remaining steps are an ordinary plan.
  const mayUpgrade = plan?.upgradesFrom !== undefined || existing?.lifecycle === 'incomplete';
  const consenting = { ...given, yes: given.yes || (given.acceptOutage && mayUpgrade) };
  const applied =
    existing && plan
      ? await applyPlan(consenting, client, { cluster: existing, plan })
      : await applyNew(given, client, name);
  printResult(given, applied, () => ({
    ...reportApplied(applied.operation, plan?.settingChanges ?? []),
    full: () => [applied.operation.outcome ?? applied.operation.title, remedyHintsFor(applied.operation)],
  }));
}
