import { describe, expect, it } from 'vitest';
import { DistantCluster, type DistantLayout, ONE_WAY_MS } from '../programs/simulator/under-test/distant-cluster.ts';
import { HEALTHY, range } from '../programs/simulator/under-test/lone-core.ts';

const [LEADER, FOLLOWER, THIRD] = [1, 2, 3];
const ALL = [LEADER, FOLLOWER, THIRD];

const inviteesOf = (cluster: DistantCluster) =>
  new Set(
    cluster.messagesOf(LEADER, 'accept').flatMap((one) => one.invitation?.invitees.map(({ member }) => member) ?? []),
  );
const farThird = (nearMs: number) => (from: number, to: number) => (from === THIRD || to === THIRD ? 30 : nearMs);

describe('the latency, counted in one-way network delays,', () => {
  interface Row {
    readonly of: string;
    readonly ms: (cluster: DistantCluster) => number;
    readonly watched?: readonly number[];
    /** With three voters, with five, and with 0.8.0. */
    readonly delays: readonly number[];
  }

  // Transactions and renewals are writes like any other.
  it.for<Row>([
    { of: 'a write at the leader', ms: (cluster) => cluster.writeMs(LEADER), delays: [2, 2, 2] },
    { of: 'a read at the leader', ms: (cluster) => cluster.readMs(LEADER), delays: [2, 2, 2] },
    { of: 'a write at a follower', ms: (cluster) => cluster.writeMs(FOLLOWER), delays: [2, 3, 4] },
    { of: 'a read at a follower', ms: (cluster) => cluster.readMs(FOLLOWER), delays: [2, 2, 4] },
    {
      of: 'a lock and an unlock at a follower',
      ms: (cluster) => cluster.writeMs(FOLLOWER) + cluster.writeMs(FOLLOWER),
      delays: [4, 6, 8],
    },
    {
      of: "a write at the leader, until a follower's watcher has it",
      ms: (cluster) => cluster.writeMs(LEADER, FOLLOWER),
      watched: [FOLLOWER],
      delays: [1, 2, 3],
    },
  ])('of $of is $delays with 3 voters, 5 voters, and release 0.8.0', ({ ms, watched = [], delays }) => {
    const layouts = [{ voters: 3 }, { voters: 5 }, { voters: 3, old: ALL }];
    expect(layouts.map((layout) => ms(new DistantCluster({ ...layout, watched })) / ONE_WAY_MS)).toEqual(delays);
  });

  it.for([3, 5])('of a read is 2 at any of %i voters while another follower writes', (voters) => {
    const cluster = new DistantCluster({ voters });
    for (const reader of ALL)
      for (const afterMs of [0, 5, 10, 15, 20, 25]) {
        cluster.write(FOLLOWER);
        cluster.run(afterMs);
        expect(cluster.readMs(reader), `at ${reader}, ${afterMs} ms after the write`).toBe(2 * ONE_WAY_MS);
        cluster.run(50);
      }
  });

  it.for([
    { old: [THIRD], delays: 2 },
    { old: [FOLLOWER], delays: 4 },
    { old: [LEADER], delays: 4 },
  ])('of a write or read at a follower is $delays if member $old runs release 0.8.0', ({ old, delays }) => {
    const cluster = new DistantCluster({ voters: 3, old });
    expect([cluster.writeMs(FOLLOWER), cluster.readMs(FOLLOWER)]).toEqual([delays * ONE_WAY_MS, delays * ONE_WAY_MS]);
  });
});

describe('a hung disk that nobody has reported yet', () => {
  interface Case extends Omit<DistantLayout, 'voters'> {
    readonly about: string;
    readonly down?: number;
  }

  /** A read at each running node, at several times after a write at the follower. */
  function readTimesMs({ down, ...layout }: Case, hung: number): number[] {
    const cluster = new DistantCluster({ voters: 3, ...layout });
    if (down !== undefined) cluster.stop(down);
    cluster.run(600);
    cluster.hanging.add(hung);
    return [...cluster.processes.keys()].flatMap((reader) =>
      [0, 7, 14, 21].map((afterMs) => {
        cluster.write(FOLLOWER);
        cluster.run(afterMs);
        return cluster.readMs(reader);
      }),
    );
  }

  describe.for<Case>([
    { about: 'without watchers' },
    { about: 'with watchers on all nodes', watched: ALL },
    { about: 'while the third node is down, so that nothing is decided', watched: ALL, down: THIRD },
    { about: 'with two near nodes and a far one', watched: ALL, oneWayMs: farThird(1) },
  ])('$about', (given) => {
    it.for(ALL)('delays no read more than in release 0.8.0, if the disk is that of member %i', (hung) => {
      const before = readTimesMs({ ...given, old: ALL }, hung);
      expect(Math.max(...before)).toBeLessThan(100);
      expect(readTimesMs(given, hung).filter((ms, at) => ms > (before[at] ?? 0))).toEqual([]);
    });
  });
});

it('a busy follower that confirms reads with only its nearby leader waits for no hung disk if the voters send their votes to another member', () => {
  const cluster = new DistantCluster({ voters: 3, watched: [THIRD], oneWayMs: () => 1 });
  for (const member of ALL) cluster.hanging.add(member);
  cluster.write(LEADER);
  expect(inviteesOf(cluster)).toEqual(new Set([THIRD]));
  cluster.read(FOLLOWER, 1000);
  expect(cluster.readMs(FOLLOWER)).toBe(4);
});

describe('a leader', () => {
  it('has the voters send their votes directly only to the members at which a client waits', () => {
    const cluster = new DistantCluster({ voters: 5, watched: [THIRD] });
    cluster.writeMs(FOLLOWER);
    expect(inviteesOf(cluster)).toEqual(new Set([FOLLOWER, THIRD]));
    const sent = range(1, 5).flatMap((member) => cluster.effectsOf(member, 'send'));
    expect(sent.filter(({ to, message }) => message.kind === 'accepted' && to > THIRD)).toEqual([]);
  });

  it('has the voters send their votes directly to no other member if there is no network delay', () => {
    const cluster = new DistantCluster({ voters: 3, watched: ALL, oneWayMs: () => 0 });
    cluster.writeMs(FOLLOWER);
    expect(inviteesOf(cluster)).toEqual(new Set());
  });

  it('has the voters send their votes directly to nearby members only for a write that is alone in flight', () => {
    const cluster = new DistantCluster({ voters: 3, oneWayMs: () => 1 });
    for (let count = 0; count < 3; count++) cluster.write(LEADER);
    cluster.writeMs(THIRD);
    cluster.run(10);
    expect(cluster.writeMs(FOLLOWER)).toBe(2);
    expect(inviteesOf(cluster)).toEqual(new Set([FOLLOWER]));
  });

  it.for([
    { health: { syncMs: 1 }, invitees: [FOLLOWER, THIRD] },
    { health: { syncMs: 10 }, invitees: [FOLLOWER] },
    { health: { syncMs: 60 }, invitees: [] },
    { health: { isDiskFull: true }, invitees: [] },
  ])('has votes sent directly to members $invitees if the nearer follower reports $health', ({ health, invitees }) => {
    const cluster = new DistantCluster({ voters: 3, oneWayMs: farThird(10) });
    cluster.give(FOLLOWER, { kind: 'health', health: { ...HEALTHY, ...health } });
    cluster.run(100);
    for (const member of [FOLLOWER, THIRD]) cluster.writeMs(member);
    expect(inviteesOf(cluster)).toEqual(new Set(invitees));
  });
});

it('a follower that has just lost all links but the one to the leader reads through the leader', () => {
  const cluster = new DistantCluster({ voters: 5 });
  for (const member of [3, 4, 5]) cluster.cutBoth(FOLLOWER, member);
  expect(cluster.readMs(FOLLOWER)).toBeLessThan(250);
  cluster.run(500);
  expect(cluster.readMs(FOLLOWER)).toBe(4 * ONE_WAY_MS);
});

it.for([
  { about: 'only its own links to them are slow', toLeaderMs: ONE_WAY_MS, readMs: 4 * ONE_WAY_MS },
  { about: 'they are far from the leader too', toLeaderMs: 60, readMs: 2 * 60 },
])('a follower that is far from the other followers reads by the faster way if $about', ({ toLeaderMs, readMs }) => {
  const oneWayMs = (...ends: number[]) => {
    if (ends.includes(FOLLOWER)) return ends.includes(LEADER) ? ONE_WAY_MS : 60;
    return ends.includes(LEADER) ? toLeaderMs : ONE_WAY_MS;
  };
  const cluster = new DistantCluster({ voters: 5, oneWayMs });
  cluster.run(500);
  expect(cluster.readMs(FOLLOWER)).toBe(readMs);
});
