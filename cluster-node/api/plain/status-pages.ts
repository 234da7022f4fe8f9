/** What load balancers, Prometheus and etcd's clients read with a GET: /metrics, /version, /health, /livez and /readyz, as etcd answers them. */
import { ETCD_VERSION } from '../etcd-version.ts';
import type { PlainAnswer, PlainRequest } from './exchange.ts';

/** Prometheus' text is made at most so often, whoever asks, so that scraping costs the node next to nothing. */
const KEPT_MS = 1000;
const JSON_TYPE = 'application/json';
const TEXT_TYPE = 'text/plain; charset=utf-8';
const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

interface Page {
  readonly status: number;
  readonly type: string;
  readonly text: Buffer;
}

export interface StatusPagesOptions {
  readonly metrics: () => string;
  readonly hasLeader: () => boolean;
}

export const STATUS_PATHS: ReadonlySet<string> = new Set(['/metrics', '/version', '/health', '/livez', '/readyz']);

export class StatusPages {
  readonly #options: StatusPagesOptions;
  #metrics = Buffer.alloc(0);
  #madeAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: StatusPagesOptions) {
    this.#options = options;
  }

  /** False: there is no such page. */
  answer({ method, path }: Pick<PlainRequest, 'method' | 'path'>, answer: Pick<PlainAnswer, 'whole'>): boolean {
    const make = this.#pages.get(path);
    if (make === undefined) return false;
    if (method !== 'GET' && method !== 'HEAD') answer.whole(405, TEXT_TYPE, Buffer.from('Method Not Allowed\n'));
    else {
      const { status, type, text } = make();
      answer.whole(status, type, method === 'HEAD' ? Buffer.alloc(0) : text);
    }
    return true;
  }

  readonly #pages = new Map<string, () => Page>(
    Object.entries({
      '/metrics': () => ({ status: 200, type: METRICS_TYPE, text: this.#currentMetrics() }),
      '/version': () => json(200, { etcdserver: ETCD_VERSION, etcdcluster: ETCD_VERSION }),
      '/health': () =>
        this.#options.hasLeader()
          ? json(200, { health: 'true', reason: '' })
          : json(503, { health: 'false', reason: 'RAFT NO LEADER' }),
      '/livez': () => text(200, 'ok\n'),
      '/readyz': () => (this.#options.hasLeader() ? text(200, 'ok\n') : text(503, 'no leader\n')),
    }),
  );

  #currentMetrics(): Buffer {
    const now = performance.now();
    if (now - this.#madeAtMs >= KEPT_MS) {
      this.#metrics = Buffer.from(this.#options.metrics());
      this.#madeAtMs = now;
    }
    return this.#metrics;
  }
}

const json = (status: number, body: object): Page => ({
  status,
  type: JSON_TYPE,
  text: Buffer.from(JSON.stringify(body)),
});
const text = (status: number, words: string): Page => ({ status, type: TEXT_TYPE, text: Buffer.from(words) });
