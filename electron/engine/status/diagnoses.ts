/** What is wrong with a cluster, where, and what to do. Nodes with the same trouble share one diagnosis. Pure. */
import { faultName } from '../../../cluster-node/contract/fault.ts';
import { formatDuration, listed } from '../../../cluster-node/contract/wording.ts';
import { type Diagnosis, diagnosisKinds } from '../../contract/diagnoses.ts';
import type { Remedy } from '../../contract/remedies.ts';
import type { Runbook } from '../../contract/runbooks.ts';
import { type Advice, advice, joined, remediesOf, textOf } from './advice.ts';
import { runbookFor } from '../../../cluster-node/judgement/client-words.ts';
import { clientsOf, hasClientFault, isInjected } from './clients-view.ts';
import { certificatesOf, sentenceOf } from './cluster-health.ts';
import type { ClusterStatus, MemberStatus } from './cluster-status.ts';
import { findingsOf, type NodeFinding, type NodeKind } from './node-findings.ts';
import { holdingFaults } from './observed-cluster.ts';

/** The nodes that have a trouble. `nodes`, `hosts` and `ports` are lists in words. */
interface Where {
  readonly cluster: string;
  readonly nodes: string;
  readonly hosts: string;
  readonly ports: string;
  /** One remedy for each node. */
  readonly each: (kind: Remedy['kind']) => Remedy[];
}

const runbook = (name: Runbook): Remedy => ({ kind: 'readRunbook', runbook: name });
const start = ({ nodes, each }: Where) => advice(`Start ${nodes}.`, ...each('startNode'));
const seeLog = ({ nodes, each }: Where) => advice(`See the log of ${nodes}.`, ...each('showLog'));
const heal = ({ cluster }: Pick<Where, 'cluster'>) =>
  advice('Heal it, or wait until it ends by itself.', { kind: 'healFaults', cluster });

const ofKind: Readonly<Record<NodeKind, readonly [Diagnosis['level'], (where: Where) => Advice]>> = {
  frozen: ['bad', ({ nodes, each }) => advice(`Restart ${nodes}.`, ...each('restartNode'))],
  failed: ['bad', start],
  stopped: ['warn', start],
  notReporting: [
    'bad',
    ({ hosts, each }) =>
      advice(`Check power, network and SSH of ${hosts}.`, ...each('showHost'), runbook('disk-or-host-dead')),
  ],
  diskFull: [
    'bad',
    ({ hosts, each }) =>
      advice(
        `Free some space on ${hosts}, or move the data to a larger disk.`,
        ...each('showHost'),
        ...each('moveNode'),
        runbook('disk-full'),
      ),
  ],
  diskHangs: [
    'bad',
    ({ hosts, each }) =>
      advice(
        `Check the disk of ${hosts}. If it is dead, replace the node.`,
        ...each('showHost'),
        ...each('replaceNode'),
        runbook('disk-or-host-dead'),
      ),
  ],
  cutOff: [
    'bad',
    ({ hosts, each }) =>
      advice(`Check the network and the firewalls between ${hosts} and the other hosts.`, ...each('showHost')),
  ],
  quotaReached: ['bad', seeLog],
  alarmActivated: ['bad', seeLog],
  portBlocked: [
    'bad',
    ({ cluster, hosts, ports, each }) =>
      advice(
        `Open port ${ports} in the firewall of ${hosts}.`,
        ...each('showHost'),
        { kind: 'unwatchPorts', cluster },
        runbook('clients-not-served'),
      ),
  ],
  injectedFault: ['warn', heal],
  alarm: ['warn', seeLog],
  diskSlow: [
    'warn',
    ({ hosts, each }) =>
      advice(
        `Find what slows the disk of ${hosts}, or move the data to a faster one.`,
        ...each('showHost'),
        ...each('moveNode'),
      ),
  ],
};

export function diagnosesOf(status: ClusterStatus): Diagnosis[] {
  const { lifecycle } = status.cluster;
  if (status.isNew || lifecycle === 'provisioning' || lifecycle === 'destroying') return [];
  const { blocked, others } = ofClients(status);
  const findings = [...status.members.flatMap((member) => findingsOf(member, status)), ...blocked];
  const ofNodes = [...Map.groupBy(findings, ({ kind, reason }) => `${kind} ${reason.many}`).values()].map((group) =>
    together(group, status),
  );
  const faults = ofNodes.some(({ kind }) => kind === 'injectedFault') ? [] : ofFaults(status);
  return [...ofCertificates(status), ...ofNodes, ...others, ...ofFailedUndos(status), ...faults].sort(
    (a, b) => diagnosisKinds.indexOf(a.kind) - diagnosisKinds.indexOf(b.kind),
  );
}

function together(group: readonly NodeFinding[], status: ClusterStatus): Diagnosis {
  const [{ kind, reason }] = group as [NodeFinding];
  const members = [...new Set(group.map(({ member }) => member))];
  const where = whereOf(members, status);
  const [level, usual] = ofKind[kind];
  const own = [...new Map(group.flatMap((one) => (one.advice ? [[textOf(one.advice), one.advice]] : []))).values()];
  const isAll = members.length > 1 && members.length === status.members.length;
  const subject = isAll ? `All ${members.length} nodes` : `${where.nodes} on ${where.hosts}`;
  const figure = kind === 'diskSlow' ? `: the median sync takes ${formatDuration(slowestSyncMs(members))}` : '';
  const cause = sentenceOf(`${subject} ${members.length === 1 ? reason.one : reason.many}${figure}`);
  return diagnosis({ kind, level, cause }, members, own.length > 0 ? joined(own) : usual(where));
}

function slowestSyncMs(members: readonly MemberStatus[]): number {
  return Number(Math.max(...members.map(({ observation }) => observation?.slowSyncMs ?? 0)).toPrecision(2));
}

function whereOf(members: readonly MemberStatus[], { cluster: { name: cluster }, hosts }: ClusterStatus): Where {
  const hostOf = ({ hostId }: MemberStatus) => hosts.get(hostId)?.name ?? hostId;
  const all = (part: (member: MemberStatus) => string) => listed([...new Set(members.map(part))]);
  return {
    cluster,
    nodes: all(({ name }) => name),
    hosts: all(hostOf),
    ports: all(({ clientPort }) => String(clientPort)),
    each: (kind) => members.map((member) => ({ kind, cluster, node: member.name, host: hostOf(member) })),
  };
}

function diagnosis(
  said: Pick<Diagnosis, 'kind' | 'level' | 'cause'>,
  members: readonly MemberStatus[],
  next: Advice,
): Diagnosis {
  return { ...said, nodeIds: members.map(({ nodeId }) => nodeId), nextStep: textOf(next), ...remediesOf([next]) };
}

function ofCertificates(status: ClusterStatus): Diagnosis[] {
  const { members, nowUnixMs, certificatesExpireAtUnixMs: endUnixMs } = status;
  const [warning] = certificatesOf(status);
  if (warning === undefined || endUnixMs === null) return [];
  const next = advice('Replace the certificates.', ...(remediesOf([warning]).remedies ?? []));
  if (endUnixMs >= nowUnixMs)
    return [diagnosis({ kind: 'certificatesExpiring', level: 'warn', cause: textOf(warning) }, [], next)];
  const expired = members.filter(
    ({ sample }) => sample?.certificates && sample.certificates.expireAtUnixMs < nowUnixMs,
  );
  const owners = expired.length === 0 ? 'on this computer' : `of ${whereOf(expired, status).nodes}`;
  const cause = `The certificates ${owners} expired on ${new Date(endUnixMs).toISOString().slice(0, 10)}: new connections fail.`;
  return [
    diagnosis(
      { kind: 'certificatesExpired', level: 'bad', cause },
      expired,
      joined([next, advice('No data is lost.', runbook('certificates-expired'))]),
    ),
  ];
}

const portReasons = {
  injected: {
    one: 'is cut off from clients by an injected fault',
    many: 'are cut off from clients by an injected fault',
  },
  dropped: {
    one: 'cannot be reached by clients: its client port is blocked, and connections time out',
    many: 'cannot be reached by clients: their client ports are blocked, and connections time out',
  },
  rejected: {
    one: 'cannot be reached by clients: connections to its client port are refused',
    many: 'cannot be reached by clients: connections to their client ports are refused',
  },
};

/** Without the findings that alarms, disks and the dates of the certificates explain. */
function ofClients(status: ClusterStatus): { blocked: NodeFinding[]; others: Diagnosis[] } {
  const { findings, reasons, state } = clientsOf(status);
  const hasExpired = (status.certificatesExpireAtUnixMs ?? Number.POSITIVE_INFINITY) < status.nowUnixMs;
  const blocked: NodeFinding[] = [];
  const others: Diagnosis[] = [];
  for (const [at, finding] of findings.entries()) {
    const { kind, memberSlots } = finding;
    const members = status.members.filter(({ memberSlot }) => memberSlots.includes(memberSlot));
    if (kind === 'dropped' || kind === 'rejected')
      blocked.push(
        ...members.map(
          (member): NodeFinding =>
            hasClientFault(member, status)
              ? { kind: 'injectedFault', member, reason: portReasons.injected }
              : { kind: 'portBlocked', member, reason: portReasons[kind] },
        ),
      );
    else if (kind !== 'putsRefused' && !(hasExpired && (kind === 'expired' || kind === 'handshake'))) {
      const next = isInjected(finding, status)
        ? advice('Heal the injected fault, or wait until it ends by itself.', {
            kind: 'healFaults',
            cluster: status.cluster.name,
          })
        : advice(
            'Find the clients that fail, and their errors.',
            { kind: 'showClients', cluster: status.cluster.name },
            runbook(runbookFor(finding)),
          );
      others.push(
        diagnosis(
          { kind: 'clientsFail', level: state === 'stopped' ? 'bad' : 'warn', cause: reasons[at] ?? '' },
          [],
          next,
        ),
      );
    }
  }
  return { blocked, others };
}

/** Waiting does not end these. */
function ofFailedUndos({ faults, cluster }: ClusterStatus): Diagnosis[] {
  return holdingFaults(faults).flatMap(({ title, command }) => {
    if (!command?.failure) return [];
    const cause = `${title} may still be in effect. ${command.failure.message}`;
    const next = advice(command.failure.nextStep, { kind: 'healFaults', cluster: cluster.name });
    return diagnosis({ kind: 'injectedFault', level: 'warn', cause }, [], next);
  });
}

/** For faults that keep no node from working. */
function ofFaults({ faults, cluster }: ClusterStatus): Diagnosis[] {
  const names = [
    ...new Set(
      holdingFaults(faults)
        .filter(({ command }) => !command?.failure)
        .map(({ kind }) => faultName(kind)),
    ),
  ];
  if (names.length === 0) return [];
  const cause = `An injected fault is active: ${listed(names)}.`;
  return [diagnosis({ kind: 'injectedFault', level: 'warn', cause }, [], heal({ cluster: cluster.name }))];
}
