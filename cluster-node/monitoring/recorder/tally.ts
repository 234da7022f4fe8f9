/** Counts what happens in the node between two samples of the recorder. Each call costs a few additions. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { Heartbeat } from '../../shared/contract/cluster/peer.ts';
import type { UntimedSample } from '../../shared/contract/calls/recording.ts';
import { ClientMeter } from '../metrics/clients/client-meter.ts';
import { LatencyWindow } from '../metrics/latency.ts';
import { PeerTrafficMeter } from '../metrics/peer-meter.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';

/** Timers are this late on an idle machine. */
const PUNCTUAL_MS = 2;

/**
 * The shortest stall that counts as a standstill. Within the same time after resuming, a node notices that it no longer
 * leads.
 */
const STANDSTILL_MS = 1000;

const noCounts = () => ({ reads: 0, failedWrites: 0, requestBytes: 0, longestSyncMs: 0, lateMs: 0, longestPauseMs: 0 });
const noPeerCounts = () => ({ silentMs: 0, heartbeats: 0, lostHeartbeats: 0 });

export type UnavailableReason = 'busy' | 'slowDisk' | 'noSpace' | 'noLeader' | 'timeout' | 'stopping' | 'awaitsConsole';

interface PeerTally {
  heardAtMs: number;
  last: Pick<Heartbeat, 'sequence' | 'health'> | null;
  counts: ReturnType<typeof noPeerCounts>;
}

export class RecorderSampleCounters {
  counts = noCounts();
  /** Why the last write failed. */
  failure: UnavailableReason | null = null;
  /** The total since the process started. */
  failedProposals = 0;
  readonly clients = new ClientMeter();
  readonly links = new PeerTrafficMeter();
  readonly commits = new LatencyWindow();
  readonly #syncs = new LatencyWindow();
  #peers = new Map<MemberSlot, PeerTally>();
  #tickedAtMs: number | null = null;
  #standstill: { readonly fromMs: number; readonly toMs: number } | null = null;

  onWriteFailed(reason: UnavailableReason): void {
    this.counts.failedWrites += 1;
    this.failedProposals += 1;
    this.failure = reason;
  }

  onSync(tookMs: number): void {
    this.#syncs.record(tookMs);
    this.counts.longestSyncMs = Math.max(this.counts.longestSyncMs, tookMs);
  }

  /** Returns how late this tick is, in milliseconds. */
  onTick(nowMs: number, tickMs: number, syncingForMs: number): number {
    const { counts } = this;
    const lateMs = Math.round(nowMs - (this.#tickedAtMs ?? nowMs) - tickMs);
    this.#tickedAtMs = nowMs;
    if (lateMs >= STANDSTILL_MS) this.#standstill = { fromMs: nowMs - lateMs, toMs: nowMs };
    if (lateMs > PUNCTUAL_MS) counts.lateMs += lateMs;
    counts.longestPauseMs = Math.max(counts.longestPauseMs, lateMs);
    counts.longestSyncMs = Math.max(counts.longestSyncMs, syncingForMs);
    return lateMs;
  }

  /** Time since the process stalled, if it has only just resumed. Otherwise 0. */
  sinceStandstillMs(nowMs: number): number {
    // A message may be handled before the first tick after the pause.
    const untickedMs = nowMs - (this.#tickedAtMs ?? nowMs);
    if (untickedMs >= STANDSTILL_MS) return untickedMs;
    const last = this.#standstill;
    return last !== null && nowMs - last.toMs < STANDSTILL_MS ? nowMs - last.fromMs : 0;
  }

  onHeartbeat(from: MemberSlot, heartbeat: Pick<Heartbeat, 'sequence' | 'health'>, nowMs = this.#tickedAtMs): void {
    const peer = this.#peers.get(from);
    if (peer === undefined || nowMs === null) return;
    const { counts, last } = peer;
    counts.heartbeats += 1;
    // A peer that restarted counts from 1 again.
    if (last !== null) counts.lostHeartbeats += Math.max(0, heartbeat.sequence - last.sequence - 1);
    counts.silentMs = Math.max(counts.silentMs, nowMs - peer.heardAtMs);
    peer.heardAtMs = nowMs;
    peer.last = heartbeat;
  }

  /** Returns the figures since the last call. From now on it counts the heartbeats of `peers`. */
  take(nowMs: number, peers: PaxosCoreStatus['peers']) {
    const { counts } = this;
    this.counts = noCounts();
    const commits = this.commits.take();
    const syncs = this.#syncs.take();
    return {
      ...counts,
      writes: commits.count,
      commitP50Ms: commits.p50Ms,
      commitP99Ms: commits.p99Ms,
      fsyncP50Ms: syncs.p50Ms,
      fsyncP99Ms: syncs.p99Ms,
      peers: this.#takePeers(nowMs, peers),
    };
  }

  #takePeers(nowMs: number, peers: PaxosCoreStatus['peers']): UntimedSample['peers'] {
    const before = this.#peers;
    this.#peers = new Map();
    return peers.flatMap(({ member, roundTripMs }) => {
      const peer = before.get(member);
      this.#peers.set(member, { heardAtMs: nowMs, last: null, ...peer, counts: noPeerCounts() });
      if (peer === undefined) return [];
      const health = peer.counts.heartbeats > 0 ? peer.last?.health : undefined;
      if (health && roundTripMs !== null) this.links.of(member).roundTrips.record(roundTripMs);
      return {
        memberSlot: member,
        ...peer.counts,
        silentMs: Math.round(Math.max(peer.counts.silentMs, nowMs - peer.heardAtMs)),
        roundTripMs: health ? roundTripMs : null,
        syncMs: health ? Math.round(health.syncMs) : null,
        isDiskFull: health ? Number(health.isDiskFull) : null,
        probe: null,
      };
    });
  }
}
