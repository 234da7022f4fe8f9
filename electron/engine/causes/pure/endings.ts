/** Helpers for the causes that end a node's process. */
import { type Found, inAudit, inChart, inJournal, nodeSeries } from './cause.ts';
import { type Absence, actAt, type IndexedFacts } from './facts.ts';
import { endingAt, lengthOf, periodOf } from './periods.ts';
import { duration } from './words.ts';

/** `kinds`: the operations that end a node in this way. */
export function endings(facts: IndexedFacts, way: Absence['way'], kinds: readonly string[] = []): Found[] {
  return facts.nodes.flatMap((node) =>
    node.absences
      .filter((absence) => absence.way === way)
      .map((absence) => {
        const act = actAt(facts, { kinds, node, atUnixMs: absence.fromUnixMs });
        const what = `${node.name} on ${node.hostName} ${absence.text}${act ? ` by ${act.who}` : ''}`;
        const back = absence.isOver ? `was back after ${duration(lengthOf(absence))}` : 'has not started again';
        const unasked = kinds.length > 0 && !act ? ' This console has no record of who did it.' : '';
        return {
          ...periodOf(absence),
          nodes: [node],
          text: `${what} ${facts.when(endingAt(absence.fromUnixMs, 0))} and ${back}`,
          evidence: [
            ...(act ? [inAudit(act)] : []),
            inJournal(absence, node, `The record of ${node.name} shows that it ${absence.text}.${unasked}`),
            inChart(
              absence,
              nodeSeries(facts.nodes, 'decidedUpTo'),
              `${node.name} has no samples ${facts.when(absence)}.`,
            ),
          ],
        };
      }),
  );
}
