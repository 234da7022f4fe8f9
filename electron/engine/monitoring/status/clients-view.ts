/** The judgement of client-service.ts for a cluster's status, with words and remedies. */
import {
  clientServiceStates,
  type ClientServiceView,
} from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import { faultDescriptionOf } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { probedPathsOf } from '../../../../cluster-node/shared/judgement/client-service.ts';
import {
  clientServiceHeadline,
  describeClientFinding,
  runbookForClientFinding,
} from '../../../../cluster-node/shared/judgement/client-words.ts';
import { servingNodes } from '../../../../cluster-node/shared/judgement/judge.ts';
import { isVotingNode } from '../../../../cluster-node/shared/judgement/quorum.ts';
import { isDueToDisks } from '../../../../cluster-node/shared/judgement/stalls.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { type ClusterStatus, memberNameLookup, isClosedToClients } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';
import { possiblyActiveFaults } from './observed-cluster.ts';
import { healthVerdictOf } from './verdict.ts';

export function clientsViewOf(status: ClusterStatus): ClientServiceView {
  const { situation } = healthVerdictOf(status);
  const { clients: service, consolePaths = [] } = situation;
  return {
    ...service,
    headline: clientServiceHeadline(service),
    reasons: service.findings.map((finding) => describeClientFinding(finding, memberNameLookup(status))),
    paths: probedPathsOf(servingNodes(situation, situation.quorum), consolePaths),
  };
}

/**
 * The client state for the history, as an index into `clientServiceStates`. null: unknown. Without a quorum, it is `stopped`.
 * Each membership change starts a new ballot, and samples from before and after it disagree on the leader. So if a
 * quorum is connected, a missing leader counts only if it was also missing a second earlier.
 */
export function clientStateMetric(status: ClusterStatus, wasJustLed = false): number | null {
  if (isClosedToClients(status)) return null;
  const { quorum, clients, nodes, voters } = healthVerdictOf(status).situation;
  const connected = nodes.filter(
    (node) => voters.includes(node.memberSlot) && isVotingNode(node) && node.report?.reachesQuorum,
  );
  const isLed = quorum.hasQuorum || (wasJustLed && connected.length >= quorum.size);
  return quorum.hasQuorum === null ? null : clientServiceStates.indexOf(isLed ? clients.state : 'stopped');
}

export function hasClientFault({ nodeId }: MemberStatus, { faults }: ClusterStatus): boolean {
  return possiblyActiveFaults(faults).some(
    ({ kind, nodes }) =>
      kind !== 'command' &&
      faultDescriptionOf(kind).on === 'clients' &&
      nodes.some((node) => node.nodeId === nodeId && node.state === 'active'),
  );
}

/** Whether the probes fail only at nodes with an injected fault that affects clients. */
export function isInjectedFailure(
  { kind, seenBy, memberSlots }: ClientServiceView['findings'][number],
  status: ClusterStatus,
): boolean {
  const members = status.members.filter(({ memberSlot }) => memberSlots.includes(memberSlot));
  return seenBy.length > 0 && kind !== 'expired' && members.every((member) => hasClientFault(member, status));
}

export function remediesForClients({ findings }: ClientServiceView, status: ClusterStatus): Remedy[] {
  const cluster = status.cluster.name;
  const { situation } = healthVerdictOf(status);
  const runbooks = [...new Set(findings.map(runbookForClientFinding))].map(
    (runbook): Remedy => ({ kind: 'readRunbook', runbook }),
  );
  const mayBeMeant = findings.some(
    (one) =>
      one.seenBy.length > 0 &&
      one.kind !== 'expired' &&
      !isInjectedFailure(one, status) &&
      !isDueToDisks(one, situation),
  );
  return mayBeMeant ? [...runbooks, { kind: 'unwatchPorts', cluster }] : runbooks;
}
