/** Applies the rules of incidents to what one node knows: its own report and those of the members that it hears. */
import { stops } from '../contract/alarms.ts';
import { backupTroubleIn } from '../contract/backups.ts';
import { DISK_HANGS_AFTER_MS, type IncidentKind, isOutage } from '../contract/conditions.ts';
import { listed } from '../contract/wording.ts';
import { backupTroubles } from '../judgement/backup-troubles.ts';
import { certificateTroubles } from '../judgement/certificate-troubles.ts';
import { clientServiceOf } from '../judgement/client-service.ts';
import { clientReason } from '../judgement/client-words.ts';
import { ClusterJudge } from '../judgement/cluster-judge.ts';
import { hostTroubles } from '../judgement/host-troubles.ts';
import { nodeTroubles } from '../judgement/node-troubles.ts';
import { clusterSubject, nodeSubject, type Trouble } from '../judgement/trouble.ts';
import type { NamedMember, OwnVitals } from './report.ts';

export interface Knowledge {
  readonly cluster: { readonly clusterId: string; readonly name: string };
  readonly self: number;
  readonly members: readonly NamedMember[];
  /** The own one among them. Nodes of earlier releases send none. */
  readonly reports: ReadonlyMap<number, OwnVitals>;
  readonly atUnixMs: number;
}

export interface Finding extends Trouble {
  /** The nodes that it is about. Empty: the whole cluster. */
  readonly nodeIds: readonly string[];
  /** Names and addresses of those nodes, or for an outage, who hears whom. */
  readonly where: string;
}

export interface Findings {
  readonly found: readonly Finding[];
  /** This node has a leader, and clients can write. */
  readonly isServed: boolean;
  /** Whether this node cannot tell now. Such an alert stays as it is. */
  readonly isUnknown: (alert: { readonly kind: IncidentKind; readonly nodeIds: readonly string[] }) => boolean;
}

/** Nodes do not judge how fast commits are. */
const NEVER_SLOW = { slowFactor: Infinity, slowFloorMs: Infinity };
/** Only those who hear the leader can tell. */
const underLeader: ReadonlySet<IncidentKind> = new Set(['nodeDown', 'noMargin', 'clientsImpaired']);

export function findingsOf(known: Knowledge): Findings {
  const { self, members, reports } = known;
  const own = reports.get(self);
  const leader = own?.believedLeader || ([...reports.values()].find((one) => one.believedLeader)?.believedLeader ?? 0);
  const isLed = leader !== 0 && own?.believedLeader === leader;
  // A leader may reach a quorum that its followers do not hear.
  const witnesses = [...reports].filter(([slot]) => !isLed || !reports.has(leader) || slot === leader);
  const heard = new Set(witnesses.flatMap(([slot, { hears }]) => [slot, ...hears]));
  const isCutOffAlone = leader !== 0 && !isLed;
  const ofCluster = isCutOffAlone ? [] : clusterFindings(known, { heard, hasLeader: isLed });
  const ofNodes = members.flatMap((member) => nodeFindings(known, member, isLed ? heard : null));
  const isUnheard = (nodeId: string) => members.some((one) => one.nodeId === nodeId && !reports.has(one.memberSlot));
  return {
    found: [...ofCluster, ...ofNodes, ...sharedFindings(known)],
    isServed: isLed && !ofCluster.some(isOutage),
    isUnknown: ({ kind, nodeIds }) => (underLeader.has(kind) ? !isLed : nodeIds.some(isUnheard)),
  };
}

function clusterFindings(
  { cluster, self, members, reports, atUnixMs }: Knowledge,
  { heard, hasLeader }: { heard: ReadonlySet<number>; hasLeader: boolean },
): Finding[] {
  const voters = members.filter(({ role }) => role === 'voter');
  const works = ({ memberSlot }: NamedMember) => {
    const report = reports.get(memberSlot);
    if (!heard.has(memberSlot) || report === undefined) return heard.has(memberSlot);
    const follows = !hasLeader || report.believedLeader !== 0;
    return follows && !stops(report.alarms, 'votes') && report.writePendingMs < DISK_HANGS_AFTER_MS;
  };
  const [working, missing] = [voters.filter(works), voters.filter((one) => !works(one))];
  const size = Math.floor(voters.length / 2) + 1;
  const nameOf = (slot: number) => members.find(({ memberSlot }) => memberSlot === slot)?.name ?? `member ${slot}`;
  const service = clientServiceOf(
    working.map(({ memberSlot }) => ({ memberSlot, report: reports.get(memberSlot)?.serving ?? null })),
  );
  const vitals = {
    atUnixMs,
    quorum: { voters: voters.length, working: working.length, size, tolerates: working.length - size },
    hasLeader,
    clients: { ...service, reasons: service.findings.map((finding) => clientReason(finding, nameOf)) },
    isWaiting: false,
    commitP99Ms: null,
    decidedUpTo: null,
    servedMsAgo: null,
  };
  const where = missing.length === 0 ? '' : `${listed(missing.map(placeOf))}, as seen from ${nameOf(self)}`;
  return new ClusterJudge(cluster, null).troubles(vitals, NEVER_SLOW).map((trouble) => ({
    ...trouble,
    nodeIds: trouble.kind === 'noMargin' ? missing.map(({ nodeId }) => nodeId) : [],
    where: trouble.kind === 'noMargin' || trouble.condition === 'noQuorum' ? where : '',
  }));
}

/** `heard`: whom the leader hears. null: there is no leader, and then nodes that are missing belong to the outage. */
function nodeFindings({ cluster, reports }: Knowledge, member: NamedMember, heard: ReadonlySet<number> | null) {
  const { memberSlot, nodeId } = member;
  const report = reports.get(memberSlot);
  const subject = nodeSubject({ ...member, hostId: null }, cluster);
  const isUnheard = heard !== null && !heard.has(memberSlot);
  const text = ['The leader does not hear it.', 'The leader did not hear it.'] as const;
  const troubles = [
    ...nodeTroubles(subject, {
      absence: isUnheard && report === undefined ? { condition: 'nodeSilent', text } : null,
      alarms: report?.alarms ?? [],
      writePendingMs: report?.writePendingMs ?? 0,
      isCutOff: isUnheard || (heard !== null && report?.believedLeader === 0),
      store: report?.store,
    }),
    ...hostTroubles({ ...subject, name: `The host of ${subject.name}` }, report?.host ?? []),
  ];
  return troubles.map((trouble): Finding => ({ ...trouble, nodeIds: [nodeId], where: placeOf(member) }));
}

/** What is the same wherever it is seen. */
function sharedFindings({ cluster, reports, atUnixMs }: Knowledge): Finding[] {
  const all = [...reports.values()];
  const endUnixMs = Math.min(...all.map((one) => one.certificatesExpireAtUnixMs ?? Infinity));
  const troubles = [
    ...certificateTroubles(clusterSubject(cluster), { endUnixMs, atUnixMs }),
    ...backupTroubles(clusterSubject(cluster), backupTroubleIn(all.flatMap(({ backups }) => backups ?? []))),
  ];
  return troubles.map((trouble) => ({ ...trouble, nodeIds: [], where: '' }));
}

function placeOf({ name, address }: NamedMember): string {
  return `${name} (${address})`;
}
