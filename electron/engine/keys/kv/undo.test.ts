/** Undoing changes, against a real store behind its real API. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import type { KeyChangeFilter, UndoCounts } from '../../../../cluster-node/shared/contract/clients/key-changes.ts';
import type { RevisionSpans } from '../../../../cluster-node/shared/contract/clients/revision-spans.ts';
import { BEGAN_UNIX_MS, keyHistory } from '../../../../test/fixtures/key-history.ts';
import {
  runKeyUndo,
  type KeyUndoPlan,
  type KeyUndoProgress,
  type KeyUndoPreviewRequest,
  undoOfListedChanges,
} from '../../../contract/keys/key-undo.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { EtcdClient } from '../../hosts/etcd/client.ts';
import { EMPTY_CHANGE_FILTER } from './selection.ts';

const clusterId = 'c-aaaaaaaa';
type Store = Awaited<ReturnType<typeof keyHistory>>;
const since = { kind: 'since', atUnixMs: BEGAN_UNIX_MS + 1000, by: '', onlyDeletions: false } as const;

afterEach(() => vi.restoreAllMocks());

function preview({ kv }: Store, what: number | RevisionSpans, more: Partial<KeyUndoPreviewRequest> = {}) {
  const spans: RevisionSpans = typeof what === 'number' ? [[what, what]] : what;
  return kv.previewUndo({ clusterId, prefix: '', seen: null, target: { kind: 'revisions', spans }, ...more });
}

/** `between` runs after each step. If it returns 'stop', the undo is interrupted. */
async function run({ kv }: Store, plan: KeyUndoPlan, between: () => unknown = () => {}): Promise<KeyUndoProgress> {
  const steps: KeyUndoProgress[] = [];
  for await (const step of runKeyUndo((order) => kv.undo(order), { clusterId, plan, why: 'ticket 7' })) {
    steps.push(step);
    if (between() === 'stop') break;
  }
  return steps.at(-1) as KeyUndoProgress;
}

const undo = async (store: Store, what: number | RevisionSpans) => run(store, (await preview(store, what)).plan);

/** The keys of each fate that has any. */
const keysOf = ({ tallies }: { tallies: UndoCounts }) =>
  Object.fromEntries(Object.entries(tallies).flatMap(([fate, { keys }]) => (keys.length > 0 ? [[fate, keys]] : [])));

/** Runs `meanwhile` between the first check of the keys and its transaction. */
function beforeFirstWrite(meanwhile: () => unknown): void {
  const spy = vi.spyOn(EtcdClient.prototype, 'writeUnchanged').mockImplementationOnce(function (
    this: EtcdClient,
    ...request
  ) {
    meanwhile();
    spy.mockRestore();
    return this.writeUnchanged(...request);
  });
}

async function deleted(count: number, options: Parameters<typeof keyHistory>[0] & { valueBytes?: number } = {}) {
  const store = await keyHistory(options);
  for (let at = 0; at < count; at++)
    store.put(`c/${String(at).padStart(5, '0')}`, `${at}`.padEnd(options.valueBytes ?? 0));
  const before = store.content();
  return { store, before, revision: store.delPrefix('c/') };
}

describe('undoing the key changes of one revision', () => {
  it('restores 3,000 keys at one revision, keeps a later write, and is in the audit log', async () => {
    const { store, before, revision } = await deleted(3000, { valueBytes: 40 });
    store.put('c/00007', 'later');
    const shown = await preview(store, revision);
    expect(shown).toMatchObject({
      change: { deletes: 3000 },
      tallies: { returns: { count: 2999 }, writtenSince: { count: 1, keys: ['c/00007'] } },
    });
    const { revisions, outcome } = await run(store, shown.plan);
    expect(store.content()).toEqual({ ...before, 'c/00007': 'later' });
    expect(revisions).toEqual([[revision + 2, revision + 2]]);
    expect(outcome).toBe('The undo is complete: 2,999 keys recreated, 1 key skipped.');
    expect(store.audit.at(-1)).toMatchObject({ kind: 'keysUndo', why: 'ticket 7', result: 'succeeded' });
    expect((await preview(store, revision)).plan.total).toBe(0);
  });

  it('restores binary keys and values on a cluster that does not record the time and author of changes', async () => {
    const store = await keyHistory({ isRecorded: false });
    for (const key of ['\xff\x00', '\xff\xc3', '\xff\\']) store.put(key, '\x00\xfe');
    const before = store.content();
    await undo(store, store.delPrefix('\xff'));
    expect(store.content()).toEqual(before);
  });

  it('does not restore locks or keys that had a lease', async () => {
    const store = await keyHistory();
    for (const lease of [26n, 27n]) store.grant(lease);
    store.put('s/alive', 'v', 26n);
    store.put('s/dead', 'v', 27n);
    for (const key of ['s/lock/1a', 's/vote/26']) store.put(key, '', 26n);
    const revision = store.delPrefix('s/');
    store.revoke(27n);
    expect(keysOf(await undo(store, revision))).toEqual({
      liveLease: ['s/alive'],
      deadLease: ['s/dead'],
      lock: ['s/lock/1a', 's/vote/26'],
    });
    expect(store.content()).toEqual({});
  });

  it('is refused for a revision that is compacted or does not exist yet', async () => {
    const { store, revision } = await deleted(2);
    store.compact(revision - 1);
    expect((await preview(store, revision)).plan.total).toBe(2);
    store.compact(revision);
    for (const one of [revision, revision + 1])
      await expect(preview(store, one)).rejects.toMatchObject({ failure: { kind: 'noSuchRevision' } });
  });

  it('is refused if its preview claims to have seen the store only at a revision before the one to undo', async () => {
    const { store, revision } = await deleted(2);
    expect((await preview(store, revision, { seen: revision })).plan.total).toBe(2);
    const early = preview(store, revision, { seen: revision - 1 });
    await expect(early).rejects.toMatchObject({ failure: { kind: 'badInput' } });
  });

  it('restores the largest values that fit in a request, and names the keys whose values do not', async () => {
    const store = await keyHistory({ maxRequestBytes: 2 ** 20 });
    for (const key of ['a', 'b']) store.put(`c/${key}`, 'x'.repeat(2 ** 20 - 70));
    store.put('c/c', 'x'.repeat(2 ** 20 - 69));
    expect(keysOf(await undo(store, store.delPrefix('c/')))).toEqual({ returns: ['c/a', 'c/b'], tooLarge: ['c/c'] });
  });
});

it('undoing key changes back to a point in time reverts the keys under a prefix, but skips a held etcd lock', async () => {
  const store = await keyHistory();
  for (const key of ['c/changed', 'c/deleted', 'c/back', 'c/untouched', 'other']) store.put(key, 'good');
  store.clock.unixMs += 2000;
  for (const key of ['c/changed', 'c/changed', 'c/back', 'c/new', 'other']) store.put(key, 'bad');
  store.put('c/back', 'good');
  store.del('c/deleted');
  store.grant(5n);
  store.put('c/lock/5', '', 5n);
  const shown = await preview(store, [], { prefix: 'c/', target: since });
  const fates = {
    returns: ['c/deleted'],
    changes: ['c/changed'],
    goes: ['c/new'],
    same: ['c/back'],
    lock: ['c/lock/5'],
  };
  expect(keysOf(shown)).toEqual(fates);
  store.put('c/untouched', 'after the preview');
  expect(keysOf(await run(store, shown.plan))).toEqual(fates);
  expect(store.content()).toEqual({
    'c/back': 'good',
    'c/changed': 'good',
    'c/deleted': 'good',
    'c/lock/5': '@5',
    'c/untouched': 'after the preview',
    other: 'bad',
  });
});

it.each([{ by: 'cleaner' }, { onlyDeletions: true }])(
  'undoing key changes back to a point in time with the filter %o reverts only the matching changes',
  async (pick) => {
    const store = await keyHistory();
    const keys = Array.from({ length: 1200 }, (_, at) => `c/${at}`);
    for (const key of [...keys, 'c/long-gone']) store.put(key);
    store.as('cleaner').del('c/long-gone');
    const before = store.content();
    store.clock.unixMs += 2000;
    for (const key of keys) {
      store.as('cleaner').del(key);
      store.put('c/7', key);
    }
    const { plan } = await preview(store, [], { prefix: 'c/', target: { ...since, ...pick } });
    await run(store, plan);
    expect(store.content()).toEqual({ ...before, 'c/7': 'c/1199' });
  },
);

describe('undoing the key changes listed for a period', () => {
  const [fromUnixMs, toUnixMs] = [BEGAN_UNIX_MS + 2000, BEGAN_UNIX_MS + 3999];

  /** The bad writes are in the first and the last millisecond of the period, and the others just outside it. */
  async function badPeriod() {
    const store = await keyHistory();
    store.clock.unixMs = fromUnixMs - 1;
    for (const key of ['u/a', 'u/first', 'u/last', 'u/later']) store.put(key, '1');
    store.clock.unixMs = fromUnixMs;
    for (const key of ['u/a', 'u/first']) store.put(key, 'bad');
    store.clock.unixMs = toUnixMs;
    store.put('u/last', 'bad');
    store.clock.unixMs = toUnixMs + 1;
    for (const key of ['u/a', 'u/later']) store.put(key, 'good');
    return store;
  }
  const previewListed = (store: Store, filter: Partial<Omit<KeyChangeFilter, 'fromUnixMs'>>) =>
    preview(store, [], undoOfListedChanges({ ...EMPTY_CHANGE_FILTER, prefix: 'u/', fromUnixMs, toUnixMs, ...filter }));

  it.each([{}, { by: 'api' }])('with %o reverts the whole period, and keeps the writes after it', async (filter) => {
    const store = await badPeriod();
    const shown = await previewListed(store, filter);
    expect(keysOf(shown)).toEqual({ changes: ['u/first', 'u/last'], writtenSince: ['u/a'] });
    expect(shown.title).toContain(`from ${formatZonedTime(fromUnixMs)} to ${formatZonedTime(toUnixMs)}`);
    await run(store, shown.plan);
    expect(store.content()).toEqual({ 'u/a': 'good', 'u/first': '1', 'u/last': '1', 'u/later': 'good' });
  });

  it('covers all changes up to now if the period ends in the future', async () => {
    const shown = await previewListed(await badPeriod(), { toUnixMs: Date.now() + 3_600_000 });
    expect(keysOf(shown)).toEqual({ changes: ['u/a', 'u/first', 'u/last', 'u/later'] });
  });

  it('is refused if the cluster did not record timestamps for changes at the end of the period', async () => {
    const store = await badPeriod();
    store.node.recordChanges = false;
    store.put('u/last', 'at an unknown time');
    await expect(previewListed(store, { toUnixMs: toUnixMs + 5000 })).rejects.toMatchObject({
      failure: { kind: 'noSuchRevision' },
    });
  });
});

describe.each([
  ['after the preview', (write: () => unknown) => void write()],
  ['between the check and the transaction', beforeFirstWrite],
])("while key changes are being undone, a client's write %s", (_, when) => {
  it('is kept, and so is a key that was created and deleted again', async () => {
    const { store, before, revision } = await deleted(200);
    const { plan } = await preview(store, revision);
    when(() => {
      store.put('c/00003', 'later');
      store.put('c/00150', 'briefly');
      store.del('c/00150');
    });
    const done = await run(store, plan);
    const { 'c/00150': _gone, ...rest } = before;
    expect(store.content()).toEqual({ ...rest, 'c/00003': 'later' });
    expect(done.tallies).toMatchObject({ returns: { count: 198 }, writtenSince: { keys: ['c/00003', 'c/00150'] } });
    expect(done.revisions).toEqual([[revision + 4, revision + 4]]);
    await undo(store, done.revisions);
    expect(store.content()).toEqual({ 'c/00003': 'later' });
  });

  it('stops the undo if the key was deleted again and that deletion is compacted', async () => {
    const { store, revision } = await deleted(2);
    const { plan } = await preview(store, revision);
    when(() => {
      store.put('c/00001', 'briefly');
      store.del('c/00001');
      store.compact(store.put('other'));
      while (store.node.machine.sweep(1000));
    });
    await expect(run(store, plan)).rejects.toMatchObject({ failure: { kind: 'noSuchRevision' } });
    expect(store.content()).toEqual({ other: 'other' });
  });
});

it('undoing key changes skips keys with an active lease, and lists them', async () => {
  const store = await keyHistory();
  for (const lease of [1n, 2n, 3n]) store.grant(lease);
  for (const key of ['s/config', 's/taken']) store.put(key, 'good');
  for (const key of ['s/leader', 's/resigned']) store.put(key, 'a', 1n);
  store.put('s/expired', 'c', 3n);
  store.clock.unixMs += 2000;
  store.put('s/config', 'bad');
  store.del('s/resigned');
  store.revoke(3n);
  for (const key of ['s/expired', 's/leader', 's/members/b', 's/sync', 's/taken']) store.put(key, 'b', 2n);
  const before = store.content();
  const { plan, warnings } = await preview(store, [], { prefix: 's/', target: since });
  expect(warnings).toContain(
    'Skipped: 6 keys with an active lease (s/expired, s/leader, s/members/b, s/resigned, s/sync, s/taken).',
  );
  await run(store, plan);
  expect(store.content()).toEqual({ ...before, 's/config': 'good' });
});

it('undoing key changes fails and names the missing leader if only followers can be reached', async () => {
  const { store, revision } = await deleted(2);
  store.node.hasLeader = false;
  await expect(undo(store, revision)).rejects.toThrow('the leader of orders');
});

describe('an undo of key changes that takes many transactions', () => {
  const small = { maxRequestBytes: 65_536, valueBytes: 100 };

  it('resumes after an interruption, and can itself be undone although clients wrote in between', async () => {
    const { store, before, revision } = await deleted(2000, { ...small, isRecorded: false });
    const { plan } = await preview(store, revision);
    const others: Record<string, string> = {};
    const write = () => {
      const key = `c/other-${store.node.machine.revision}`;
      store.put(key, (others[key] = 'v'));
    };
    const { written } = await run(store, plan, () => 'stop');
    expect(store.audit.at(-1)).toMatchObject({ result: 'unknown' });
    write();
    const again = await preview(store, revision, { seen: plan.seen });
    expect(again).toMatchObject({
      warnings: [],
      tallies: { same: { count: written } },
      plan: { total: 2000 - written },
    });
    const done = await run(store, again.plan, write);
    expect([done.tallies.returns.count, done.revisions.length > 3]).toEqual([2000, true]);
    expect(store.content()).toEqual({ ...before, ...others });
    await undo(store, done.revisions);
    expect(store.content()).toEqual(others);
  });

  it.each([
    ['is not its own if it did more', false, (store: Store) => store.delPrefix('c/')],
    ['is not its own if a client made it', true, (store: Store) => store.del('c/new')],
  ])('concludes that a revision which already reverted the key %s', async (_, isRecorded, write) => {
    const store = await keyHistory({ isRecorded });
    store.put('c/old');
    const { plan } = await preview(store, store.put('c/new'));
    write(store);
    expect((await run(store, plan)).revisions).toEqual([]);
  });

  it('says how far it got when the key history is compacted meanwhile', async () => {
    const { store, revision } = await deleted(2000, small);
    const compact = () => {
      store.compact(store.node.machine.revision);
      while (store.node.machine.sweep(1000));
    };
    await expect(run(store, (await preview(store, revision)).plan, compact)).rejects.toMatchObject({
      failure: {
        kind: 'noSuchRevision',
        message: expect.stringMatching(/written \d+ of 2,000 keys. Then the history/) as string,
      },
    });
  });

  it('advises against compaction when the storage quota is full', async () => {
    const { store, revision } = await deleted(2);
    vi.spyOn(EtcdClient.prototype, 'writeUnchanged').mockRejectedValue(
      new EtcdCallError('refused', 'full', { refusal: 'noSpace' }),
    );
    await expect(undo(store, revision)).rejects.toMatchObject({
      failure: {
        nextStep: expect.stringContaining('Do not compact') as string,
        remedies: [{ kind: 'raiseQuota' }, {}],
      },
    });
    expect(store.audit.at(-1)).toMatchObject({ result: 'failed' });
  });

  it('reports an unknown outcome if a transaction gets no answer', async () => {
    const { store, revision } = await deleted(2);
    beforeFirstWrite(() => (store.node.failure = new NodeUnavailableError('timeout', true)));
    await expect(undo(store, revision)).rejects.toMatchObject({ failure: { kind: 'changeUnknown' } });
    expect(store.audit.at(-1)).toMatchObject({ result: 'unknown' });
  });
});
