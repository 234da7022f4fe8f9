/** Access to the demo's cluster through its client API: one client per node, and what each node reports. */
import { readFileSync } from 'node:fs';
import { clientEndpointOf } from '../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { EtcdClient } from '../../engine/hosts/etcd/client.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { DEMO_KEY_PREFIX, sleepMs } from './writer.ts';

const TIMEOUTS = { callMs: 2000, connectMs: 1000 };
const POLL_MS = 10;

export interface DemoTlsFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface DemoNode {
  readonly nodeId: string;
  readonly name: string;
  readonly hostId: string;
  readonly memberSlot: number;
  /** "host:port" of its client API. */
  readonly endpoint: string;
  /** Used by the writer. */
  readonly client: EtcdClient;
  /** A separate connection for status requests, so that they do not wait behind writes. */
  readonly probe: EtcdClient;
}

export interface DemoNodeStatus {
  readonly leads: boolean;
  readonly ballot: bigint;
  readonly decidedUpTo: bigint;
  readonly appliedUpTo: bigint;
}

export class DemoCluster {
  readonly clusterId: string;
  readonly nodes: readonly DemoNode[];
  readonly tls: DemoTlsFiles | null;

  private constructor(clusterId: string, nodes: readonly DemoNode[], tls: DemoTlsFiles | null) {
    this.clusterId = clusterId;
    this.nodes = nodes;
    this.tls = tls;
  }

  static async connect(client: EngineClient): Promise<DemoCluster> {
    const fleet = await client.fleet.get();
    const cluster = fleet.clusters[0];
    if (cluster === undefined) throw new Error('the demo has no cluster');
    const { tls } = await client.clusters.access({ clusterId: cluster.clusterId });
    const readPem = (path: string) => readFileSync(path, 'utf8');
    const credentials = tls === null ? null : { ca: readPem(tls.ca), cert: readPem(tls.cert), key: readPem(tls.key) };
    const scheme = tls === null ? 'http' : 'https';
    const nodes = cluster.nodes.map((node) => {
      const endpoint = clientEndpointOf(node);
      const connect = () => new EtcdClient({ endpoint: `${scheme}://${endpoint}`, tls: credentials }, TIMEOUTS);
      const { nodeId, name, hostId, memberSlot } = node;
      return { nodeId, name, hostId, memberSlot, endpoint, client: connect(), probe: connect() };
    });
    return new DemoCluster(cluster.clusterId, nodes, tls);
  }

  close(): void {
    for (const node of this.nodes) {
      node.client.close();
      node.probe.close();
    }
  }

  /** The node's own status. null: it does not answer. */
  async claim(node: DemoNode): Promise<DemoNodeStatus | null> {
    try {
      const status = await node.probe.status();
      return {
        leads: status.leader !== 0n && status.leader === status.header?.memberId,
        ballot: status.raftTerm,
        decidedUpTo: status.raftIndex,
        appliedUpTo: status.raftAppliedIndex,
      };
    } catch {
      return null;
    }
  }

  /** The node that reports to lead with the highest ballot above `aboveBallot`. Rejects after `timeoutMs`. */
  async leaderAmong(
    nodes: readonly DemoNode[],
    aboveBallot: bigint,
    timeoutMs: number,
  ): Promise<{ node: DemoNode; ballot: bigint }> {
    return retryUntil(`no new leader was seen within ${timeoutMs} ms`, timeoutMs, async () => {
      const claims = await Promise.all(nodes.map(async (node) => ({ node, claim: await this.claim(node) })));
      let best: { node: DemoNode; ballot: bigint } | null = null;
      for (const { node, claim } of claims) {
        if (claim === null || !claim.leads || claim.ballot <= aboveBallot) continue;
        if (best === null || claim.ballot > best.ballot) best = { node, ballot: claim.ballot };
      }
      return best;
    });
  }

  /** Resolves when `node` has applied everything that the other nodes had decided before. */
  async level(node: DemoNode, timeoutMs: number): Promise<void> {
    await retryUntil(`${node.name} did not catch up within ${timeoutMs} ms`, timeoutMs, async () => {
      const others = await Promise.all(this.nodes.filter((other) => other !== node).map((other) => this.claim(other)));
      const head = others.reduce(
        (highest, claim) => (claim !== null && claim.decidedUpTo > highest ? claim.decidedUpTo : highest),
        0n,
      );
      const own = await this.claim(node);
      return own !== null && head > 0n && own.appliedUpTo >= head ? true : null;
    });
  }

  /**
   * Waits until all nodes have caught up. Returns the keys of acknowledged writes that are missing or different on any
   * node.
   */
  async lost(acknowledged: ReadonlyMap<string, string>, timeoutMs: number): Promise<string[]> {
    await Promise.all(this.nodes.map((node) => this.level(node, timeoutMs)));
    const lost = new Set<string>();
    for (const node of this.nodes) {
      const found = await this.#written(node);
      for (const [key, value] of acknowledged) if (found.get(key) !== value) lost.add(key);
    }
    return [...lost];
  }

  /** The writer's keys as this node has them. Serializable reads ask only this node. */
  async #written(node: DemoNode): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    const text = new TextDecoder();
    for await (const { key, value } of node.probe.listPrefix(DEMO_KEY_PREFIX, { serializable: true }))
      found.set(text.decode(key), text.decode(value));
    return found;
  }
}

/** Calls `attempt` until it returns a value. Rejects with `failure` after `timeoutMs`. */
export async function retryUntil<T>(failure: string, timeoutMs: number, attempt: () => Promise<T | null>): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const result = await attempt();
    if (result !== null) return result;
    if (performance.now() > deadline) throw new Error(failure);
    await sleepMs(POLL_MS);
  }
}
