/** A store with its watches, whose time slices the test runs, and a watcher that records what it gets. */
import type { KeyChange } from './key-change.ts';
import { KeyValueMachine } from './machine.ts';
import { runToCompletion } from './steps.ts';
import type { KeyRange, MvccStore } from './store.ts';
import type { VersionStore } from './versions.ts';
import { type Watcher, WatchRegistry } from './watches.ts';

export const prefix = (text: string) => ({ key: Buffer.from(`${text}/`), rangeEnd: Buffer.from(`${text}0`) });
export const keysOf = (text: string, count: number) =>
  Array.from({ length: count }, (_, at) => `${text}/${100_000 + at}`);

export class Client implements Watcher {
  readonly heard: string[] = [];
  readonly range: KeyRange;
  /** `room`: how many more deliveries the stream accepts. */
  stream = { room: Infinity };
  isRefusing = false;
  timesCaughtUp = 0;
  /** For each delivery, how many watchers shared it. */
  readonly crowds: number[] = [];
  onTell = () => {};
  lostAt: number | null | undefined;

  constructor(range: KeyRange) {
    this.range = range;
  }

  get hasRoom(): boolean {
    return this.stream.room > 0;
  }

  deliver(changes: readonly KeyChange[], versions: VersionStore, crowd: number): boolean {
    this.onTell();
    if (this.isRefusing) return false;
    this.crowds.push(crowd);
    for (const { key, ref } of changes) this.heard.push(versions.isDeletion(ref) ? `-${key}` : key);
    this.stream.room--;
    return true;
  }

  onCaughtUp(): void {
    this.timesCaughtUp++;
  }

  onLost(compactedUpTo: number | null): void {
    this.lostAt = compactedUpTo;
  }
}

export class Node {
  #machine = new KeyValueMachine();
  #nowMs = 1000;
  /** Each read advances the clock by this much. With the default, a time slice fits one step. */
  stepMs = 1;
  readonly tasks: { readonly delayMs: number; readonly run: () => void }[] = [];
  readonly watches = new WatchRegistry({
    history: () => this.store,
    nowMs: () => (this.#nowMs += this.stepMs),
    later: (delayMs, run) => void this.tasks.push({ delayMs, run }),
  });

  get store(): MvccStore {
    return this.#machine.history as MvccStore;
  }

  /** One transaction. Returns its revision. */
  change(puts: readonly string[], { bytes = 0, deleted }: { bytes?: number; deleted?: KeyRange } = {}): number {
    const value = Buffer.alloc(bytes);
    for (const key of puts) this.store.put({ key: Buffer.from(key), value, lease: 0n });
    if (deleted) runToCompletion(this.store.deleteRange(deleted));
    this.store.commit();
    this.watches.onApplied();
    return this.store.revision;
  }

  /** Puts each key in its own transaction. Returns the first revision. */
  putEach(keys: readonly string[], bytes = 0): number {
    return keys.map((key) => this.change([key], { bytes }))[0] as number;
  }

  compact(revision: number): void {
    this.store.compact(revision);
    while (this.store.sweep(1000));
  }

  async reload(): Promise<void> {
    this.#machine = await KeyValueMachine.restore(this.#machine.snapshot().chunks());
  }

  watch(text: string, from: number, traits: Partial<Client> = {}): Client {
    const client = Object.assign(new Client(prefix(text)), traits);
    this.watches.add(client, from);
    return client;
  }

  work(slices = Infinity): void {
    for (let slice = 0; slice < slices && this.tasks.length > 0; slice++) this.tasks.shift()?.run();
  }

  /** Takes one delivery at a time, until none comes. */
  readSlowly(stream: Client['stream']): void {
    while (stream.room === 0) {
      stream.room = 1;
      this.watches.resume(stream);
      this.work();
    }
  }

  /** Counts how often a version is examined from now on. */
  meter(): { visits: number } {
    const { versions } = this.store;
    const revision = versions.revision.bind(versions);
    const meter = { visits: 0 };
    versions.revision = (ref) => {
      meter.visits++;
      return revision(ref);
    };
    return meter;
  }
}
