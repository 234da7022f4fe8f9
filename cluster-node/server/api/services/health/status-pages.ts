/** What load balancers, Prometheus and etcd's clients read with a GET: /metrics, /version, /health, /livez and /readyz, as etcd answers them. */
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { HttpPages } from '../../transport/http/endpoint.ts';
import {
  type HttpResponse,
  type HttpRequest,
  JSON_CONTENT_TYPE,
  TEXT_CONTENT_TYPE,
} from '../../transport/http/exchange.ts';
import { ETCD_MINOR_VERSION, ETCD_VERSION } from '../basics/etcd-version.ts';
import { type HealthCheckSource, healthCheckPaths, HealthChecks } from './health-checks.ts';

/**
 * Prometheus' text is rebuilt at most once in this interval, for all callers, so that scraping costs the node almost
 * nothing.
 */
const KEPT_MS = 1000;
const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';
const VERSIONS = { etcdserver: ETCD_VERSION, etcdcluster: ETCD_MINOR_VERSION, storage: ETCD_MINOR_VERSION };

interface Page {
  readonly status: number;
  readonly type: string;
  readonly text: Buffer;
}

export type StatusPageSource = HealthCheckSource & Pick<ClientApiBackend, 'metrics'>;

const PATHS = new Set(['/metrics', '/version', '/health', ...healthCheckPaths.keys()]);

export class StatusPages implements HttpPages {
  readonly #node: StatusPageSource;
  readonly #checks: HealthChecks;
  #metrics = Buffer.alloc(0);
  #madeAtMs = Number.NEGATIVE_INFINITY;

  constructor(node: StatusPageSource) {
    this.#node = node;
    this.#checks = new HealthChecks(node);
  }

  has(path: string): boolean {
    return PATHS.has(path);
  }

  answer(
    { method, path, query }: Pick<HttpRequest, 'method' | 'path' | 'query'>,
    answer: Pick<HttpResponse, 'sendWhole' | 'isOpen'>,
  ): boolean {
    if (!PATHS.has(path)) return false;
    const send = ({ status, type, text }: Page) => {
      if (answer.isOpen) answer.sendWhole(status, type, method === 'HEAD' ? Buffer.alloc(0) : text);
    };
    if (method !== 'GET' && method !== 'HEAD') send(text(405, 'Method Not Allowed\n'));
    else if (path === '/metrics') send({ status: 200, type: METRICS_TYPE, text: this.#currentMetrics() });
    else if (path === '/version') send(json(200, VERSIONS));
    else void this.#checked(path, new URLSearchParams(query)).then(send);
    return true;
  }

  async #checked(path: string, query: URLSearchParams): Promise<Page> {
    if (path === '/health') {
      const reason = await this.#checks.unhealthyReason(query);
      return json(reason === '' ? 200 : 503, { health: String(reason === ''), reason });
    }
    const { isOk, lines } = await this.#checks.run(path, query);
    return isOk ? text(200, `${query.has('verbose') ? lines : ''}ok\n`) : text(503, `${lines}\n`);
  }

  #currentMetrics(): Buffer {
    const now = performance.now();
    if (now - this.#madeAtMs >= KEPT_MS) {
      this.#metrics = Buffer.from(this.#node.metrics());
      this.#madeAtMs = now;
    }
    return this.#metrics;
  }
}

const json = (status: number, body: object): Page => ({
  status,
  type: JSON_CONTENT_TYPE,
  text: Buffer.from(JSON.stringify(body)),
});
const text = (status: number, words: string): Page => ({ status, type: TEXT_CONTENT_TYPE, text: Buffer.from(words) });
