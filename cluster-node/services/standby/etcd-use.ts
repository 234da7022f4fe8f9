/** Finds out whether anybody besides this standby uses an etcd, which has no list of its clients. */
import type { CallCount } from './source-connection.ts';

const MEMBER = /^etcd_server_id\{server_id="(\w+)"\} 1$/m;
const WATCHERS = /^etcd_debugging_mvcc_watcher_total (\S+)$/gm;
/** Calls about keys, and renewals of leases. */
const REQUESTS =
  /^grpc_server_msg_received_total\{.*(?:grpc_service="etcdserverpb\.KV"|grpc_method="LeaseKeepAlive").*\} (\S+)$/gm;
/** The watcher with which the standby follows. */
const OWN_WATCHERS = 1;

interface Deps {
  readonly revision: () => Promise<number>;
  /** The text of `/metrics` from each endpoint that answers. Never rejects. */
  readonly readMetrics: () => Promise<string[]>;
  /** The standby's calls about keys. */
  readonly ownCalls: Readonly<CallCount>;
}

const sum = (figures: readonly number[]) => figures.reduce((total, one) => total + one, 0);
const totalOf = (metric: RegExp, text: string) => sum([...text.matchAll(metric)].map(([, value]) => Number(value)));

export class EtcdUseDetector {
  readonly #deps: Deps;
  #revision: number | null = null;
  /** `requests` is keyed by the member's id. `ownEnded` was read before the metrics. */
  #before = { requests: new Map<string, number>(), ownEnded: 0 };

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether a client watches now, or has made a request since the last call. Rejects if etcd has no quorum. */
  async wasUsed(): Promise<boolean> {
    const [before, revision] = [this.#revision, await this.#deps.revision()];
    this.#revision = revision;
    // This spares a busy etcd the work for its metrics.
    if (before !== null && revision > before) return true;
    return this.#showsInMetrics();
  }

  async #showsInMetrics(): Promise<boolean> {
    const { readMetrics, ownCalls } = this.#deps;
    const ownEnded = ownCalls.ended;
    // Several endpoints may lead to one member.
    const members = new Map<string, string>();
    for (const text of await readMetrics()) {
      const id = MEMBER.exec(text)?.[1];
      if (id !== undefined) members.set(id, text);
    }
    const before = this.#before;
    const requests = new Map([...members].map(([id, text]) => [id, totalOf(REQUESTS, text)]));
    this.#before = { requests, ownEnded };
    // The count of a member that has restarted begins again.
    const received = sum([...requests].map(([id, now]) => Math.max(0, now - (before.requests.get(id) ?? now))));
    const watchers = sum([...members.values()].map((text) => totalOf(WATCHERS, text)));
    return watchers > OWN_WATCHERS || received > ownCalls.begun - before.ownEnded;
  }
}
