import { describe, expect, it } from 'vitest';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { remediesOf } from '../../../state/failures/pure/advice.ts';
import type { ServedState } from '../../../state/store/pure/reseed-states.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
import { replacedRecoveryWarnings, unfinishedReseedRefusals } from './unfinished.ts';

const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 6 };
const beginnings = [{ kind: 'recover', generation: 2, hasServed: false, beganAtUnixMs: 1, seed: { slot: 40 } }];
const fenced = [{ nodeId: 'n-1' }, { nodeId: 'n-2' }];
const order = { command: { kind: 'recover', without: [] }, generation, fenced };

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
  /** Finishing would drop writes of node 3. `kept`: a new recovery would keep them. */
  readonly more?: 'kept' | 'lost';
  /** The slot of a node whose host answers, but whose disk cannot be read. */
  readonly unreadable?: number;
  readonly served?: ServedState;
  /** The samples show that a client has written to the new generation. */
  readonly isWritten?: boolean;
}

function nodesIn({ answer, emptied, unreadable, hasStoodDown = false }: Situation): SurveyedNode[] {
  return [1, 2, 3, 4, 5].map((slot) => {
    const former = slot > 2 ? { hasStoodDown } : undefined;
    const isRead = answer.includes(slot) && slot !== unreadable;
    return {
      member: { nodeId: `n-${slot}`, name: `node-${slot}`, isLeaving: slot > 2, former },
      trouble: isRead ? null : { kind: slot === unreadable ? 'unreadable' : 'away' },
      isWritable: isRead,
      disks: isRead && slot !== emptied ? [{}] : [],
    } as unknown as SurveyedNode;
  });
}

/** The ways on that the refusal names. null: it may run. */
function routesOf(situation: Situation) {
  const { cluster = begun, answer, serving = [], without = [], served = 'no', more } = situation;
  const nodes = nodesIn(situation);
  const continues = [1, 2].every((slot) => answer.includes(slot) && !without.includes(`n-${slot}`));
  const whole = clusterStatusOf(observedExample({ voters: 3 }));
  const members = whole.members.map((one) => ({
    ...one,
    sample: one.sample && { ...one.sample, generation: 2, hasServed: true },
  }));
  const status = { ...whole, members: situation.isWritten ? members : [] };
  const ofThird = (nodes[2]?.disks ?? []).map((source) => ({ source, slots: [], why: 'otherGeneration' as const }));
  const drops = { droppedByFinishing: more ? ofThird : [], dropped: more === 'lost' ? ofThird : [] };
  const refusals = unfinishedReseedRefusals(
    { cluster: cluster as StoredCluster, nodes, status, serving, without, served, ...drops },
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

  it('is refused with the advice to abandon, once a lost host responds or its node serves', () => {
    expect(routesOf({ answer: [1, 2, 3] })).toEqual(['abandonChange']);
    expect(routesOf({ answer: [1, 2], serving: ['node-3'] })).toEqual(['abandonChange']);
  });

  it('goes on with the returned majority if one of its own nodes is lost', () => {
    const back = { answer: [1, 3, 4, 5], serving: ['node-3'] };
    expect(routesOf(back)).toEqual([['n-1', 'n-2']]);
    expect(routesOf({ ...back, without: ['n-1', 'n-2'] })).toBeNull();
  });

  it('goes on with the returned majority if the host of one of its own nodes was emptied', () => {
    const back = { answer: [1, 2, 3, 4, 5], emptied: 2, more: 'kept' as const };
    expect(routesOf(back)).toEqual([['n-1', 'n-2']]);
    expect(routesOf({ ...back, without: ['n-1', 'n-2'] })).toBeNull();
  });

  it('goes on with a returned node that has more, if an accepted write prevents abandoning', () => {
    const back = { answer: [1, 2, 3], served: 'maybe', more: 'kept' } as const;
    expect(routesOf(back)).toEqual([['n-1', 'n-2']]);
    expect(routesOf({ ...back, without: ['n-1', 'n-2'] })).toBeNull();
  });

  it('goes on without a lost node of its own while no former member serves', () => {
    expect(routesOf({ answer: [1, 3], serving: ['node-1'] })).toBeNull();
  });

  it('is refused while the first is being abandoned, also without one of its nodes', () => {
    const cluster = { ...begun, order: { ...order, abandon: 'abandoning' } };
    for (const answer of [[1, 2], [1], [3]]) expect(routesOf({ cluster, answer })).toEqual(['abandonChange']);
  });

  const stopped = { ...begun, order: { ...order, fenced: [...fenced, { nodeId: 'n-3' }] } };
  const withAway = (...away: string[]) => ({ ...stopped, beginnings: [{ ...beginnings[0], origin: { away } }] });

  it.each<[string, Partial<Situation>]>([
    ['it has stopped', { cluster: stopped }],
    ['it has read', { cluster: withAway('n-4') }],
    ['it could not read either', { cluster: withAway('n-4'), unreadable: 3 }],
    ['has writes that no recovery can keep', { cluster: withAway('n-4'), more: 'lost' }],
    ['is back only after the first write', { served: 'yes' }],
    ['has nothing more, if abandoning may fail', { emptied: 2 }],
  ])('finishes it beside a node that %s', (_, situation) => {
    expect(routesOf({ answer: [1, 2, 3], ...situation })).toBeNull();
  });

  it.each<[string, Partial<Situation>]>([
    ['has writes that the seed lacks', { cluster: stopped, more: 'kept' }],
    ['was away when the seed was built', { cluster: withAway('n-3') }],
    ['returns with an unreadable disk', { cluster: withAway('n-3'), unreadable: 3 }],
    ['is unreadable, and the seed has no origin', { cluster: stopped, unreadable: 3 }],
  ])('is refused with the advice to abandon, if a node that the first has stopped %s', (_, situation) => {
    expect(routesOf({ answer: [1, 2, 3], ...situation })).toEqual(['abandonChange']);
  });

  it('is not held up by a former member that has stood down', () => {
    expect(routesOf({ answer: [1, 2, 3], hasStoodDown: true })).toBeNull();
  });

  it("warns of lost writes only for the first recovery's nodes that cannot be read", () => {
    const facts = { cluster: begun as unknown as StoredCluster, nodes: nodesIn({ answer: [1, 3] }) };
    expect(replacedRecoveryWarnings({ ...facts, served: 'no' })).toEqual([
      expect.stringContaining('If node-2 accepted'),
    ]);
  });

  it("is refused while an abandoned recovery can still restore a node's data", () => {
    const cluster = { name: 'orders', lifecycle: 'provisioned', order: { ...order, abandon: 'abandoned' } };
    expect([routesOf({ cluster, answer: [1] }), routesOf({ cluster, answer: [3] })]).toEqual([['abandonChange'], null]);
  });
});
