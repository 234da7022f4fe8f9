/** The calls for keys and leases, against a real store behind its real API. */
import { createRouterClient } from '@orpc/server';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { MAX_REQUEST_BYTES } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { SingleMachinePort } from '../../../../test/fixtures/etcd/single-machine-port.ts';
import { partsFor, put } from '../../../../test/fixtures/fake-engine/keys.ts';
import type { AuditEntry } from '../../../contract/state/audit.ts';
import { MAX_STORED_VALUE_BYTES } from '../../../contract/keys/kv.ts';
import { validateKeyFile } from '../../../shared/key-file-reader.ts';
import { exportKeyChunks, previewKeyImport, runKeyImport } from '../../../shared/key-transfer.ts';
import { askNodes } from './ask-nodes.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { kvHandlers, leaseHandlers } from './kv-calls.ts';

const clusterId = 'c-aaaaaaaa';
const now = { clusterId, asKnownBy: null, revision: null };
const search = { ...now, prefix: '', text: '', inValues: false, deleted: false, from: null, limit: 100 };

async function start(maxRequestBytes?: number) {
  const node = new SingleMachinePort();
  const audit: Partial<AuditEntry>[] = [];
  const { deps, close } = await partsFor(node, (entry) => audit.push(entry), maxRequestBytes);
  const [kv, leases] = [createRouterClient(kvHandlers(deps)), createRouterClient(leaseHandlers(deps))];
  return { node, audit, deps, close, kv, leases };
}

let here: Awaited<ReturnType<typeof start>>;
beforeEach(async () => {
  here = await start();
});
afterEach(async () => {
  vi.restoreAllMocks();
  await here.close();
});

const write = (key: string | Buffer, value: string | Buffer, lease = 0n) => put(here.node, key, value, lease);
const remove = (key: string) =>
  here.node.propose({
    kind: 'deleteRange',
    request: { key: Buffer.from(key), rangeEnd: Buffer.alloc(0), prevKv: false },
  });
const compact = (revision: number) =>
  here.node.propose({ kind: 'compact', request: { revision: BigInt(revision), physical: false } });
const grant = (ID: bigint) => here.node.propose({ kind: 'leaseGrant', request: { ID, TTL: 30n } });
const found = async (asked: Partial<Parameters<typeof here.kv.find>[0]>) =>
  (await here.kv.find({ ...search, ...asked })).found.map(({ key }) => key);

async function valueOf(key: string): Promise<string | null> {
  const read = await here.kv.get({ ...now, key, valueBytesUpTo: 1000 });
  return read.found && Buffer.from(read.found.value, 'base64').toString();
}

describe('the key search', () => {
  it('finds text in keys, in either case, and in values only if asked', async () => {
    await write('a/Limits', '1');
    await write('a/other', 'no limits');
    await write('b/limits', '1');
    await write(Buffer.from([0xff, 0x2e, 0x2a]), '');
    expect(await found({ text: 'LIMIT' })).toEqual(['a/Limits', 'b/limits']);
    expect(await found({ text: 'limit', prefix: 'a/', inValues: true })).toEqual(['a/Limits', 'a/other']);
    expect(await found({ text: '.*' })).toEqual([String.raw`\xff.*`]);
  });

  it('finds deleted keys for as long as their value can be read', async () => {
    for (const key of ['early', 'late', 'kept']) await write(key, key);
    await remove('early');
    await remove('late');
    expect(await found({ deleted: true })).toEqual(['early', 'late']);
    await compact(5);
    expect(await found({ deleted: true })).toEqual(['late']);
    expect(await found({ text: 'e' })).toEqual(['kept']);
  });

  it('limits the work that it does for one response, and the next response continues without skipping keys', async () => {
    for (let at = 0; at < 150; at++) await write(`large/${at + 100}`, Buffer.alloc(512 * 1024));
    await write('z', 'needle');
    const first = await here.kv.find({ ...search, text: 'needle', inValues: true });
    expect(first).toMatchObject({ found: [], looked: 100 });
    const second = await here.kv.find({ ...search, text: 'needle', inValues: true, from: first.next });
    expect(second).toMatchObject({ found: [{ key: 'z' }], looked: 51, next: null });
  });
});

it('key sizes are summed by prefix folder, across several responses and including folders that are not listed', async () => {
  for (let at = 0; at < 9000; at++) await write(`p/${at + 1000}/k`, 'v');
  await write('p/9999/large', 'x'.repeat(88));
  await write('p/loose', 'abc');
  await write('p/gone/k', 'x'.repeat(500));
  await remove('p/gone/k');
  await write('q', 'elsewhere');
  const sizes = await here.kv.sizes({ ...now, prefix: 'p/', delimiter: '/' });
  expect(sizes.folders).toHaveLength(200);
  expect(sizes.folders[0]).toEqual({ prefix: 'p/9999/', keys: 2, bytes: 109 });
  expect(sizes).toMatchObject({
    loose: { keys: 1, bytes: 10 },
    otherFolders: { keys: 8800, bytes: 8800 * 9 },
    total: { keys: 9002, bytes: 9000 * 9 + 110 },
  });
});

describe('the history of a key', () => {
  const versions = async () =>
    (await here.kv.versions({ ...now, key: 'k', limit: 10 })).versions.map(({ revision, readAt, version }) => [
      revision,
      readAt,
      version,
    ]);

  it('lists deletions too, and nothing that is compacted', async () => {
    for (const [key, value] of ['k1', 'k2', 'x1']) await write(key ?? '', value ?? '');
    await remove('k');
    await write('k', '3');
    expect(await versions()).toEqual([
      [6, 6, 1],
      [5, 5, 0],
      [3, 3, 2],
      [2, 2, 1],
    ]);
    await compact(4);
    expect(await versions()).toEqual([
      [6, 6, 1],
      [5, 5, 0],
      [3, 4, 2],
    ]);
  });

  it('restores a deleted key, but not over a later write', async () => {
    await write('k', 'secret');
    await remove('k');
    const order = { clusterId, key: 'k', revision: 2, seenRevision: 0, why: null };
    await here.kv.restore(order);
    expect(await valueOf('k')).toBe('secret');
    expect(here.audit).toMatchObject([{ kind: 'keyRestore', title: 'Restore k as of revision 2' }]);
    expect(JSON.stringify(here.audit)).not.toContain('secret');
    await expect(here.kv.restore(order)).rejects.toMatchObject({ failure: { kind: 'changedSince' } });
    await expect(here.kv.restore({ ...order, revision: 3 })).rejects.toMatchObject({ failure: { kind: 'notFound' } });
  });

  it.each([
    ['{"a":1,"b":2}', '{"a":1,"b":3}', 'json', ['  "b": 2', '  "b": 3']],
    ['{"a":1}', '{"a": 1}', 'text', ['{"a":1}', '{"a": 1}']],
    ['a', 'a\n', 'text', ['']],
    ['a', 'a', 'text', []],
    ['[]', '['.repeat(65) + ']'.repeat(65), 'text', ['[]', '['.repeat(65) + ']'.repeat(65)]],
    ['\0', '\x01', 'hex', [expect.stringMatching(/^0{8} {2}00 /), expect.stringMatching(/^0{8} {2}01 /)]],
  ])('shows the difference of %j and %j', async (before, after, form, changed) => {
    await write('k', before);
    await write('k', after);
    const diff = await here.kv.diff({ ...now, key: 'k', from: 2, to: 3 });
    expect(diff.form).toBe(form);
    expect(diff.lines.filter(({ kind }) => kind !== 'same').map(({ text }) => text)).toEqual(changed);
  });

  it('shows in a diff a change at the end of a line that is too long to show in full', async () => {
    for (const end of 'ab') await write('k', 'x'.repeat(1500) + end);
    const { lines } = await here.kv.diff({ ...now, key: 'k', from: 2, to: 3 });
    expect(lines.map(({ text }) => text)).toEqual(['a', 'b'].map((end) => `…${'x'.repeat(40)}${end}`));
  });

  it('distinguishes a missing key from an empty value in a diff', async () => {
    await write('k', '');
    await remove('k');
    const range = { ...now, from: 2, to: 3 };
    expect(await here.kv.diff({ ...range, key: 'k' })).toMatchObject({ lines: [], missingAt: 3 });
    await expect(here.kv.diff({ ...range, key: 'mistyped' })).rejects.toMatchObject({ failure: { kind: 'notFound' } });
  });

  it('distinguishes a compacted revision from a missing key, and points to the runbook', async () => {
    for (const value of '123') await write('k', value);
    await compact(4);
    await expect(here.kv.versions({ ...now, key: 'k', revision: 2, limit: 9 })).rejects.toMatchObject({
      failure: { kind: 'noSuchRevision', remedies: [{ runbook: 'keys-deleted' }] },
    });
    expect((await here.kv.versions({ ...now, key: 'other', revision: 4, limit: 9 })).versions).toEqual([]);
  });

  it('truncates a large diff, and says so', async () => {
    for (const mark of 'ab') await write('k', Array.from({ length: 5000 }, (_, at) => mark + at).join('\n'));
    const { lines, isCut } = await here.kv.diff({ ...now, key: 'k', from: 2, to: 3 });
    expect([isCut, lines.length, lines[0]?.kind, lines.at(-1)?.kind]).toEqual([true, 1000, 'removed', 'added']);
  });
});

describe('importing a key export', () => {
  const about = { clusterId, fileName: 'keys.json', why: null };
  const fileOf = (keys: unknown[]) => Buffer.from(JSON.stringify({ format: 'synod-keys', version: 1, keys }));
  const validated = (file: Uint8Array) =>
    validateKeyFile({ size: file.length, read: async (at, length) => file.subarray(at, at + length) });
  const plan = async (file: Uint8Array, withLeased = false) =>
    previewKeyImport((batch) => here.kv.previewImport(batch), { clusterId, file: await validated(file), withLeased });
  const numbered = (length: number) =>
    fileOf(Array.from({ length }, (_, at) => ({ key: `k${at + 1000}`, value: 'v' })));

  async function exported(): Promise<Buffer> {
    let text = '';
    for await (const part of exportKeyChunks((page) => here.kv.export(page), {
      ...now,
      cluster: 'orders',
      prefix: '',
    })) {
      text += part.text;
      await write('written meanwhile', '');
    }
    return Buffer.from(text);
  }

  async function run(planned: Awaited<ReturnType<typeof plan>>, overwrite = false): Promise<string | undefined> {
    let outcome: string | undefined;
    for await (const done of runKeyImport((batch) => here.kv.import(batch), planned, { ...about, overwrite }))
      ({ outcome } = done);
    return outcome;
  }

  it('restores every byte of one revision, and leaves out keys with a lease', async () => {
    const allBytes = Buffer.from(Array.from({ length: 256 }, (_, at) => at));
    const pairs = [
      [allBytes, allBytes],
      ['empty', ''],
      ['large 1', '"'.repeat(1_500_000)],
      ['large 2', Buffer.alloc(700_000, 0xfe)],
      ['marks \\x41', '\ufeff\ufffd\u2028\ufeff\r\né😀'],
      ['z'.repeat(20_000), 'long key'],
    ].map((pair) => pair.map((part) => Buffer.from(part)));
    for (const [key = '', value = ''] of pairs) await write(key, value);
    await grant(7n);
    await write('lock/7', '', 7n);
    const file = await exported();
    await here.close();
    here = await start();
    const planned = await plan(file);
    expect([planned.tallies.missing, planned.leased, here.node.machine.keyCount]).toEqual([6, 1, 0]);
    await run(planned);
    const { keys } = here.node.machine;
    const isThere = ([key = allBytes, value = allBytes]: Buffer[]) =>
      value.equals(keys.versions.value(keys.latest(key)));
    expect([pairs.every(isThere), here.node.machine.keyCount]).toEqual([true, 6]);
    expect((await plan(file, true)).tallies).toEqual({ missing: 1, same: 6, different: 0 });
  });

  it('accepts values as large as the cluster does, and refuses larger ones in the preview', async () => {
    const value = Buffer.alloc(2 << 20, 'x');
    await write('large', value);
    const file = await exported();
    expect((await plan(file)).tallies.same).toBe(1);
    await remove('large');
    await expect(plan(file)).rejects.toThrow(
      /Writing large requires a request of \d+ bytes, but orders accepts at most 1572864/,
    );
    await here.close();
    here = await start(MAX_REQUEST_BYTES);
    await run(await plan(file));
    const { found } = await here.kv.get({ ...now, key: 'large', valueBytesUpTo: MAX_STORED_VALUE_BYTES });
    expect(found?.value === value.toString('base64')).toBe(true);
  });

  it('overwrites only if asked, and nothing that was written after the preview', async () => {
    await write('k1000', 'theirs');
    await run(await plan(numbered(2)));
    expect([await valueOf('k1000'), await valueOf('k1001')]).toEqual(['theirs', 'v']);
    const planned = await plan(numbered(2));
    await write('k1000', 'newer');
    await expect(run(planned, true)).rejects.toThrow(/k1000 was written at revision 4, after the preview/);
    expect(await run(await plan(numbered(2)), true)).toMatch(/complete: 0 created, 1 overwritten, 1 already identical/);
    expect(await valueOf('k1000')).toBe('v');
  });

  it('refuses to erase values from a keys-only etcd export, but writes empty values from its own format', async () => {
    await write('a', 'precious');
    const keysOnly = Buffer.from(
      JSON.stringify({ header: {}, kvs: [{ key: btoa('a') }, { key: btoa('b') }], count: 2 }),
    );
    await expect(run(await plan(keysOnly), true)).rejects.toThrow('would erase the value of 1 key');
    expect([await valueOf('a'), await valueOf('b')]).toEqual(['precious', null]);
    await run(await plan(keysOnly));
    expect([await valueOf('a'), await valueOf('b')]).toEqual(['precious', '']);
    await run(await plan(fileOf([{ key: 'a', value: '' }])), true);
    expect(await valueOf('a')).toBe('');
    expect(await run(await plan(keysOnly), true)).toContain('2 already identical');
  });

  it('accepts keys that are too long for a command line, with a warning', async () => {
    const keys = [Buffer.alloc(40_000, 1), Buffer.alloc(200_000, 'k')];
    for (const key of keys) await write(key, 'v');
    const file = await exported();
    await here.close();
    here = await start();
    const planned = await plan(file);
    expect(planned.file.warnings).toEqual([expect.stringContaining('2 very long keys')]);
    await run(planned);
    const stored = here.node.machine.keys;
    expect(keys.map((key) => Buffer.from(stored.versions.value(stored.latest(key))).toString())).toEqual(['v', 'v']);
  });

  it("writes nothing that was edited in the export file after the import's preview", async () => {
    const file = numbered(2500);
    const planned = await plan(file);
    file.write('w', file.lastIndexOf('v'));
    await expect(run(planned)).rejects.toThrow(/The file has changed .* processed 2000 of 2500 keys/);
    expect(here.node.machine.keyCount).toBe(2000);
  });

  it('does not bring back a key that was deleted after the preview', async () => {
    await write('k1000', 'v');
    const planned = await plan(numbered(2));
    await remove('k1000');
    await expect(run(planned)).rejects.toThrow(/k1000 was deleted after the preview/);
    expect(await valueOf('k1000')).toBeNull();
  });

  it('reports how far it got when interrupted, in one audit entry, and can be continued', async () => {
    const { node, audit } = here;
    const propose = node.propose.bind(node);
    const spy = vi
      .spyOn(node, 'propose')
      .mockImplementation((...args) =>
        node.machine.keyCount < 2300 ? propose(...args) : Promise.reject(new NodeUnavailableError('timeout', true)),
      );
    const stands =
      /processed 2300 of 2500 keys: 2300 created.* The next 100 keys, from k3300 on, may have been written too/;
    await expect(run(await plan(numbered(2500)))).rejects.toThrow(stands);
    expect(audit.at(-1)).toMatchObject({ result: 'unknown', outcome: expect.stringMatching(stands) as string });
    expect(new Set(audit.map(({ operationId }) => operationId)).size).toBe(1);
    spy.mockRestore();
    expect(await run(await plan(numbered(2500)))).toMatch(
      /complete: 200 created, 0 skipped with a different value, 2300 already identical/,
    );
    expect(audit.at(-1)?.result).toBe('succeeded');
  });
});

describe("the admin console's calls for etcd leases and locks", () => {
  const window = { ...now, text: '', offset: 0, limit: 200 };
  const id = (lease: number) => lease.toString(16).padStart(16, '0');
  beforeEach(async () => {
    for (const lease of [17n, 18n, 19n, -1n]) await grant(lease);
    for (const lease of [19n, 17n, 18n]) await write(`jobs/nightly/${lease.toString(16)}`, '', lease);
    await write('vote/18', 'app-2', 18n);
    await write('services/web', 'up', 17n);
    here.node.tick(0);
  });

  it('list a page of leases, filtered by ID or key', async () => {
    const listed = await here.leases.list({ ...window, offset: 1, limit: 1 });
    expect(listed).toMatchObject({
      total: 4,
      leases: [{ lease: id(18), secondsLeft: 30, keyCount: 2, keys: ['jobs/nightly/12'] }],
    });
    for (const [text, lease] of [
      ['WEB', id(17)],
      ['ffff', 'f'.repeat(16)],
    ] as const)
      expect(await here.leases.list({ ...window, text })).toMatchObject({ total: 1, leases: [{ lease }] });
  });

  it("name a lock holder's client once the node has seen it use the lease", async () => {
    await askNodes(await here.deps.nodesFor(now), (client) => client.renewLease(19n));
    const holders = async () =>
      (await here.leases.locks({ ...window, placesUpTo: 0 })).locks.map(({ holder }) => holder.client?.address);
    await expect.poll(holders, { timeout: 20_000 }).toEqual(['127.0.0.1', undefined]);
  });

  it("order a lock's queue by key creation, and distinguish elections from locks", async () => {
    expect((await here.leases.locks({ ...window, placesUpTo: 1 })).locks).toMatchObject([
      { name: 'jobs/nightly', kind: 'lock', holder: { lease: id(19) }, waiting: 2, queue: [{ lease: id(17) }] },
      { name: 'vote', kind: 'election', holder: { value: 'app-2' }, waiting: 0 },
    ]);
    expect((await here.leases.locks({ ...window, text: 'jobs', isWholeName: true, placesUpTo: 0 })).total).toBe(0);
  });

  it('predict who gets a lock when a lease is revoked, and revoke only on confirmation', async () => {
    const { revocation } = await here.leases.get({ ...now, lease: id(19) });
    const order = { clusterId, lease: id(19), confirmLease: id(19), plan: revocation.plan, why: null };
    expect(revocation.runs).toContain(`The lock jobs/nightly passes to lease ${id(17)}.`);
    await expect(here.leases.revoke({ ...order, confirmLease: id(17) })).rejects.toMatchObject({
      failure: { kind: 'notConfirmed' },
    });
    await here.leases.revoke(order);
    expect((await here.leases.locks({ ...window, placesUpTo: 0 })).locks[0]?.holder.lease).toBe(id(17));
    expect(here.audit[0]?.outcome).toMatch(/1 key \(jobs\/nightly\/13\) and held jobs\/nightly/);
    await expect(here.leases.revoke(order)).rejects.toMatchObject({ failure: { kind: 'notFound' } });
  });

  it('read from one chosen node if the cluster has no majority', async () => {
    here.node.failure = new NodeUnavailableError('noLeader', false);
    await expect(here.leases.list(window)).rejects.toMatchObject({ failure: { kind: 'noAnswer' } });
    expect((await here.leases.list({ ...window, asKnownBy: 'n-node0001' })).total).toBe(4);
  });
});

it('the error explains why a value as large as the request size limit is refused', async () => {
  const limited = await start(65_536);
  const value = Buffer.alloc(65_536).toString('base64');
  const failure = await limited.kv
    .put({ clusterId, key: 'big', value, seenRevision: 0, why: null })
    .catch(failureOf)
    .finally(limited.close);
  expect(failure).toMatchObject({ kind: 'refused', nextStep: expect.stringContaining('keys as well as the values') });
});
