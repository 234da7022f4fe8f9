/**
 * What clients notice: a few of them read, write and swap some keys of their own all the time, each through one node until that fails, as
 * client libraries do. Others only read, one at each node, since a node that is cut off may answer with what was. Every call is written down, so that the end can tell what was lost and whether the answers fit together.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { ProbeFigures } from '../../../contract/drills.ts';
import type { Operation } from '../../checker/history.ts';
import { type KeyValueInput, type KeyValueOutput, keyValueModel } from '../../checker/key-value.ts';
import { checkLinearizable } from '../../checker/linearizability.ts';
import { Random } from '../../checker/random.ts';
import { EtcdCallError } from '../../etcd/call-error.ts';
import { EtcdClient, rangeOfPrefix } from '../../etcd/client.ts';
import type { EtcdEndpoint } from '../../etcd/grpc-channel.ts';
import { type Answer, askKey } from './ask-key.ts';
import { ProbeLog } from './probe-log.ts';

const WRITERS = 4;
const MAX_READERS = 5;
const KEYS = 4;
/** Mean pause of a client between two calls: some 70 calls a second in all, which no cluster notices. */
const THINK_MS = 100;
const TIMEOUTS = { callMs: 1500, connectMs: 1000 };
/** After a failure, before the next node is tried. */
const RETRY_MS = 50;
/** Longer drills call less often: all calls are kept until the end. */
const MOST_OPERATIONS = 200_000;
/** Of the checker, for each key: about half a second of the engine's event loop. */
const MAX_CHECK_STEPS = 5_000_000;
const FINAL_READ_MS = 15_000;

export interface ProbeOptions {
  readonly endpoints: readonly EtcdEndpoint[];
  /** All its keys begin so. */
  readonly prefix: string;
  readonly seed: number;
  /** How long it may last. */
  readonly budgetMs: number;
}

export class Probe {
  readonly log = new ProbeLog();
  readonly #options: ProbeOptions;
  readonly #history: Operation<KeyValueInput, KeyValueOutput>[] = [];
  readonly #clients: readonly EtcdClient[];
  readonly #workersCount: number;
  readonly #workers: readonly Promise<void>[];
  readonly #stopped = new AbortController();

  /** Begins at once. */
  constructor(options: ProbeOptions) {
    this.#options = options;
    this.#clients = options.endpoints.map((endpoint) => new EtcdClient(endpoint, TIMEOUTS));
    this.#workersCount = WRITERS + Math.min(this.#clients.length, MAX_READERS);
    this.#workers = Array.from({ length: this.#workersCount }, (_, at) =>
      this.#work({ by: at + 1, onlyReads: at >= WRITERS }),
    );
  }

  /** Ends the load without a judgement. */
  async stop(): Promise<void> {
    await this.#endLoad();
    await this.#deleteAll();
    for (const client of this.#clients) client.close();
  }

  /** Ends the load, reads what is there, deletes it and judges all answers. */
  async finish(): Promise<ProbeFigures> {
    await this.#endLoad();
    try {
      const lostWrites = await this.#readAll();
      await this.#deleteAll();
      return { ...this.log.figures(), lostWrites, ...(await this.#judge()) };
    } finally {
      for (const client of this.#clients) client.close();
    }
  }

  async #endLoad(): Promise<void> {
    this.#stopped.abort();
    await Promise.all(this.#workers);
    this.log.end();
  }

  async #work({ by, onlyReads }: { by: number; onlyReads: boolean }): Promise<void> {
    const random = new Random(this.#options.seed * 1000 + by);
    const { signal } = this.#stopped;
    let node = by % this.#clients.length;
    const thinkMs = Math.max(THINK_MS, (this.#options.budgetMs * this.#workersCount) / MOST_OPERATIONS);
    for (let number = 1; !signal.aborted; number++) {
      const key = this.#key(random.integer(1, KEYS));
      const kind = onlyReads ? 'get' : random.pick(['get', 'put', 'put', 'cas'] as const);
      const value = `${by}.${number}`;
      const found = kind === 'cas' ? await this.#ask({ by, node }, { kind: 'get', key }) : null;
      const expected = found?.kind === 'get' ? found.found : null;
      const input: KeyValueInput =
        kind === 'get' ? { kind, key } : kind === 'put' ? { kind, key, value } : { kind, key, expected, value };
      const isDone = (kind !== 'cas' || found !== null) && (await this.#ask({ by, node }, input)) !== null;
      if (!isDone) node = (node + 1) % this.#clients.length;
      await pause(isDone ? random.gap(thinkMs) : RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  async #ask(at: { by: number; node: number }, input: KeyValueInput): Promise<KeyValueOutput | null> {
    const calledAt = performance.now();
    const operation = { client: at.by, input, calledAt };
    try {
      const { output } = await this.#call(at.node, input);
      const returnedAt = performance.now();
      this.#history.push({ ...operation, returned: { at: returnedAt, output } });
      this.log.answered({ calledAt, returnedAt, isWrite: output.kind === 'put' || output.kind === 'swapped' });
      return output;
    } catch (error) {
      if (!(error instanceof EtcdCallError)) throw error;
      this.log.failed(error);
      if (input.kind !== 'get' && error.outcomeIsUnknown) this.#history.push({ ...operation, returned: null });
      return null;
    }
  }

  #call(node: number, input: KeyValueInput): Promise<Answer> {
    return askKey(this.#clients[node] as EtcdClient, input);
  }

  /**
   * How many acknowledged writes the keys lack: a key's version counts those that it has had. null: no node told in time. The reads join
   * the history, since what they find must fit as well.
   */
  async #readAll(): Promise<number | null> {
    const deadlineMs = performance.now() + FINAL_READ_MS;
    let lost = 0;
    for (let at = 1; at <= KEYS; at++) {
      const key = this.#key(at);
      const version = await this.#readVersion(key, deadlineMs);
      if (version === null) return null;
      const acknowledged = this.#history.filter(
        ({ input, returned }) =>
          input.key === key && (returned?.output.kind === 'put' || returned?.output.kind === 'swapped'),
      );
      lost += Math.max(0, acknowledged.length - version);
    }
    return lost;
  }

  async #readVersion(key: string, deadlineMs: number): Promise<number | null> {
    for (let node = 0; performance.now() < deadlineMs; node = (node + 1) % this.#clients.length) {
      const calledAt = performance.now();
      try {
        const answer = await this.#call(node, { kind: 'get', key });
        const returned = { at: performance.now(), output: answer.output };
        this.#history.push({ client: 0, input: { kind: 'get', key }, calledAt, returned });
        return answer.version;
      } catch (error) {
        if (!(error instanceof EtcdCallError)) throw error;
        await pause(RETRY_MS);
      }
    }
    return null;
  }

  /** What stays behind where no node can delete it is harmless, and the next drill's keys have another name. */
  async #deleteAll(): Promise<void> {
    for (const client of this.#clients)
      try {
        await client.deleteRange(rangeOfPrefix(Buffer.from(this.#options.prefix)));
        return;
      } catch (error) {
        if (!(error instanceof EtcdCallError)) throw error;
      }
  }

  /** One key after the other, so that the engine does other work in between. */
  async #judge(): Promise<Pick<ProbeFigures, 'linearizable' | 'counterexample'>> {
    let linearizable: boolean | null = true;
    for (const history of Map.groupBy(this.#history, ({ input }) => input.key).values()) {
      await pause(0);
      const verdict = checkLinearizable(keyValueModel, history, MAX_CHECK_STEPS);
      if (verdict.kind === 'violation') return { linearizable: false, counterexample: [...verdict.window] };
      if (verdict.kind === 'unknown') linearizable = null;
    }
    return { linearizable, counterexample: [] };
  }

  #key(number: number): string {
    return `${this.#options.prefix}${number}`;
  }
}
