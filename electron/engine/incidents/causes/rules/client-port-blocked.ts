/** A node ran and its peers heard it, but they or this console could not connect to its client port as they had before. */
import { isBroken, type PathState } from '../../../../../cluster-node/shared/contract/clients/probes.ts';
import { LONG_SYNC_MS } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { adviceOn } from '../../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import { type Cause, type Found, inChart, inJournal } from '../cause.ts';
import { type IndexedFacts, type NodeFacts, wasAway } from '../facts.ts';
import { adviceForDemand } from '../load-source.ts';
import { during, endingAt, episodesOf, overlap, periodOf, widened } from '../periods.ts';
import { cannotConnect, type Probe, probesOf, sinceFirstFailure } from '../refusals.ts';
import { namesOf } from '../words.ts';

/** A probe's result is this old at most. */
const STALE_MS = 4000;

const runbook = { kind: 'readRunbook', runbook: 'clients-not-served' } as const;
const openPort = (nodes: readonly NodeFacts[]) => adviceOn({ name: 'clientPortBlocked', nodes });

const ways: Readonly<
  Partial<Record<PathState, readonly [text: string, mend?: (host: string, facts: IndexedFacts) => Advice]>>
> = {
  dropped: ['got no reply, which suggests a firewall'],
  rejected: ['were rejected, which suggests a firewall'],
  unresolved: [
    'failed, because the host name did not resolve',
    (host) => advice(`Fix name resolution for ${host} in DNS or in /etc/hosts.`, runbook),
  ],
  closed: ['were closed immediately', (_, facts) => adviceForDemand(facts, { resource: 'connections' })],
  unanswered: [
    'were established, but no request arrived',
    (host) =>
      advice(`Check for a proxy or a filter in front of ${host}, and check the host's open file limit.`, runbook),
  ],
  untrusted: [
    'received a certificate from another CA or for another address',
    (host) => advice(`Check the plan to see which files on ${host} differ, then apply it.`, { kind: 'showPlan' }),
  ],
};

export const clientPortBlocked: Cause = {
  explainsNothing: true,
  needsFineSamples: true,
  find: (facts) => {
    const blocked = facts.nodes.flatMap((node) => blockages(facts, node));
    const byPeers = blocked.map((one) => {
      const isAll = facts.nodes.every((node) =>
        blocked.some((other) => other.nodes[0] === node && overlap(other, one)),
      );
      return { ...one, harm: cannotConnect(isAll) };
    });
    return [...byPeers, ...seenOnlyByConsole(facts)].map((one) => withInjectedFault(facts, one));
  },
  sign: (facts) => {
    const failing = facts.nodes.filter((node) =>
      probesOf(facts, node).some(
        (probe) => ways[probe.state] && overlap(probe, facts) && !wasAway(node, endingAt(probe.toUnixMs, STALE_MS)),
      ),
    );
    return failing.length > 0 ? `probes of ${namesOf(failing)} failed` : null;
  },
  against: (facts) =>
    !facts.brokenPaths?.some(({ state }) => ways[state]) &&
    facts.nodes.every((node) =>
      probesOf(facts, node).some((one) => one.state === 'ok' && one.by !== node && overlap(one, facts)),
    )
      ? 'Each client port responded to probes from its peers. The paths from other networks are not monitored.'
      : null,
};

/** If a fault began with the blockage, nobody should be sent to look for a firewall first. */
function withInjectedFault({ faults }: IndexedFacts, found: Found): Found {
  const fault = faults.find(({ fromUnixMs }) => Math.abs(fromUnixMs - found.fromUnixMs) <= STALE_MS);
  if (fault === undefined) return found;
  const text = `The fault "${fault.title}" was injected at that time. If clients are still cut off after the fault ends, follow the runbook.`;
  return { ...found, advice: advice(text, runbook) };
}

function blockages(facts: IndexedFacts, node: NodeFacts): Found[] {
  const probes = probesOf(facts, node);
  const broken = probes.filter((probe) => ways[probe.state] && hadNoOtherReason(facts, node, probe));
  const open = episodesOf(
    probes.filter(({ state }) => state === 'ok'),
    0,
  );
  return episodesOf(broken).flatMap((episode) => {
    const way = ways[episode.parts[0]?.state ?? 'ok'];
    if (way === undefined) return [];
    const [how, mend] = way;
    const probers = [...new Set(episode.parts.map(({ by }) => by))];
    // If another node got through all the time, the fault may be at the prober's end.
    const isShut = episode.parts.some((part) => during(open, part).length === 0);
    const period = sinceFirstFailure(episode);
    const text = 'was cut off from new clients';
    return {
      ...period,
      nodes: isShut ? [node] : [],
      strength: { isRejected: episode.parts.every(({ state }) => state !== 'dropped' && state !== 'unanswered') },
      ...(isShut
        ? { text, subject: { name: `${node.name} on ${node.hostName}`, plural: 'were cut off from new clients' } }
        : { text: `${namesOf(probers)} could not reach ${node.name} as a client, although others could` }),
      remark: `connections to the client port ${how}`,
      evidence: probers.map((by) =>
        inJournal(period, by, `Probes from ${by.name} to ${node.name} ${how}. They had worked before.`),
      ),
      advice: mend?.(node.hostName, facts) ?? openPort([node]),
    };
  });
}

/** No host is to blame: the peers get through, so the fault is on the way from the console's network. */
function seenOnlyByConsole(facts: IndexedFacts): Found[] {
  const broken = (facts.brokenPaths ?? []).flatMap((path) => {
    const node = facts.nodes.find(({ memberSlot }) => memberSlot === path.memberSlot);
    if (node === undefined || !ways[path.state] || !hadNoOtherReason(facts, node, { ...path, by: node })) return [];
    const near = widened(path, STALE_MS);
    const isSeenByPeers = probesOf(facts, node).some((probe) => isBroken(probe.state) && overlap(probe, near));
    return isSeenByPeers ? [] : { ...sinceFirstFailure(periodOf(path)), state: path.state, node };
  });
  return episodesOf(broken).flatMap(({ parts, ...period }) => {
    const way = ways[parts[0]?.state ?? 'ok'];
    if (way === undefined) return [];
    const [how, mend] = way;
    const names = namesOf(parts.map(({ node }) => node));
    const proof = `Probes from this console to ${names} ${how}. They had worked before, and no node's probes failed.`;
    return {
      ...period,
      nodes: [],
      text: `this console could not reach ${names} as a client`,
      remark: `connections to the client port ${how}`,
      harm: cannotConnect(false),
      evidence: [inChart(period, [`${facts.clusterId}/clientService`], proof)],
      advice:
        mend?.(namesOf(parts.map(({ node }) => ({ name: node.hostName }))), facts) ??
        openPort(parts.map(({ node }) => node)),
      symptomOf: ['linkCut', 'linkSlow', 'paused'],
    };
  });
}

/** A probe also fails if its node was away, or if the link between the two hosts was bad. */
function hadNoOtherReason({ electionTimeoutMs }: IndexedFacts, node: NodeFacts, probe: Probe): boolean {
  const lately = endingAt(probe.toUnixMs, STALE_MS);
  const links = [
    ...during(probe.by.samples, lately).map(({ peers }) =>
      peers.find(({ memberSlot }) => memberSlot === node.memberSlot),
    ),
    ...during(node.samples, lately).map(({ peers }) =>
      peers.find(({ memberSlot }) => memberSlot === probe.by.memberSlot),
    ),
  ];
  // A call that has arrived and waits is a matter of the quorum or the disk.
  const own = during(node.samples, lately);
  const isIdle = own.every(({ hasQuorum }) => hasQuorum) && own.some(({ pendingRequests }) => pendingRequests === 0);
  // A node whose disk is far behind refuses the call at once, so nothing waits.
  const isDiskSlow = own.some(({ longestSyncMs }) => (longestSyncMs ?? 0) >= LONG_SYNC_MS);
  if (probe.state === 'unanswered' && (!isIdle || isDiskSlow)) return false;
  return !wasAway(node, lately) && links.every((link) => (link?.silentMs ?? 0) < 2 * electionTimeoutMs);
}
