/** Plans and previews as text. */
import { pluralize, formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { describeSecretFiles, type ClusterFilePlan, isClusterFilePlanEmpty } from '../../contract/cluster-files.ts';
import type { ClusterPlan } from '../../contract/clusters.ts';
import type { QuorumAtStage } from '../../contract/members.ts';
import type { HostPlan } from '../../contract/plan.ts';
import { describeToleratedLosses } from '../../contract/survival.ts';
import { formatSynodCommand } from '../rerun-command.ts';
import { throwIfRefused, numberedLines } from '../consent.ts';
import { printNote } from '../context.ts';
import { remedyHintsFor } from '../hints.ts';
import { indented, type OutputLines, labelledLines } from '../lines.ts';

/** Throws CommandFailure if the plan is refused. */
export function throwIfPlanRefused(
  plan: Pick<ClusterPlan, 'refusals' | 'remedies'>,
  state = 'Nothing was changed.',
): void {
  const nextStep = `${state} Fix the problem, then run the command again.`;
  throwIfRefused(plan, { kind: 'planRefused', step: 'plan', nextStep });
}

export function warnOfOnlyCaKeyCopy(cluster: string): void {
  const hints = remedyHintsFor({ remedies: [{ kind: 'saveKeys', cluster }] });
  printNote("This computer has the only copy of the cluster's CA key.", ...indented(hints));
}

export function describePlan(plan: ClusterPlan): OutputLines {
  const notes = notesOf(plan);
  if (plan.refusals.length > 0) return notes;
  if (plan.changes === 0) return [...notes, `Nothing to do: ${plan.name} needs no changes.`];
  return [
    ...notes,
    ...plan.hosts.map(describeHost),
    `${pluralize(plan.changes, 'change')} on ${pluralize(plan.hosts.filter((host) => host.steps.length > 0).length, 'host')}, plan ${plan.hash}.`,
    numberedLines(plan.runs),
    `To apply exactly this plan: ${formatSynodCommand(['cluster', 'apply', plan.name])} --plan ${plan.hash}${plan.downgrade ? ' --allow-downgrade' : ''}`,
  ];
}

export function describeClusterFilePlan(plan: ClusterFilePlan): OutputLines {
  const { name, newHosts, steps, onHosts, deletes } = plan;
  const notes = notesOf({ ...plan, warnings: [...describeSecretFiles(plan), ...plan.warnings] });
  if (plan.refusals.length > 0) return notes;
  if (isClusterFilePlanEmpty(plan)) return [...notes, `Nothing to do: ${name} already matches the file.`];
  return [
    newHosts.map(
      ({ name: host, login, fingerprint }) =>
        `+ add ${host} to the fleet: ${login}${fingerprint === null ? '' : `, if its key is ${fingerprint}`}`,
    ),
    steps.map(({ title, runs, quorums }, at) => [
      `${at + 1}. ${title}`,
      runs.map((run) => `     ${run}`),
      quorums.map((quorum) => `     ${describeQuorum(quorum)}`),
    ]),
    onHosts?.hosts.map(describeHost) ?? [],
    notes,
    newHosts.length > 0 ? 'New hosts are checked once they are in the fleet, before any host is changed.' : [],
    deletes.length > 0 ? `This deletes the data of ${formatList(deletes)}.` : [],
  ];
}

function notesOf(plan: Pick<ClusterPlan, 'warnings' | 'refusals' | 'remedies' | 'survival'>): string[] {
  return [
    ...[...describeToleratedLosses(plan), ...plan.warnings].map((warning) => `note: ${warning}`),
    ...plan.refusals.map((refusal) => `refused: ${refusal}`),
    ...remedyHintsFor(plan),
  ];
}

const marks: Readonly<Record<string, string>> = {
  create: '+',
  remove: '-',
  start: '>',
  stop: '!',
  restart: '>',
  update: '~',
};

function describeHost({ host, steps, hints }: HostPlan): OutputLines {
  if (steps.length === 0) return `${host}: nothing to do`;
  const lines = steps.flatMap((step) => [
    `  ${marks[step.change]} ${step.change} ${step.kind === 'shipped' ? 'file' : step.kind} ${step.target} (${step.why})`,
    ...(step.diff === null ? [] : labelledLines('      ', step.diff)),
  ]);
  return [`${host}:`, ...lines, ...hints.map((hint) => `  firewall: ${hint}`)];
}

export function describeQuorum({ when, voters, size, working, tolerates }: QuorumAtStage): string {
  const tolerance = tolerates < 0 ? 'writes stop' : `tolerates ${tolerates === 0 ? 'no failure' : `${tolerates} more`}`;
  return `${when.padEnd(6)} ${working} of ${voters === 1 ? '1 voter works' : `${voters} voters work`}, writes need ${size}: ${tolerance}`;
}
