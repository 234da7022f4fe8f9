/** Saves a cluster's timeouts and settings, and with `--apply` sends them to the nodes. */
import type { WantedSettings } from '../../contract/changes/clusters.ts';
import type { ClusterView } from '../../contract/model/model.ts';
import { describeSettingChanges, describeSettings } from '../../contract/model/settings.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import type { CommandArgs } from '../parsing/command.ts';
import { previewChange } from '../../contract/change-kinds.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';
import { auditReasonOption, downgradeOption, outageOption, lockoutOption } from '../parsing/options.ts';
import { isShortForm } from '../printing/output.ts';
import { withWaitIndicator } from '../running/progress.ts';
import { printProse, type Report } from '../printing/report.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { applyPlan, reportApplied } from './apply-plan.ts';
import { describePlanChanges, reportPlan, throwIfPlanRefused } from './plan-text.ts';

export const applyingOptions = {
  '--apply': 'show the change, ask, and apply it to the nodes; without it, the change waits for "cluster apply"',
  '--yes': 'with --apply, proceed without asking for confirmation',
  ...outageOption,
  ...lockoutOption,
  ...downgradeOption,
  ...auditReasonOption,
};
type Given = CommandArgs<typeof applyingOptions>;

/** Throws UsageError if an option accepts something that only `--apply` would do. */
export function checkApplyingOptions({ apply, flags }: Given): void {
  const stray = flags.find((flag) =>
    ['--yes', '--accept-outage', '--refuse-clients', '--allow-downgrade'].includes(flag),
  );
  if (stray && !apply) throw new UsageError(`${stray} needs --apply`);
}

/** Returns the fields for `--json` and the report. With `--apply`, nothing is saved before there is consent. */
export async function changeSettings(
  given: Given,
  client: EngineClient,
  { cluster, wanted }: { cluster: ClusterView; wanted: WantedSettings },
): Promise<{ result: object; report: Report }> {
  checkApplyingOptions(given);
  const { clusterId } = cluster;
  const save = () => client.clusters.configure({ clusterId, ...wanted, why: given.why });
  if (!given.apply) {
    const saved = await save();
    return { result: saved, report: reportSaved(given, cluster, saved) };
  }
  const request = { kind: 'clusterApply', cluster: clusterId, configure: wanted } as const;
  const plan = await withWaitIndicator('checking the hosts', previewChange(client, request));
  throwIfPlanRefused(plan);
  if (given.yes && !given.json && plan.changes > 0) printProse(reportPlan(plan).outcome, 'stderr');
  const saved = {};
  const applied = await applyPlan(given, client, {
    cluster,
    plan,
    full: () => describePlanChanges(plan),
    beforeRun: async () => void Object.assign(saved, await save()),
  });
  return { result: { ...saved, ...applied }, report: reportApplied(applied.operation, plan.settingChanges ?? []) };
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
