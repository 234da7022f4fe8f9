import { describe, expect, it } from 'vitest';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { remediesOf, adviceText } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { SurveyedNode } from './find-disks.ts';
import { laterWritesWarnings, unfinishedReseedRefusals, unreadMembers } from './unfinished.ts';

const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 6 };
const beginnings = [{ kind: 'recover', generation: 2, hasServed: false, beganAtUnixMs: 1, seed: { slot: 40 } }];
const before = { nodes: [1, 2, 3, 4, 5].map((slot) => ({ nodeId: `n-${slot}`, isLeaving: false })) };
const fenced = [{ nodeId: 'n-1' }, { nodeId: 'n-2' }];
const order = { command: { kind: 'recover', without: [] }, generation, fenced, before };

/** A recovery on the first two of five nodes has begun its generation. */
const begun = { clusterId: 'c-1', name: 'orders', lifecycle: 'incomplete', generation, beginnings, order };

interface Situation {
  readonly cluster?: object;
  /** Slots of the nodes whose hosts answer. */
  readonly answer: readonly number[];
  readonly emptied?: number;
  readonly serving?: readonly string[];
  readonly without?: readonly string[];
  readonly hasStoodDown?: boolean;
  readonly formerUpTo?: number;
  /** A slot that the former members have accepted, but do not know as chosen. */
  readonly formerAccepted?: number;
  /** The samples show that a client has written to the new generation. */
  readonly isWritten?: boolean;
  readonly isOvertaken?: boolean;
}

function nodesIn({
  answer,
  emptied,
  formerUpTo = 40,
  formerAccepted,
  hasStoodDown = false,
}: Situation): SurveyedNode[] {
  return [1, 2, 3, 4, 5].map((slot) => {
    const former = slot > 2 ? { hasStoodDown } : undefined;
    const isThere = answer.includes(slot);
    const accepted = former && formerAccepted ? [{ from: formerAccepted, upTo: formerAccepted }] : [];
    const survey = { generationId: 'c-1', chosenUpTo: former ? formerUpTo : 40, accepted };
    return {
      member: { nodeId: `n-${slot}`, name: `node-${slot}`, isLeaving: slot > 2, former },
      trouble: isThere ? null : { kind: 'away' },
      isWritable: isThere,
      disks: isThere && slot !== emptied ? [{ survey, source: { backup: '' } }] : [],
    } as unknown as SurveyedNode;
  });
}

/** The ways on that the refusal names. null: it may run. */
function routesOf(situation: Situation) {
  const { cluster = begun, answer, serving = [], without = [], isOvertaken = false } = situation;
  const nodes = nodesIn(situation);
  const continues = [1, 2].every((slot) => answer.includes(slot) && !without.includes(`n-${slot}`));
  const whole = clusterStatusOf(observedExample({ voters: 3 }));
  const members = whole.members.map((one) => ({
    ...one,
    sample: one.sample && { ...one.sample, generation: 2, hasServed: true },
  }));
  const status = { ...whole, members: situation.isWritten ? members : [] };
  const refusals = unfinishedReseedRefusals(
    { cluster: cluster as StoredCluster, nodes, status, serving, without, isOvertaken },
    continues,
  );
  return (
    remediesOf(refusals).remedies?.map(({ kind, command }) => (command?.kind === 'recover' ? command.without : kind)) ??
    null
  );
}

it('a recovery beside an interrupted restore advises to abandon it only until a client has written', () => {
  const cluster = { ...begun, order: { ...order, command: { kind: 'restore' } } };
  expect(routesOf({ cluster, answer: [1, 2] })).toEqual(['continueChange', 'abandonChange']);
  expect(routesOf({ cluster, answer: [1, 2], isWritten: true })).toEqual(['continueChange']);
});

describe('a recovery beside an interrupted one', () => {
  it('finishes it while the others are still lost', () => {
    expect(routesOf({ answer: [1, 2] })).toBeNull();
  });

  it('is refused with other arguments', () => {
    expect(routesOf({ answer: [1, 2], without: ['n-2'] })).toEqual([[], 'abandonChange']);
  });

  it('is to be abandoned once a lost host answers, or its node serves', () => {
    expect(routesOf({ answer: [1, 2, 3] })).toEqual(['abandonChange']);
    expect(routesOf({ answer: [1, 2], serving: ['node-3'] })).toEqual(['abandonChange']);
  });

  it('goes on with the returned majority if one of its own nodes is lost', () => {
    const back = { answer: [1, 3, 4, 5], serving: ['node-3'] };
    expect(routesOf(back)).toEqual([['n-1', 'n-2']]);
    expect(routesOf({ ...back, without: ['n-1', 'n-2'] })).toBeNull();
  });

  it('goes on with the returned majority if the host of one of its own nodes was emptied', () => {
    const back = { answer: [1, 2, 3, 4, 5], emptied: 2 };
    expect(routesOf(back)).toEqual(['abandonChange', ['n-1', 'n-2']]);
    expect(routesOf({ ...back, without: ['n-1', 'n-2'] })).toBeNull();
  });

  it('goes on without a lost node of its own while no former member serves', () => {
    expect(routesOf({ answer: [1, 3], serving: ['node-1'] })).toBeNull();
  });

  it('is refused while the first is being abandoned, also without one of its nodes', () => {
    const cluster = { ...begun, order: { ...order, abandon: 'abandoning' } };
    for (const answer of [[1, 2], [1], [3]]) expect(routesOf({ cluster, answer })).toEqual(['abandonChange']);
  });

  it.each([
    ['was stopped by it', { order: { ...order, fenced: [...fenced, { nodeId: 'n-3' }] } }],
    ['was no member before', { order: { ...order, before: { nodes: before.nodes.slice(0, 2) } } }],
    ['is back only after the first write', { beginnings: [{ ...beginnings[0], hasServed: true }] }],
  ])('finishes it beside a node that %s', (_, changed) => {
    expect(routesOf({ cluster: { ...begun, ...changed }, answer: [1, 2, 3] })).toBeNull();
  });

  it('is refused if a node that it has stopped has writes that the seed lacks, unless that node was left out', () => {
    const stopped = { ...order, fenced: [...fenced, { nodeId: 'n-3' }] };
    const back = { answer: [1, 2, 3], formerUpTo: 41 };
    expect(routesOf({ ...back, cluster: { ...begun, order: stopped } })).toEqual(['abandonChange']);
    const cluster = { ...begun, order: { ...stopped, command: { kind: 'recover', without: ['n-3'] } } };
    expect(routesOf({ ...back, cluster, without: ['n-3'] })).toBeNull();
  });

  it('is refused if a node that it has stopped has accepted a write after the seed, which may have been acknowledged', () => {
    const cluster = { ...begun, order: { ...order, fenced: [...fenced, { nodeId: 'n-3' }] } };
    expect(routesOf({ cluster, answer: [1, 2, 3], formerAccepted: 41 })).toEqual(['abandonChange']);
    expect(routesOf({ cluster, answer: [1, 2, 3], formerUpTo: 39, formerAccepted: 40 })).toBeNull();
  });

  it('is not held up by a former member that has stood down', () => {
    expect(routesOf({ answer: [1, 2, 3], hasStoodDown: true })).toBeNull();
  });

  it('of an earlier release is not finished over later writes of former members that can be kept', () => {
    const back = { cluster: { ...begun, order: undefined }, answer: [1, 2, 3], isOvertaken: true };
    expect(routesOf(back)).toBeNull();
    expect(routesOf({ ...back, formerUpTo: 41 })).toEqual([['n-1', 'n-2']]);
    expect(routesOf({ ...back, formerAccepted: 41 })).toEqual([['n-1', 'n-2']]);
    expect(routesOf({ ...back, formerAccepted: 41, isOvertaken: false })).toBeNull();
  });

  const warningsOf = (situation: Partial<Situation>, continues = true) => {
    const cluster = (situation.cluster ?? begun) as StoredCluster;
    return laterWritesWarnings({ cluster, nodes: nodesIn({ answer: [1, 2, 3], ...situation }) }, continues);
  };

  it('warns of chosen or accepted writes after the seed', () => {
    const said = (formerUpTo: number, formerAccepted = 0) => warningsOf({ formerUpTo, formerAccepted }).map(adviceText);
    const warned = [expect.stringContaining('later writes on node-3')];
    expect([said(40), said(41), said(39, 40), said(39, 41)]).toEqual([[], warned, [], warned]);
  });

  it('does not warn of the later writes that a restore discards', () => {
    const cluster = { ...begun, beginnings: [{ ...beginnings[0], kind: 'restore' }] };
    expect(warningsOf({ cluster, formerUpTo: 41 })).toEqual([]);
  });

  it('advises abandoning to keep later writes only if it can be abandoned', () => {
    const remedies = (cluster: object, continues: boolean) =>
      remediesOf(warningsOf({ cluster, formerUpTo: 41 }, continues)).remedies?.map(({ kind }) => kind) ?? [];
    expect(remedies(begun, true)).toEqual(['abandonChange']);
    expect([remedies(begun, false), remedies({ ...begun, order: undefined }, true)]).toEqual([[], []]);
  });

  it('doubts only those of its nodes that cannot be read', () => {
    expect(unreadMembers({ nodes: nodesIn({ answer: [1, 3] }) })).toEqual(['node-2']);
  });

  it('waits for data that an abandoned one can still put back', () => {
    const cluster = { name: 'orders', lifecycle: 'provisioned', order: { ...order, abandon: 'abandoned' } };
    expect([routesOf({ cluster, answer: [1] }), routesOf({ cluster, answer: [3] })]).toEqual([['abandonChange'], null]);
  });
});
