import { expect, it } from 'vitest';
import type { SetAside } from '../../../contract/restore.ts';
import type { StoredCluster } from '../../store/records.ts';
import { setAsideDeletion } from './delete-set-aside.ts';

const cluster = { clusterId: 'c-1', name: 'orders' } as StoredCluster;
const copy = { node: 'node-1', host: 'db1', path: '/data/generation-1', bytes: 1024 };

function planOf(copies: SetAside['generations'][number]['copies'], shown?: number[]) {
  const generations = [2, 1].map((generation) => ({ generation, untilUnixMs: null, hasServed: true, copies }));
  return setAsideDeletion.plan(
    { clusterId: 'c-1', generations: shown },
    { cluster, members: [], generations, unknownOn: [] },
  );
}

it('asks for the name and a majority of the locks', () => {
  expect(planOf([copy])).toMatchObject({
    confirms: { name: 'orders' },
    lock: 'majority',
    steps: [{ risk: 'touchesData' }],
  });
});

it('deletes no generation that the operator has not seen', () => {
  const obstacles = [undefined, [1, 2], [1]].map((shown) => planOf([copy], shown).obstacle?.failure.kind);
  expect(obstacles).toEqual([undefined, undefined, 'consentOutdated']);
});

it('leaves the data of former members alone', () => {
  expect(planOf([{ ...copy, isFormer: true }]).steps).toEqual([]);
});
