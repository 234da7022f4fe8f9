import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Random } from '../../shared/basics/random.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { type NodeMaintenanceLock, acquireMaintenanceLocks } from '../../shared/contract/services/host-locks.ts';
import {
  NODE_STOP_LOCK_TTL_MS,
  MAINTENANCE_CALL_TIMEOUT_MS,
  type MaintenanceLockResult,
} from '../../shared/contract/services/maintenance.ts';
import { MaintenanceLockManager } from './lock-manager.ts';
import { MaintenanceLockFile } from './lock-file.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const REQUEST = { forMs: 600_000, allowsDegraded: true };

/** Nodes in virtual time, with messages that overtake each other. */
class Site {
  readonly down = new Set<number>();
  readonly behind = new Set<number>();
  readonly faulted = new Set<number>();
  readonly fullDisks = new Set<number>();
  /** Answers to these nodes are lost once they know of a turn. */
  readonly unanswered = new Set<number>();
  readonly slots: number[];
  leader = 1;
  handsOver = true;
  lossRatio = 0;
  readonly #keepers = new Map<number, MaintenanceLockManager>();
  readonly #disks = new Map<number, string>();
  readonly #random: Random;
  #ids = 0;

  constructor(size: number, seed = 1) {
    this.#random = new Random(seed);
    this.slots = Array.from({ length: size }, (_, at) => at + 1);
    for (const slot of this.slots) this.start(slot);
    setInterval(() => this.#keepers.forEach((keeper) => keeper.tick(Date.now())), 1000);
  }

  start(self: number): void {
    const memberOf = (slot: number) => ({
      memberSlot: slot,
      nodeId: `n-${slot}`,
      name: `node-${slot}`,
      address: `host${slot}`,
      peerPort: 1,
      clientPort: 2,
    });
    const configuration = firstConfiguration(this.slots.map(memberOf));
    const write = async (text: string) => {
      if (this.fullDisks.has(self)) throw Object.assign(new Error('full'), { code: 'ENOSPC', path: '/var/lib/synod' });
      this.#disks.set(self, text);
    };
    const keeper = new MaintenanceLockManager({
      cluster: 'orders',
      self: memberOf(self),
      note: new MaintenanceLockFile({
        kept: this.#disks.get(self) ?? null,
        write,
        isMember: () => true,
        monotonicMs: Date.now,
        unixMs: Date.now,
      }),
      configuration: () => configuration,
      isConnected: () => true,
      send: (to, message) => {
        if (this.down.has(self) || this.down.has(to) || this.#random.chance(this.lossRatio)) return;
        if (message.kind === 'answer' && this.unanswered.has(to) && this.node(to).turn) return;
        setTimeout(() => this.node(to).hear(self, message), this.#random.integer(1, 50));
      },
      obstacle: async (isStop) =>
        this.behind.has(self) ? 'is behind' : !isStop && this.faulted.has(self) ? 'is under a fault' : null,
      leader: () => this.leader,
      stepDown: () => {
        if (this.handsOver) this.leader = (self % this.slots.length) + 1;
      },
      newId: () => String(++this.#ids),
    });
    this.#keepers.set(self, keeper);
    this.down.delete(self);
  }

  node(slot: number): MaintenanceLockManager {
    return this.#keepers.get(slot) as MaintenanceLockManager;
  }

  turn(slot: number, through = slot): NodeMaintenanceLock {
    const keeper = this.node(through);
    return {
      take: (request) => keeper.take(`n-${slot}`, request),
      release: (isForced, lockId) => keeper.release(`n-${slot}`, isForced, lockId),
    };
  }

  take(slot: number, request = REQUEST) {
    return kindOf(this.turn(slot).take(request));
  }

  get holders(): number[] {
    return this.slots.map((slot) => this.node(slot).holder);
  }
}

async function kindOf(result: Promise<MaintenanceLockResult>) {
  await vi.advanceTimersByTimeAsync(MAINTENANCE_CALL_TIMEOUT_MS);
  return (await result).kind;
}

test('of five nodes that ask for the maintenance lock at once over lossy links, at most one gets it, and no loser is left holding it', async () => {
  let wins = 0;
  for (let seed = 1; seed <= 40; seed += 1) {
    const site = new Site(5, seed);
    site.lossRatio = (seed % 3) / 10;
    const asked = Promise.all(site.slots.map((slot) => site.turn(slot).take(REQUEST)));
    await vi.advanceTimersByTimeAsync(MAINTENANCE_CALL_TIMEOUT_MS);
    const winners = (await asked).flatMap(({ kind }, at) => (kind === 'done' ? at + 1 : []));
    expect([...new Set(site.holders)].filter(Boolean), `seed ${seed}`).toEqual(winners);
    expect(winners.length, `seed ${seed}`).toBeLessThan(2);
    wins += winners.length;
    vi.clearAllTimers();
  }
  expect(wins).toBeGreaterThan(5);
});

test('the lock that lets one node at a time go into maintenance survives a restart of all nodes, is never shortened, and expires on time', async () => {
  const site = new Site(3);
  expect(await site.take(2, { ...REQUEST, forMs: 70_000 })).toBe('done');
  expect(await site.take(2, { ...REQUEST, forMs: 10_000 })).toBe('done');
  for (const slot of site.slots) site.start(slot);
  expect(await site.take(3)).toBe('held');
  await vi.advanceTimersByTimeAsync(11_000);
  expect(await site.take(3)).toBe('done');
});

test.each([
  ['down', 'node-2 does not respond'],
  ['faulted', 'node-2 is under a fault'],
  [
    'fullDisks',
    'node-2 cannot store the maintenance lock, because the disk with its own files is full (ENOSPC: /var/lib/synod)',
  ],
] as const)('a refused maintenance lock names the problem of a node in the state "%s"', async (state, obstacle) => {
  const site = new Site(3);
  site[state].add(2);
  const result = site.turn(3).take(REQUEST);
  expect(await kindOf(result)).toBe('wouldLoseQuorum');
  expect(await result).toMatchObject({ reason: `orders would lose its quorum without node-3: ${obstacle}.` });
});

test.each(['down', 'behind', 'fullDisks'] as const)('maintenance counts on no node that is "%s"', async (state) => {
  const [three, five] = [new Site(3), new Site(5)];
  for (const site of [three, five]) site[state].add(3);
  expect(await three.take(2)).toBe('wouldLoseQuorum');
  expect(three.holders).toEqual([0, 0, 0]);
  expect(await five.take(2, { ...REQUEST, allowsDegraded: false })).toBe('degraded');
  expect(await five.take(2)).toBe('done');
});

test('the maintenance lock is refused with only two voters, and for an unknown node', async () => {
  expect(await new Site(2).take(2)).toBe('tooFewVoters');
  expect(await kindOf(new Site(3).turn(4, 1).take(REQUEST))).toBe('noAnswer');
});

test('the leader gets the maintenance lock only once another node leads', async () => {
  const site = new Site(3);
  site.handsOver = false;
  expect([await site.take(1), site.holders]).toEqual(['stillLeads', [0, 0, 0]]);
  site.handsOver = true;
  expect([await site.take(1), site.leader]).toEqual(['done', 2]);
});

test('a repeated request for the maintenance lock is checked again, and its refusal does not release the lock', async () => {
  const site = new Site(3);
  await site.take(2);
  site.behind.add(3);
  expect([await site.take(2), site.holders]).toEqual(['wouldLoseQuorum', [2, 2, 2]]);
});

test('a failed request for the maintenance lock does not release the lock that another node has confirmed meanwhile', async () => {
  const site = new Site(3);
  site.unanswered.add(2);
  const failing = site.turn(2).take(REQUEST);
  await vi.advanceTimersByTimeAsync(500);
  expect([await kindOf(site.turn(2, 1).take(REQUEST)), (await failing).kind]).toEqual(['done', 'wouldLoseQuorum']);
  expect(await site.take(3)).toBe('held');
});

test('two hosts that each ask through all nodes never both get the maintenance lock', async () => {
  let wins = 0;
  for (let seed = 1; seed <= 60; seed += 1) {
    const [site, random] = [new Site(5, seed), new Random(seed)];
    site.lossRatio = (seed % 4) / 10;
    const winners = new Set<number>();
    for (let calls = 0; calls < 20; calls += 1) {
      const slot = random.integer(1, 2);
      const result = site.turn(slot, random.pick(site.slots)).take(REQUEST);
      void result.then(({ kind }) => kind === 'done' && winners.add(slot));
      await vi.advanceTimersByTimeAsync(random.pick([10, 100, 3000]));
    }
    await vi.advanceTimersByTimeAsync(MAINTENANCE_CALL_TIMEOUT_MS);
    expect(winners.size, `seed ${seed}`).toBeLessThan(2);
    wins += winners.size;
    vi.clearAllTimers();
  }
  expect(wins).toBeGreaterThan(40);
});

test('a node that missed the extension and the release of the maintenance lock does not bring the lock back', async () => {
  const site = new Site(5);
  await site.take(2);
  site.down.add(5);
  expect([await site.take(2), await kindOf(site.turn(2).release(false))]).toEqual(['done', 'done']);
  site.start(5);
  await vi.advanceTimersByTimeAsync(2000);
  expect(site.holders).toEqual([0, 0, 0, 0, 0]);
});

test('another node takes and releases the maintenance lock on behalf of a dead host, which learns of it on its return', async () => {
  const site = new Site(3);
  site.down.add(3);
  expect(await kindOf(site.turn(3, 1).take(REQUEST))).toBe('done');
  site.start(3);
  await kindOf(site.turn(2).release(true));
  expect(site.holders).toEqual([3, 3, 3]);
  site.down.add(3);
  expect(await kindOf(site.turn(3, 1).release(false))).toBe('notLevel');
  expect(await kindOf(site.turn(3, 1).release(true))).toBe('done');
  site.start(3);
  await vi.advanceTimersByTimeAsync(2000);
  expect(site.holders).toEqual([0, 0, 0]);
});

test('a host in two clusters keeps neither maintenance lock if one cluster refuses', async () => {
  const [free, taken] = [new Site(3), new Site(3)];
  await taken.take(3);
  expect(await kindOf(acquireMaintenanceLocks([free.turn(2), taken.turn(2)], REQUEST))).toBe('held');
  expect(free.holders).toEqual([0, 0, 0]);
});

test('a maintenance command that gives up does not release the lock that another command for the same host relies on', async () => {
  const site = new Site(3);
  const second = Promise.withResolvers<MaintenanceLockResult>();
  const givingUp = acquireMaintenanceLocks(
    [site.turn(2), { take: () => second.promise, release: () => second.promise }],
    REQUEST,
  );
  await vi.advanceTimersByTimeAsync(1000);
  expect(await site.take(2)).toBe('done');
  second.resolve({ kind: 'held', reason: '' });
  expect([await kindOf(givingUp), await site.take(3)]).toEqual(['held', 'held']);
});

test('without a quorum, an attempt to release the maintenance lock names the nodes that are missing', async () => {
  const site = new Site(3);
  await site.take(2);
  site.down.add(1).add(3);
  site.behind.add(2);
  const result = site.turn(2).release(false);
  expect(await kindOf(result)).toBe('notLevel');
  expect(await result).toMatchObject({ reason: expect.stringContaining('quorum: node-1 does not respond and node-3') });
});

const STOP = { forMs: NODE_STOP_LOCK_TTL_MS, allowsDegraded: true, isStop: true };

/** The result, if it comes before the wait for a silent member would end. */
async function soon(result: Promise<MaintenanceLockResult>) {
  return Promise.race([result, vi.advanceTimersByTimeAsync(1000).then(() => null)]);
}

test('the lock taken to stop a node blocks other stops and maintenance until it expires, but does not put the node into maintenance', async () => {
  const site = new Site(5);
  expect(await soon(site.turn(1, 2).take(STOP))).toMatchObject({ kind: 'done', isChanged: true });
  await vi.advanceTimersByTimeAsync(2000);
  expect([site.holders, site.leader]).toEqual([[0, 0, 0, 0, 0], 1]);
  const held = { kind: 'held', reason: 'node-1 (host1) of orders is being stopped or restarted.' };
  expect(await soon(site.turn(3).take(STOP))).toEqual(held);
  expect(await soon(site.turn(4).take(REQUEST))).toEqual(held);
  await vi.advanceTimersByTimeAsync(NODE_STOP_LOCK_TTL_MS);
  expect(await site.take(3, STOP)).toBe('done');
});

test('the lock taken to stop a node needs a quorum of the other nodes, including nodes with an injected fault', async () => {
  const site = new Site(3);
  site.faulted.add(3);
  expect(await site.take(2)).toBe('wouldLoseQuorum');
  expect(await site.take(2, STOP)).toBe('done');
  site.behind.add(3);
  expect(await soon(site.turn(2).take(STOP))).toMatchObject({ kind: 'wouldLoseQuorum', isIdle: false });
  site.behind.add(2);
  expect(await soon(site.turn(2).take(STOP))).toMatchObject({ kind: 'wouldLoseQuorum', isIdle: true });
});

test('the lock taken to stop a node passes to the next node at once, even if one member is silent and one missed the release', async () => {
  const site = new Site(5);
  site.down.add(5);
  const first = await soon(site.turn(2, 1).take(STOP));
  await vi.advanceTimersByTimeAsync(200);
  site.down.add(2);
  const lockId = first?.kind === 'done' ? first.turnId : undefined;
  expect(await soon(site.turn(2, 1).release(true, lockId))).toMatchObject({ kind: 'done' });
  site.start(2);
  expect(await soon(site.turn(3, 1).take(STOP))).toMatchObject({ kind: 'done' });
});

test("stopping a node keeps that node's maintenance lock, and is refused during another node's maintenance", async () => {
  const site = new Site(3);
  await site.take(2);
  expect(await soon(site.turn(2).take(STOP))).toMatchObject({ kind: 'done', isChanged: false });
  await vi.advanceTimersByTimeAsync(2 * NODE_STOP_LOCK_TTL_MS);
  expect(site.holders).toEqual([2, 2, 2]);
  expect(await soon(site.turn(3).take(STOP))).toMatchObject({ kind: 'held', inMaintenance: 'n-2' });
  site.behind.add(2);
  expect(await soon(site.turn(3).take(STOP))).toMatchObject({ kind: 'wouldLoseQuorum' });
});
