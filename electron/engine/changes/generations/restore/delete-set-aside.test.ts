import { expect, it, vi } from 'vitest';
import type { OldGenerationData } from '../../../../contract/changes/restore.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { nodes } from '../../install/cluster/nodes-under-test.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { callFailure } from '../../runner/fleet-under-test.ts';
import { deleteOldGenerationsChange } from './delete-set-aside.ts';
import { deleteMemberOldGenerations } from './set-aside-data.ts';

vi.mock('./set-aside-data.ts');

const cluster = { clusterId: 'c-1', name: 'orders' } as StoredCluster;
const copy = { node: 'node-1', host: 'db1', path: '/data/generation-1', bytes: 1024 };

function planOf(
  copies: OldGenerationData['generations'][number]['copies'],
  shown?: number[],
  unknownOn: string[] = [],
) {
  const generations = [2, 1].map((generation) => ({ generation, untilUnixMs: null, hasServed: true, copies }));
  return deleteOldGenerationsChange.plan(
    { clusterId: 'c-1', generations: shown },
    { cluster, members: nodes.map(({ member }) => member), generations, unknownOn },
  );
}

it("deleting the old data that a restore has kept needs the cluster's name as confirmation, and locks a majority of the hosts", () => {
  expect(planOf([copy])).toMatchObject({
    risks: [{ kind: 'deletion', subject: 'orders' }],
    lock: 'majority',
    steps: [{ effect: 'touchesData' }],
  });
});

it('deleting the old data that restores have kept is refused if there is a copy that the preview did not show', () => {
  const obstacles = [undefined, [1, 2], [1]].map((shown) => callFailure(planOf([copy], shown))?.kind);
  expect(obstacles).toEqual([undefined, undefined, 'consentOutdated']);
});

it('deleting the old data that a restore has kept leaves the data of former members alone', () => {
  expect(planOf([{ ...copy, isFormer: true }]).steps).toEqual([]);
});

it('deleting the old data that a restore has kept acts only on members that have a copy, and reports what is left', async () => {
  const work = {} as ClusterStepContext;
  const plan = planOf([copy, { ...copy, node: 'node-2', isFormer: true }], undefined, ['db3']);
  vi.mocked(deleteMemberOldGenerations).mockResolvedValue();
  await plan.steps[0]?.run(work);
  expect(vi.mocked(deleteMemberOldGenerations).mock.calls.map(([, { name }]) => name)).toEqual(['node-1']);
  expect(await plan.outcome(work)).toMatch(/deleted: 2(\.0)? KiB\. db3 did not respond.* are removed: node-2\.$/);
  expect(await planOf([]).outcome(work)).toBe('No member of orders has data set aside.');
});

it('deleting the old data that restores have kept advises listing the copies again if the preview did not show one of them', () => {
  expect(callFailure(planOf([copy], [1]))?.remedies).toEqual([{ kind: 'showSetAside', cluster: 'orders' }]);
});
