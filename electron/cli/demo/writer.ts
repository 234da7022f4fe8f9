/**
 * The demo's client. Several workers write unique keys all the time, and record which writes were acknowledged and
 * when. A write without an answer may or may not have happened, so it is not checked later.
 */

export const DEMO_KEY_PREFIX = 'demo/';

/** Pause between two writes of a worker, so that the demo does not overload the computer. */
const PAUSE_MS = 5;

interface PutClient {
  put(key: string, value: string): Promise<unknown>;
}

export interface DemoWriterOptions {
  readonly pauseMs?: number;
  /** Key and value of a worker's next write. */
  readonly entryOf?: (worker: number, sequence: number) => readonly [string, string];
}

export class DemoWriter {
  /** Key and value of each acknowledged write. */
  readonly acknowledged = new Map<string, string>();
  #unknownOutcomes = 0;
  /** Times of the acknowledgements (`performance.now()`), ascending. */
  readonly #acknowledgedAtMs: number[] = [];
  readonly #clients: readonly PutClient[];
  readonly #options: DemoWriterOptions;
  #running = true;
  #workers: Promise<void>[] = [];

  /** One client per endpoint. Each worker starts with a different one, and changes it when a write fails. */
  constructor(clients: readonly PutClient[], options: DemoWriterOptions = {}) {
    this.#clients = clients;
    this.#options = options;
  }

  get unknownOutcomes(): number {
    return this.#unknownOutcomes;
  }

  start(workers: number): this {
    this.#workers = Array.from({ length: workers }, (_, worker) => this.#work(worker));
    return this;
  }

  async stop(): Promise<void> {
    this.#running = false;
    await Promise.all(this.#workers);
  }

  /** Resolves after another `count` acknowledged writes. Rejects after `timeoutMs`. */
  async progress(count: number, timeoutMs: number): Promise<void> {
    const wanted = this.#acknowledgedAtMs.length + count;
    const deadline = performance.now() + timeoutMs;
    while (this.#acknowledgedAtMs.length < wanted) {
      if (performance.now() > deadline)
        throw new Error(`fewer than ${count} writes were acknowledged within ${timeoutMs} ms`);
      await sleepMs(PAUSE_MS);
    }
  }

  /** The longest time without an acknowledged write since `fromMs`, rounded up. */
  longestGapMs(fromMs: number): number {
    const before = this.#acknowledgedAtMs.findLast((atMs) => atMs <= fromMs) ?? fromMs;
    let previous = before;
    let longest = 0;
    for (const atMs of [...this.#acknowledgedAtMs.filter((at) => at > fromMs), performance.now()]) {
      longest = Math.max(longest, atMs - previous);
      previous = atMs;
    }
    return Math.ceil(longest);
  }

  async #work(worker: number): Promise<void> {
    const { pauseMs = PAUSE_MS, entryOf = uniqueEntry } = this.#options;
    let endpoint = worker;
    for (let sequence = 1; this.#running; sequence += 1) {
      const [key, value] = entryOf(worker, sequence);
      const client = this.#clients[endpoint % this.#clients.length] as PutClient;
      try {
        await client.put(key, value);
        this.#acknowledgedAtMs.push(performance.now());
        this.acknowledged.set(key, value);
      } catch {
        this.#unknownOutcomes += 1;
        endpoint += 1;
      }
      await sleepMs(pauseMs);
    }
  }
}

function uniqueEntry(worker: number, sequence: number): [string, string] {
  return [`${DEMO_KEY_PREFIX}${worker}/${String(sequence).padStart(8, '0')}`, `${worker}-${sequence}`];
}

export function sleepMs(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
