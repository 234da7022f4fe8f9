import { beforeEach, expect, test } from 'vitest';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, hear, named, node, nothing } from './records-under-test.ts';

beforeEach(calmDown);

/** The others report on the node only while `isMember` holds. */
function configure(slot: number, isMember: (atUnixMs: number) => boolean): void {
  for (const sample of facts.nodes.flatMap(({ samples }) => samples))
    if (!isMember(sample.atUnixMs)) sample.peers = sample.peers.filter(({ memberSlot }) => memberSlot !== slot);
}

/** The console forgets the node 20 s after its removal. */
function remove(slot: number, second: number): void {
  configure(slot, (atUnixMs) => atUnixMs <= at(second));
  Object.assign(node(slot), { samples: [], problem: 'It is gone.', isRemoved: true, leftAtUnixMs: at(second + 20) });
}

test('the post-mortem of a period with a planned member removal finds nothing unusual, but rules no cause out', () => {
  remove(3, 25);
  expect(explainIncident(facts)).toMatchObject({ verdict: 'quiet', causes: [], ruledOut: [] });
  expect(explainIncident({ ...facts, fromUnixMs: at(30) }).notKnown.join()).not.toContain('node-3');
});

test('the post-mortem names a node whose heartbeats stopped before it was removed from the cluster', () => {
  hear(3, nothing);
  remove(3, 30);
  expect(explainIncident(facts)).toMatchObject({
    verdict: 'unknown',
    causes: [{ cause: 'unheard', nodeIds: [node(3).nodeId], toUnixMs: at(30) }],
  });
});

test('the post-mortem of a period with an incident does not conclude "nothing unusual" when the recorded metrics of a removed node are gone', () => {
  remove(3, 35);
  facts.incidents = [{ clusterId: facts.clusterId, beganAtUnixMs: at(20), endedAtUnixMs: at(30) }];
  expect(explainIncident(facts).verdict).toBe('unknown');
});

test('the post-mortem does not report the time before a new node first started as a gap in its recorded metrics', () => {
  configure(3, (atUnixMs) => atUnixMs > at(20));
  hear(3, nothing);
  node(3).samples.splice(0, 31);
  Object.assign(node(3), { joinedAtUnixMs: at(18), events: [{ atUnixMs: at(30), kind: 'runBegan', text: '' }] });
  expect(explainIncident(facts)).toMatchObject({ verdict: 'quiet', causes: [] });
});

test('the post-mortem does not blame a node with unreadable metrics for sending no heartbeats before it joined', () => {
  configure(3, (atUnixMs) => atUnixMs > at(20));
  hear(3, nothing);
  Object.assign(node(3), { samples: [], problem: 'It timed out.', joinedAtUnixMs: at(30) });
  expect(named()).toEqual([]);
});

test('the post-mortem does not take a member that has not started yet for a removed one', () => {
  configure(3, (atUnixMs) => atUnixMs > at(20) && atUnixMs <= at(30));
  hear(3, nothing);
  facts.nodes.pop();
  expect(explainIncident({ ...facts, toUnixMs: at(30) }).verdict).toBe('quiet');
});

test('the post-mortem does not count former members towards the majority', () => {
  end(1, 'stopped');
  end(2, 'stopped');
  for (const sample of node(3).samples.slice(20, 31)) Object.assign(sample, { decidedUpTo: 600, writes: 0 });
  const former = { ...node(3), samples: [], problem: 'It is gone.', isRemoved: true, leftAtUnixMs: at(16) };
  for (const slot of [4, 5]) facts.nodes.push({ ...former, memberSlot: slot, nodeId: `n-0000000${slot}` });
  expect(explainIncident(facts).report?.effect).toBe('Writes stopped');
});
