/**
 * Random histories, seeded: clients watch on one of two nodes, stop reading for a while, switch nodes, and run into
 * compactions and replaced states. Each must receive every change once and in order, checked against an independent
 * record.
 */
import assert from 'node:assert';
import { describe, expect, test } from 'vitest';
import * as pb from '../contract/etcd/rpc.ts';
import { encodeCommand, type Operation } from './command.ts';
import { eventOf, type KeyChange } from './key-change.ts';
import { KeyValueMachine } from './machine.ts';
import type { KeyRange } from './store.ts';
import type { Versions } from './versions.ts';
import { type Watcher, Watches } from './watches.ts';

/** xorshift32: integers in [0, below). */
function randomOf(seed: number) {
  let state = seed * 2654435761 + 1;
  return (below: number) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

const KEYS = 'abcdefgh';
const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

function randomRange(random: (below: number) => number): KeyRange {
  const key = Buffer.from(KEYS.charAt(random(KEYS.length)));
  const ends = [new Uint8Array(0), Uint8Array.of(0), Buffer.from('z'), Buffer.from([(key[0] as number) + 2])];
  return { key, rangeEnd: ends[random(ends.length)] as Uint8Array };
}

function isIn({ key, rangeEnd }: KeyRange, wanted: string): boolean {
  const from = Buffer.from(key).toString();
  if (rangeEnd.length === 0) return wanted === from;
  return wanted >= from && (rangeEnd[0] === 0 || wanted < Buffer.from(rangeEnd).toString());
}

/** What happened, found by comparing what there is before and after each slot: `revision key=value` or `revision -key`. */
class Account {
  readonly events: { readonly revision: number; readonly key: string; readonly text: string }[] = [];
  #before = new Map<string, string>();

  note(machine: KeyValueMachine): void {
    const result = machine.range({ ...pb.RangeRequest.create(), ...everything });
    if (result.kind === 'error') throw new Error(result.error.message);
    const now = new Map(
      result.response.kvs.map(({ key, value, modRevision }) => [
        Buffer.from(key).toString(),
        `${modRevision}=${numberIn(value)}`,
      ]),
    );
    const { revision } = machine;
    for (const key of KEYS) {
      const state = now.get(key);
      if (state === this.#before.get(key)) continue;
      const text = state === undefined ? `${revision} -${key}` : `${revision} ${key}${state.slice(state.indexOf('='))}`;
      this.events.push({ revision, key, text });
    }
    this.#before = now;
  }
}

/** What a value begins with; the rest is padding. */
function numberIn(value: Uint8Array = new Uint8Array(0)): number {
  return parseInt(Buffer.from(value.buffer, value.byteOffset, Math.min(value.length, 12)).toString(), 10);
}

class Node {
  machine = new KeyValueMachine();
  nowMs = 0;
  /** The time that each clock reading takes; a history lookup makes two of them. */
  lookMs = 0;
  readonly delays: number[] = [];
  #tasks: { readonly atMs: number; readonly run: () => void }[] = [];
  readonly watches = new Watches({
    history: () => this.machine.history,
    nowMs: () => (this.nowMs += this.lookMs),
    later: (delayMs, run) => {
      this.delays.push(delayMs);
      this.#tasks.push({ atMs: this.nowMs + delayMs, run });
    },
  });

  apply(values: readonly Uint8Array[]): void {
    for (const value of values) this.machine.apply(this.machine.appliedUpTo + 1, value);
    this.watches.onApplied();
  }

  async replaceBy({ machine }: Node): Promise<void> {
    this.machine = await KeyValueMachine.restore(
      Array.from(machine.snapshot().chunks(), (chunk) => Buffer.from(chunk)),
    );
    this.watches.onApplied();
  }

  /** Time passes. */
  work(ms: number): void {
    const endMs = this.nowMs + ms;
    for (;;) {
      const at = this.#tasks.findIndex(({ atMs }) => atMs <= endMs);
      const [task] = at === -1 ? [] : this.#tasks.splice(at, 1);
      if (task === undefined) break;
      this.nowMs = Math.max(this.nowMs, task.atMs);
      task.run();
    }
    this.nowMs = Math.max(this.nowMs, endMs);
  }
}

class Client implements Watcher {
  readonly heard: string[] = [];
  hasRoom = true;
  isLost = false;
  /** It stops reading for a while after this many more deliveries. */
  patience = Number.POSITIVE_INFINITY;
  /** It refuses the next delivery. */
  isPicky = false;
  next: number;
  lastRevision = 0;
  readonly range: KeyRange;
  readonly from: number;

  constructor(range: KeyRange, from: number) {
    this.range = range;
    this.from = this.next = from;
  }

  tell(changes: readonly KeyChange[], versions: Versions): boolean {
    assert(this.hasRoom);
    if (this.isPicky) {
      this.isPicky = false;
      return false;
    }
    assert((changes[0]?.revision ?? 0) > this.lastRevision);
    for (const change of changes) {
      const { type, kv, prevKv } = eventOf(versions, change, true);
      const key = Buffer.from(kv?.key ?? []).toString();
      this.heard.push(type === 1 ? `${kv?.modRevision} -${key}` : `${kv?.modRevision} ${key}=${numberIn(kv?.value)}`);
      if (prevKv) assert(Number(prevKv.modRevision) < change.revision);
      this.lastRevision = change.revision;
    }
    this.next = this.lastRevision + 1;
    this.hasRoom = --this.patience > 0;
    return true;
  }

  onInStep(): void {}

  onLost(compactedUpTo: number | null): void {
    expect(this.next).toBeLessThan(compactedUpTo ?? 0);
    this.isLost = true;
  }
}

test.each(Array.from({ length: 25 }, (_, seed) => seed + 1))('seed %i', async (seed) => {
  const random = randomOf(seed);
  const nodes = [new Node(), new Node()] as const;
  const values: Uint8Array[] = [];
  const account = new Account();
  const oracle = new KeyValueMachine();
  const clients = new Map<Client, Node>();
  const ended: Client[] = [];

  const change = (): Operation => {
    const key = Buffer.from(KEYS.charAt(random(KEYS.length)));
    // Large values get a slab of their own, which is freed as soon as nobody needs them.
    const value = Buffer.from(String(values.length).padEnd(random(20) === 0 ? 40_000 : 0));
    const put = pb.PutRequest.create({ key, value });
    if (random(300) === 0) {
      const revision = BigInt(Math.max(0, oracle.revision - random(300)));
      return { kind: 'compact', request: { revision, physical: false } };
    }
    const dice = random(40);
    if (dice < 10) return { kind: 'deleteRange', request: { ...randomRange(random), prevKv: false } };
    if (dice > 14) return { kind: 'put', request: put };
    const others = [...KEYS].filter((other) => other !== key.toString() && random(2) === 0);
    const success = [key.toString(), ...others].map(
      (name): pb.RequestOp => ({
        request: { $case: 'requestPut', value: { ...put, key: Buffer.from(name) } },
      }),
    );
    return { kind: 'txn', request: { compare: [], success, failure: [] } };
  };

  for (let step = 0; step < 1500; step++) {
    const sequence = values.length + 1;
    const value = encodeCommand({ request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence }, change());
    values.push(value);
    oracle.apply(sequence, value);
    account.note(oracle);
    const node = nodes[random(2)] as Node;
    if (random(3) === 0) {
      const done = node.machine.appliedUpTo;
      node.apply(values.slice(done, done + 1 + random(80)));
    }
    if (random(3) === 0) node.work(random(300));
    if (random(5) === 0) node.machine.sweep(random(500));
    if (random(200) === 0 && nodes[0].machine.appliedUpTo < nodes[1].machine.appliedUpTo)
      await nodes[0].replaceBy(nodes[1]);
    if (clients.size < 12 && random(20) === 0) {
      const client = new Client(randomRange(random), Math.max(1, node.machine.revision + 40 - random(1500)));
      clients.set(client, node);
      node.watches.add(client, client.from);
    }
    for (const [client, at] of clients) {
      if (client.isLost) {
        clients.delete(client);
        ended.push(client);
        continue;
      }
      if (random(20) === 0) [client.hasRoom, client.patience] = [random(3) > 0, 1 + random(4)];
      if (random(20) === 0) client.isPicky = true;
      if (client.hasRoom) at.watches.resume();
      if (random(100) > 0) continue;
      // It continues with another node, which may be behind.
      at.watches.remove(client);
      clients.set(client, node);
      node.watches.add(client, client.next);
    }
  }

  for (const node of nodes) node.apply(values.slice(node.machine.appliedUpTo));
  for (const client of clients.keys()) [client.hasRoom, client.patience] = [true, Number.POSITIVE_INFINITY];
  for (const node of nodes) node.watches.resume();
  for (const node of nodes) node.work(1e6);
  for (const client of [...clients.keys(), ...ended]) {
    const expected = account.events.filter(({ revision, key }) => revision >= client.from && isIn(client.range, key));
    const all = inOrder(expected.map(({ text }) => text));
    const heard = inOrder(client.heard);
    expect(heard).toEqual(client.isLost ? all.slice(0, heard.length) : all);
  }
  expect([...clients.keys()].filter(({ heard }) => heard.length > 0).length).toBeGreaterThan(3);
  for (const [client, node] of clients) {
    expect(node.watches.isUpToDate(client)).toBe(!client.isLost);
    node.watches.remove(client);
  }
  for (const { watches, machine } of nodes) expect([watches.size, machine.history.isFollowed]).toEqual([0, false]);
});

/** Sorts by key within a revision, since the order of delivery there is not guaranteed. */
function inOrder(events: readonly string[]): string[] {
  return [...events].sort((a, b) => parseInt(a, 10) - parseInt(b, 10) || (a < b ? -1 : 1));
}

describe('a watcher', () => {
  const key = Buffer.from('a');
  const one = { key, rangeEnd: new Uint8Array(0) };
  function filled(values: number, bytes = 0): { node: Node; run: (operation: Operation) => void } {
    const node = new Node();
    let sequence = 0;
    const run = (operation: Operation) => {
      const envelope = { request: { origin: 1, boot: 1, sequence: ++sequence }, acknowledgedBelow: sequence };
      node.apply([encodeCommand(envelope, operation)]);
    };
    for (let at = 0; at < values; at++) run({ kind: 'put', request: putOf(`${at}`.padEnd(bytes)) });
    return { node, run };
  }
  const putOf = (value: string) => pb.PutRequest.create({ key, value: Buffer.from(value) });

  test('is lost when what it would be told next is compacted while it takes nothing', () => {
    const { node, run } = filled(600, 1000);
    const client = new Client(one, 1);
    client.patience = 1;
    node.watches.add(client, 1);
    node.work(0);
    const { length } = client.heard;
    expect(length).toBeGreaterThan(10);
    run({ kind: 'compact', request: { revision: BigInt(node.machine.revision), physical: false } });
    while (node.machine.sweep(1000));
    client.hasRoom = true;
    node.watches.resume();
    node.work(1000);
    expect([client.isLost, client.heard.length]).toEqual([true, length]);
  });

  test('leaves the node alone for four times as long as each look into the history took', () => {
    const { node } = filled(600, 1000);
    node.lookMs = 5;
    const client = new Client(one, 1);
    client.patience = 1;
    node.watches.add(client, 1);
    node.work(0);
    expect(node.delays).toEqual([0, 20]);
  });

  test('is not asked again at once when it took nothing', () => {
    const { node } = filled(5);
    const client = new Client(one, 2);
    client.isPicky = true;
    node.watches.add(client, 2);
    node.work(99);
    expect(client.heard).toEqual([]);
    node.work(1);
    expect(client.heard).toHaveLength(5);
  });

  test('hears of a key that one transaction put and deleted in this order, then and later', () => {
    const { node, run } = filled(1);
    const clients = [new Client(one, 3), new Client(one, 3)] as const;
    node.watches.add(clients[0], 3);
    const nested = (...success: pb.RequestOp[]): pb.RequestOp => ({
      request: { $case: 'requestTxn', value: { compare: [], success, failure: [] } },
    });
    const deletion = { key, rangeEnd: new Uint8Array(0), prevKv: false };
    const success = [
      nested({ request: { $case: 'requestPut', value: putOf('7') } }),
      nested({ request: { $case: 'requestDeleteRange', value: deletion } }),
    ];
    run({ kind: 'txn', request: { compare: [], success, failure: [] } });
    node.watches.add(clients[1], 3);
    node.work(0);
    for (const { heard } of clients) expect(heard).toEqual(['3 a=7', '3 -a']);
  });

  test('that begins in the future is not up to date before it has begun', () => {
    const { node, run } = filled(3);
    const client = new Client(one, 6);
    node.watches.add(client, 6);
    const told = [4, 5, 6].map((value) => {
      const before = node.watches.isUpToDate(client);
      run({ kind: 'put', request: putOf(String(value)) });
      return before;
    });
    expect(told).toEqual([false, true, true]);
    expect(client.heard).toEqual(['6 a=5', '7 a=6']);
  });
});
