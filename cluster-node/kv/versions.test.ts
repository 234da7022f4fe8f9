import { expect, test } from 'vitest';
import { runToCompletion } from './steps.ts';
import { MvccStore } from './store.ts';

const SLAB_BYTES = 256 * 1024;
const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

function put(store: MvccStore, key: string, bytes: number): void {
  store.put({ key: Buffer.from(key), value: Buffer.alloc(bytes, key), lease: 0n });
  store.commit();
}

function sweepAll(store: MvccStore): void {
  while (store.sweep(1000));
}

function read(store: MvccStore, revision = store.revision): string[] {
  const found: number[] = [];
  store.collectExisting(everything, { revision, atMost: Infinity, from: null }, found);
  return found.map((ref) => {
    const { key, value } = store.versions.pair(ref);
    return `${Buffer.from(key).toString()}: ${value.length} ${Buffer.from(value).toString('latin1', 0, 3)}`;
  });
}

test('a compaction frees memory, even if a few key versions remain in every memory slab', () => {
  const store = new MvccStore();
  // 3000 versions of 1 KB, one in fifty of which is the only one of its key.
  for (let number = 0; number < 3000; number++) put(store, number % 50 === 0 ? `lone ${number}` : 'often', 1000);
  expect(store.held.versions).toBe(3000);
  const full = store.held.versionBytes;
  expect(full).toBeGreaterThan(3_000_000);
  const before = read(store);
  store.compact(store.revision);
  sweepAll(store);
  expect(store.held).toMatchObject({ keys: 61, versions: 61 });
  expect(store.held.versionBytes).toBeLessThan(3 * SLAB_BYTES);
  expect(read(store)).toEqual(before);
  // The same memory is reused in every round.
  for (let round = 0; round < 5; round++) {
    for (let number = 0; number < 3000; number++) put(store, 'often', 1000);
    expect(store.held.versionBytes).toBeLessThan(full + 2 * SLAB_BYTES);
    store.compact(store.revision);
    sweepAll(store);
  }
  expect(read(store)).toEqual(before);
});

test('a point-in-time view of the store retains only the key versions that it sees, so overlapping views do not accumulate memory', () => {
  const store = new MvccStore();
  const fill = () => {
    for (let number = 0; number < 1000; number++) put(store, `key ${number % 10}`, 1000);
    store.compact(store.revision);
  };
  fill();
  let view = store.openView();
  const sizes: number[] = [];
  for (let round = 0; round < 12; round++) {
    fill();
    const next = store.openView();
    view.close();
    view = next;
    sweepAll(store);
    sizes.push(store.held.versionBytes);
  }
  // One view is open at every moment; 12 rounds would be 12 MB.
  expect(Math.max(...sizes)).toBeLessThan(3_500_000);
  view.close();
  sweepAll(store);
  expect(store.held).toMatchObject({ keys: 10, versions: 10 });
  expect(store.held.versionBytes).toBeLessThan(3 * SLAB_BYTES);
});

test('the memory of a key-value store that is repeatedly filled and emptied does not grow', () => {
  const store = new MvccStore();
  for (let round = 0; round < 50; round++) {
    for (let number = 0; number < 8; number++) put(store, `key ${number}`, 30_000);
    runToCompletion(store.deleteRange(everything));
    store.commit();
    // Alone in a slab of its own.
    put(store, 'large', 40_000);
    store.compact(store.revision);
    sweepAll(store);
    expect(store.held.versions).toBe(1);
    expect(store.held.versionBytes).toBeLessThanOrEqual(2 * SLAB_BYTES);
  }
});

test('key versions read through a point-in-time view of the store stay readable until it is closed, even if they are moved in memory or compacted', () => {
  const store = new MvccStore();
  for (let number = 0; number < 3000; number++) put(store, number % 50 === 0 ? `lone ${number}` : 'often', 1000);
  store.compact(store.revision);
  const view = store.openView();
  const seen: { ref: number; pair: string }[] = [];
  const pairOf = (ref: number) => Buffer.from(view.versions.keyAndValue(ref)).toString('latin1');
  const next = view.walk();
  for (let at = next(); at !== null; at = next()) seen.push({ ref: at.value, pair: pairOf(at.value) });
  const taken = store.held.versionBytes;
  sweepAll(store);
  expect(store.latest(Buffer.from('lone 0'))).not.toBe(seen[0]?.ref);
  for (let number = 0; number < 3000; number++) put(store, 'later', 1000);
  for (const { ref, pair } of seen) expect(pairOf(ref) === pair).toBe(true);
  expect(store.held.versionBytes).toBeGreaterThan(taken + 3_000_000);
  view.close();
  expect(store.held.versionBytes).toBeLessThan(3_000_000 + 4 * SLAB_BYTES);
});

test('a large value is stored in its own memory slab, which is freed with the value', () => {
  const store = new MvccStore();
  put(store, 'large', 1_000_000);
  put(store, 'small', 10);
  put(store, 'large', 500_000);
  expect(read(store)).toEqual(['large: 500000 lar', 'small: 10 sma']);
  expect(read(store, 2)).toEqual(['large: 1000000 lar']);
  store.compact(store.revision);
  sweepAll(store);
  expect(store.held.versionBytes).toBeLessThan(500_000 + SLAB_BYTES + 200);
  expect(read(store)).toEqual(['large: 500000 lar', 'small: 10 sma']);
});

test('deleting every third key frees memory, and the garbage collection of their versions needs little extra memory', () => {
  const store = new MvccStore();
  for (let number = 0; number < 18_000; number++) put(store, `${number % 3} ${(number * 7919) % 18_000}`, 1000);
  runToCompletion(store.deleteRange({ key: Buffer.from('0'), rangeEnd: Buffer.from('1') }));
  store.compact(store.commit());
  const before = read(store);
  const full = store.held.versionBytes;
  let highest = full;
  while (store.sweep(100)) highest = Math.max(highest, store.held.versionBytes);
  expect(highest / full).toBeLessThan(1.16);
  expect(store.held.versionBytes / full).toBeLessThan(0.8);
  expect(read(store)).toEqual(before);
});

test('stored key versions read back correctly on both sides of each size limit of their compact in-memory header', () => {
  const sizes = [
    [1, 0],
    [1, 32_766],
    [1, 32_768],
    [32_767, 0],
    [70_000, 70_000],
  ] as const;
  for (const [keyBytes, valueBytes] of sizes)
    for (const lease of [0n, -1n, 1n << 32n]) {
      const store = new MvccStore();
      store.restoreState({ revision: 2 ** 32 - 3, compactedUpTo: -1, hash: 0, storedBytes: 0 });
      store.leases.grant({ id: lease, ttl: 1, renewedAt: 1 });
      const change = { key: Buffer.alloc(keyBytes, 'key'), value: Buffer.alloc(valueBytes, 'value'), lease };
      for (const version of [1n, 2n, 3n, 4n]) {
        store.put(change);
        const modRevision = BigInt(store.commit());
        const ref = store.latest(change.key);
        const { key, value, ...numbers } = store.versions.pair(ref);
        expect(numbers).toEqual({ createRevision: 2n ** 32n - 2n, modRevision, version, lease });
        expect([change.key.equals(key), change.value.equals(value), store.versions.hasLease(ref)]).toEqual([
          true,
          true,
          lease !== 0n,
        ]);
      }
    }
});

test('a small key version takes 24 bytes of memory besides its key and value', () => {
  const store = new MvccStore();
  put(store, 'sixteen letters.', 256);
  expect(store.held.versionBytes - store.held.unusedBytes).toBe(24 + 16 + 256);
});

test('a large key-value store counts only the used part of its memory slabs, and defragments them in short steps', () => {
  const store = new MvccStore();
  for (let number = 0; number < 500; number++) put(store, `${number % 2} ${number}`, 100_000);
  const full = store.held.versionBytes;
  expect(full / 50_000_000).toBeCloseTo(1, 1);
  const memoryOfLast = () => store.versions.value(store.latest(Buffer.from('1 499'))).buffer;
  const last = memoryOfLast();
  expect(last.byteLength).toBe(32 * 2 ** 20);
  runToCompletion(store.deleteRange({ key: Buffer.from('0'), rangeEnd: Buffer.from('1') }));
  store.compact(store.commit());
  const before = read(store);
  let steps = 0;
  for (; store.sweep(1000); steps++) expect(store.held.versionBytes).toBeLessThanOrEqual(full);
  expect(steps).toBeGreaterThan(15);
  expect(store.held.versionBytes / full).toBeLessThan(0.55);
  expect(memoryOfLast() === last).toBe(false);
  expect(read(store)).toEqual(before);
});
