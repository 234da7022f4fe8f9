/** The judgement of client-service.ts for a cluster's status, with words and remedies. */
import { stops } from '../../../cluster-node/contract/alarms.ts';
import { type ClientsView, clientStates } from '../../../cluster-node/contract/client-service.ts';
import { describeFault } from '../../../cluster-node/contract/fault-kinds.ts';
import type { Remedy } from '../../contract/remedies.ts';
import {
  clientServiceOf,
  earlierReport,
  pathsOf,
  type ServingNode,
} from '../../../cluster-node/judgement/client-service.ts';
import { clientHeadline, clientReason, runbookFor } from '../../../cluster-node/judgement/client-words.ts';
import { type ClusterStatus, hasQuorum, type MemberStatus, namesIn } from './cluster-status.ts';
import { holdingFaults } from './observed-cluster.ts';

export function clientsOf(status: ClusterStatus): ClientsView {
  const nodes = servingNodes(status);
  const { consoleProbes = [] } = status;
  const service = clientServiceOf(nodes, consoleProbes);
  return {
    ...service,
    headline: clientHeadline(service),
    reasons: service.findings.map((finding) => clientReason(finding, namesIn(status))),
    paths: pathsOf(nodes, consoleProbes),
  };
}

/** For the history: a position in `clientStates`. Without a quorum, clients are not served either. null: unknown. */
export function clientsFigure(status: ClusterStatus): number | null {
  const isQuorate = hasQuorum(status);
  return isQuorate === null ? null : clientStates.indexOf(isQuorate ? clientsOf(status).state : 'stopped');
}

export function hasClientFault({ nodeId }: MemberStatus, { faults }: ClusterStatus): boolean {
  return holdingFaults(faults).some(
    ({ kind, nodes }) =>
      kind !== 'command' &&
      describeFault(kind).on === 'clients' &&
      nodes.some((node) => node.nodeId === nodeId && node.state === 'active'),
  );
}

/** Whether probes fail only at nodes that hold a fault of clients. */
export function isInjected(
  { kind, seenBy, memberSlots }: ClientsView['findings'][number],
  status: ClusterStatus,
): boolean {
  const members = status.members.filter(({ memberSlot }) => memberSlots.includes(memberSlot));
  return seenBy.length > 0 && kind !== 'expired' && members.every((member) => hasClientFault(member, status));
}

export function remediesForClients({ findings }: ClientsView, status: ClusterStatus): Remedy[] {
  const cluster = status.cluster.name;
  const runbooks = [...new Set(findings.map(runbookFor))].map((runbook): Remedy => ({ kind: 'readRunbook', runbook }));
  const mayBeMeant = findings.some(
    (one) => one.seenBy.length > 0 && one.kind !== 'expired' && !isInjected(one, status),
  );
  return mayBeMeant ? [...runbooks, { kind: 'unwatchPorts', cluster }] : runbooks;
}

function servingNodes({ members, leader, vouchedFor }: ClusterStatus): ServingNode[] {
  if (leader === null) return [];
  // An activated alarm is in the log, so it holds at the nodes that do not report, too.
  const isAlarmed = members.some(({ sample }) => sample?.activeAlarms.some(({ kind }) => kind === 'activated'));
  const unseen = isAlarmed ? earlierReport(true, null) : null;
  return members
    .filter(
      ({ standing, sample, memberSlot }) =>
        standing === 'voter' && (sample?.believedLeader || vouchedFor.includes(memberSlot)),
    )
    .map((member) => ({ memberSlot: member.memberSlot, report: reportOf(member) ?? unseen }));
}

function reportOf({ sample, observation }: MemberStatus): ServingNode['report'] {
  if (sample === null) return null;
  return sample.serving ?? earlierReport(stops(sample.activeAlarms, 'puts'), observation?.writesPerSecond ?? null);
}
