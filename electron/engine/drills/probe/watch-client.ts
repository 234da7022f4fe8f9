/**
 * Watches the writers' receipts, and repeatedly resumes the watch on the next node. Each receipt is written once, in
 * its own revision, so the final read shows exactly which events the watch should have delivered.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { GuaranteeResult } from '../../../contract/drills/drills.ts';
import { EtcdClient } from '../../hosts/etcd/client.ts';
import type { EtcdEndpoint } from '../../hosts/etcd/open-session.ts';
import { receiptKeyOf } from './ask-key.ts';
import type { FinalProbeRead } from './call-history.ts';

/** How long the watch stays on one node, in writer rounds: about a second, and more in long drills. */
const STAY_ROUNDS = 8;
const POLL_INTERVAL_MS = 20;
const FIRST_ANSWER_MS = 4000;
/** The pause before the watch resumes. The next node must serve the writes of that pause from its history. */
const AWAY_MS = 200;

export interface WatchedEvents {
  readonly events: { readonly key: string; readonly revision: number; readonly node: string }[];
  /** Revisions that the watch could not get: those before its start, and compacted ones. `to` is exclusive. */
  readonly excused: { readonly from: number; readonly to: number }[];
}

type NodeAt = (attempt: number) => EtcdEndpoint & { readonly name: string };

export class WatchClient {
  readonly #prefix: string;
  readonly #nodeAt: NodeAt;
  readonly #stayMs: number;
  readonly #watched: WatchedEvents = { events: [], excused: [] };
  #client: EtcdClient | null = null;
  #nextRevision = 0;
  #isClosed = false;

  constructor(prefix: string, nodeAt: NodeAt, thinkMs: number) {
    this.#stayMs = STAY_ROUNDS * thinkMs;
    this.#prefix = prefix;
    this.#nodeAt = nodeAt;
  }

  /** Only the first call counts. */
  beginAt(revision: number): void {
    if (this.#nextRevision > 0) return;
    this.#skipTo(revision);
    void this.#keepWatching();
  }

  /** Waits for the last events until `signal` aborts. `final` null: the cluster could not be read. */
  async finish(final: FinalProbeRead | null, signal: AbortSignal): Promise<GuaranteeResult> {
    const written = new Map<number, string>();
    for (const [key, state] of final?.keys ?? [])
      if (state && key.startsWith(receiptKeyOf(''))) written.set(state.modRevision, key);
    const last = Math.max(0, ...written.keys());
    while (this.#nextRevision <= last && !signal.aborted) await delay(POLL_INTERVAL_MS);
    this.close();
    return judgeWatchGuarantee(this.#watched, written);
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }

  async #keepWatching(): Promise<void> {
    for (let attempt = 0; !this.#isClosed; attempt++) {
      await this.#watchAt(this.#nodeAt(attempt)).catch(() => undefined);
      await delay(AWAY_MS);
    }
  }

  async #watchAt(node: ReturnType<NodeAt>): Promise<void> {
    const client = new EtcdClient(node);
    this.#client = client;
    const leaveAfter = (ms: number) => setTimeout(() => client.close(), ms).unref();
    leaveAfter(FIRST_ANSWER_MS + this.#stayMs);
    for await (const { created, compactRevision, events } of client.watch(
      this.#prefix + receiptKeyOf(''),
      this.#nextRevision,
    )) {
      if (created) leaveAfter(this.#stayMs);
      this.#skipTo(Number(compactRevision));
      for (const { key, modRevision } of events.flatMap(({ kv }) => kv ?? [])) {
        const revision = Number(modRevision);
        this.#watched.events.push({
          key: Buffer.from(key).toString().slice(this.#prefix.length),
          revision,
          node: node.name,
        });
        this.#nextRevision = Math.max(this.#nextRevision, revision + 1);
      }
    }
  }

  #skipTo(revision: number): void {
    if (revision <= this.#nextRevision) return;
    this.#watched.excused.push({ from: this.#nextRevision, to: revision });
    this.#nextRevision = revision;
  }
}

/** `written`: the key written in each revision. If events are merely late, the result is unknown. */
export function judgeWatchGuarantee(
  { events, excused }: WatchedEvents,
  written: ReadonlyMap<number, string>,
): GuaranteeResult {
  const lastWritten = Math.max(0, ...written.keys());
  const wrong: string[] = [];
  const seen = new Set<number>();
  let highest = 0;
  for (const { key, revision, node } of events) {
    if (seen.has(revision)) wrong.push(`${node} repeated revision ${revision}`);
    else if (revision < highest) wrong.push(`${node} sent revision ${revision} after ${highest}`);
    // A write that timed out may take effect after the final read.
    else if (revision <= lastWritten && written.get(revision) !== key)
      wrong.push(`${node} sent a change at revision ${revision} that the cluster does not hold`);
    seen.add(revision);
    highest = Math.max(highest, revision);
  }
  const owed = [...written.keys()].filter(
    (revision) => !seen.has(revision) && !excused.some(({ from, to }) => revision >= from && revision < to),
  );
  for (const revision of owed) {
    const later = events.find((event) => event.revision > revision);
    if (later) wrong.push(`${later.node} skipped revision ${revision}`);
  }
  const isKnown = wrong.length > 0 || (owed.length === 0 && written.size > 0 && events.length > 0);
  return { checks: events.length, violations: isKnown ? wrong.length : null, first: wrong[0] ?? null };
}
