/** Counts what three idle nodes do. Core, loop and ticker are real, and time is virtual. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { PaxosCore } from '../paxos/core.ts';
import { exampleMember } from '../programs/simulator/example-member.ts';
import { PAXOS_CORE_LIMITS } from '../server/startup/create-core.ts';
import type { CoreLoop, CoreLoopDeps } from '../server/loop/core-loop.ts';
import { CoreTicker } from '../server/loop/ticker.ts';
import { firstConfiguration } from '../shared/contract/cluster/configuration.ts';
import { createCoreLoop, type NodeLoopDeps } from './node-loop.ts';

const TIMING = { heartbeatMs: 50, electionTimeoutMs: 300 };
const LINK_MS = 2;
const configuration = firstConfiguration([1, 2, 3].map(exampleMember));
const nothing = () => undefined;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

class IdleCluster {
  counts = { messages: 0, writes: 0, wakeUps: 0 };
  drops = (_from: number, _to: number) => false;
  readonly loops: CoreLoop[] = [];

  constructor() {
    for (const self of [1, 2, 3]) {
      this.loops.push(this.#start(self));
      vi.advanceTimersByTime(17);
    }
    vi.advanceTimersByTime(10_000);
    this.counts = { messages: 0, writes: 0, wakeUps: 0 };
  }

  #start(self: number): CoreLoop {
    const addressees = new Set<number>();
    const peers: CoreLoopDeps['peers'] = {
      send: (to, message) => {
        this.counts.messages += 1;
        addressees.add(to);
        setTimeout(
          () => this.drops(self, to) || this.loops[to - 1]?.submit({ kind: 'message', from: self, message }),
          LINK_MS,
        );
      },
      flush: () => {
        this.counts.writes += addressees.size;
        addressees.clear();
      },
    };
    const storage: Partial<CoreLoopDeps['log']> = {
      append: (records) => records.forEach(({ sequence }) => loop.submit({ kind: 'durable', upTo: sequence })),
      flush: nothing,
      // The loop calls this once for each event-loop turn in which it runs.
      awaitPendingWrite: () => (this.counts.wakeUps += 1),
    };
    const onTick = () => {
      loop.submit({ kind: 'tick' });
      return false;
    };
    const ticker = new CoreTicker({ ...TIMING, nowMs: () => performance.now(), onTick });
    const core = new PaxosCore({ ...PAXOS_CORE_LIMITS, ...TIMING, self, configuration, seed: self }, null);
    const loop: CoreLoop = createCoreLoop(core, {
      loaded: { self: exampleMember(self) },
      membership: { configuration },
      pending: { expire: nothing },
      eventLog: { onCoreEvent: nothing },
      onTicked: nothing,
      storage,
      peers,
      ticker,
    } as unknown as NodeLoopDeps);
    ticker.start();
    return loop;
  }
}

test('idle followers send their heartbeats with their reply to the leader, saving wake-ups and writes', () => {
  const { counts } = new IdleCluster();
  vi.advanceTimersByTime(1000);
  expect(counts).toEqual({ messages: 120, writes: 100, wakeUps: 80 });
});

test.for([0, 20, 40, 60, 80])('followers give up within the timeout on a leader silent from %i ms', (afterMs) => {
  const cluster = new IdleCluster();
  const leaders = () => cluster.loops.map((loop) => loop.status().believedLeader);
  const [leader] = leaders();
  vi.advanceTimersByTime(afterMs);
  cluster.drops = (from) => from === leader;
  vi.advanceTimersByTime(TIMING.electionTimeoutMs);
  expect(leaders().filter((_, at) => at + 1 !== leader)).not.toContain(leader);
});

test.for([1, 2, 3])('node %i reports no quorum within the timeout once its messages are lost', (member) => {
  const cluster = new IdleCluster();
  const hasQuorum = () => cluster.loops[member - 1]?.status().quorumConnected;
  expect(hasQuorum()).toBe(true);
  cluster.drops = (from) => from === member;
  vi.advanceTimersByTime(TIMING.electionTimeoutMs + LINK_MS);
  expect(hasQuorum()).toBe(false);
});
