/** The disk answered with errors or damaged the log, or its file system became read-only. */
import { type Cause, type Found, inJournal } from '../cause.ts';
import { exitsAndAlarms, ifExitsAreKnown } from '../endings.ts';
import type { NodeFacts } from '../facts.ts';
import { signOnHost } from '../signs.ts';

export const diskFailed: Cause = {
  find: (facts) => [...exitsAndAlarms(facts, 'diskFailed'), ...facts.nodes.flatMap(unnoticed)],
  sign: (facts) => signOnHost(facts, ['drive', 'array']),
  against: (facts) => ifExitsAreKnown(facts, 'No node encountered a disk error or a read-only file system.'),
};

/** A node that has nothing to write runs on. Only its record has ended. */
function unnoticed(node: NodeFacts): Found[] {
  const { present, samples, lastRun, readAtUnixMs, name, hostName } = node;
  if (!present?.isDiskReadOnly || lastRun !== null) return [];
  const period = { fromUnixMs: samples.at(-1)?.toUnixMs ?? readAtUnixMs - 1000, toUnixMs: readAtUnixMs };
  const evidence = [inJournal(period, node, `${hostName} reports that the disk of ${name} does not accept writes.`)];
  const text = `the file system of ${name} on ${hostName} was read-only`;
  return [{ ...period, nodes: [node], text, evidence }];
}
