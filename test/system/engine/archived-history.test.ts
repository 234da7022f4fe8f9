/** Lists, reads and undo after a compaction, with real files and the shipped replay program. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, it } from 'vitest';
import { historyIdOf } from '../../../cluster-node/shared/contract/services/histories.ts';
import { runKeyUndo, type KeyUndoPlan } from '../../../electron/contract/keys/key-undo.ts';
import { EMPTY_CHANGE_FILTER } from '../../../electron/engine/keys/kv/selection.ts';
import { archivedHistory } from '../../fixtures/archived-history.ts';

const source = { clusterId: 'c-aaaaaaaa', asKnownBy: null, archive: {}, prefix: 'shop/' };
const deletions = { ...source, ...EMPTY_CHANGE_FILTER, onlyDeletions: true, upTo: null, limit: 50 };
const failure = (kind: string, words: RegExp) => ({ failure: { kind, message: expect.stringMatching(words) } });

/** The keys of shop/ are deleted and compacted. Only the backup from before them is archived yet. */
async function afterDeletion({ keys = 5, ...options }: Parameters<typeof archivedHistory>[0] & { keys?: number } = {}) {
  const store = await archivedHistory(options);
  store.put('first');
  await store.backUp();
  for (let at = 0; at < keys; at++) store.put(`shop/${at}`);
  const before = store.later();
  const deleted = store.as('cleaner').delPrefix('shop/');
  store.compactAll();
  const target = { kind: 'since', atUnixMs: before, by: 'cleaner', onlyDeletions: false } as const;
  const preview = (asked = {}) => store.kv.previewUndo({ ...source, target, seen: null, ...asked });
  const undo = async (plan: KeyUndoPlan) => {
    for await (const { next, tallies } of runKeyUndo((step) => store.kv.undo(step), { ...source, plan, why: null }))
      if (next === null) return tallies;
    return null;
  };
  const shop = () => Object.entries(store.content()).filter(([key]) => key.startsWith('shop/'));
  return { ...store, before, deleted, target, preview, undo, shop };
}

it('the history of key changes lists and reads compacted changes from the log archive across backups, each change once', async () => {
  const store = await afterDeletion();
  const { kv, deleted } = store;
  await store.ship();
  const again = store.put('shop/0', 'again');
  await store.backUp();
  store.compactAll();
  await store.ship();
  const live = store.del('shop/0');
  const asked = { ...deletions, onlyDeletions: false, fromUnixMs: store.before, limit: 2 };
  const first = await kv.changes(asked);
  const second = await kv.changes({ ...asked, upTo: first.next });
  expect(first.changes.map(({ revision }) => revision)).toEqual([live, again]);
  expect(second).toMatchObject({ changes: [{ deletes: 5, stamp: { author: { user: 'cleaner' } } }], next: null });
  expect(second.unread).toBeUndefined();
  const { revision } = await kv.revisionAt({ ...source, atUnixMs: store.before });
  expect(revision).toBe(deleted - 1);
  const at = { ...source, revision, key: 'shop/0', from: null, delimiter: '/', limit: 9 };
  expect(await kv.get({ ...at, valueBytesUpTo: 9 })).toMatchObject({
    node: 'archive',
    found: { value: btoa('shop/0') },
  });
  expect((await kv.list(at)).keys).toBe(5);
  expect((await kv.export(at)).pairs).toHaveLength(5);
  expect((await kv.sizes(at)).total.keys).toBe(5);
  expect((await kv.versions(at)).versions).toMatchObject([{ revision: 3 }]);
  expect((await kv.versions({ ...at, revision: null })).versions.map((one) => one.revision)).toEqual([
    live,
    again,
    deleted,
    3,
  ]);
  expect((await kv.activity({ ...asked, bucketMs: 1000 })).largest?.revision).toBe(deleted);
});

it('undoing key changes leaves alone leased keys and later writes, whether archived, still on the nodes or made after the preview', async () => {
  const store = await afterDeletion();
  const putAndDelete = (key: string) => [store.put(key, 'later'), store.del(key)];
  putAndDelete('shop/0');
  store.compactAll();
  await store.ship();
  putAndDelete('shop/1');
  store.grant(7n);
  store.put('shop/2', 'held', 7n);
  const all = await store.preview({ target: { ...store.target, by: '' } });
  expect(all.tallies.liveLease.keys).toEqual(['shop/2']);
  const { plan, tallies } = await store.preview();
  expect(tallies.returns.keys).toEqual(['shop/3', 'shop/4']);
  putAndDelete('shop/3');
  store.compactAll();
  const waits: unknown[] = [];
  store.hooks.onPause = async () =>
    void waits.push(store.archives.progress(source.clusterId)?.text, await store.ship());
  await store.undo(plan);
  expect(waits[0]).toContain('waiting for the nodes');
  expect(store.shop()).toEqual([
    ['shop/2', 'held@7'],
    ['shop/4', 'shop/4'],
  ]);
});

it('undoing the key changes of a period keeps later writes, whether they are in the log archive or on the nodes', async () => {
  const store = await afterDeletion();
  const untilUnixMs = store.later();
  store.put('shop/0', 'archived');
  store.compactAll();
  await store.ship();
  store.put('shop/1', 'live');
  const { plan, tallies } = await store.preview({ target: { ...store.target, by: '', untilUnixMs } });
  expect(tallies.writtenSince.keys).toEqual(['shop/0', 'shop/1']);
  await store.undo(plan);
  expect(store.shop().map(([, value]) => value)).toEqual(['archived', 'live', 'shop/2', 'shop/3', 'shop/4']);
});

it('undoing 6,000 key deletions succeeds although a compaction happens while the log archive is replayed', async () => {
  const store = await afterDeletion({ keys: 6000 });
  store.hooks.onPause = async () => void (await store.ship());
  store.hooks.onLoad = async () => {
    store.hooks.onLoad = async () => void store.put('shop/1', 'during the second replay');
    store.put('shop/0', 'during the first replay');
    store.del('shop/0');
    store.compactAll();
  };
  const { plan } = await store.preview({ target: { kind: 'revisions', spans: [[store.deleted, store.deleted]] } });
  expect(await store.undo(plan)).toMatchObject({ returns: { count: 5998 }, writtenSince: { count: 2 } });
  expect(store.shop()).toHaveLength(5999);
});

it.each([
  ['missing', (path: string) => rmSync(path), /has a gap after revision 9 /],
  ['damaged', (path: string) => writeFileSync(path, readFileSync(path).reverse()), /has a gap .* cannot be used/],
])('a %s archive segment is reported, earlier changes are listed, and no undo crosses it', async (_, spoil, words) => {
  const store = await afterDeletion();
  await store.ship();
  store.put('shop/0');
  store.del('shop/0');
  store.compactAll();
  spoil(await store.ship());
  await store.backUp();
  store.compactAll();
  await store.ship();
  expect(await store.kv.changes(deletions)).toMatchObject({
    changes: [{ revision: store.deleted }],
    unread: { reasons: [expect.stringMatching(words)] },
  });
  await expect(store.preview()).rejects.toMatchObject(failure('noSuchRevision', words));
});

it('the history of key changes reports where a stalled log archive ends, and does not mix in the archive from across a restore', async () => {
  const store = await afterDeletion();
  const expectCause = async (words: RegExp) => {
    expect((await store.kv.changes(deletions)).unread?.reasons).toEqual([expect.stringMatching(words)]);
    await expect(store.preview()).rejects.toMatchObject(failure('noSuchRevision', words));
  };
  await expectCause(/ends at revision 2 .* are not archived/);
  await store.ship();
  store.cluster.generationId += '/2/1000';
  await store.backUp();
  await expectCause(/another generation/);
});

it('the history of key changes shows no archived write that a fork of the log has discarded, even if it was loaded earlier', async () => {
  const store = await afterDeletion();
  await store.ship();
  const { cluster, kv } = store;
  const reasons = async () => (await kv.changes(deletions)).unread?.reasons;
  expect(await reasons()).toBeUndefined();
  cluster.fork = { text: 'It has forked.', nextStep: 'Wait.' };
  expect(await reasons()).toEqual([expect.stringContaining('It has forked.')]);
  const afterAllFiles = Date.UTC(2100, 0);
  const discarded = { slot: 9, revision: 9, untilUnixMs: 0 };
  [cluster.fork, cluster.historyId] = [undefined, historyIdOf(cluster.generationId, afterAllFiles)];
  await store.backUp({
    generationId: cluster.historyId,
    fork: { generationId: cluster.generationId, shared: null, discarded },
  });
  expect(await reasons()).toEqual([expect.stringContaining('begins with the backup at revision 9')]);
});

it('without a log archive, the error for reading compacted key changes begins with the time of the compaction', async () => {
  const { withoutArchive: kv, target } = await afterDeletion();
  const words = /^The history was compacted up to 2026-.*revision 9\. There is no archived log/;
  expect((await kv.changes(deletions)).unread?.reasons[0]).toMatch(words);
  const get = () => kv.get({ ...source, key: 'shop/0', revision: 4, valueBytesUpTo: 0 });
  for (const ask of [get, () => kv.previewUndo({ ...source, target, seen: null })])
    await expect(ask()).rejects.toMatchObject(failure('noSuchRevision', words));
});

it('each read of an encrypted log archive needs the right secret key, even after one has succeeded', async () => {
  const [identity, wrong] = [await generateX25519Identity(), await generateX25519Identity()];
  const store = await afterDeletion({ recipient: await identityToRecipient(identity) });
  await store.ship();
  expect((await store.preview({ archive: { identity } })).plan.total).toBe(5);
  await expect(store.kv.changes(deletions)).rejects.toMatchObject(failure('identityNeeded', /is encrypted/));
  await expect(store.preview({ archive: { identity: wrong } })).rejects.toMatchObject(
    failure('identityNeeded', /does not decrypt/),
  );
  store.put('shop/new');
  store.del('shop/new');
  expect(await store.kv.changes(deletions)).toMatchObject({ changes: { length: 1 }, unread: { needsIdentity: true } });
});

it('with little memory, only the changes of the selected keys are loaded from the log archive, and a selection that does not fit is refused', async () => {
  const store = await afterDeletion({ narrowAtBytes: 0, maxBytes: 24 * 2 ** 20 });
  store.del('first');
  for (let round = 0; round < 20; round++) {
    for (let at = 0; at < 100; at++) store.put(`busy/${at}`, 'x'.repeat(20_000));
    store.delPrefix('busy/1');
    store.compactAll();
    await store.ship();
  }
  await store.undo((await store.preview()).plan);
  expect(store.shop()).toHaveLength(5);
  expect((await store.kv.changes({ ...deletions, prefix: 'first' })).changes).toHaveLength(1);
  await expect(store.preview({ prefix: '' })).rejects.toMatchObject(failure('notReplayed', /more than 24/));
});
