/**
 * Seeded random histories against a simple model: a map and a list of events. Clients watch on two nodes with any options,
 * read slowly, switch nodes, and meet compactions, moved versions and states loaded from snapshots.
 */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { encodeCommand, type KvOperation } from '../../../../kv/command.ts';
import { KeyValueMachine } from '../../../../kv/machine.ts';
import { keyText } from '../../../../kv/ordered-map.ts';
import type { KeyRange } from '../../../../kv/store.ts';
import { WatchRegistry } from '../../../../kv/watches.ts';
import { Random } from '../../../../shared/basics/random.ts';
import { type Event, Event_EventType as EventType, KeyValue } from '../../../../shared/contract/etcd/kv.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { ByteAccount, ByteBudget } from '../../accounting/byte-budget.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { BidiMethod, BidiStream } from '../../identity/identified-call.ts';
import type { BidiHandler } from '../../transport/grpc/methods.ts';
import { MIN_WATCHERS_TO_BATCH } from './watch-event-buffer.ts';
import { watchMethods } from './watch-service.ts';

const SEEDS = Number(process.env['SYNOD_WATCH_SEEDS'] ?? 4);
const KEYS = Array.from({ length: 90 }, (_, at) => Buffer.from(String(10 + at)));
const VALUES = Buffer.from(Array.from({ length: 250_000 }, (_, at) => at).join());
const PROGRESS_MS = 200;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

function isIn({ key, rangeEnd }: KeyRange, wanted: Uint8Array): boolean {
  const order = Buffer.compare(wanted, key);
  return rangeEnd.length === 0
    ? order === 0
    : order >= 0 && (rangeEnd[0] === 0 || Buffer.compare(wanted, rangeEnd) < 0);
}

function randomRange(random: Random): KeyRange {
  const from = random.integer(0, KEYS.length - 1);
  const end = KEYS[from + random.pick([3, 50])] ?? Buffer.alloc(1);
  return { key: KEYS[from] as Buffer, rangeEnd: random.chance(0.3) ? Buffer.alloc(0) : end };
}

class Model {
  readonly log: Uint8Array[] = [];
  /** The events of each revision, sorted by key. */
  readonly events: (Event & { kv: KeyValue })[][] = [[], []];
  readonly compactions: number[] = [0];
  readonly #pairs = new Map<Buffer, KeyValue>();

  change(random: Random): void {
    if (random.chance(0.005)) return this.#compact(this.events.length - random.pick([1, random.integer(1, 300)]));
    if (random.chance(0.15)) return this.#delete(randomRange(random));
    const keys = random.chance(0.1) ? KEYS.filter(() => random.chance(0.1)) : [random.pick(KEYS)];
    const bytes = random.pick([0, 9, 9, 9, 200, 3000]);
    if (keys.length > 0) this.#put(keys, VALUES.subarray(this.log.length, this.log.length + bytes));
  }

  /** With `prev_kv`, the last of these revisions needs two fragments. */
  changeMuch(random: Random): void {
    const keys = KEYS.slice(random.integer(40, 80)).slice(0, 2);
    for (const key of keys) this.#put([key], VALUES.subarray(0, 1_100_000));
    this.#put(keys, VALUES.subarray(0, 9));
  }

  #put(keys: Buffer[], value: Buffer): void {
    const modRevision = BigInt(this.events.length);
    const events = keys.map((key) => {
      const prevKv = this.#pairs.get(key);
      const { createRevision = modRevision, version = 0n } = prevKv ?? {};
      const kv = { key, value, modRevision, createRevision, version: version + 1n, lease: 0n };
      this.#pairs.set(key, kv);
      return { type: EventType.PUT, kv, prevKv };
    });
    this.events.push(events);
    const success = keys.map((key) => pb.RequestOp.create({ request: { $case: 'requestPut', value: { key, value } } }));
    this.#append({ kind: 'txn', request: { compare: [], success, failure: [] } });
  }

  #delete(range: KeyRange): void {
    const modRevision = BigInt(this.events.length);
    const keys = KEYS.filter((key) => this.#pairs.has(key) && isIn(range, key));
    const eventOf = (key: Buffer) => ({
      type: EventType.DELETE,
      kv: KeyValue.create({ key, modRevision }),
      prevKv: this.#pairs.get(key),
    });
    if (keys.length > 0) this.events.push(keys.map(eventOf));
    for (const key of keys) this.#pairs.delete(key);
    this.#append({ kind: 'deleteRange', request: { ...range, prevKv: false } });
  }

  #compact(revision: number): void {
    if (revision <= Math.max(...this.compactions)) return;
    this.compactions.push(revision);
    this.#append({ kind: 'compact', request: { revision: BigInt(revision), physical: false } });
  }

  #append(operation: KvOperation): void {
    const sequence = this.log.length + 1;
    this.log.push(encodeCommand({ request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence }, operation));
  }
}

class Node {
  readonly clusterId = 'c-aaaaaaaa';
  readonly self = { nodeId: 'n-aaaaaaaa' };
  readonly leaderBallot = 0;
  machine = new KeyValueMachine();
  #readings = 0;
  /** Each turn takes one step, so that everything else happens between the steps. */
  readonly watches = new WatchRegistry({
    history: () => this.machine.history,
    nowMs: () => this.#readings++,
    later: (delayMs, run) => void setTimeout(run, delayMs + 1),
  });
  readonly watch = watchMethods(this as unknown as ClientApiBackend, PROGRESS_MS)[0]?.[1] as BidiMethod;

  apply({ log }: Model, entries: number): void {
    const { machine } = this;
    for (const value of log.slice(machine.appliedUpTo, machine.appliedUpTo + entries))
      machine.apply(machine.appliedUpTo + 1, value);
    this.watches.onApplied();
  }

  async load({ machine }: Node): Promise<void> {
    if (machine.appliedUpTo < this.machine.appliedUpTo) return;
    this.machine = await KeyValueMachine.restore(machine.snapshot().chunks());
    this.watches.onApplied();
  }
}

interface Watch {
  readonly request: pb.WatchCreateRequest;
  /** It has everything before this revision. */
  next: number;
  fragments: Event[];
}

/** One stream. It checks each response against the model. */
class Client {
  readonly isOpen = true;
  readonly caller = { denial: () => null, user: () => undefined };
  readonly counted = { answered: () => {}, addWatches: () => {} };
  readonly room = new ByteAccount(new ByteBudget(2 ** 30));
  readonly lastingRoom = this.room;
  readonly watches = new Map<bigint, Watch>();
  unsentBytes = 0;
  isRefusing = false;
  events = 0;
  readonly #model: Model;
  /** A byte counts this many times, so that the queue fills soon. */
  readonly #slowness: number;
  #stream: BidiHandler | null = null;
  #lastId = 0n;

  constructor(model: Model, slowness: number) {
    this.#model = model;
    this.#slowness = slowness;
  }

  connect(node: Node): void {
    this.close();
    this.#stream = node.watch(this as unknown as BidiStream);
    for (const { request, next } of this.watches.values())
      this.sendRequest({ $case: 'createRequest', value: { ...request, startRevision: BigInt(next) } });
  }

  close(): void {
    this.#stream?.onClose();
  }

  create(options: Partial<pb.WatchCreateRequest>): void {
    const request = pb.WatchCreateRequest.create({ ...options, watchId: ++this.#lastId });
    this.watches.set(request.watchId, { request, next: Number(request.startRevision), fragments: [] });
    this.sendRequest({ $case: 'createRequest', value: request });
  }

  sendRequest(requestUnion: pb.WatchRequest['requestUnion']): void {
    this.#stream?.onMessage(pb.WatchRequest.encode({ requestUnion }).finish());
  }

  read(): void {
    if (this.unsentBytes === 0) return;
    this.unsentBytes = 0;
    this.#stream?.onDrained?.();
  }

  hasRoomFor(): boolean {
    return !this.isRefusing;
  }

  send(message: Uint8Array, tail: Uint8Array = Buffer.alloc(0)): void {
    this.unsentBytes += (message.length + tail.length) * this.#slowness;
    const response = pb.WatchResponse.decode(Buffer.concat([message, tail]));
    if (response.created) return;
    for (const watch of response.watchId === -1n ? this.watches.values() : [this.watches.get(response.watchId)]) {
      assert(watch, 'a response for a watch that has ended');
      assert(!watch.request.fragment || response.events.length === 1 || tail.length <= 2 ** 21);
      this.#check(watch, response);
    }
  }

  /** Events and progress alike promise that nothing up to the header's revision is missing. */
  #check(watch: Watch, { header, events, fragment, canceled, compactRevision, cancelReason }: pb.WatchResponse): void {
    const { request } = watch;
    if (canceled) {
      assert(cancelReason === '' && (compactRevision === 0n || watch.next < compactRevision));
      return void this.watches.delete(request.watchId);
    }
    watch.fragments.push(...events);
    if (fragment) return assert(request.fragment);
    const next = Number(header?.revision) + 1;
    assert(next >= watch.next);
    const expected = this.#model.events
      .slice(watch.next, next)
      .flat()
      .filter(({ type, kv }) => isIn(request, kv.key) && !request.filters.includes(type))
      .map((event) => this.#describe({ ...event, prevKv: request.prevKv ? event.prevKv : undefined }));
    assert.deepEqual(
      watch.fragments.splice(0).map((event) => this.#describe(event)),
      expected,
    );
    this.events += expected.length;
    watch.next = next;
  }

  /** At a compacted revision, the previous pair may be gone. */
  #describe({ type, kv, prevKv }: Event): string {
    const isCompacted = this.#model.compactions.includes(Number(kv?.modRevision));
    return `${type} ${kv && describePair(kv)} after ${isCompacted || (prevKv && describePair(prevKv))}`;
  }
}

function describePair({ key, value, modRevision, createRevision, version }: KeyValue): string {
  return [keyText(key), modRevision, createRevision, version, value.length, keyText(value.subarray(-9))].join();
}

function act(client: Client, model: Model, random: Random): void {
  client.isRefusing = random.chance(0.1);
  if (random.chance(0.3)) client.read();
  if (random.chance(0.05)) client.sendRequest({ $case: 'progressRequest', value: {} });
  const [watchId = 0n] = client.watches.keys();
  if (random.chance(0.004 * client.watches.size)) client.sendRequest({ $case: 'cancelRequest', value: { watchId } });
  if (!random.chance(0.05)) return;
  const from = random.pick([Math.max(...model.compactions), model.events.length - random.integer(-20, 400)]);
  const range = randomRange(random);
  for (
    let count = range.rangeEnd.length === 0 && random.chance(0.1) ? MIN_WATCHERS_TO_BATCH + 8 : 1;
    count > 0;
    count--
  )
    client.create({
      ...range,
      startRevision: BigInt(Math.max(1, from)),
      prevKv: random.chance(0.5),
      fragment: random.chance(0.5),
      progressNotify: random.chance(0.5),
      filters: [EventType.PUT, EventType.DELETE].filter(() => random.chance(0.2)),
    });
}

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'in a random history every watcher receives exactly the events that a reference model predicts, seed %i',
  async (seed) => {
    const random = new Random(seed);
    const model = new Model();
    const nodes = [new Node(), new Node()];
    const clients = [1, 30, 1000].map((slowness) => new Client(model, slowness));
    for (const client of clients) client.connect(random.pick(nodes));
    for (let step = 0; step < 1400; step++) {
      model.change(random);
      if (step % 500 === 300) model.changeMuch(random);
      const [node, client] = [random.pick(nodes), random.pick(clients)];
      if (random.chance(0.3)) node.apply(model, random.integer(1, 30));
      if (random.chance(0.2)) node.machine.sweep(random.integer(1, 300));
      if (random.chance(0.01)) await node.load(random.pick(nodes));
      if (random.chance(0.01)) client.connect(node);
      act(client, model, random);
      await Promise.resolve(vi.advanceTimersByTime(random.integer(0, 3)));
    }
    for (let step = 0; step < 30; step++) model.change(random);
    for (const node of nodes) node.apply(model, Infinity);
    for (const client of clients) {
      client.isRefusing = false;
      client.sendRequest({ $case: 'progressRequest', value: {} });
      const isBehind = () => [...client.watches.values()].some(({ next }) => next < model.events.length);
      for (let round = 0; round < 2000 && isBehind(); round++) {
        client.read();
        await Promise.resolve(vi.advanceTimersByTime(10));
      }
      expect([isBehind(), client.events > 0]).toEqual([false, true]);
      client.close();
    }
    expect(nodes.map(({ watches }) => watches.size)).toEqual([0, 0]);
  },
);

test('a watch gets every revision before one that is too large to send', () => {
  const node = new Node();
  const put = (key: string, value: Uint8Array) =>
    pb.RequestOp.create({ request: { $case: 'requestPut', value: { key: Buffer.from(key), value } } });
  const large = Buffer.alloc(8 * 2 ** 20);
  const revisions = [[put('a', VALUES.subarray(0, 9))], Array.from({ length: 9 }, (_, at) => put(`${at}`, large))];
  const responses: pb.WatchResponse[] = [];
  const client = Object.assign(new Client(new Model(), 0), {
    send: (head: Uint8Array, tail = Buffer.of()) =>
      responses.push(pb.WatchResponse.decode(Buffer.concat([head, tail]))),
  });
  client.connect(node);
  client.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0) });
  for (const [at, success] of revisions.entries()) {
    const envelope = { request: { origin: 1, boot: 1, sequence: at + 1 }, acknowledgedBelow: at + 1 };
    node.machine.apply(
      at + 1,
      encodeCommand(envelope, { kind: 'txn', request: { compare: [], success, failure: [] } }),
    );
  }
  node.watches.onApplied();
  client.close();
  expect(responses.slice(1)).toMatchObject([{ events: [{ kv: { modRevision: 2n } }] }, { canceled: true }]);
});
