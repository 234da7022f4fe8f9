import { beforeEach, expect, test } from 'vitest';
import type { LinkProblem } from '../../shared/contract/cluster/link-problems.ts';
import { Site } from './site.under-test.ts';

let site: Site;
beforeEach(async () => {
  site = new Site(3);
  await site.run(20);
});

const titles = () => site.messages.map(({ notices }) => notices.map(({ alert }) => alert.title));

function refuse(sick: readonly number[], [own, theirs]: readonly [LinkProblem, LinkProblem]): void {
  for (const self of [1, 2, 3]) {
    const isSick = sick.includes(self);
    const peers = [1, 2, 3].filter((peer) => peer !== self && (isSick || sick.includes(peer)));
    for (const peer of peers) site.cut.add(`${self}-${peer}`);
    const refusals = peers.map((memberSlot) => ({
      memberSlot,
      flaw: isSick ? own : theirs,
      isOneSided: isSick !== sick.includes(memberSlot),
    }));
    site.extras.set(self, { refusals });
  }
}

test.each([
  ['notYetValid', 'peerClockBehind', 'has a clock that is behind'],
  ['expired', 'ownCertificate', 'has a certificate problem'],
  ['ownCertificate', 'certificate', 'has a certificate problem'],
  ['refusedByPeer', 'data', 'is refused by other nodes'],
] as const)('one alert names the node whose peer connections fail with %s', async (own, theirs, says) => {
  refuse([1], [own, theirs]);
  await site.run(200);
  expect(titles()).toEqual([[`node-1 of orders ${says}`, 'orders tolerates no further failure']]);
});

test.each([[[2, 3]], [[1, 2, 3]]])('wrong clocks on %j are reported as an outage with that cause', async (sick) => {
  refuse(sick, ['notYetValid', 'peerClockBehind']);
  await site.run(100);
  const sent = site.messages.flatMap(({ notices }) => notices.map(({ alert }) => `${alert.condition} ${alert.cause}`));
  expect(new Set(sent)).toEqual(new Set(['noQuorum clockBehind']));
});

test('the alert for an alarm that healthy nodes raise about a peer names that peer, not the nodes that raised it', async () => {
  for (const slot of [1, 2])
    site.extras.set(slot, { alarms: [{ kind: 'peerLog', memberSlot: 3, text: 'it lost records' }] });
  await site.run(100);
  expect(titles()).toEqual([['node-3 of orders raises an alarm']]);
});

test('a node that keeps crashing sends one alert, and one message when that has stopped', async () => {
  for (let count = 3; count < 12; count++) {
    site.extras.set(1, { crashes: { count, withinMs: count * 40_000, last: 'was killed' } });
    await site.run(36);
    site.down.add(1);
    await site.run(4);
    site.restart(1);
  }
  await site.run(300);
  site.extras.clear();
  await site.run(100);
  expect(titles()).toEqual([['node-1 of orders keeps crashing'], ['node-1 of orders keeps crashing']]);
});
