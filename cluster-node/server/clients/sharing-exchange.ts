/**
 * Connects a node's fair sharing with the rest of the cluster. Peers learn which clients are active here, because a
 * flood at one node delays the writes of all. The operator's limits go to the peers and to a file, so they need neither
 * a quorum nor room in the database.
 */
import * as z from 'zod';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import {
  type ActiveClientLimit,
  agedClientLimitsSchema,
  type ClientLimitRequest,
  type FairSharingReport,
} from '../../shared/contract/clients/client-limits.ts';
import type { FairSharing } from '../api/limits/fair-sharing.ts';

/** Limits are sent again this often, in case a message was lost. */
const REPEAT_MS = 5000;
/**
 * Load inflates round-trip and sync times, so a busy node uses the fastest of this many measurements. An idle node uses
 * the latest.
 */
const MEASUREMENTS = 240;
const BUSY_RATIO = 0.25;

const fileSchema = z.object({ atUnixMs: z.number(), orders: agedClientLimitsSchema });

export interface FairSharingExchangeDeps {
  readonly sharing: Pick<FairSharing, 'limits' | 'report' | 'onPeerReport' | 'idleLatencyMs'>;
  /** The connected peers. */
  readonly peers: () => readonly { readonly member: number; readonly roundTripMs: number | null }[];
  readonly send: (member: number, report: FairSharingReport) => void;
  /** What `write` was last given. */
  readonly stored: string | null;
  readonly write: (text: string) => Promise<void>;
  readonly unixMs: () => number;
  /** The share of the time since the last call in which the event loop was not idle. */
  readonly takeBusyRatio: () => number;
}

export class FairSharingExchange {
  readonly #deps: FairSharingExchangeDeps;
  /** When each connected peer was last sent the limits. */
  #sentAtMs = new Map<number, number>();
  #fastestSyncMs = Infinity;
  #measured: { readonly roundTripMs: number; readonly syncMs: number }[] = [];
  #activeLimits = 0;
  #written = Promise.resolve(true);

  constructor(deps: FairSharingExchangeDeps) {
    this.#deps = deps;
    // A node whose file is damaged learns the limits from its peers.
    const file = tryParseJson(fileSchema, deps.stored);
    if (file === null) return;
    // The clock may have been set back since.
    const passedMs = Math.max(0, deps.unixMs() - file.atUnixMs);
    deps.sharing.limits.merge(file.orders.map((order) => ({ ...order, ageMs: order.ageMs + passedMs })));
  }

  /** The limit is in effect at once, also if it cannot be stored. */
  async limit(
    order: ClientLimitRequest,
  ): Promise<{ limits: ActiveClientLimit[]; isStored: boolean; replaced?: ActiveClientLimit }> {
    const { limits } = this.#deps.sharing;
    const replaced = limits.active().find(({ client }) => client === order.client);
    limits.set(order);
    return { limits: limits.active(), isStored: await this.#onChanged(), ...(replaced && { replaced }) };
  }

  onReport(member: number, report: FairSharingReport): void {
    this.merge(report.orders);
    this.#deps.sharing.onPeerReport(member, report);
  }

  /** Takes the newer limits of a peer, or of a standby's source. */
  merge(orders: FairSharingReport['orders']): void {
    if (this.#deps.sharing.limits.merge(orders)) void this.#onChanged();
  }

  onSync(tookMs: number): void {
    this.#fastestSyncMs = Math.min(this.#fastestSyncMs, tookMs);
  }

  /** `nowMs` is monotonic. */
  report(nowMs: number): void {
    const { sharing, send } = this.#deps;
    // An expiry is stored too. Otherwise a restart with a clock that is behind would bring the limit back.
    const activeLimits = sharing.limits.active().length;
    if (activeLimits < this.#activeLimits) void this.#onChanged();
    this.#activeLimits = activeLimits;
    const peers = this.#deps.peers();
    this.#estimate(Math.max(0, ...peers.map(({ roundTripMs }) => roundTripMs ?? 0)));
    const { active, isWriting, inUse } = sharing.report();
    const before = this.#sentAtMs;
    this.#sentAtMs = new Map();
    for (const { member } of peers) {
      const sentAtMs = before.get(member) ?? -Infinity;
      const isDue = nowMs - sentAtMs >= REPEAT_MS;
      this.#sentAtMs.set(member, isDue ? nowMs : sentAtMs);
      const orders = isDue ? sharing.limits.orders() : [];
      if (active.length + inUse.length + orders.length > 0) send(member, { active, isWriting, inUse, orders });
    }
  }

  /** A write through a follower takes up to two round trips, and may wait for one sync before its own. */
  #estimate(roundTripMs: number): void {
    const earlier = this.#deps.takeBusyRatio() < BUSY_RATIO ? [] : this.#measured.slice(-MEASUREMENTS);
    this.#measured = [...earlier, { roundTripMs, syncMs: this.#fastestSyncMs }];
    this.#fastestSyncMs = Infinity;
    const fastest = (figure: 'roundTripMs' | 'syncMs') => Math.min(...this.#measured.map((one) => one[figure]));
    const syncMs = Number.isFinite(fastest('syncMs')) ? fastest('syncMs') : 0;
    this.#deps.sharing.idleLatencyMs = 2 * (fastest('roundTripMs') + syncMs);
  }

  #onChanged(): Promise<boolean> {
    const { sharing, write, unixMs } = this.#deps;
    this.#sentAtMs.clear();
    this.#written = this.#written
      .then(() => write(JSON.stringify({ atUnixMs: unixMs(), orders: sharing.limits.orders() })))
      .then(
        () => true,
        () => false,
      );
    return this.#written;
  }
}
