import { describe, expect, it } from 'vitest';
import type { Action } from '../../../contract/changes/actions.ts';
import type { ClusterView, FaultView } from '../../../contract/model/model.ts';
import { healthOf } from '../../monitoring/status/cluster-health.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import {
  type Example,
  faultExample,
  NOW,
  nodeIdOf,
  observedExample,
} from '../../monitoring/status/observed-under-test.ts';
import { actionConsequenceOf } from './consequence.ts';
import { faultTraitsOf } from './registry.ts';

const clusterId = 'c-00000001';
const pause = (slot: number, ttlMs = 10_000): Action => ({ kind: 'pause', clusterId, nodeId: nodeIdOf(slot), ttlMs });
const observed = (example: Example, place: ClusterView['place'] = 'home') => {
  const { cluster, ...rest } = observedExample(example);
  return { ...rest, cluster: { ...cluster, place } };
};
/** Node 2 stands still, as its host says. */
const paused = () => {
  const nature = faultTraitsOf(
    { kind: 'pause' },
    { nodeId: nodeIdOf(2), members: observedExample({ voters: 3 }).members },
  );
  const nodes: FaultView['nodes'] = [{ nodeId: nodeIdOf(2), state: 'active', droppedMessages: 0, failure: null }];
  const fault = { ...faultExample([]), ...nature, links: [...nature.links], healsAtUnixMs: NOW + 5_000, nodes };
  return { ...observed({ voters: 3, change: { 2: { sample: false, answeredPid: 102 } } }), faults: [fault] };
};

describe("pausing a node's process as an injected fault", () => {
  it('stops writes until the others have a new leader, if the node is the leader', () => {
    const reported = actionConsequenceOf(observed({ voters: 3 }), pause(1));
    expect(reported).toMatchObject({
      refusals: [],
      after: { working: 2, tolerates: 0, writable: true },
      expectedUnavailabilityMs: 350,
      words: { title: 'Pause node-1 for 10 s', run: 'Pause node-1', tone: 'fault' },
    });
    expect(reported.warnings[0]).toBe(
      'node-1 is the leader. Writes stop for about 350 ms, until node-2 or node-3 becomes the leader.',
    );
  });

  it('stops writes until the pause ends, if the quorum needs the node', () => {
    const stopped = { service: { state: 'stopped', pid: null }, sample: false } as const;
    const reported = actionConsequenceOf(observed({ voters: 3, change: { 3: stopped } }), pause(2));
    expect(reported).toMatchObject({ after: { writable: false }, expectedUnavailabilityMs: 10_350 });
  });

  it('counts a node with a confirmed pause as not working, even if its last status report is older than the pause', () => {
    const at = { ...observed({ voters: 3 }), faults: paused().faults };
    expect(actionConsequenceOf(at, pause(3))).toMatchObject({ before: { working: 2 }, after: { writable: false } });
  });

  it.each<[string, ReturnType<typeof observed>, Action, RegExp]>([
    [
      'a node that does not respond',
      observed({ voters: 3, change: { 2: { sample: false } } }),
      pause(2),
      /does not respond/,
    ],
    ['longer than the watchdog of systemd waits', observed({ voters: 3 }, 'system'), pause(2, 16_000), /15 s at most/],
  ])('is refused in this case: %s', (_, at, action, reason) => {
    expect(actionConsequenceOf(at, action).refusals).toEqual([expect.stringMatching(reason)]);
  });

  it('is allowed for 15 s under systemd, and for an hour elsewhere', () => {
    expect(actionConsequenceOf(observed({ voters: 3 }, 'system'), pause(2, 15_000)).refusals).toEqual([]);
    expect(actionConsequenceOf(observed({ voters: 3 }), pause(2, 3_600_000)).refusals).toEqual([]);
  });

  it("appears as a pause in the cluster's health, is not applied twice, and ends when the fault is removed", () => {
    expect(healthOf(clusterStatusOf(paused())).detail).toBe(
      '2 of 3 nodes work, writes need 2; tolerates 0 more failures. node-2 is paused until 2023-11-14 22:13:25 UTC.',
    );
    expect(actionConsequenceOf(paused(), pause(2)).warnings).toEqual(['node-2 is already paused; nothing to do.']);
    expect(actionConsequenceOf(paused(), { kind: 'healAll', clusterId })).toMatchObject({ after: { working: 3 } });
  });
});
