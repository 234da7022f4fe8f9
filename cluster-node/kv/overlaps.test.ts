import { expect, test } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import * as pb from '../shared/contract/etcd/rpc.ts';
import { txnMayChangeKeyTwice } from './overlaps.ts';

interface Touched {
  readonly puts: string[];
  readonly deletions: pb.DeleteRangeRequest[];
}

const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();

function covers({ key, rangeEnd }: pb.DeleteRangeRequest, put: string): boolean {
  if (rangeEnd.length === 0) return put === text(key);
  return put >= text(key) && (text(rangeEnd) === '\0' || put < text(rangeEnd));
}

/** The rule as etcd and the earlier releases apply it, by comparing everything with everything. null: an overlap. */
function touched(ops: readonly pb.RequestOp[]): Touched | null {
  const deletions = ops.flatMap(({ request }) => (request?.$case === 'requestDeleteRange' ? [request.value] : []));
  const puts: string[] = [];
  const overlaps = (key: string) => puts.includes(key) || deletions.some((range) => covers(range, key));
  for (const { request } of ops) {
    if (request?.$case !== 'requestTxn') continue;
    const [success, failure] = [touched(request.value.success), touched(request.value.failure)];
    if (!success || !failure || [...success.puts, ...failure.puts].some(overlaps)) return null;
    puts.push(...success.puts, ...failure.puts);
    deletions.push(...success.deletions, ...failure.deletions);
  }
  for (const { request } of ops) {
    if (request?.$case !== 'requestPut') continue;
    if (overlaps(text(request.value.key))) return null;
    puts.push(text(request.value.key));
  }
  return { puts, deletions };
}

function randomTxn(random: Random, depth: number): pb.TxnRequest {
  const key = () => Buffer.from(`k${random.integer(0, 40)}`);
  const op = (): pb.RequestOp['request'] => {
    if (depth > 0 && random.chance(0.45)) return { $case: 'requestTxn', value: randomTxn(random, depth - 1) };
    if (random.chance(0.8)) return { $case: 'requestPut', value: pb.PutRequest.create({ key: key() }) };
    const rangeEnd = random.pick([Buffer.alloc(0), Buffer.alloc(0), Buffer.alloc(1), key()]);
    return { $case: 'requestDeleteRange', value: { key: key(), rangeEnd, prevKv: false } };
  };
  const list = () => Array.from({ length: random.integer(0, 3) }, () => ({ request: op() }));
  return { compare: [], success: list(), failure: list() };
}

test('the check for a key that a transaction changes twice accepts and refuses the same transactions as earlier releases', () => {
  let refused = 0;
  for (let seed = 1; seed <= 4000; seed++) {
    const request = randomTxn(new Random(seed), 3);
    const expected = touched(request.success) === null || touched(request.failure) === null;
    expect(txnMayChangeKeyTwice(request), `seed ${seed}`).toBe(expected);
    refused += Number(expected);
  }
  expect(refused).toBeGreaterThan(500);
  expect(refused).toBeLessThan(3500);
});
