import { beforeEach, expect, test } from 'vitest';
import { explainIncident } from '../explain.ts';
import { calmDown, facts, named, node, slots, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

const STARVED = { lateMs: 800, cpuWaitMs: 600, cpuRunMs: 350, commitP99Ms: 1500 };

/** Each node has `before` connections, and gains 60 in each second of the trouble, starting from none. */
function connect(before: number): void {
  for (const slot of slots)
    for (const [second, sample] of node(slot).samples.entries())
      sample.connections = second < 20 ? before : Math.min(600, 60 * (second - 20));
}

test.for([
  [600, 'clients reconnected all at once'],
  [0, 'clients connected all at once'],
] as const)('a post-mortem blames a connection storm on clients, not hosts (%i before)', ([before, text]) => {
  connect(before);
  suffer(slots, { ...STARVED, expiredLeases: 40 });
  expect(named()).toEqual(['connectionStorm']);
  expect(explainIncident(facts).sentence).toContain(text);
});

test('the post-mortem does not list a rise in client connections as a cause if it slows no node down', () => {
  connect(0);
  expect(named()).toEqual([]);
});

test('the post-mortem still blames a lack of CPU when clients open short-lived connections', () => {
  suffer([1], { ...STARVED, connections: 5, openedConnections: 100 });
  expect(named()).toEqual(['cpuStarved 1']);
});

test('the post-mortem still blames CPU steal by the hypervisor when clients reconnect', () => {
  connect(600);
  suffer([1], { ...STARVED, stolenRatio: 0.6 });
  expect(named()).toEqual(expect.arrayContaining(['cpuStarved 1', 'connectionStorm']));
});
