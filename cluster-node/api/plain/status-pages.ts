/** What load balancers, Prometheus and etcd's clients read with a GET: /metrics, /version, /health, /livez and /readyz, as etcd answers them. */
import { AlarmType } from '../../contract/etcd/rpc.ts';
import { ETCD_VERSION } from '../etcd-version.ts';
import type { NodePort } from '../port.ts';
import type { PlainAnswer, PlainRequest } from './exchange.ts';

/**
 * Prometheus' text is rebuilt at most once in this interval, for all callers, so that scraping costs the node almost
 * nothing.
 */
const KEPT_MS = 1000;
const JSON_TYPE = 'application/json';
const TEXT_TYPE = 'text/plain; charset=utf-8';
const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

interface Page {
  readonly status: number;
  readonly type: string;
  readonly text: Buffer;
}

export type ObservedNode = Pick<NodePort, 'metrics' | 'status' | 'troubles' | 'machine' | 'members' | 'self'>;

export const STATUS_PATHS: ReadonlySet<string> = new Set(['/metrics', '/version', '/health', '/livez', '/readyz']);

export class StatusPages {
  readonly #node: ObservedNode;
  #metrics = Buffer.alloc(0);
  #madeAtMs = Number.NEGATIVE_INFINITY;

  constructor(node: ObservedNode) {
    this.#node = node;
  }

  /** False: there is no such page. */
  answer(
    { method, path, query }: Pick<PlainRequest, 'method' | 'path' | 'query'>,
    answer: Pick<PlainAnswer, 'whole'>,
  ): boolean {
    const make = this.#pages.get(path);
    if (make === undefined) return false;
    if (method !== 'GET' && method !== 'HEAD') answer.whole(405, TEXT_TYPE, Buffer.from('Method Not Allowed\n'));
    else {
      const { status, type, text } = make(new URLSearchParams(query));
      answer.whole(status, type, method === 'HEAD' ? Buffer.alloc(0) : text);
    }
    return true;
  }

  readonly #pages = new Map<string, (query: URLSearchParams) => Page>(
    Object.entries({
      '/metrics': () => ({ status: 200, type: METRICS_TYPE, text: this.#currentMetrics() }),
      '/version': () => json(200, { etcdserver: ETCD_VERSION, etcdcluster: ETCD_VERSION }),
      '/health': (query: URLSearchParams) => {
        const reason = illnessOf(this.#node, query);
        return json(reason === '' ? 200 : 503, { health: String(reason === ''), reason });
      },
      '/livez': () => text(200, 'ok\n'),
      '/readyz': () => (hasLeader(this.#node) ? text(200, 'ok\n') : text(503, 'no leader\n')),
    }),
  );

  #currentMetrics(): Buffer {
    const now = performance.now();
    if (now - this.#madeAtMs >= KEPT_MS) {
      this.#metrics = Buffer.from(this.#node.metrics());
      this.#madeAtMs = now;
    }
    return this.#metrics;
  }
}

const hasLeader = (node: ObservedNode) => node.status().believedLeader !== 0;

/**
 * Why the node is unhealthy, in etcd's words; "": healthy. Honours etcd's parameters, which liveness probes set to
 * avoid needless restarts.
 */
function illnessOf(node: ObservedNode, query: URLSearchParams): string {
  const alarm = alarmsThatHinder(node).find((name) => !query.getAll('exclude').includes(name));
  if (alarm !== undefined) return `ALARM ${alarm}`;
  return hasLeader(node) || query.get('serializable') === 'true' ? '' : 'RAFT NO LEADER';
}

/** The alarms that affect this node's clients. Other members' own alarms do not, as long as the rest form a quorum. */
function alarmsThatHinder(node: ObservedNode): string[] {
  const troubles = new Map(node.troubles().map((trouble) => [trouble.nodeId, trouble]));
  const own = troubles.get(node.self.nodeId);
  const voters = node.members.filter(({ role }) => role === 'voter');
  const withSpace = voters.filter(({ nodeId }) => !troubles.get(nodeId)?.noSpace);
  const isActivated = (type: AlarmType) => node.machine.admin.alarms.some((alarm) => alarm.type === type);
  const lacksSpace = own?.noSpace || withSpace.length * 2 <= voters.length || isActivated(AlarmType.NOSPACE);
  const isCorrupt = own?.corrupt || isActivated(AlarmType.CORRUPT);
  return [...(lacksSpace ? ['NOSPACE'] : []), ...(isCorrupt ? ['CORRUPT'] : [])];
}

const json = (status: number, body: object): Page => ({
  status,
  type: JSON_TYPE,
  text: Buffer.from(JSON.stringify(body)),
});
const text = (status: number, words: string): Page => ({ status, type: TEXT_TYPE, text: Buffer.from(words) });
