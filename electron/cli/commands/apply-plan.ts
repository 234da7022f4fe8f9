/** Applies the plan of an existing cluster, for `cluster apply` and for the commands that change settings with `--apply`. */
import type { ClusterPlan } from '../../contract/changes/clusters.ts';
import type { ClusterView, Operation } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { type ChangeOptions, makeChange } from '../running/change.ts';
import { flagsAccepting } from '../running/risks.ts';
import { printResult } from '../printing/result.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import type { Report } from '../printing/report.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { costsOf, reportPlan, stopsWrites } from './plan-text.ts';

interface Applying {
  readonly cluster: ClusterView;
  readonly plan: ClusterPlan;
  /** Replaces the full form of the plan. */
  readonly full?: Report['full'];
  readonly beforeRun?: () => Promise<void>;
}

/** Without `--yes` or `--plan`, shows the plan and asks once. */
export async function applyPlan(
  given: ChangeOptions & { readonly plan?: string | undefined },
  client: EngineClient,
  { cluster, plan, full, beforeRun }: Applying,
) {
  const isDone = plan.changes === 0 && cluster.lifecycle === 'provisioned';
  // A person agrees to exactly the plan that was shown.
  const hash = given.plan ?? (given.yes || isDone ? null : plan.hash);
  const show = () =>
    printResult(given, { changes: plan.changes, plan }, () => ({
      ...reportPlan(plan),
      ...(plan.changes === 0 && {
        outcome: `The hosts of ${cluster.name} need no changes. Only the final checks remain.`,
      }),
      ...(full && { full }),
    }));
  const { result, operation } = await makeChange(given, client, {
    request: { kind: 'clusterApply', cluster: cluster.name, plan: hash },
    preview: plan,
    ...(!isDone && { show, needsStdout: true, question: questionAbout(plan) }),
    notes: costsOf(plan),
    beforeRun,
    resumeCommand: resumeApplyCommand(cluster.name, plan),
  });
  return { clusterId: result.clusterId, operation };
}

/** Omits --plan, because the remaining steps form a plan with a different hash. */
export function resumeApplyCommand(name: string, plan?: Pick<ClusterPlan, 'risks'>): string {
  return formatSynodCommand(['cluster', 'apply', name, '--yes', ...flagsAccepting(plan?.risks)]);
}

/** The answer also accepts an outage, so the question names it. */
function questionAbout(plan: ClusterPlan): string {
  if (plan.changes === 0) return 'Run the checks?';
  const outage = stopsWrites(plan) ? ', although writes will stop' : '';
  return `Apply ${plan.settingChanges?.length === 1 ? 'this change' : 'these changes'}${outage}?`;
}

export function reportApplied(operation: Operation, settingChanges: readonly string[]): Report {
  const applied = settingChanges.length === 0 ? [] : `Applied ${settingChanges.join(', ')}.`;
  return { outcome: [applied, operation.outcome ?? operation.title], next: remedyHintsFor(operation) };
}
