/**
 * Applies the table of conditions to evidence. Headline, exit code, diagnoses, incidents and alerts are all made from
 * its findings.
 */
import type { CauseName } from './causes/catalog.ts';
import {
  adviceForNodes,
  adviceOnDiagnosis,
  diagnose,
  type Diagnosis,
  type NodeLocation,
  underlyingSignOf,
} from './causes/diagnosis.ts';
import { judgeClientService, probedPathsOf, poorlyConnectedNodes, type ServingNode } from './client-service.ts';
import { outageConditions, overridingConditions, warningConditions } from './cluster-conditions.ts';
import type { HealthCondition, ConditionOccurrence, ClusterSituation } from './condition.ts';
import { isSyncStalled } from './detectors/slow-disk.ts';
import type { AbsenceReason, HealthEvidence, NodeEvidence } from './evidence.ts';
import { networkPathConditions } from './link-conditions.ts';
import { nodeConditions } from './node-conditions.ts';
import { refusedLinksIn } from './peer-refusals.ts';
import { type QuorumStatus, quorumStatusOf } from './quorum.ts';
import { arrivalConditions, frozenConditions, standbyConditions } from './standby-conditions.ts';

const table = {
  ...outageConditions,
  ...arrivalConditions,
  ...frozenConditions,
  ...overridingConditions,
  ...nodeConditions,
  ...standbyConditions,
  ...warningConditions,
};
/** Incidents and alerts store these names. */
export type HealthConditionName = keyof typeof table;

/** The most serious first. */
export const healthConditions: Readonly<Record<HealthConditionName, HealthCondition>> = table;
export const healthConditionNames = Object.keys(table) as HealthConditionName[];

export interface HealthFinding extends ConditionOccurrence {
  readonly condition: HealthConditionName;
  readonly health: HealthCondition['health'];
  /** Missing: the evidence shows only the symptom. */
  readonly diagnosis?: Diagnosis<NodeEvidence> | undefined;
}

export interface HealthVerdict {
  readonly situation: ClusterSituation;
  /** In the order of the table. */
  readonly findings: readonly HealthFinding[];
  /** The level of the worst finding. */
  readonly level: 'ok' | 'warn' | 'bad' | 'unknown';
}

const UNPLANNED = new Set<AbsenceReason | null | undefined>(['unreachable', 'frozen', 'exited']);
const WORST_FIRST = ['bad', 'unknown', 'warn'] as const;

export function judgeHealth(evidence: HealthEvidence): HealthVerdict {
  const quorum = quorumStatusOf(evidence);
  const serving = servingNodes(evidence, quorum);
  const leaderless = evidence.nodes.flatMap(({ memberSlot, report }) =>
    quorum.hasQuorum && report?.believedLeader === 0 ? { memberSlot, report: report.serving } : [],
  );
  const clients = judgeClientService(serving, evidence.consolePaths, leaderless);
  const paths = probedPathsOf(serving, evidence.consolePaths ?? []);
  const situation = {
    quorum,
    clients,
    refusedLinks: refusedLinksIn(evidence),
    poorlyConnected: poorlyConnectedNodes(paths),
    ...evidence,
  };
  const findings: HealthFinding[] = [];
  for (const condition of healthConditionNames) {
    const { rule, health } = healthConditions[condition];
    for (const found of rule(situation))
      findings.push({ ...found, condition, health: found.isSlight ? 'note' : health });
  }
  const level = WORST_FIRST.find((one) => findings.some(({ health }) => health === one)) ?? 'ok';
  return { situation, findings: diagnosed(findings, situation), level };
}

function diagnosed(findings: readonly HealthFinding[], situation: ClusterSituation): HealthFinding[] {
  const signs = findings.map((finding) => {
    const { cause, symptomOf } = healthConditions[finding.condition];
    return { name: cause, nodes: finding.node ? [finding.node] : [], symptomOf, ...finding.sign, finding };
  });
  const signsOf = (name: CauseName) => signs.filter((sign) => sign.name === name);
  // A stalled write is too little for a finding, but shows that another slow disk is not the only one.
  const stalledDisks = situation.nodes
    .filter(({ report, syncWaitMs = 0, pauseMs = 0 }) => report?.votes && isSyncStalled(syncWaitMs, pauseMs))
    .map((node) => ({ name: 'slowDisk' as const, nodes: [node] }));
  const withWeakSigns = (name: CauseName) => [...signs, ...stalledDisks].filter((sign) => sign.name === name);
  return signs.flatMap((sign) => {
    const { name, nodes, details, finding } = underlyingSignOf(sign, signsOf) ?? sign;
    // Drop findings that bad paths explain: such paths cut off one node after another, and none of those nodes is at fault.
    if (finding !== sign.finding && finding.condition in networkPathConditions) return [];
    return { ...sign.finding, diagnosis: name && diagnose({ name, nodes, details }, withWeakSigns) };
  });
}

/** The advice on the cause, or else on the symptom. `nodes` have the finding, and `members` are the whole cluster. */
export function adviceOnFinding(
  { condition, diagnosis }: Pick<HealthFinding, 'condition' | 'diagnosis'>,
  nodes: readonly NodeLocation[],
  members = nodes,
) {
  const { cause, advice, remedies = [], runbook } = healthConditions[condition];
  const known = diagnosis ?? (cause && !advice && { name: cause, nodes });
  return known
    ? adviceOnDiagnosis(known, members)
    : adviceForNodes(nodes, (places) => [advice?.(places) ?? '', remedies, runbook]);
}

/**
 * Whether Synod's own change accounts for a finding. A change stops and starts nodes, but it never explains a lost host
 * or a crash.
 */
export function isCausedByChange({ condition, node }: HealthFinding, { change }: HealthEvidence): boolean {
  if (healthConditions[condition].ifPlanned !== 'expected') return false;
  if (change?.nodeId !== undefined && (node === undefined || node.nodeId === change.nodeId)) return true;
  return change?.state === 'running' && !UNPLANNED.has(node?.absence);
}

/** The voters that have a leader. */
export function servingNodes({ nodes, voters }: HealthEvidence, { vouchedFor }: QuorumStatus): ServingNode[] {
  // An activated alarm is in the log, so it holds at the nodes that do not report, too.
  const isAlarmed = nodes.some(({ report }) => report?.alarms.some(({ kind }) => kind === 'activated'));
  const unseen = isAlarmed ? { probes: [], servedMsAgo: null, refusal: null, refusesPuts: true, stalledMs: 0 } : null;
  return nodes
    .filter(
      ({ memberSlot, report }) =>
        voters.includes(memberSlot) && (report?.believedLeader || vouchedFor.includes(memberSlot)),
    )
    .map(({ memberSlot, report }) => ({ memberSlot, report: report?.serving ?? unseen }));
}
