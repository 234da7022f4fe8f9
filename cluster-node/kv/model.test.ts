/** Seeded histories of transactions and leases, with duplicates, sweeps and restarts. Every response must be the model's. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { EtcdModel } from '../../test/fixtures/etcd/model.ts';
import { LEASE_IDS, ModelRequests } from '../../test/fixtures/etcd/model-requests.ts';
import { Random } from '../shared/basics/random.ts';
import { RangeRequest } from '../shared/contract/etcd/rpc.ts';
import { etcdErrors } from './errors.ts';
import { KeyValueMachine } from './machine.ts';
import { entryOf, span } from './machine-under-test.ts';
import { keyText } from './ordered-map.ts';
import { txnMayChangeKeyTwice } from './overlaps.ts';
import { runToCompletion } from './steps.ts';

const STEPS = 500;
const everything = RangeRequest.create(span('\0', '\0'));

/** Replaces bytes with text, because a Buffer never equals a plain Uint8Array. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return keyText(value);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, plain(part)]));
}

const assertSame = (actual: unknown, expected: unknown) => assert.deepEqual(plain(actual), plain(expected));

function assertSameState(machine: KeyValueMachine, model: EtcdModel): void {
  const { pairs, leases, revision, compactedUpTo } = model;
  assertSame(machine.range(everything), model.range(everything));
  assertSame([machine.keyCount, machine.isCurrentRevisionCompacted], [pairs.length, revision === compactedUpTo]);
  assertSame(
    Array.from(machine.leases.all(), ({ id, ttl, renewedAt }) => ({ id, ttl, renewedAt })),
    [...leases.values()],
  );
  for (const id of LEASE_IDS.filter((id) => id !== 0n))
    assertSame(
      machine.leases.keysOf(id),
      pairs.filter(({ lease }) => lease === id).map(({ key }) => key),
    );
  assertSame(
    [...machine.walkSizes()].filter(({ key }) => key !== null),
    pairs.map(({ key, value }) => ({ key, bytes: key.length + value.length })),
  );
}

function assertSameListing({ keys, leases }: KeyValueMachine, model: EtcdModel): void {
  const listed: string[] = [];
  keys.forEachFrom('', (ref, key) => keys.versions.isDeletion(ref) || listed.push(key) > 0);
  assertSame([listed, leases.size], [model.pairs.map(({ key }) => key), model.leases.size]);
}

function hashAt(machine: KeyValueMachine, revision: bigint) {
  const steps = machine.hashAt(revision);
  return 'kind' in steps ? steps : runToCompletion(steps);
}

/** A restored machine recomputes what the running one has kept up to date. */
async function restart(machine: KeyValueMachine): Promise<KeyValueMachine> {
  const restored = await KeyValueMachine.restore(machine.snapshot().chunks());
  while (machine.sweep(1000));
  const totals = ({ checksum, held, history }: KeyValueMachine) => [
    checksum,
    held.heapBytes,
    held.versions,
    history.byRevision.size,
  ];
  assertSame(totals(restored), totals(machine));
  return restored;
}

/** Yields the machine after each step that agrees with the model. */
async function* history(seed: number): AsyncGenerator<KeyValueMachine> {
  const [random, model] = [new Random(seed), new EtcdModel()];
  const requests = new ModelRequests(random, model);
  const values: Uint8Array[] = [];
  let machine = new KeyValueMachine();
  const hashes = new Map<number, unknown>();
  for (let step = 0; step < STEPS; step++) {
    const operation = requests.operation();
    const [slot, value] = entryOf(machine, operation);
    const result =
      operation.kind === 'txn' && txnMayChangeKeyTwice(operation.request)
        ? { kind: 'error', error: etcdErrors.duplicateKey }
        : model.apply(operation, slot);
    assertSame(machine.apply(slot, value), { request: { origin: 1, boot: 1, sequence: slot }, result });
    values.push(value);
    if (random.chance(0.1)) assert.equal(machine.apply(slot + 1, random.pick(values.slice(-3))), null);
    if (random.chance(0.2)) machine.sweep(random.integer(1, 20));
    if (random.chance(0.02)) machine = await restart(machine);
    assertSameState(machine, model);
    assertSameListing(machine, model);

    const read = requests.range();
    const expected = model.range(read);
    assertSame(machine.range(read), expected);
    hashes.set(model.revision, hashAt(machine, 0n));
    const expectedHash = expected.kind === 'error' ? expected : hashes.get(Number(read.revision) || model.revision);
    if (expectedHash !== undefined) assertSame(hashAt(machine, read.revision), expectedHash);
    yield machine;
  }
}

test.for([1, 2, 3, 4, 6, 7])('responses, keys and leases match the reference model (seed %i)', async (seed) => {
  const machines: KeyValueMachine[] = [];
  for await (const machine of history(seed)) machines.push(machine);
  expect(machines.at(-1)?.revision).toBeGreaterThan(STEPS / 4);
  expect(new Set(machines).size).toBeGreaterThan(2);
});

// Nodes of different releases compare these values. If the requests change, take the new digest from a release's machine.
test("the state machine's hashes, checksums and snapshots are those that release 0.4.0 computes for the same log", async () => {
  const digest = createHash('sha256');
  for await (const machine of history(5)) {
    digest.update(`${machine.stateHash()} ${machine.checksum}`);
    if (machine.appliedUpTo % 10 === 0) for (const chunk of machine.snapshot().chunks()) digest.update(chunk);
  }
  expect(digest.digest('hex').slice(0, 16)).toBe('2363b295c950508e');
});
