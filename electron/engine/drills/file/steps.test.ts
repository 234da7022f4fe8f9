import { expect, it } from 'vitest';
import { faultName } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import {
  faultDescriptionOf,
  faultKinds,
  faultSettings,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { inDefaultUnit, defaultUnitOf, faultFields } from '../../../shared/fault-forms.ts';
import { parseDrill } from './drill-file.ts';
import { DrillActionGenerator } from './actions.ts';

const nodes = [1, 2, 3, 4, 5].map((slot) => ({
  nodeId: `n-0000000${slot}`,
  hostId: `h-0000000${slot}`,
  name: `node-${slot}`,
  memberSlot: slot,
  standing: 'voter' as const,
  alive: true,
}));

/** The moves of steps, which are separated by semicolons, on five nodes. */
function movesOf(written: string, sites: readonly string[] = []) {
  const { steps } = parseDrill(`name: mine\nsteps: [{${written.replaceAll(';', '}, {')}}]`, 'mine.yaml');
  const moves = new DrillActionGenerator(steps, 7);
  const labelled = nodes.map((node, at) => ({ ...node, ...(sites[at] && { labels: { site: sites[at] } }) }));
  return steps.map((step) => moves.of(step, { clusterId: 'c-00000001', nodes: labelled, leader: 2 }));
}

it.each(faultKinds)('the injectable fault %s has a chaos drill step that accepts its settings', (kind) => {
  const { on, settings } = faultDescriptionOf(kind);
  const entries = settings.map((name) => {
    const setting = faultSettings[name];
    return `, ${name}: ${inDefaultUnit(setting, setting.usual)} ${defaultUnitOf(setting)}`;
  });
  const [move] = movesOf(`${faultName(kind)}: ${on === 'cluster' ? 'all' : 'leader'}, for: 2 s${entries.join('')}`);
  expect(move).toMatchObject({ kind: 'act', action: { ...faultFields(kind, {}), ttlMs: 2000 } });
});

it("a chaos drill step that cuts off the leader's site finds the site's hosts by label, and is refused if the rest has no majority", () => {
  expect(movesOf('cut: leader-site, for: 2 s', ['b', 'a', 'b', 'a', 'c'])).toEqual(
    movesOf('isolate: "node-2, node-4", for: 2 s'),
  );
  expect(movesOf('cut: leader-site, for: 2 s', ['a', 'a', 'b', 'a', 'c'])[0]).toContain('site a has 3 of 5 voters');
  expect(movesOf('cut: leader-site, for: 2 s')).toEqual(movesOf('cut: leader-in-minority, for: 2 s'));
});

it('the chaos drill step "cut clients" passes on which client addresses to block, and that the node itself should block them', () => {
  const [move] = movesOf('cut clients: all, from: [db1, "fd00::/64"], in: node, for: 2 s');
  expect(move).toMatchObject({ action: { clients: ['db1', 'fd00::/64'], actsIn: 'node' } });
});

it.each([
  ['slow-links: follower, delay: 80ms, for: 2s', 'slow links: follower, delay: 80 ms, for: 2 s'],
  ['slow_links: Follower, Delay: 0.08 s, FOR: 2 S', 'slow links: follower, delay: 80 ms, for: 2 s'],
  ['lossyLinks: ALL, loss: 30%, for: 1m30s', 'lossy links: all, loss: 30 %, for: 90 s'],
  ['Starved-CPU: NODE-3, cpu: 30%, for: 2s', 'starved cpu: node-3, cpu: 30 %, for: 2 s'],
  ['partition: LEADER, for: 2 s', 'isolate: leader, for: 2 s'],
  ['partition: Leader In Minority, for: 2 s', 'cut: leader-in-minority, for: 2 s'],
  ['partition: "leader->all, node-2 -> node-1", for: 2 s', 'mute: leader, for: 2 s'],
  ['partition: bridge, for: 2 s', 'bridge: leader, for: 2 s'],
  ['power-cut: All, for: 2 s', 'power cut: all, for: 2 s'],
  ['limit-bandwidth: ring, bandwidth: 8 Mbit/s, for: 2 s', 'limit bandwidth: ring, bandwidth: 1 MB/s, for: 2 s'],
  ['restart: any; Failover: SAME', 'restart: any; failover: same'],
  ['until: new-leader; Heal: ALL', 'until: new leader; heal: all'],
  ['pause_client: lock-holder, for: 3 s, fencing: False', 'pause client: lock holder, for: 3 s, fencing: false'],
])('the chaos drill step "%s" means the same as "%s"', (typed, clean) => {
  expect(movesOf(clean).map((move) => typeof move)).not.toContain('string');
  expect(movesOf(typed)).toEqual(movesOf(clean));
});

it.each([
  ['kill: leader, for: 2 s, loss: 5 %', '"loss" is not valid here'],
  ['cut clients: all, for: 2 s, from: []', '"from"'],
  ['cut clients: all, for: 2 s, from: 10.0.0.0/33', '"from"'],
  ['limit bandwidth: all, for: 2 s, bandwidth: 10 Mb/s', 'bits or bytes'],
  ['limit bandwidth: all, for: 2 s, bandwidth: 10mb/s', 'bits or bytes'],
  ['limit bandwidth: all, for: 2 s, bandwidth: 10MBPS', 'bits or bytes'],
  ['limit bandwidth: all, for: 2 s, bandwidth: 100000', 'has no unit'],
  ['partition: "node-1->node-2, node-3", for: 2 s', 'separate links with commas'],
  ['slow disk: leader, for: 2 s', '"delay" is missing'],
  ['lossy links: leader, for: 2 s, loss: 30', '"loss"'],
  ['kill: leader, for: 2 s, For: 9 s', '"For" is specified twice'],
  ['full-disk: leader, full_disk: follower, for: 2 s', '"full_disk" is specified twice'],
])('the invalid chaos drill step "%s" is refused', (typed, message) => expect(() => movesOf(typed)).toThrow(message));
