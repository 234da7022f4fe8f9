/** Saves a cluster's timeouts and settings, and with `--apply` sends them to the nodes. */
import type { WantedSettings } from '../../contract/changes/clusters.ts';
import type { ClusterView } from '../../contract/model/model.ts';
import { describeSettingChanges, describeSettings } from '../../contract/model/settings.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import type { CommandArgs } from '../parsing/command.ts';
import { votersOf } from '../running/consent.ts';
import { printNote, UsageError } from '../starting/context.ts';
import { auditReasonOption, downgradeOption } from '../parsing/options.ts';
import { isShortForm } from '../printing/output.ts';
import { withWaitIndicator } from '../running/progress.ts';
import { printProse, type Report } from '../printing/report.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { agreeToPlan, reportApplied, runApply } from './apply-plan.ts';
import { describePlanChanges, reportPlan, throwIfPlanRefused } from './plan-text.ts';

export const applyingOptions = {
  '--apply': 'show the change, ask, and apply it to the nodes; without it, the change waits for "cluster apply"',
  '--yes': 'with --apply, proceed without asking for confirmation',
  ...downgradeOption,
  ...auditReasonOption,
};
type Given = CommandArgs<typeof applyingOptions>;

/** Makes the change, and returns its fields for `--json` and its report. */
type SettingsChanger = () => Promise<{ result: object; report: Report }>;

/** Checks the change and asks for consent. Nothing is saved before the returned function is called. */
export async function prepareSettingsChange(
  given: Given,
  client: EngineClient,
  { cluster, wanted }: { cluster: ClusterView; wanted: WantedSettings },
): Promise<SettingsChanger> {
  const { clusterId, name } = cluster;
  const { why } = given;
  const save = () => client.clusters.configure({ clusterId, ...wanted, why });
  if (!given.apply) {
    if (given.yes || given.allowDowngrade)
      throw new UsageError(`${given.yes ? '--yes' : '--allow-downgrade'} needs --apply`);
    return async () => {
      const saved = await save();
      return { result: saved, report: reportSaved(given, cluster, saved) };
    };
  }
  const plan = await withWaitIndicator('checking the hosts', client.clusters.plan({ clusterId, configure: wanted }));
  throwIfPlanRefused(plan);
  if (given.yes && !given.json && plan.changes > 0) printProse(reportPlan(plan, votersOf(cluster)).outcome, 'stderr');
  const agreed = await agreeToPlan(given, cluster, plan, () => describePlanChanges(plan));
  return async () => {
    const saved = await save();
    const applied = await runApply(client, { ...agreed, name, why });
    return { result: { ...saved, ...applied }, report: reportApplied(applied.operation, plan.settingChanges ?? []) };
  };
}

function reportSaved(
  given: Given,
  cluster: ClusterView,
  saved: Pick<ClusterView, 'heartbeatMs' | 'electionTimeoutMs' | 'settings'>,
): Report {
  const { name, lastApplied = cluster } = cluster;
  const pending = describeSettingChanges(lastApplied, saved);
  const all = `heartbeat ${saved.heartbeatMs} ms, election timeout ${saved.electionTimeoutMs} ms, ${describeSettings(saved.settings)}`;
  if (given.json || !isShortForm('stdout')) printNote(`To see the changes: synod cluster plan ${name}`);
  return {
    outcome:
      pending.length === 0
        ? `Nothing to apply: ${name} already has these settings.`
        : [`Saved for ${name}, but not applied yet:`, pending],
    next: pending.length === 0 ? [] : `To apply it: ${formatSynodCommand(['cluster', 'apply', name])}`,
    full: () => `Saved for ${name}: ${all}. No node was changed yet.`,
  };
}
