/**
 * The one judge: it applies the table of conditions to evidence. Headline, exit code, diagnoses, incidents and alerts
 * are all made from its findings.
 */
import { clientServiceOf, earlierReport, pathsOf, poorlyConnected, type ServingNode } from './client-service.ts';
import { outages, overriding, warnings } from './cluster-conditions.ts';
import type { Condition, Occurrence, Situation } from './condition.ts';
import type { Absence, Evidence } from './evidence.ts';
import { nodeConditions } from './node-conditions.ts';
import { refusedLinksIn } from './peer-refusals.ts';
import { type Quorum, quorumOf } from './quorum.ts';

const table = { ...outages, ...overriding, ...nodeConditions, ...warnings };
/** Incidents and alerts store these names. */
export type ConditionName = keyof typeof table;

/** The most serious first. */
export const conditions: Readonly<Record<ConditionName, Condition>> = table;
export const conditionNames = Object.keys(table) as ConditionName[];

export interface Finding extends Occurrence {
  readonly condition: ConditionName;
  readonly health: Condition['health'];
}

export interface Verdict {
  readonly situation: Situation;
  /** In the order of the table. */
  readonly findings: readonly Finding[];
  /** That of the worst finding. */
  readonly level: 'ok' | 'warn' | 'bad' | 'unknown';
}

const UNPLANNED = new Set<Absence | null | undefined>(['unreachable', 'frozen', 'exited']);
const WORST_FIRST = ['bad', 'unknown', 'warn'] as const;

export function judge(evidence: Evidence): Verdict {
  const quorum = quorumOf(evidence);
  const serving = servingNodes(evidence, quorum);
  const clients = clientServiceOf(serving, evidence.consolePaths);
  const paths = pathsOf(serving, evidence.consolePaths ?? []);
  const situation = {
    quorum,
    clients,
    refusedLinks: refusedLinksIn(evidence),
    poorlyConnected: poorlyConnected(paths),
    ...evidence,
  };
  const findings: Finding[] = [];
  for (const condition of conditionNames) {
    const { rule, health } = conditions[condition];
    for (const found of rule(situation))
      findings.push({ ...found, condition, health: found.isSlight ? 'note' : health });
  }
  const level = WORST_FIRST.find((one) => findings.some(({ health }) => health === one)) ?? 'ok';
  return { situation, findings, level };
}

/** Whether Synod's own work accounts for a finding. A change stops and starts nodes, but it loses no host and crashes nothing. */
export function isOfChange({ condition, node }: Finding, { change }: Evidence): boolean {
  if (conditions[condition].ifPlanned !== 'expected') return false;
  if (change?.nodeId !== undefined && (node === undefined || node.nodeId === change.nodeId)) return true;
  return change?.state === 'running' && !UNPLANNED.has(node?.absence);
}

/** The voters that have a leader. */
export function servingNodes({ nodes, voters }: Evidence, { vouchedFor }: Quorum): ServingNode[] {
  // An activated alarm is in the log, so it holds at the nodes that do not report, too.
  const isAlarmed = nodes.some(({ report }) => report?.alarms.some(({ kind }) => kind === 'activated'));
  const unseen = isAlarmed ? earlierReport(true, null) : null;
  return nodes
    .filter(
      ({ memberSlot, report }) =>
        voters.includes(memberSlot) && (report?.believedLeader || vouchedFor.includes(memberSlot)),
    )
    .map(({ memberSlot, report }) => ({ memberSlot, report: report?.serving ?? unseen }));
}
