/** The process died for lack of memory. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { neighbourOf } from '../culprits.ts';
import { endings, ifExitsAreKnown } from '../endings.ts';
import { atWorst, type NodeFacts } from '../facts.ts';
import { endingAt } from '../periods.ts';
import { percent } from '../words.ts';

/** A node that is short of memory looks twice in this time for who holds it. */
const BEFORE_MS = 60_000;

const mend = ({ hostName }: NodeFacts) =>
  advice(`Give ${hostName} more memory, limit its other programs, or lower the cluster's quota.`, {
    kind: 'readRunbook',
    runbook: 'quota-reached',
  });

export const outOfMemory: Cause = {
  title: 'Out of memory',
  brief: (nodes) => `${nodes} out of memory`,
  find: (facts) =>
    endings(facts, { cause: 'outOfMemory', mend }).map((one) => ({
      ...one,
      remark: one.nodes[0] && neighbourOf(one.nodes[0], endingAt(one.fromUnixMs, BEFORE_MS), 'memory'),
    })),
  against: (facts) => {
    const text = atWorst(
      facts,
      ({ memoryUsedRatio }) => memoryUsedRatio,
      (ratio) => `No node died for lack of memory; the fullest host used ${percent(ratio)}.`,
    );
    return text && ifExitsAreKnown(facts, text);
  },
};
