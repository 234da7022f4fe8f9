/** The rows of the table of conditions for connections that fail although both ends are running. */
import { CONSOLE_MEMBER_SLOT } from '../contract/clients/client-service.ts';
import {
  describeIncomingLinkError,
  LINK_PROBLEM_REPEAT_MS,
  type LinkProblem,
  type PeerRefusalReason,
  isPathProblem,
} from '../contract/cluster/link-problems.ts';
import { LONG_EVENT_LOOP_PAUSE_MS } from '../contract/common/conditions.ts';
import { formatDuration } from '../contract/common/wording.ts';
import type { AdviceTargets } from './causes/description.ts';
import { nodesCommonToBadLinks, LINK_CORRUPTION_THRESHOLDS } from './causes/diagnosis.ts';
import { isWithinReach } from './causes/fault-reach.ts';
import { networkPathCauses } from './causes/network-causes.ts';
import {
  type ClusterSituation,
  type ConditionOccurrence,
  type HealthCondition,
  clusterHealthRule,
  nodeHealthRule,
  tenselessOccurrence,
} from './condition.ts';
import { causeOfShortage } from './detectors/shortage.ts';
import { mayWorkByAbsenceReason, type NodeEvidence } from './evidence.ts';
import { nodesCausingRefusals } from './peer-refusals.ts';

const refused = { health: 'warn', cause: 'peerRefused', ifPlanned: 'expected', alertAfterUnits: 1 } as const;
const ofPath = {
  health: 'warn',
  alertAfterUnits: 3,
  explains: ['dropped', 'closed', 'unanswered', 'timedOut', 'stalled', 'handshake'],
} as const;

export const peerRefusalConditions = {
  clockBehind: {
    ...refused,
    rule: atFaultFor({ clock: "According to that clock, the cluster's certificates are not valid yet." }),
    says: ['has a clock that is behind', 'had a clock that was behind'],
  },
  certificateRefused: {
    ...refused,
    rule: atFaultFor({
      expired: 'Peer connections are refused, because a certificate has expired or the clock is ahead.',
      certificate: 'Peer connections are refused, because a certificate is not trusted or the clock is wrong.',
    }),
    says: ['has a certificate problem', 'had a certificate problem'],
  },
  peerRefused: {
    ...refused,
    rule: atFaultFor({
      data: 'Data has been lost, or the release is too old.',
      identity: 'Another node or cluster responds at the peer address.',
      unknown: 'The peers respond, but reject the connection.',
    }),
    says: ['is refused by other nodes', 'was refused by other nodes'],
  },
} as const satisfies Record<string, HealthCondition>;

/** These conditions belong to the cluster, not to a node, so that nodes that see different links send the same alert. */
export const networkPathConditions = {
  packetsCorrupted: {
    ...ofPath,
    rule: onPathsWith('corrupted', 'TLS detects and rejects corrupted packets'),
    cause: 'packetsCorrupted',
    says: ['has links that corrupt packets', 'had links that corrupted packets'],
  },
  largePacketsLost: {
    ...ofPath,
    rule: onPathsWith('largePackets', 'Only small packets get through'),
    cause: 'largePacketsLost',
    says: ['has links that lose large packets', 'had links that lost large packets'],
  },
  packetsLost: {
    ...ofPath,
    rule: clusterHealthRule(onLossyLinks),
    cause: 'linkLossy',
    says: ['has links that lose packets', 'had links that lost packets'],
  },
  linksSlow: {
    ...ofPath,
    rule: clusterHealthRule(onSlowLinks),
    cause: 'linkSlow',
    says: ['has slow links', 'had slow links'],
  },
} as const satisfies Record<string, HealthCondition>;

/** For symptoms that any fault of the network can have. */
export const networkSymptomDefaults = {
  advice: ({ hosts }: AdviceTargets) =>
    `Check the network between ${hosts} and the other hosts, then the CPU and memory of ${hosts}.`,
  remedies: ['showHost'],
  symptomOf: networkPathCauses,
} as const;

export const clientPortConditions = {
  linePoor: {
    rule: nodeHealthRule(
      ({ memberSlot }, { poorlyConnected }) =>
        poorlyConnected.includes(memberSlot) &&
        tenselessOccurrence('Its connections time out at ports that other hosts reach.'),
    ),
    health: 'warn',
    says: ['has a network that is saturated or drops packets', 'had a network that was saturated or dropped packets'],
    ...networkSymptomDefaults,
    remedies: ['showHost', 'unwatchPorts'],
    explains: ['dropped', 'unanswered', 'timedOut', 'stalled', 'handshake'],
  },
  portBlocked: {
    ...networkSymptomDefaults,
    rule: nodeHealthRule(({ memberSlot, report }, { clients, poorlyConnected }) => {
      if (poorlyConnected.includes(memberSlot)) return null;
      const ofClients = clients.findings.find(
        ({ kind, memberSlots }) => (kind === 'dropped' || kind === 'rejected') && memberSlots.includes(memberSlot),
      );
      const how = ofClients?.kind === 'dropped' ? 'is blocked, and connections time out' : 'refuses connections';
      // A probe also fails if the whole path between the two hosts is bad.
      const isPathUp = ofClients?.seenBy.some((slot) =>
        [CONSOLE_MEMBER_SLOT, memberSlot, ...(report?.hears ?? [slot])].includes(slot),
      );
      return (
        ofClients && {
          ...tenselessOccurrence(`The client port ${how}.`),
          ofClients,
          sign: isPathUp ? {} : { name: undefined },
        }
      );
    }),
    health: 'warn',
    cause: 'clientPortBlocked',
    says: ['has a closed client port', 'had a closed client port'],
    explains: ['dropped', 'rejected'],
  },
} as const satisfies Record<string, HealthCondition>;

/** Why another node cannot connect to this one, or else why this one cannot connect to a node that may be running. */
export function lastLinkErrorOf(node: NodeEvidence, { nodes }: ClusterSituation): string | undefined {
  const errorOf = (from: NodeEvidence, to: NodeEvidence) =>
    from.report?.linkErrors?.find(({ memberSlot }) => memberSlot === to.memberSlot)?.lastError;
  const caller = nodes.find((peer) => errorOf(peer, node));
  if (caller) return describeIncomingLinkError(caller.name, errorOf(caller, node) ?? '');
  const called = nodes.find((peer) => mayWork(peer) && errorOf(node, peer));
  return called && `it cannot connect to ${called.name}: ${errorOf(node, called)}`;
}

const mayWork = ({ absence }: NodeEvidence) => absence === null || mayWorkByAbsenceReason[absence];
const isPausing = ({ pauseMs = 0 }: NodeEvidence) => pauseMs >= LONG_EVENT_LOOP_PAUSE_MS;
const isUnhindered = (node: NodeEvidence) => mayWork(node) && !node.shortage && !isPausing(node);

/**
 * Why a node has lost contact. A link is cut only if both ends are running, both have long heard nothing, and neither
 * has found another reason.
 */
export function causeSignOfLostContact(node: NodeEvidence, { nodes }: ClusterSituation): ConditionOccurrence['sign'] {
  const starved = node.shortage && { name: causeOfShortage[node.shortage] };
  // A node that was already cut off may freeze too.
  if (node.report?.wasFrozen && !node.report.longSilent?.length) return starved ?? { name: 'paused' };
  if (isPausing(node)) return starved;
  const running = nodes.filter(({ report }) => report?.pathFlaws?.some(({ flaw }) => isPathProblem(flaw)) === false);
  const links = running.flatMap((receiver) =>
    running
      .filter(({ memberSlot }) => receiver.report?.longSilent?.includes(memberSlot))
      .map((sender) => ({ ends: [sender, receiver], weight: 1 })),
  );
  const own = links.filter(({ ends }) => ends.includes(node));
  // Heavy loss can silence one direction while a few messages pass in the other. Only a flight record shows that.
  const isMutual = own.every(({ ends: [from, to] }) => own.some(({ ends }) => ends[0] === to && ends[1] === from));
  if (own.length > 0 && isMutual) return { name: 'linkCut', nodes: nodesCommonToBadLinks(links).nodes };
  // A host that is merely busy does not cut a node off.
  return node.isHostBusy && node.shortage === 'cpu' ? undefined : starved;
}

function onLossyLinks(now: ClusterSituation): ConditionOccurrence | null {
  const links = now.nodes.flatMap((receiver) =>
    (receiver.report?.lossyLinks ?? []).flatMap(({ memberSlot, isProven }) => {
      const sender = now.nodes.find((one) => one.memberSlot === memberSlot);
      return sender ? { ends: [sender, receiver], weight: 1, isProven } : [];
    }),
  );
  // A busy host sends its heartbeats late, and makes its peers retransmit.
  const telling = links.filter(({ ends }) => ends.every((end) => isUnhindered(end) && !end.isHostBusy));
  // Corrupted packets and a wrong MTU also delay heartbeats, and say more about the fault.
  const isExplained = () =>
    [networkPathConditions.packetsCorrupted, networkPathConditions.largePacketsLost].some(
      ({ rule }) => rule(now).length > 0,
    );
  if (!telling.some(({ isProven }) => isProven) || isExplained()) return null;
  return onLinks(telling, 'Packets keep getting lost', now);
}

function onSlowLinks(now: ClusterSituation): ConditionOccurrence | null {
  const links = now.nodes.flatMap((node) =>
    (node.report?.slowLinks ?? []).flatMap(({ memberSlot, roundTripMs }) => {
      const peer = now.nodes.find((one) => one.memberSlot === memberSlot);
      // Each end subtracts only its own pauses, so the link is slow only if the other end does not disagree.
      const agrees =
        peer?.report === null || peer?.report?.slowLinks?.some((one) => one.memberSlot === node.memberSlot);
      return peer && agrees && [node, peer].every(isUnhindered) ? { ends: [node, peer], weight: 1, roundTripMs } : [];
    }),
  );
  // Retransmissions also lengthen round trips.
  const others = [networkPathConditions.packetsCorrupted, networkPathConditions.packetsLost];
  if (links.length === 0 || others.some(({ rule }) => rule(now).length > 0)) return null;
  const slowestMs = Number(Math.max(...links.map(({ roundTripMs }) => roundTripMs)).toPrecision(1));
  return onLinks(links, `Round trips take about ${formatDuration(slowestMs)}`, now);
}

function onLinks(
  links: readonly { ends: readonly NodeEvidence[]; weight: number }[],
  text: string,
  { nodes, faults = [] }: ClusterSituation,
): ConditionOccurrence | null {
  // A node cannot tell an injected fault from a real one.
  const isInjected = ({ nodeId }: NodeEvidence) => faults.some((fault) => isWithinReach(fault, 'linkLossy', [nodeId]));
  if (links.every(({ ends }) => ends.some(isInjected))) return null;
  // A node that knows only its own links would always blame itself.
  if (nodes.filter(({ report }) => report).length < 2) return tenselessOccurrence(`${text}.`);
  const place = nodesCommonToBadLinks(links);
  return { ...tenselessOccurrence(`${text} on ${place.words}.`), sign: { nodes: place.nodes } };
}

function onPathsWith(wanted: LinkProblem, text: string): HealthCondition['rule'] {
  return clusterHealthRule((now) => {
    const { nodes } = now;
    const links = nodes.flatMap((node) =>
      (node.report?.pathFlaws ?? []).flatMap(({ memberSlot, flaw, agoMs }) => {
        const peer = nodes.find((one) => one.memberSlot === memberSlot);
        if (flaw !== wanted || !peer || !mayWork(peer)) return [];
        const isSilent =
          !node.report?.hears.includes(memberSlot) || peer.report?.hears.includes(node.memberSlot) === false;
        return { ends: [node, peer], weight: 1, agoMs, isSilent };
      }),
    );
    const isCurrent = ({ agoMs, isSilent }: (typeof links)[number]) =>
      isSilent
        ? agoMs <= 2 * LINK_PROBLEM_REPEAT_MS
        : wanted === 'corrupted' && agoMs <= LINK_CORRUPTION_THRESHOLDS.maxGapMs;
    // Require several findings, because random loss also stalls a handshake now and then. Such a link recovers.
    const isChance =
      (wanted === 'corrupted' ? links : links.filter(isCurrent)).length < LINK_CORRUPTION_THRESHOLDS.minFindings;
    return isChance || !links.some(isCurrent) ? null : onLinks(links, text, now);
  });
}

function atFaultFor(texts: Partial<Record<PeerRefusalReason, string>>): HealthCondition['rule'] {
  return nodeHealthRule((node, now) => {
    const { memberSlot, absence } = node;
    const { refusedLinks, quorum, voters, certificatesExpireAtUnixMs, atUnixMs } = now;
    if (refusedLinks.length === 0 || (absence !== null && !mayWorkByAbsenceReason[absence])) return null;
    if (!voters.includes(memberSlot) || [...quorum.working, ...quorum.vouchedFor].includes(memberSlot)) return null;
    const reason = nodesCausingRefusals(refusedLinks).get(memberSlot);
    // Certificates that have really expired have a row of their own.
    if (reason === 'expired' && (certificatesExpireAtUnixMs ?? Infinity) <= atUnixMs) return null;
    const text = reason && texts[reason];
    return (
      text !== undefined && {
        ...tenselessOccurrence(text),
        lastError: lastLinkErrorOf(node, now),
        sign: { details: { refusal: reason } },
      }
    );
  });
}
