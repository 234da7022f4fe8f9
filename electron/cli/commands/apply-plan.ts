/** Applies the plan of an existing cluster, for `cluster apply` and for the commands that change settings with `--apply`. */
import type { ClusterPlan } from '../../contract/changes/clusters.ts';
import { consentToRestarts } from '../../contract/changes/consent.ts';
import type { ClusterView, Operation } from '../../contract/model/model.ts';
import { hasRestarts } from '../../contract/changes/plan.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import {
  confirmDowngrade,
  confirmPlan,
  type ConsentOptions,
  hasConsent,
  requireConsent,
  votersOf,
} from '../running/consent.ts';
import { CommandFailure, printResult } from '../starting/context.ts';
import { followOperation } from '../running/follow.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { addNotes, type Report } from '../printing/report.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { reportPlan } from './plan-text.ts';

export type ApplyOptions = ConsentOptions & {
  readonly plan?: string | undefined;
  readonly why?: string | undefined;
  readonly acceptOutage?: boolean | undefined;
};

/** Returns what the operator has accepted. Without `--yes` or `--plan`, shows the plan and asks once. */
export async function agreeToPlan(
  given: ApplyOptions,
  cluster: ClusterView,
  plan: ClusterPlan,
  full?: Report['full'],
): Promise<Agreed> {
  if (plan.upgradesFrom !== undefined) return agreeToUpgrade(given, cluster, plan);
  const isDone = plan.changes === 0 && cluster.lifecycle === 'provisioned';
  const asks = given.plan === undefined && !isDone && !hasConsent(given, { mode: 'plan' });
  if (asks)
    await requireConsent(given, {
      mode: 'plan',
      question: questionAbout(cluster, plan),
      show: () =>
        printResult(given, { changes: plan.changes, plan }, () => ({
          ...reportPlan(plan, votersOf(cluster)),
          ...(plan.changes === 0 && {
            outcome: `The hosts of ${cluster.name} need no changes. Only the final checks remain.`,
          }),
          ...(full && { full }),
        })),
    });
  const acceptDowngrade = await confirmDowngrade(given, plan);
  // The person has just seen the plan's consequences, and has agreed to exactly that plan.
  const consent = asks ? consentToRestarts(cluster, plan) : await confirmPlan(given, cluster, plan);
  return { plan: asks ? plan.hash : (given.plan ?? null), consent, acceptDowngrade };
}

/** Only `--accept-outage` is consent, because scripts pass `--yes` for upgrades that keep the cluster serving. */
function agreeToUpgrade(given: ApplyOptions, cluster: ClusterView, plan: ClusterPlan): Agreed {
  const remedies = [{ kind: 'upgradeCluster', cluster: cluster.name } as const];
  if (!given.acceptOutage)
    throw new CommandFailure({
      kind: 'planRefused',
      message: plan.warnings.join(' '),
      nextStep: 'Nothing was changed.',
      remedies,
    });
  addNotes(plan.warnings);
  return { plan: given.plan ?? null, consent: consentToRestarts(cluster, plan), acceptUpgradeOutage: true };
}

/** The answer also accepts an outage, so the question names it. */
function questionAbout(cluster: ClusterView, plan: ClusterPlan): string {
  if (plan.changes === 0) return 'Run the checks?';
  const needsEveryVoter = consentToRestarts(cluster)?.outage ?? votersOf(cluster) < 3;
  const outage = plan.stopsWrites || (hasRestarts(plan) && needsEveryVoter) ? ', although writes will stop' : '';
  return `Apply ${plan.settingChanges?.length === 1 ? 'this change' : 'these changes'}${outage}?`;
}

type Agreed = Partial<Omit<Parameters<EngineClient['clusters']['apply']>[0], 'name' | 'why'>>;

export async function runApply(client: EngineClient, order: Agreed & { name: string; why: string | undefined }) {
  const { name, plan = null, why = null, acceptDowngrade, acceptUpgradeOutage } = order;
  const { operationId, clusterId } = await client.clusters.apply({ ...order, plan, why });
  // The command that resumes omits --plan, because the remaining steps form a plan with a different hash.
  const rest = [
    'cluster',
    'apply',
    name,
    '--yes',
    ...(acceptDowngrade ? ['--allow-downgrade'] : []),
    ...(acceptUpgradeOutage ? ['--accept-outage'] : []),
  ];
  return { clusterId, operation: await followOperation(client, operationId, formatSynodCommand(rest)) };
}

export function reportApplied(operation: Operation, settingChanges: readonly string[]): Report {
  const applied = settingChanges.length === 0 ? [] : `Applied ${settingChanges.join(', ')}.`;
  return { outcome: [applied, operation.outcome ?? operation.title], next: remedyHintsFor(operation) };
}
