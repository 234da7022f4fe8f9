/** A node ran and its peers heard it, but they or this console could not connect to its client port as they had before. */
import { isProbeFailure, type ProbePathState } from '../../../../../cluster-node/shared/contract/clients/probes.ts';
import { LONG_SYNC_MS } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { requestRefusalDescriptions } from '../../../../../cluster-node/shared/judgement/causes/refusals.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import {
  episodesOf,
  itemsDuring,
  periodEndingAt,
  periodMs,
  periodsOverlap,
  toPeriod,
  widenPeriod,
} from '../../../../shared/periods.ts';
import { type CauseRule, chartEvidence, type DetectedCause, journalEvidence } from '../cause.ts';
import { risingEpisodes } from '../experience.ts';
import { type IndexedIncidentFacts, type NodeIncidentFacts, wasNodeDown } from '../facts.ts';
import {
  cannotConnectHarm,
  type ClientPortProbePeriod,
  clientPortProbesOf,
  extendToFirstProbeFailure,
} from '../refusals.ts';
import { membersDuring } from '../tenure.ts';
import { nodeNamesOf } from '../words.ts';

/** A probe's result is this old at most. */
const STALE_MS = 4000;

const failures: Readonly<Partial<Record<ProbePathState, string>>> = {
  dropped: 'got no reply, which suggests a firewall',
  rejected: 'were rejected, which suggests a firewall',
  unresolved: 'failed, because the host name did not resolve',
  closed: 'were closed immediately',
  unanswered: 'were established, but no request arrived',
  untrusted: 'received a certificate from another CA or for another address',
};

function detailsOf({ faults }: IndexedIncidentFacts, period: Period, probe: ProbePathState): DetectedCause['details'] {
  const fault = faults.find(({ fromUnixMs }) => Math.abs(fromUnixMs - period.fromUnixMs) <= STALE_MS)?.title;
  return { probe, fault, demand: probe === 'closed' ? requestRefusalDescriptions.overLimit?.demand : undefined };
}

export const clientPortBlockedRule: CauseRule = {
  explainsNothing: true,
  needsFineSamples: true,
  find: (facts) => {
    const blocked = facts.nodes.flatMap((node) => blockages(facts, node));
    const byPeers = blocked.map((one) => {
      const isAll = membersDuring(facts, one).every((node) =>
        blocked.some((other) => other.nodes[0] === node && periodsOverlap(other, one)),
      );
      return { ...one, harm: cannotConnectHarm(isAll) };
    });
    return [...byPeers, ...seenOnlyByConsole(facts)];
  },
  sign: (facts) => {
    const failing = facts.nodes.filter((node) =>
      clientPortProbesOf(facts, node).some(
        (probe) =>
          failures[probe.state] &&
          periodsOverlap(probe, facts) &&
          !wasNodeDown(node, periodEndingAt(probe.toUnixMs, STALE_MS)),
      ),
    );
    return failing.length > 0 ? `probes of ${nodeNamesOf(failing)} failed` : null;
  },
  against: (facts) =>
    !facts.brokenPaths?.some(({ state }) => failures[state]) &&
    facts.nodes.every((node) =>
      clientPortProbesOf(facts, node).some(
        (one) => one.state === 'ok' && one.by !== node && periodsOverlap(one, facts),
      ),
    )
      ? 'No probe between the nodes found a client port blocked. The paths from other networks are not monitored.'
      : null,
};

function blockages(facts: IndexedIncidentFacts, node: NodeIncidentFacts): DetectedCause[] {
  const probes = clientPortProbesOf(facts, node);
  const broken = probes.filter((probe) => failures[probe.state] && hadNoOtherReason(facts, node, probe));
  const open = episodesOf(
    probes.filter(({ state }) => state === 'ok'),
    0,
  );
  return episodesOf(broken).map((episode) => {
    const first = episode.parts[0]?.state ?? 'ok';
    const how = failures[first];
    const probers = [...new Set(episode.parts.map(({ by }) => by))];
    // If another node got through all the time, the fault may be at the prober's end.
    const isShut = episode.parts.some((part) => itemsDuring(open, part).length === 0);
    const period = extendToFirstProbeFailure(episode);
    const text = 'was cut off from new clients';
    return {
      ...period,
      nodes: isShut ? [node] : [],
      strength: { isRejected: episode.parts.every(({ state }) => state !== 'dropped' && state !== 'unanswered') },
      ...(isShut
        ? { text, subject: { name: `${node.name} on ${node.hostName}`, plural: 'were cut off from new clients' } }
        : { text: `${nodeNamesOf(probers)} could not reach ${node.name} as a client, although others could` }),
      remark: `connections to the client port ${how}`,
      evidence: probers.map((by) =>
        journalEvidence(period, by, `Probes from ${by.name} to ${node.name} ${how}. They had worked before.`),
      ),
      details: detailsOf(facts, period, first),
      adviceFor: [node],
    };
  });
}

/** No host is to blame: the peers get through, so the fault is on the path from the console's network. */
function seenOnlyByConsole(facts: IndexedIncidentFacts): DetectedCause[] {
  const broken = (facts.brokenPaths ?? []).flatMap((path) => {
    const node = facts.nodes.find(({ memberSlot }) => memberSlot === path.memberSlot);
    if (node === undefined || !failures[path.state] || !hadNoOtherReason(facts, node, { ...path, by: node })) return [];
    const near = widenPeriod(path, STALE_MS);
    const isSeenByPeers = clientPortProbesOf(facts, node).some(
      (probe) => isProbeFailure(probe.state) && periodsOverlap(probe, near),
    );
    return isSeenByPeers ? [] : { ...extendToFirstProbeFailure(toPeriod(path)), state: path.state, node };
  });
  return episodesOf(broken).map(({ parts, ...period }) => {
    const first = parts[0]?.state ?? 'ok';
    const how = failures[first];
    // Packet loss also drops a few probes, but then the loss lasts much longer than the probe failures.
    const isLossy =
      (first === 'dropped' || first === 'unanswered') &&
      risingEpisodes(facts, ({ tcpOutOfOrder }) => tcpOutOfOrder).some(
        (loss) => periodsOverlap(loss, period) && periodMs(loss) > 2 * periodMs(period) + STALE_MS,
      );
    const names = nodeNamesOf(parts.map(({ node }) => node));
    const proof = `Probes from this console to ${names} ${how}. They had worked before, and no node's probes failed.`;
    return {
      ...period,
      nodes: [],
      text: `this console could not reach ${names} as a client`,
      remark: `connections to the client port ${how}`,
      harm: cannotConnectHarm(false),
      evidence: [chartEvidence(period, [`${facts.clusterId}/clientService`], proof)],
      details: detailsOf(facts, period, first),
      adviceFor: parts.map(({ node }) => node),
      symptomOf: ['linkCut', 'linkSlow', 'paused', ...(isLossy ? (['clientNetwork'] as const) : [])],
    };
  });
}

/** Rules out other reasons for a failed probe, such as a node that was down or a bad link between the two hosts. */
function hadNoOtherReason(
  { electionTimeoutMs }: IndexedIncidentFacts,
  node: NodeIncidentFacts,
  probe: ClientPortProbePeriod,
): boolean {
  const lately = periodEndingAt(probe.toUnixMs, STALE_MS);
  const links = [
    ...itemsDuring(probe.by.samples, lately).map(({ peers }) =>
      peers.find(({ memberSlot }) => memberSlot === node.memberSlot),
    ),
    ...itemsDuring(node.samples, lately).map(({ peers }) =>
      peers.find(({ memberSlot }) => memberSlot === probe.by.memberSlot),
    ),
  ];
  // If the probe's call arrived and is waiting, the quorum or the disk is at fault, not the port.
  const own = itemsDuring(node.samples, lately);
  const isIdle = own.every(({ hasQuorum }) => hasQuorum) && own.some(({ pendingRequests }) => pendingRequests === 0);
  // A node whose disk is far behind refuses the call at once, so nothing waits.
  const isDiskSlow = own.some(({ longestSyncMs }) => (longestSyncMs ?? 0) >= LONG_SYNC_MS);
  if (probe.state === 'unanswered' && (!isIdle || isDiskSlow)) return false;
  return !wasNodeDown(node, lately) && links.every((link) => (link?.silentMs ?? 0) < 2 * electionTimeoutMs);
}
