/**
 * Finds the crashes that happen while the console is open. A node can be back between two samples, so whenever its
 * process has changed, this reads from its flight record how the previous run ended.
 */
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { readClusterFlightRecords } from '../../monitoring/recordings/recordings.ts';
import { operatorActionsDuring } from '../causes/causes.ts';
import type { IncidentDeps } from './period-activity.ts';
import { crashesIn } from './pure/crashes.ts';

const CHECK_MS = 2000;
const RETRY_MS = 30_000;
const LOOKBACK_MS = 15_000;
/** A record that stays unreadable is given up after this long, because nodes of 0.1 have none. */
const MAX_UNREAD_MS = 600_000;

export class CrashMonitor {
  readonly #deps: IncidentDeps;
  /** Keyed by node id. `run` is the start of its process, or null while it is down after an exit. */
  readonly #seen = new Map<string, { readonly run: number | null; readonly atUnixMs: number }>();
  /** Keyed by node id: the nodes whose last exit has not been read yet. */
  readonly #unread = new Map<string, { readonly sinceUnixMs: number; dueAtUnixMs: number }>();

  constructor(deps: IncidentDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#deps.agents.listen({ onSample: (received) => this.#onSample(received) });
    this.#deps.background.every(CHECK_MS, 'look for crashes', () => this.#check());
  }

  #onSample({ sample, atUnixMs }: ReceivedSample): void {
    for (const {
      node,
      service: { nodeId, state },
    } of sample.nodes) {
      if (node === null && state !== 'failed' && state !== 'restarting') continue;
      const [before, run] = [this.#seen.get(nodeId), node?.startedAtUnixMs ?? null];
      this.#seen.set(nodeId, { run, atUnixMs });
      if (before === undefined || before.run === run) continue;
      this.#unread.set(nodeId, {
        sinceUnixMs: this.#unread.get(nodeId)?.sinceUnixMs ?? before.atUnixMs,
        dueAtUnixMs: 0,
      });
    }
  }

  #check(): void {
    const { clock, background } = this.#deps;
    for (const [nodeId, unread] of this.#unread) {
      if (clock() < unread.dueAtUnixMs) continue;
      unread.dueAtUnixMs = clock() + RETRY_MS;
      background.start('determine why a node exited', async () => {
        const isRead = await this.#read(nodeId, unread.sinceUnixMs);
        if (isRead && this.#unread.get(nodeId) === unread) this.#unread.delete(nodeId);
      });
    }
  }

  /** false: the record could not be read. */
  async #read(nodeId: string, sinceUnixMs: number): Promise<boolean> {
    const { store, incidents, clock } = this.#deps;
    const cluster = store.getCluster(store.getMember(nodeId)?.clusterId ?? '');
    if (cluster === null || cluster.lifecycle === 'destroying') return true;
    const period = { fromUnixMs: sinceUnixMs - LOOKBACK_MS, toUnixMs: clock() };
    const asked = { clusterId: cluster.clusterId, ...period };
    const [nodes] = await Promise.all([
      readClusterFlightRecords(this.#deps, asked),
      this.#deps.audit.refresh(cluster.clusterId),
    ]);
    if (this.#deps.background.signal.aborted) return true;
    const crashes = crashesIn({ nodes, acts: operatorActionsDuring(this.#deps, asked), ...period }, cluster);
    incidents.change((log) => log.merge(crashes, period.toUnixMs));
    return (
      nodes.some((node) => node.nodeId === nodeId && node.problem === null) || clock() - sinceUnixMs > MAX_UNREAD_MS
    );
  }
}
