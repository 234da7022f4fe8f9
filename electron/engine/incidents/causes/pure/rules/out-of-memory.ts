/** The process died for lack of memory. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { neighbourOf } from '../culprits.ts';
import { endings } from '../endings.ts';
import { type NodeFacts } from '../facts.ts';
import { endingAt } from '../periods.ts';
import { memoryInUse, signOfFullMemory } from './memory-pressure.ts';

/** A node that is short of memory looks twice in this time for who holds it. */
const BEFORE_MS = 60_000;

const mend = ({ name, hostName }: NodeFacts) =>
  advice(
    `Raise any memory limit on ${name} (MemoryMax of its unit or slice, or the limit of its container). If it has no limit, add memory to ${hostName}, limit the host's other programs, or delete keys and compact the history.`,
    { kind: 'readRunbook', runbook: 'quota-reached' },
  );

export const outOfMemory: Cause = {
  find: (facts) =>
    endings(facts, { cause: 'outOfMemory', mend }).map((one) => ({
      ...one,
      remark: one.nodes[0] && neighbourOf(one.nodes[0], endingAt(one.fromUnixMs, BEFORE_MS), 'memory'),
    })),
  sign: signOfFullMemory,
  against: memoryInUse,
};
