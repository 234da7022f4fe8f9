/**
 * Checks linearizability of one register if no value is written twice. Then each read shows which write it saw, and
 * sorting is enough (Gibbons & Korach, "Testing shared memories", 1997). So this always gives an answer, even for
 * histories that are too long or too concurrent for a search.
 *
 * A write and the reads of its value are a *cluster*, which must be together in any order. Cluster A must come before
 * B if an operation of A returned before one of B was called. An order exists unless two clusters must both come
 * before each other.
 */
import type { HistoryOperation } from './history.ts';
import { type RegisterInput, type RegisterOutput, registerModel } from './register.ts';

type RegisterOperation = HistoryOperation<RegisterInput, RegisterOutput>;

interface Cluster {
  /** null: the register's initial value. */
  readonly write: RegisterOperation | null;
  /** The first of its operations to return. */
  first: RegisterOperation | null;
  firstReturn: number;
  /** The last of its operations to be called. */
  last: RegisterOperation | null;
  lastCall: number;
  isRead: boolean;
}

/**
 * Describes a few operations that no order explains. null: the history is linearizable. Throws RangeError if a value
 * is written twice.
 */
export function checkUniqueWriteHistory(history: readonly RegisterOperation[]): readonly string[] | null {
  const clusters = new Map<RegisterOutput, Cluster>();
  const nothing = { write: null, first: null, firstReturn: Number.NEGATIVE_INFINITY };
  clusters.set(null, { ...nothing, last: null, lastCall: Number.NEGATIVE_INFINITY, isRead: false });
  for (const operation of history) {
    const { input, calledAt: lastCall, returned } = operation;
    if (input.kind === 'read') continue;
    if (clusters.has(input.value)) throw new RangeError(`${input.value} is written twice`);
    const firstReturn = returned?.at ?? Number.POSITIVE_INFINITY;
    const both = { write: operation, first: operation, last: operation };
    clusters.set(input.value, { ...both, firstReturn, lastCall, isRead: false });
  }
  for (const operation of history) {
    const { input, calledAt, returned } = operation;
    if (input.kind === 'write' || returned === null) continue;
    const cluster = clusters.get(returned.output);
    if (cluster === undefined || returned.at < (cluster.write?.calledAt ?? Number.NEGATIVE_INFINITY))
      return inWords([operation, cluster?.write ?? null]);
    join(cluster, operation, { calledAt, returnedAt: returned.at });
  }
  // A write with an unknown result that no read saw may never have happened.
  return conflict([...clusters.values()].filter(({ write, isRead }) => isRead || write?.returned !== null));
}

function join(cluster: Cluster, operation: RegisterOperation, at: { calledAt: number; returnedAt: number }): void {
  cluster.isRead = true;
  if (at.returnedAt < cluster.firstReturn) {
    cluster.firstReturn = at.returnedAt;
    cluster.first = operation;
  }
  if (at.calledAt > cluster.lastCall) {
    cluster.lastCall = at.calledAt;
    cluster.last = operation;
  }
}

/**
 * Finds a contradiction. Clusters whose value was certainly in the register for some time must not overlap, or
 * contain another cluster completely.
 */
function conflict(clusters: readonly Cluster[]): readonly string[] | null {
  const lasting = clusters.filter(({ firstReturn, lastCall }) => firstReturn < lastCall);
  lasting.sort((left, right) => left.firstReturn - right.firstReturn);
  for (const [at, cluster] of lasting.entries()) {
    const before = lasting[at - 1];
    if (before !== undefined && cluster.firstReturn < before.lastCall) return inWordsOf(before, cluster);
  }
  for (const cluster of clusters) {
    if (cluster.firstReturn < cluster.lastCall) continue;
    const around = lastBefore(lasting, cluster.lastCall);
    if (around !== undefined && cluster.firstReturn < around.lastCall) return inWordsOf(around, cluster);
  }
  return null;
}

/** The last cluster whose value was certainly in the register before `time`. */
function lastBefore(lasting: readonly Cluster[], time: number): Cluster | undefined {
  let from = 0;
  let end = lasting.length;
  while (from < end) {
    const middle = (from + end) >> 1;
    if ((lasting[middle] as Cluster).firstReturn < time) from = middle + 1;
    else end = middle;
  }
  return lasting[from - 1];
}

function inWordsOf(one: Cluster, other: Cluster): readonly string[] {
  return inWords([one.write, one.first, one.last, other.write, other.first, other.last]);
}

function inWords(operations: readonly (RegisterOperation | null)[]): readonly string[] {
  const distinct = [...new Set(operations)].filter((operation) => operation !== null);
  return distinct
    .sort((left, right) => left.calledAt - right.calledAt)
    .map(({ client, input, calledAt, returned }) => {
      const what = registerModel.describe(input, returned?.output);
      return `client ${client}: ${what}, ${calledAt} … ${returned?.at ?? 'unknown'}`;
    });
}
