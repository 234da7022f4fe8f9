/** Tests that read and write keys through the engine. A test file that has a running cluster includes them. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { keyText } from '../../../electron/contract/basics/key-text.ts';
import type { KeyListRequest } from '../../../electron/contract/keys/kv.ts';
import type { Client } from '../../fixtures/engine/engine-under-test.ts';

export interface ClusterToRead {
  readonly client: Client;
  readonly clusterId: string;
}

const now = { asKnownBy: null, revision: null };
const base64 = (value: string | Uint8Array) => Buffer.from(value).toString('base64');

const at = ({ client, clusterId }: ClusterToRead) => ({
  list: (request: Partial<KeyListRequest>) =>
    client.keys.list({ clusterId, ...now, prefix: '', delimiter: '/', from: null, limit: 1000, ...request }),
  get: (key: string, revision: number | null = null, valueBytesUpTo = 2 ** 20) =>
    client.keys.get({ clusterId, key, ...now, revision, valueBytesUpTo }),
  put: (key: string, value: string | Uint8Array, seenRevision = 0) =>
    client.keys.put({ clusterId, key, value: base64(value), seenRevision, why: 'ticket 4711' }),
  remove: (key: string, seenRevision: number, confirmKey = key) =>
    client.keys.delete({ clusterId, key, seenRevision, confirmKey, why: null }),
});

const failing = (kind: string) => ({ data: expect.objectContaining({ kind }) as unknown });

export function describeKeyValues(cluster: () => ClusterToRead): void {
  it('refuses to change a key that changed since it was read, and audits the reason but no value', async () => {
    const { get, put, remove } = at(cluster());
    const made = await put('kv/a', 'hunter2');
    const changed = await put('kv/a', 'hunter3', made.revision);
    expect(changed.revision).toBeGreaterThan(made.revision);
    await expect(put('kv/a', 'late', made.revision)).rejects.toMatchObject(failing('changedSince'));
    await expect(put('kv/a', 'as if new')).rejects.toMatchObject(failing('changedSince'));
    await expect(remove('kv/a', made.revision)).rejects.toMatchObject(failing('changedSince'));
    await expect(remove('kv/a', changed.revision, 'kv/b')).rejects.toMatchObject(failing('notConfirmed'));
    expect((await get('kv/a')).found).toEqual({
      value: base64('hunter3'),
      valueBytes: 7,
      lease: null,
      createRevision: made.revision,
      modRevision: changed.revision,
      version: 2,
    });
    expect((await get('kv/a', made.revision)).found?.value).toBe(base64('hunter2'));
    await remove('kv/a', changed.revision);
    expect((await get('kv/a')).found).toBeNull();
    const entries = await cluster().client.audit.list({ limit: 6, search: 'kv/a' });
    expect(entries.map(({ title, result }) => `${title}: ${result}`)).toEqual([
      'Delete kv/a: succeeded',
      'Delete kv/a: failed',
      'Create kv/a: failed',
      'Write kv/a: failed',
      'Write kv/a: succeeded',
      'Create kv/a: succeeded',
    ]);
    const digest = createHash('sha256').update('hunter2').digest('hex').slice(0, 16);
    expect(entries[5]).toMatchObject({
      why: 'ticket 4711',
      outcome: expect.stringContaining(`7 bytes (SHA-256 ${digest}`),
    });
    expect(JSON.stringify(entries)).not.toContain('hunter');
  });

  it('audits a one-byte value as "1 byte"', async () => {
    const { put, remove } = at(cluster());
    await remove('kv/one', (await put('kv/one', 'x')).revision);
    const [, made] = await cluster().client.audit.list({ limit: 2, search: 'kv/one' });
    expect(made?.outcome).toContain('Wrote 1 byte (');
  });

  it('stores keys and values that are binary, empty, 1 MiB long or contain newlines', async () => {
    const { get, put, list } = at(cluster());
    const large = new Uint8Array(2 ** 20).fill(0xff);
    const odd: [Uint8Array, Uint8Array][] = [
      [Buffer.from('odd/\0\xff', 'latin1'), Buffer.from('\0\x01', 'latin1')],
      [Buffer.from('odd/empty'), new Uint8Array(0)],
      [Buffer.from('odd/large'), large],
      [Buffer.from('odd/two\nlines'), Buffer.from('größer')],
    ];
    for (const [key, value] of odd) await put(keyText(key), value);
    const { entries } = await list({ prefix: 'odd/' });
    expect(entries.map((entry) => (entry.kind === 'key' ? entry.key : entry))).toEqual(
      odd.map(([key]) => keyText(key)),
    );
    for (const [key, value] of odd) {
      const { found } = await get(keyText(key));
      expect(Buffer.from(found?.value ?? '', 'base64').equals(value)).toBe(true);
    }
    expect((await get('odd/large', null, 3)).found).toMatchObject({
      value: base64(large.subarray(0, 3)),
      valueBytes: 2 ** 20,
    });
    await expect(put('odd/\\', '')).rejects.toMatchObject(failing('badInput'));
  });

  it('lists key prefixes with their counts, in pages from a single revision', async () => {
    const { list, put } = at(cluster());
    const names = ['a/1', 'a/2', 'a/3', 'a/b/4', 'b', 'c/1', 'd'];
    for (const name of names) await put(`list/${name}`, name);
    const folders = [
      { kind: 'folder', prefix: 'list/a/', keys: 4 },
      { kind: 'key', key: 'list/b', version: 1 },
      { kind: 'folder', prefix: 'list/c/', keys: 1 },
      { kind: 'key', key: 'list/d', version: 1 },
    ];
    const whole = await list({ prefix: 'list/' });
    expect(whole).toMatchObject({ keys: 7, next: null, entries: folders });
    const first = await list({ prefix: 'list/', limit: 2 });
    expect(first).toMatchObject({ keys: 7, entries: folders.slice(0, 2) });
    await put('list/c/2', 'later than the first page');
    const rest = await list({ prefix: 'list/', from: first.next, revision: first.revision });
    expect(rest).toMatchObject({ entries: folders.slice(2), next: null, revision: first.revision });
    const flat = await list({ prefix: 'list/a', delimiter: null });
    expect(flat.entries).toHaveLength(4);
    expect((await list({ prefix: 'none/' })).entries).toEqual([]);
  });
}

/** Two of three nodes are stopped. */
export async function readWithoutMajority(cluster: ClusterToRead, aliveNodeId: string): Promise<void> {
  const { list, put, get } = at(cluster);
  await expect(list({ prefix: 'list/' })).rejects.toMatchObject(failing('noAnswer'));
  const known = await list({ prefix: 'list/', asKnownBy: aliveNodeId });
  expect(known).toMatchObject({ nodeId: aliveNodeId, keys: 8 });
  await expect(get('list/b')).rejects.toMatchObject(failing('noAnswer'));
  const refused = await put('list/b', 'too few').catch((error: { data: { kind: string } }) => error.data.kind);
  expect(['noAnswer', 'changeUnknown']).toContain(refused);
}
