/** Derives findings from a node's own report and the reports of the members that it reaches. */

import type { CapacitySettings } from '../../shared/contract/cluster/cluster-settings.ts';
import { clientName } from '../../shared/contract/clients/client-calls.ts';
import { isMajority } from '../../shared/contract/cluster/configuration.ts';
import { isStoppedByAlarm } from '../../shared/contract/common/alarms.ts';
import { type IncidentKind, isOutage } from '../../shared/contract/common/conditions.ts';
import { formatList } from '../../shared/contract/common/wording.ts';
import { type LocatedError, withLastErrors } from '../../shared/contract/common/last-error.ts';
import type { NodeExitDetails } from '../../shared/contract/common/error-kinds.ts';
import { backupAlertIn } from '../../shared/contract/services/backups.ts';
import { adviceOnDiagnosis } from '../../shared/judgement/causes/diagnosis.ts';
import { describeAffectedClients } from '../../shared/judgement/client-words.ts';
import { nodeNameLookup } from '../../shared/judgement/condition.ts';
import { type HealthEvidence, type NodeEvidence, nodeStrainOf } from '../../shared/judgement/evidence.ts';
import {
  conditionPhrase,
  describeFindingCause,
  describeMainCause,
  mainCauseOf,
} from '../../shared/judgement/headline.ts';
import {
  type HealthConditionName,
  healthConditions,
  type HealthFinding,
  judgeHealth,
  type HealthVerdict,
} from '../../shared/judgement/judge.ts';
import { networkPathConditions } from '../../shared/judgement/link-conditions.ts';
import { nodesCausingRefusals } from '../../shared/judgement/peer-refusals.ts';
import { type HealthProblem, healthProblemsOf, healthProblemOf } from '../../shared/judgement/health-problem.ts';
import type { Alert } from './alert.ts';
import { absenceAfterNotice } from './exit-notice.ts';
import type { NamedMember, NodeVitals } from './report.ts';

export interface ClusterVitals {
  readonly cluster: {
    readonly clusterId: string;
    readonly name: string;
    readonly settings?: CapacitySettings | undefined;
  };
  readonly self: number;
  readonly members: readonly NamedMember[];
  /** Includes this node's own report. */
  readonly reports: ReadonlyMap<number, NodeVitals>;
  /** Why members have exited, by their own notices. */
  readonly exits?: ReadonlyMap<number, NodeExitDetails>;
  /** This node's process has just been stalled. */
  readonly hasStoodStill: boolean;
  readonly atUnixMs: number;
}

export interface LocatedHealthProblem extends HealthProblem {
  /** The affected nodes. Empty: the whole cluster. */
  readonly nodeIds: readonly string[];
  /** Names and addresses of those nodes, or for an outage, who hears whom. */
  readonly where: string;
  readonly cause?: HealthConditionName | undefined;
  /** Missing: no cause is known. */
  readonly advice?: Alert['advice'];
  readonly news?: readonly string[];
}

/** Why a node was down, as it reports after its return. */
export interface ReturnedNode {
  readonly nodeId: string;
  readonly backAtUnixMs: number;
  readonly error: LocatedError;
}

export interface AlertFindings {
  readonly found: readonly LocatedHealthProblem[];
  readonly returned: readonly ReturnedNode[];
  /** Clients can write, at this node or at others. */
  readonly isServed: boolean;
  /** Whether the problem's node is still missing, and only an outage keeps it out of `found`. */
  readonly isWithheld: (trouble: LocatedHealthProblem) => boolean;
  /** Whether this node cannot evaluate the alert now. Such an alert keeps its state. */
  readonly isUnknown: (alert: { readonly kind: IncidentKind; readonly nodeIds: readonly string[] }) => boolean;
}

/** The kinds of incident that can be evaluated only with a quorum. */
const underLeader: ReadonlySet<IncidentKind> = new Set(['nodeDown', 'noMargin', 'clientsImpaired']);
/** A leader that has waited this long for a commit has not shown that an outage is over. */
const UNPROVEN_MS = 1500;

export function alertFindingsOf(known: ClusterVitals): AlertFindings {
  const { members, reports } = known;
  const verdict = judgeHealth(healthEvidenceFromVitals(known));
  const { hasQuorum } = verdict.situation.quorum;
  const isStalled = verdict.findings[0]?.condition === 'notCommitting';
  // During an outage, missing nodes get no alert of their own. State that this node cannot observe gets no alert either.
  const findings = verdict.findings.filter(
    ({ condition }) =>
      (hasQuorum && !isStalled) || condition === 'nodeStalls' || healthConditions[condition].ifPlanned !== 'expected',
  );
  const isUnheard = (nodeId: string) => members.some((one) => one.nodeId === nodeId && !reports.has(one.memberSlot));
  const isGrowthUnknown = [...reports.values()].every(({ growth }) => growth === undefined);
  const isUnproven =
    hasQuorum === null || [...reports.values()].some(({ serving }) => serving.stalledMs >= UNPROVEN_MS);
  return {
    found: healthProblemsOf(verdict, findings)
      .filter(({ kind }) => kind === 'host' || !isReportedByPeers(verdict, known))
      .flatMap((trouble) => byClient(withUnservedClients(placed(trouble, verdict, known), known), verdict)),
    returned: returnedNodesIn(known),
    isServed: hasQuorum === true && verdict.level !== 'bad',
    // A node that hears nobody may itself be the missing one.
    isWithheld: ({ kind, nodeIds }) =>
      underLeader.has(kind) && (!hasQuorum || isStalled) && reports.size > 1 && nodeIds.some(isUnheard),
    isUnknown: (alert) =>
      isOutage(alert)
        ? isUnproven
        : underLeader.has(alert.kind)
          ? !hasQuorum || isStalled
          : alert.nodeIds.some(isUnheard) || (alert.kind === 'growth' && isGrowthUnknown),
  };
}

export function returnedNodesIn({ members, reports }: Pick<ClusterVitals, 'members' | 'reports'>): ReturnedNode[] {
  return members.flatMap(({ memberSlot, nodeId, name }) => {
    const { lastError: text, backAtUnixMs = 0 } = reports.get(memberSlot)?.lastExit ?? {};
    return text === undefined ? [] : { nodeId, backAtUnixMs, error: { nodes: [name], text } };
  });
}

/**
 * Whether this node is at fault for refused connections with a majority of the voters, all for the same reason. Those
 * voters report the problem, so this node must not also report a lost quorum. If all nodes refuse each other, each node
 * reports the lost quorum. Mutual refusals have the same reason if the peers share a CA that this node lacks.
 */
function isReportedByPeers(
  { situation: { voters, refusedLinks, quorum } }: HealthVerdict,
  { self, reports }: ClusterVitals,
): boolean {
  if (quorum.hasQuorum || !nodesCausingRefusals(refusedLinks).has(self)) return false;
  const refusals = reports.get(self)?.refusals.filter(({ memberSlot }) => voters.includes(memberSlot)) ?? [];
  const alike = Map.groupBy(refusals, ({ isOneSided, flaw, foreignCa }) => (isOneSided ? flaw : foreignCa));
  return [...alike].some(([shared, { length }]) => shared !== undefined && isMajority(length, voters.length));
}

export function healthEvidenceFromVitals({
  cluster,
  self,
  members,
  reports,
  exits,
  hasStoodStill,
  atUnixMs,
}: ClusterVitals): HealthEvidence {
  const voters = members.filter(({ role }) => role === 'voter').map(({ memberSlot }) => memberSlot);
  const all = [...reports.values()];
  const nodes = members.map(({ memberSlot, nodeId, name, address }): NodeEvidence => {
    const vitals = reports.get(memberSlot);
    // A node knows hosts only by their nodes.
    const place = { memberSlot, nodeId, name, hostId: nodeId, hostName: address };
    if (!vitals)
      return { ...place, report: null, ...absenceOf(place, all, exits?.get(memberSlot)), isDiskHanging: false };
    // Reports are up to a second old and have no ballot, so a report that names another leader counts as outdated.
    const believedLeader = vitals.believedLeader && (reports.get(self)?.believedLeader || vitals.believedLeader);
    const { hears, alarms } = vitals;
    const votes = !isStoppedByAlarm(alarms, 'votes');
    const reachesQuorum = isMajority(
      voters.filter((slot) => slot === memberSlot || hears.includes(slot)).length,
      voters.length,
    );
    return {
      ...place,
      report: { ...vitals, believedLeader, leaderBallot: 0, reachesQuorum, doubts: [], votes },
      absence: null,
      ...nodeStrainOf(vitals, votes),
      hasStoodStill: hasStoodStill && memberSlot === self,
    };
  });
  return {
    cluster,
    settings: cluster.settings,
    atUnixMs,
    voters,
    nodes,
    certificatesExpireAtUnixMs: Math.min(...all.map((one) => one.certificatesExpireAtUnixMs)),
    faults: members.flatMap(({ memberSlot, name, nodeId }) =>
      (reports.get(memberSlot)?.faults ?? []).map((kind) => ({ name: `at ${name}`, kind, nodeIds: [nodeId] })),
    ),
    backupTrouble: backupAlertIn(all.flatMap(({ backups }) => backups ?? [])),
  };
}

/** Why a member sends no report, as far as the others can tell. */
function absenceOf(
  { memberSlot: slot, name }: Pick<NamedMember, 'memberSlot' | 'name'>,
  reports: readonly NodeVitals[],
  exit: NodeExitDetails | undefined,
): Pick<NodeEvidence, 'absence' | 'absenceText' | 'exit'> {
  if (reports.some((one) => one.longSilent?.includes(slot) && one.unread.includes(slot))) return { absence: 'frozen' };
  const isHeard = reports.some((one) => one.hears.includes(slot));
  if (exit && !isHeard) return absenceAfterNotice(name, exit);
  // If all other hosts refuse a node, its own firewall may be the reason.
  const isClosed = reports.length > 1 && reports.some((one) => one.closed.includes(slot)) && !isHeard;
  const absenceText = `The host of ${name} refuses connections to the peer port. The node has not said why.`;
  return isClosed ? { absence: 'exited', absenceText } : { absence: 'unreachable' };
}

/**
 * A client that is refused for a reason of its own gets its own alert, because Alertmanager notifies nobody of a
 * changed text. Other affected clients are news of the cluster's alert.
 */
function byClient(trouble: LocatedHealthProblem, { findings, situation }: HealthVerdict): LocatedHealthProblem[] {
  const { condition } = trouble;
  if (condition !== 'clientsImpaired' && condition !== 'clientsNotServed' && condition !== 'putsRefused')
    return [trouble];
  const { clusterId, name } = situation.cluster;
  const own = findings.flatMap((finding) => {
    const { ofClients, diagnosis } = finding;
    if (condition !== 'clientsImpaired' || ofClients?.client === undefined || diagnosis?.nodes.length !== 0) return [];
    const subject = { id: clusterId, name, clusterId, hostId: null };
    const problem = healthProblemOf(condition, subject, { ...finding, part: ofClients.client });
    return {
      ofClients,
      problem: { ...problem, causeName: diagnosis.name, advice: adviceIn(finding), nodeIds: [], where: '' },
    };
  });
  const others = situation.clients.findings.filter((one) => !own.some(({ ofClients }) => ofClients === one));
  const news = others.flatMap(({ client }) => client ?? []);
  return [...(others.length > 0 ? [{ ...trouble, news }] : []), ...own.map(({ problem }) => problem)];
}

/** The names are no news, because the clients of an outage keep changing. */
function withUnservedClients(trouble: LocatedHealthProblem, { reports }: ClusterVitals): LocatedHealthProblem {
  if (!isOutage(trouble) && trouble.condition !== 'clientsImpaired') return trouble;
  const names = [...reports.values()].flatMap(({ serving }) => serving.unserved ?? []).map(clientName);
  const unnamed = names.filter((name) => !trouble.text.includes(name));
  return { ...trouble, text: [trouble.text, ...describeAffectedClients(unnamed)].join(' ') };
}

function placed(trouble: HealthProblem, verdict: HealthVerdict, known: ClusterVitals): LocatedHealthProblem {
  const { members, self } = known;
  const about = members.find(({ nodeId }) => nodeId === trouble.hostId);
  const alike = verdict.findings.filter(({ condition }) => condition === trouble.condition);
  const finding = alike.find(({ node }) => node?.nodeId === about?.nodeId) ?? alike[0];
  if (finding && (about || finding.diagnosis)) {
    const blamed = about
      ? [about]
      : members.filter(({ nodeId }) => finding.diagnosis?.nodes.some((node) => node.nodeId === nodeId));
    return {
      ...trouble,
      text: [trouble.text, ...describeFindingCause(finding)].join(' '),
      advice: adviceIn(finding),
      nodeIds: blamed.map(({ nodeId }) => nodeId),
      where: formatList(blamed.map(placeOf)),
    };
  }
  const alone = trouble.condition === 'noQuorum' && asAlone(verdict, known);
  if (alone) return { ...trouble, ...alone, title: `${trouble.title}, or a node is cut off` };
  const { quorum, nodes } = verdict.situation;
  const present = quorum.leader
    ? [...quorum.working, ...quorum.vouchedFor]
    : [self, ...(nodes.find(({ memberSlot }) => memberSlot === self)?.report?.hears ?? [])];
  const missing = members.filter(({ role, memberSlot }) => role === 'voter' && !present.includes(memberSlot));
  // With bad network paths, each node sees different nodes as missing, so an alert about the quorum names no nodes.
  const hasBadPaths = verdict.findings.some(({ condition }) => condition in networkPathConditions);
  const namesMissing =
    missing.length > 0 && (trouble.kind === 'noMargin' || (trouble.condition === 'noQuorum' && !hasBadPaths));
  return {
    ...trouble,
    ...((isOutage(trouble) || trouble.kind === 'clientsImpaired') && explained(trouble, verdict)),
    nodeIds: trouble.kind === 'noMargin' ? missing.map(({ nodeId }) => nodeId) : [],
    where: namesMissing ? `${formatList(missing.map(placeOf))}, as seen from ${nodeNameLookup({ nodes })(self)}` : '',
  };
}

/** A node that hears nobody cannot tell whose fault that is, unless its own host has no route to them. */
function asAlone(verdict: HealthVerdict, { members, self, reports }: ClusterVitals) {
  const own = members.find(({ memberSlot }) => memberSlot === self);
  const isAlone = reports.size === 1 && reports.get(self)?.hears.length === 0;
  if (!own || !isAlone || mainCauseOf(verdict)?.condition !== 'nodeSilent') return null;
  const isUnroutable = members.every(
    ({ memberSlot }) => memberSlot === self || reports.get(self)?.unroutable.includes(memberSlot),
  );
  const why = isUnroutable
    ? 'Its host has no route to them.'
    : 'It cannot determine whether they are down or the network has failed.';
  const text = `${own.name} has lost contact with all other nodes and accepts no writes. ${why}`;
  const nodes = verdict.situation.nodes.filter(({ memberSlot }) => memberSlot === self);
  // The other nodes may be healthy, so the failed connections are this node's errors.
  const errors = (reports.get(self)?.linkErrors ?? []).map(({ memberSlot, lastError }) => ({
    nodes: [own.name],
    text: `it cannot connect to ${nodeNameLookup(verdict.situation)(memberSlot)}: ${lastError}`,
  }));
  return {
    text: [text, ...circumstancesIn(verdict)].join(' '),
    ...withLastErrors(errors),
    ...(isUnroutable &&
      ({ causeName: 'linkCut', advice: adviceIn({ diagnosis: { name: 'linkCut', nodes } }) } as const)),
    nodeIds: [],
    where: placeOf(own),
  } as const;
}

function explained(
  { text }: HealthProblem,
  verdict: HealthVerdict,
): Pick<LocatedHealthProblem, 'text' | 'cause' | 'advice'> {
  const main = mainCauseOf(verdict);
  if (main === undefined) {
    // The alert's own text already says why clients are refused.
    const refusal = verdict.findings.find(({ ofClients, diagnosis }) => ofClients && diagnosis);
    const advice = refusal && verdict.situation.quorum.hasQuorum ? adviceIn(refusal) : undefined;
    return { text: [text, ...circumstancesIn(verdict)].join(' '), advice };
  }
  const exited = verdict.findings.filter(({ condition }) => condition === 'nodeDown' && condition === main.condition);
  const behind = main.diagnosis?.isShared ? [] : [...describeFindingCause(main), ...exited.map((one) => one.text[0])];
  const label = main.diagnosis && behind.length === 0 ? 'Main cause' : 'Main symptom';
  const sentences = [text, `${label}: ${describeMainCause(verdict)}.`, ...behind, ...circumstancesIn(verdict)];
  const alike = verdict.findings.filter(({ diagnosis }) => diagnosis?.name === main.diagnosis?.name);
  return { text: sentences.join(' '), cause: main.condition, advice: adviceIn(main, alike) };
}

/** `alike`: all findings that the alert stands for. */
function adviceIn(finding: Pick<HealthFinding, 'diagnosis'>, alike = [finding]): Alert['advice'] {
  if (finding.diagnosis === undefined) return undefined;
  const nodes = [...new Set(alike.flatMap(({ diagnosis }) => diagnosis?.nodes ?? []))];
  const { text, runbook } = adviceOnDiagnosis({ ...finding.diagnosis, nodes });
  return { cause: finding.diagnosis.name, text, runbook };
}

/** The findings that a console shows beside an outage, and that have no alert of their own. */
function circumstancesIn(verdict: HealthVerdict): string[] {
  const { findings, situation, level } = verdict;
  // Without a quorum, the alert lists the missing nodes as its place.
  const absent = level === 'bad' && situation.quorum.hasQuorum ? findings.filter(({ node }) => node?.absence) : [];
  const busy = findings.flatMap(({ condition, node }) => (condition === 'hostBusy' && node ? node.name : []));
  return [
    ...absent
      .filter((one) => one.health === 'warn' && one !== mainCauseOf(verdict))
      .map((one) => `${one.node?.name} ${conditionPhrase(one, 1)}.`),
    ...findings.filter(({ condition }) => condition === 'faultInjected').map(({ text }) => text[0]),
    ...(busy.length > 0 ? [`CPU is overloaded on ${formatList(busy)}.`] : []),
  ];
}

function placeOf({ name, address }: NamedMember): string {
  return `${name} (${address})`;
}
