import { expect, it } from 'vitest';
import { BEGAN_UNIX_MS, keyHistory } from '../../../../test/fixtures/key-history.ts';
import { runKeyUndo } from '../../../contract/keys/key-undo.ts';
import { EMPTY_CHANGE_FILTER } from './selection.ts';

const source = { clusterId: 'c-aaaaaaaa', asKnownBy: null, prefix: '' };
const since = { kind: 'since', atUnixMs: BEGAN_UNIX_MS, by: '', onlyDeletions: false } as const;

async function storeWith(keys: string[]) {
  const store = await keyHistory();
  for (const key of keys) store.put(key);
  store.clock.unixMs += 1000;
  const list = async (asked = {}) =>
    (await store.kv.changes({ ...source, ...EMPTY_CHANGE_FILTER, upTo: null, limit: 9, ...asked })).changes;
  const preview = (asked = {}) => store.kv.previewUndo({ ...source, target: since, seen: null, ...asked });
  const undo = async (asked = {}) => {
    const shown = await preview(asked);
    for await (const _ of runKeyUndo((step) => store.kv.undo(step), { ...source, plan: shown.plan, why: null }));
    return shown;
  };
  return { ...store, list, preview, undo, keys: () => Object.keys(store.content()) };
}

it("undoing key changes by author reverts only that exact author's changes, and lists every author that matches", async () => {
  const store = await storeWith(['api', 'api.billing', 'API']);
  for (const name of store.keys()) store.as(name).del(name);
  const { authors } = await store.preview({ target: { ...since, by: '10.0.0.7' } });
  expect(authors?.map(({ name }) => name).sort()).toEqual([
    'API at 10.0.0.7',
    'api at 10.0.0.7',
    'api.billing at 10.0.0.7',
  ]);
  const { notes } = await store.undo({ target: { ...since, by: 'api' } });
  expect(notes).toEqual(['Matched author: api at 10.0.0.7 (1 change).']);
  expect(store.keys()).toEqual(['api']);
});

it('a key pattern limits the list of key changes, and their undo, to matching keys, also within one revision', async () => {
  const store = await storeWith(['ns/shop', 'ns/shop2', 'pods/bank/a', 'pods/shop/a']);
  const revision = store.delPrefix('');
  const match = ['*/shop/*', 'ns/shop'];
  expect(await store.list({ match, onlyDeletions: true })).toMatchObject([{ deletes: 2 }]);
  await store.undo({ match, target: { kind: 'revisions', spans: [[revision, revision]] } });
  expect(store.keys()).toEqual(['ns/shop', 'pods/shop/a']);
});

it('the list of key changes and their undo skip the test keys that Synod itself writes, unless those are asked for', async () => {
  const store = await storeWith(['a', 'synod-app', 'synod-drill/x/1', 'synod-drill/x/2', 'synod/verify/1']);
  const [, own, drill] = ['a', 'synod-app', 'synod-drill/', 'synod/'].map((prefix) => store.delPrefix(prefix));
  expect(await store.list({ onlyDeletions: true })).toMatchObject([{ prefix: 'synod-app' }, { prefix: 'a' }]);
  expect((await store.kv.activity({ ...source, ...EMPTY_CHANGE_FILTER, bucketMs: 1000 })).largest?.revision).toBe(own);
  expect(await store.list({ prefix: 'synod-drill/' })).toHaveLength(3);
  await store.undo();
  expect(store.keys()).toEqual(['a', 'synod-app']);
  expect((await store.undo({ target: { kind: 'revisions', spans: [[drill, drill]] } })).plan.total).toBe(2);
});
