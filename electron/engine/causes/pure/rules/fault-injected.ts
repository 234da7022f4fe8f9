/** Somebody injected a fault. The other rules ignore this and detect the fault's effects. */
import { type Cause, type Found, inAudit, inChart, inJournal, nodeSeries } from '../cause.ts';
import { eventsOf, type IndexedFacts, type NodeFacts } from '../facts.ts';
import { endingAt, overlap } from '../periods.ts';
import { lowest } from '../statistics.ts';

export const faultInjected: Cause = {
  title: 'Fault injected',
  find: (facts) => [...ofThisConsole(facts), ...facts.nodes.flatMap((node) => ofOtherConsoles(facts, node))],
  against: () => 'Neither this console nor a node recorded an injected fault.',
};

/** A fault that is still active says nothing about the part of the period that is in the future. */
function knownUntil({ toUnixMs, nodes }: IndexedFacts): number {
  return Math.min(toUnixMs, Math.max(...nodes.map(({ readAtUnixMs }) => readAtUnixMs)));
}

function ofThisConsole(facts: IndexedFacts): Found[] {
  return facts.faults.map(({ faultId, title, fromUnixMs, toUnixMs }) => {
    const period = { fromUnixMs, toUnixMs: toUnixMs ?? Math.max(fromUnixMs, knownUntil(facts)) };
    const act = facts.acts.find(
      (one) => ['faultInject', 'drillRun'].includes(one.kind) && overlap(one, endingAt(fromUnixMs, 0)),
    );
    return {
      ...period,
      nodes: [],
      text: `${act?.who ?? 'an operator'} had injected the fault "${title}"`,
      evidence: [
        inChart(
          period,
          nodeSeries(facts.nodes, 'commitP99Ms'),
          `The fault ${faultId} (${title}) was active ${facts.when(period)}.`,
        ),
        ...(act ? [inAudit(act)] : []),
      ],
    };
  });
}

function ofOtherConsoles(facts: IndexedFacts, node: NodeFacts): Found[] {
  return eventsOf(node, 'faultInjected')
    .filter((event) => !facts.faults.some(({ faultId }) => faultId === event.faultId))
    .map(({ faultId, text, atUnixMs }) => {
      const ends = [
        ...eventsOf(node, 'faultEnded').filter((event) => event.faultId === faultId),
        ...node.absences,
      ].filter(({ toUnixMs }) => toUnixMs >= atUnixMs);
      const period = {
        fromUnixMs: atUnixMs,
        toUnixMs: Math.max(atUnixMs, lowest(ends, ({ fromUnixMs }) => fromUnixMs) ?? knownUntil(facts)),
      };
      return {
        ...period,
        nodes: [],
        text: `${node.name} had a fault injected by another console ${facts.when(period)}`,
        evidence: [inJournal(period, node, `${node.name} recorded: ${text}.`)],
      };
    });
}
