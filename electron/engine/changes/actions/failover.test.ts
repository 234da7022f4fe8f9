import { describe, expect, it } from 'vitest';
import type { FaultView } from '../../../contract/model/model.ts';
import {
  type Change,
  type Example,
  faultExample,
  nodeIdOf,
  observedExample,
} from '../../monitoring/status/observed-under-test.ts';
import { actionConsequenceOf } from './consequence.ts';

const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const minority: Change = { sample: { quorumConnected: false, believedLeader: 0, leaderBallot: 0 } };
const heal = { kind: 'healFaults', cluster: 'orders' };
const start = (node: string) => ({ kind: 'startNode', cluster: 'orders', node });

function faultOn(slots: readonly number[], nature: Partial<FaultView>): FaultView {
  const nodes = slots.map((slot) => ({ nodeId: nodeIdOf(slot), state: 'active' }) as FaultView['nodes'][number]);
  return { ...faultExample([]), nodes, ...nature };
}

/** The preview of a failover to node-2, in a cluster of three. */
function toSecond(example: Omit<Example, 'voters'>, fault?: FaultView) {
  const observed = observedExample({ voters: 3, ...example });
  const action = { kind: 'failover', clusterId: observed.cluster.clusterId, target: nodeIdOf(2) } as const;
  return actionConsequenceOf(fault ? { ...observed, faults: [fault] } : observed, action);
}

describe('a request to transfer leadership in a cluster without a leader', () => {
  it('recommends starting the stopped nodes', () => {
    const { remedies } = toSecond({ change: { 1: stopped, 2: minority, 3: stopped } });
    expect(remedies).toEqual([start('node-1'), start('node-3')]);
  });

  it('recommends removing an injected partition', () => {
    const { remedies } = toSecond({ change: { 1: minority, 2: minority, 3: minority }, partition: [[1], [2], [3]] });
    expect(remedies).toEqual([heal]);
  });

  it('does not recommend starting a node that an injected fault keeps down', () => {
    const killed = faultOn([1], { kind: 'kill', disables: 'process' });
    const { remedies } = toSecond({ change: { 1: stopped, 2: minority, 3: stopped } }, killed);
    expect(remedies).toEqual([start('node-3'), heal]);
  });
});

describe('a request to transfer leadership to a node that cannot lead', () => {
  const stalled = (...slots: number[]) => faultOn(slots, { kind: 'stalledDisk', disables: 'votes' });

  it('recommends ending the injected pause of the node, because starting the node would be refused', () => {
    expect(toSecond({}, faultOn([2], { kind: 'pause', pausesNodes: true }))).toMatchObject({
      refusals: ['node-2 is paused. Heal that fault first.'],
      remedies: [heal],
    });
  });

  it('names the injected fault that disables the node', () => {
    expect(toSecond({}, stalled(2))).toMatchObject({
      refusals: ['node-2 is disabled by an injected fault (stalled disk). Heal that fault first.'],
      remedies: [heal],
    });
  });

  it('says that the node is not voting, rather than cut off, if its disk hangs', () => {
    const { refusals } = toSecond({ change: { 2: { isDiskHanging: true } } });
    expect(refusals).toEqual(['node-2 is not voting, so it cannot become the leader.']);
  });

  it('blames the missing quorum, not the node, if the other nodes cannot vote', () => {
    expect(toSecond({}, stalled(1, 3))).toMatchObject({
      refusals: [expect.stringMatching(/^node-2 cannot take over without a quorum\. .*node-1 and node-3 are disabled/)],
      remedies: [heal],
    });
  });

  it('recommends removing the injected partition that cuts the node off', () => {
    expect(toSecond({ change: { 2: minority }, partition: [[1, 3], [2]] }).remedies).toEqual([heal]);
  });
});
