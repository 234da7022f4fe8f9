/** The preferred site on simulated nodes. Times are in election timeouts: the waits are 10, 100, 400, 1,600 and so on. */
import { expect, it, vi } from 'vitest';
import { Random } from '../../shared/basics/random.ts';
import { SitedCluster } from './under-test/sited-cluster.ts';

vi.setConfig({ testTimeout: 120_000 });
const SEEDS = Number(process.env['SYNOD_SITE_SEEDS'] ?? 6);

/** Node 3 of three is in the site, and leads. */
function settled(): SitedCluster {
  const cluster = new SitedCluster({ seed: 1, size: 3, inSite: [3] });
  cluster.pass(15);
  expect([cluster.leader, cluster.handOvers]).toEqual([3, [3]]);
  return cluster;
}

it.for(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'leadership does not keep moving to the preferred data center while links flap, seed %i',
  (seed) => {
    const random = new Random(seed);
    const inSite = seed % 2 === 0 ? [4, 5] : [3];
    const size = seed % 2 === 0 ? 5 : 3;
    const cluster = new SitedCluster({ seed, size, inSite });
    const others = Array.from({ length: size - inSite.length }, (_, at) => at + 1);
    const cutAll = (link: (inside: number, outside: number) => string) => {
      for (const inside of inSite) for (const outside of others) cluster.cut.add(link(inside, outside));
    };
    const troubles = [
      () => cluster.isolate(inSite),
      () => cutAll((inside, outside) => `${inside}>${outside}`),
      () => cutAll((inside, outside) => `${outside}>${inside}`),
      () => cluster.isolate([random.pick(others)]),
      () => cluster.cut.add(`${random.pick(inSite)}>${random.pick(others)}`),
      () => inSite.forEach((member) => cluster.crash(member)),
    ];
    // Each calm is long enough for a first hand-over. The longest ones outlast the second wait, but not the third.
    for (let flap = 0; flap < 14; flap++) {
      cluster.pass(flap % 4 === 3 ? random.between(110, 130) : random.between(15, 30));
      random.pick(troubles)();
      cluster.pass(random.between(0.5, 8));
      cluster.cut.clear();
      for (const member of inSite) if (!cluster.node(member).isUp) cluster.start(member);
    }
    expect([1, 2]).toContain(cluster.handOvers.length);
    cluster.pass(10);
    expect(inSite.includes(cluster.leader) || cluster.obstacle === 'unsteady').toBe(true);
  },
);

it('leadership returns to the preferred data center after each isolation of it, each time after a longer wait', () => {
  const cluster = settled();
  for (const wait of [100, 400]) {
    cluster.isolate([3]);
    cluster.pass(8);
    cluster.cut.clear();
    cluster.pass(wait - 1);
    expect(cluster.obstacle).toBe('unsteady');
    cluster.pass(6);
    expect(cluster.leader).toBe(3);
  }
});

it('leadership does not return to the preferred data center after an operator moved it away, even after the former leader has restarted', () => {
  const cluster = settled();
  cluster.failover(1);
  cluster.pass(3);
  cluster.crash(3);
  cluster.pass(3);
  cluster.start(3);
  cluster.pass(150);
  expect([cluster.leader, cluster.obstacle]).toEqual([1, 'chosen']);

  cluster.node(1).transfer(2);
  cluster.pass(20);
  expect(cluster.leader).toBe(3);
});

it("leadership's return to the preferred data center is postponed, without backing off, while a node is on hold or has an injected fault", () => {
  const cluster = settled();
  cluster.hold(2, 150);
  cluster.pass(2);
  cluster.node(3).transfer(1);
  cluster.pass(140);
  cluster.faulty.add(3);
  cluster.pass(20);
  expect([cluster.leader, cluster.obstacle]).toEqual([1, 'held']);
  cluster.crash(2);
  cluster.faulty.clear();
  cluster.pass(15);
  expect(cluster.leader).toBe(3);
});

it.for<[string, (cluster: SitedCluster) => void]>([
  ['is down', (cluster) => cluster.crash(3)],
  ['has a slow disk', (cluster) => cluster.node(3).strain.slowDisk(100, 1e9)],
  ['has a full disk', (cluster) => cluster.node(3).strain.fillDisk(1e9)],
  ['does not hear a follower', (cluster) => cluster.cut.add(`${3 - cluster.leader}>3`)],
  ['is not heard by a follower', (cluster) => cluster.cut.add(`3>${3 - cluster.leader}`)],
])('leadership does not move to a node in the preferred data center that %s', ([, spoil]) => {
  const cluster = new SitedCluster({ seed: 1, size: 3, inSite: [3] });
  spoil(cluster);
  cluster.pass(40);
  expect([cluster.handOvers, cluster.obstacle]).toEqual([[], 'noCandidate']);
});

it("leadership's return to the preferred data center waits longer after a failed hand-over", () => {
  const cluster = new SitedCluster({ seed: 1, size: 3, inSite: [3] });
  vi.spyOn(cluster.node(cluster.leader), 'transfer').mockImplementationOnce(() => undefined);
  cluster.pass(100);
  expect([cluster.handOvers, cluster.obstacle]).toEqual([[3], 'unsteady']);
  cluster.pass(30);
  expect(cluster.leader).toBe(3);
});
