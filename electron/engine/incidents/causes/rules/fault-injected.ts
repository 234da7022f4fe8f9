/** Somebody injected a fault. The other rules ignore this and detect the fault's effects. */
import { LONG_EVENT_LOOP_PAUSE_MS } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { faultName } from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import { periodEndingAt, episodesOf, periodsOverlap, toPeriod, widenPeriod } from '../../../../shared/periods.ts';
import { highest, lowest } from '../../../../shared/statistics.ts';
import {
  type CauseRule,
  type DetectedCause,
  auditEvidence,
  chartEvidence,
  journalEvidence,
  nodeSeriesKeys,
} from '../cause.ts';
import { eventsOf, type IndexedIncidentFacts } from '../facts.ts';
import { signOfLinkInterruption } from '../links.ts';
import { nodeNamesOf } from '../words.ts';

const CLOCK_DOUBT_MS = 250;

export const faultInjectedRule: CauseRule = {
  find: (facts) => [...ofThisConsole(facts), ...ofOtherConsoles(facts)],
  against: (facts) => {
    // Pauses and packet faults are applied on the host, so the node does not record them when another console injects them.
    const mayBeOnHost =
      signOfLinkInterruption(facts) !== null ||
      facts.nodes.some(({ standstill }) => standstill !== null) ||
      facts.samples.some(({ longestPauseMs }) => (longestPauseMs ?? 0) >= LONG_EVENT_LOOP_PAUSE_MS);
    return mayBeOnHost ? null : 'Neither this console nor a node recorded an injected fault.';
  },
};

/** What the nodes recorded of each fault, by its id. A fault ends with the process that holds it. */
function recorded(facts: IndexedIncidentFacts) {
  const held = facts.nodes.flatMap((node) =>
    eventsOf(node, 'faultInjected').map(({ faultId, text, atUnixMs }) => {
      const reported = eventsOf(node, 'faultEnded').filter((event) => event.faultId === faultId);
      const ends = [...reported, ...node.absences].filter(({ toUnixMs }) => toUnixMs >= atUnixMs);
      const toUnixMs = Math.max(atUnixMs, lowest(ends, ({ fromUnixMs }) => fromUnixMs) ?? facts.nowUnixMs);
      return { fromUnixMs: atUnixMs, toUnixMs, faultId, text, node, isEndTold: reported.length > 0 };
    }),
  );
  return Map.groupBy(held, ({ faultId }) => faultId);
}

function ofThisConsole(facts: IndexedIncidentFacts): DetectedCause[] {
  const byId = recorded(facts);
  return facts.faults.map(({ faultId, kind, nodeIds, title, toUnixMs, ...known }) => {
    const held = byId.get(faultId) ?? [];
    const fromUnixMs = lowest(held, (one) => one.fromUnixMs) ?? known.fromUnixMs;
    const brief = `injected ${kind ? faultName(kind) : 'fault'}`;
    // A console that was closed does not know that another one has healed the fault.
    const reportedEnd = held.every(({ isEndTold }) => isEndTold) ? highest(held, (one) => one.toUnixMs) : null;
    const period = { fromUnixMs, toUnixMs: Math.max(fromUnixMs, reportedEnd ?? toUnixMs ?? facts.nowUnixMs) };
    // One request can place a fault on each of several nodes.
    const alike = facts.faults.filter(
      (one) => one.kind === kind && periodsOverlap(period, { ...one, toUnixMs: one.toUnixMs ?? facts.nowUnixMs }),
    );
    const holders = facts.nodes.filter(({ nodeId }) => alike.some((one) => one.nodeIds?.includes(nodeId)));
    const act = facts.acts.find(
      (one) =>
        ['faultInject', 'drillRun'].includes(one.kind) &&
        periodsOverlap(one, widenPeriod(periodEndingAt(fromUnixMs, 0), CLOCK_DOUBT_MS)),
    );
    return {
      ...period,
      nodes: [],
      fault: { kind, nodeIds },
      briefs: holders.length === 1 ? [`${brief} on ${nodeNamesOf(holders)}`, brief] : [brief],
      text: `${act?.who ?? 'an operator'} injected the fault "${title}"`,
      evidence: [
        chartEvidence(period, nodeSeriesKeys(facts.nodes, 'commitP99Ms'), `The fault ID is ${faultId}.`),
        ...(act ? [auditEvidence(act)] : []),
      ],
      details: { isOver: period.toUnixMs < facts.nowUnixMs },
    };
  });
}

function ofOtherConsoles(facts: IndexedIncidentFacts): DetectedCause[] {
  return [...recorded(facts)]
    .filter(([faultId]) => !facts.faults.some((fault) => fault.faultId === faultId))
    .flatMap(([, held]) => episodesOf(held, 0))
    .map((episode) => ({
      ...toPeriod(episode),
      nodes: [],
      fault: { kind: 'command', nodeIds: episode.parts.map(({ node }) => node.nodeId) },
      text: `${nodeNamesOf(episode.parts.map(({ node }) => node))} had a fault injected by another console`,
      evidence: episode.parts.map((one) => journalEvidence(one, one.node, `${one.node.name} recorded: ${one.text}.`)),
      details: { isOver: episode.toUnixMs < facts.nowUnixMs },
    }));
}
