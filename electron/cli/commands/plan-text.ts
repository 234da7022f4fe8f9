/** Plans and previews as text. */
import { pluralize, formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  describeSecretFiles,
  type ClusterFilePlan,
  isClusterFilePlanEmpty,
} from '../../contract/changes/cluster-files.ts';
import type { ClusterPlan } from '../../contract/changes/clusters.ts';
import type { QuorumAtStage } from '../../contract/changes/members.ts';
import { hasRestarts, type HostPlan } from '../../contract/changes/plan.ts';
import { describeToleratedLosses } from '../../contract/model/survival.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { throwIfRefused, numberedLines } from '../running/consent.ts';
import { deletedNames, flagsAccepting } from '../running/risks.ts';
import { printNote } from '../printing/result.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { indented, type OutputLines, labelledLines } from '../printing/lines.ts';
import type { Report } from '../printing/report.ts';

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

/** The short form leaves out the steps that only carry the changed settings to the nodes. */
export function reportPlan(plan: ClusterPlan): Report {
  const { name, settingChanges = [], hosts, warnings, refusals } = plan;
  const full = () => [describePlanChanges(plan), plan.changes > 0 ? planApplyHint(plan) : []];
  if (refusals.length > 0)
    return { outcome: refusals.map((refusal) => `refused: ${refusal}`), next: remedyHintsFor(plan), full };
  const isImplied = ({ isOfSettings, change }: HostPlan['steps'][number]) =>
    isOfSettings === true || (change === 'restart' && settingChanges.length > 0);
  const others = hosts.map((host) => ({ ...host, steps: host.steps.filter((step) => !isImplied(step)) }));
  const changed = others.filter(({ steps }) => steps.length > 0);
  return {
    outcome:
      plan.changes === 0
        ? `Nothing to do: ${name} needs no changes.`
        : [settingChanges, changed.length > 0 ? countChanges(plan) : [], describeRestarts(plan)],
    notes: [...describeToleratedLosses(plan), ...warnings],
    details: [changed.map(summarizeHost), remedyHintsFor(plan)],
    full,
  };
}

/** The full form, without the command that applies the plan. */
export function describePlanChanges(plan: ClusterPlan): OutputLines {
  const notes = notesOf(plan);
  if (plan.refusals.length > 0) return notes;
  if (plan.changes === 0) return [...notes, `Nothing to do: ${plan.name} needs no changes.`];
  return [notes, plan.settingChanges ?? [], plan.hosts.map(describeHost), countChanges(plan), numberedLines(plan.runs)];
}

export function planApplyHint({ name, hash, risks }: ClusterPlan): string {
  const command = formatSynodCommand(['cluster', 'apply', name, '--plan', hash ?? '', ...flagsAccepting(risks)]);
  return `To apply exactly this plan: ${command}`;
}

export const stopsWrites = ({ risks = [] }: ClusterPlan): boolean =>
  risks.some(({ kind }) => kind === 'outage' || kind === 'interruption');

/** The warnings that are repeated when the plan is applied without being shown. */
export function costsOf({ risks = [], warnings }: ClusterPlan): readonly string[] {
  if (risks.some(({ kind }) => kind === 'outage')) return warnings;
  return risks.filter(({ kind }) => kind === 'consequence').map(({ text }) => text);
}

function countChanges({ changes, hosts, hash }: ClusterPlan): string {
  return `${pluralize(changes, 'change')} on ${pluralize(hosts.filter((host) => host.steps.length > 0).length, 'host')}, plan ${hash}.`;
}

function describeRestarts(plan: ClusterPlan): string[] {
  const { hosts, upgradesFrom } = plan;
  if (upgradesFrom !== undefined) return [];
  const restarted = hosts.filter((host) => hasRestarts({ hosts: [host] })).map(({ host }) => host);
  if (restarted.length === 0) return [];
  const who =
    restarted.length === 1 ? `The node on ${formatList(restarted)} restarts.` : 'Nodes restart one at a time.';
  const writes = stopsWrites(plan)
    ? 'Writes stop during each restart.'
    : 'Writes pause briefly when the leader changes.';
  return [`${who} ${writes}`];
}

export function describeClusterFilePlan(plan: ClusterFilePlan): OutputLines {
  const { name, newHosts, steps, onHosts } = plan;
  const deletes = deletedNames(plan.risks);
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

const FILE_KINDS: ReadonlySet<string> = new Set(['file', 'shipped', 'folder', 'link']);
const MAX_LISTED_NEW_FILES = 3;

const marks: Readonly<Record<string, string>> = {
  create: '+',
  remove: '-',
  start: '>',
  stop: '!',
  restart: '>',
  update: '~',
};

/** Counts the new files instead of listing their contents. */
function summarizeHost(host: HostPlan): OutputLines {
  const { newFiles = [], others = [] } = Object.groupBy(host.steps, ({ change, kind }) =>
    change === 'create' && FILE_KINDS.has(kind) ? 'newFiles' : 'others',
  );
  if (newFiles.length <= MAX_LISTED_NEW_FILES) return describeHost(host);
  const counted = `  + create ${newFiles.length} files and directories (--verbose lists them)`;
  return [`${host.host}:`, counted, describeSteps({ ...host, steps: others })];
}

function describeHost(host: HostPlan): OutputLines {
  return host.steps.length === 0 ? `${host.host}: nothing to do` : [`${host.host}:`, describeSteps(host)];
}

function describeSteps({ steps, hints }: HostPlan): OutputLines {
  const lines = steps.flatMap((step) => [
    `  ${marks[step.change]} ${step.change} ${step.kind === 'shipped' ? 'file' : step.kind} ${step.target} (${step.isOfSettings ? 'the settings change' : step.why})`,
    ...(step.diff === null || step.isOfSettings ? [] : labelledLines('      ', step.diff)),
  ]);
  return [...lines, ...hints.map((hint) => `  firewall: ${hint}`)];
}

export function describeQuorum({ when, voters, size, working, tolerates }: QuorumAtStage): string {
  const tolerance = tolerates < 0 ? 'writes stop' : `tolerates ${tolerates === 0 ? 'no failure' : `${tolerates} more`}`;
  return `${when.padEnd(6)} ${working} of ${voters === 1 ? '1 voter works' : `${voters} voters work`}, writes need ${size}: ${tolerance}`;
}
