import { describe, expect, it } from 'vitest';
import { remediesOf } from '../../state/failures/pure/advice.ts';
import { healthOf } from './cluster-health.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { committedGenerationOf } from '../../state/store/pure/generation-order.ts';
import type { DesiredCluster } from './observed-cluster.ts';
import { type Change, NOW, observedExample } from './observed-under-test.ts';
import { blockingChangeAdvice } from './unfinished.ts';
import { unfinishedAttempt } from '../../state/store/pure/reseed-states.ts';

const generation = { number: 2, startedAtUnixMs: NOW, nextMemberSlot: 4 };
const command = { kind: 'restore', file: '/night.backup', sha256: 'a', revisionBump: 1 } as const;
const order = { command, generation, fenced: [] };
const begun = (hasServed: boolean) =>
  ({ generation, beginnings: [{ generation: 2, kind: 'restore', beganAtUnixMs: NOW, hasServed }] }) as const;

function statusOf(cluster: Partial<DesiredCluster>, change: Record<number, Change> = {}) {
  const example = observedExample({ voters: 3, change });
  return clusterStatusOf({ ...example, cluster: { ...example.cluster, lifecycle: 'incomplete', ...cluster } });
}

const hintsOf = (found: ReturnType<typeof blockingChangeAdvice>) =>
  remediesOf([found]).remedies?.map(({ kind }) => kind) ?? null;

describe('an unfinished restore from a backup', () => {
  it.each([
    ['uncommitted', { order }, ['continueChange', 'abandonChange']],
    ['uncommitted', { order, ...begun(false) }, ['continueChange', 'abandonChange']],
    ['committed', { order, ...begun(true) }, null],
    ['abandoning', { order: { ...order, abandon: 'abandoning' } }, ['abandonChange']],
    [undefined, { order: { ...order, abandon: 'abandoned' } }, null],
  ] as const)(
    'in the state %s blocks other administrative operations until it has taken effect',
    (state, cluster, remedies) => {
      const status = statusOf(cluster);
      expect(unfinishedAttempt(status.cluster)?.state).toBe(state);
      expect(hintsOf(blockingChangeAdvice(status))).toEqual(remedies);
    },
  );

  it.each([
    ['has a standby', 'following', command, ['continueChange', 'abandonChange']],
    ['was replaced meanwhile', 'promoted', command, ['abandonChange']],
    ['has lost its successor', 'orphaned', command, ['continueChange', 'abandonChange']],
    ['takes the way back', 'promoted', { ...command, isStandby: true }, ['continueChange', 'abandonChange']],
  ] as const)(
    'of a primary cluster that %s gets only advice that is safe for it and its standby',
    (_, stage, given, remedies) => {
      const { name, clusterId } = statusOf({}).cluster;
      const standby = { name: 'second', clusterId: 'c-second' };
      const pairs = [{ source: { name, clusterId }, standby, sinceUnixMs: NOW, stage }];
      expect(hintsOf(blockingChangeAdvice(statusOf({ order: { ...order, command: given }, pairs })))).toEqual(remedies);
    },
  );

  it('is offered to be continued with the arguments that it was started with', () => {
    expect(remediesOf([blockingChangeAdvice(statusOf({ order }))]).remedies?.[0]?.command).toEqual(command);
  });

  it('whose restored nodes already serve clients blocks other administrative operations, and is not offered to be abandoned', () => {
    const whole = statusOf({});
    const { cluster } = statusOf({ order, ...begun(false) });
    const members = whole.members.map((one) => ({
      ...one,
      sample: one.sample && { ...one.sample, generation: 2, hasServed: true },
    }));
    expect(hintsOf(blockingChangeAdvice({ ...whole, cluster, members }))).toEqual(['continueChange']);
  });
});

describe('an unfinished destruction of a cluster', () => {
  const gone = { 3: { never: true } };
  it.each([
    ['has noted that it deleted nothing', { beforeDestroy: 'provisioned' }, gone, ['destroyCluster', 'abandonChange']],
    ['left no note, and all nodes work', {}, {}, ['destroyCluster', 'abandonChange']],
    ['may have deleted a node', {}, gone, ['destroyCluster']],
  ] as const)('that %s blocks applying the configuration, with the right advice', (_, cluster, change, remedies) => {
    expect(hintsOf(blockingChangeAdvice(statusOf({ ...cluster, lifecycle: 'destroying' }, change)))).toEqual(remedies);
  });
});

describe('the generation of a cluster (a number that each restore or disaster recovery raises)', () => {
  const cluster = { beginnings: [{ generation: 2, hasServed: false, seed: { slot: 40 } }] };
  it.each([
    ['no node is heard', [], 1],
    ['its node runs and has decided nothing', [{ generation: 2, hasServed: false }], 1],
    ['its node has served', [{ generation: 2, hasServed: true }], 2],
    ["another console's generation has not served", [{ generation: 3, hasServed: false }], 1],
    ["another console's generation is only reported", [{ generation: 3, hasServed: true }], 1],
  ])('advances only to one that this console has recorded and that has served clients: %s', (_, samples, served) => {
    expect(committedGenerationOf(cluster, samples)).toBe(served);
  });
});

it("the cluster's health is a warning until a removed member is known to have stopped serving", () => {
  const example = observedExample({ voters: 3 });
  const levelWith = (hasStoodDown: boolean) => {
    const leaving = example.members.slice(0, 1).map((member) => ({ ...member, former: { hasStoodDown } }));
    return healthOf(clusterStatusOf({ ...example, leaving })).level;
  };
  expect([levelWith(false), levelWith(true)]).toEqual(['warn', 'ok']);
});
