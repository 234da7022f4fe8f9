import { expect, test } from 'vitest';
import { runToCompletion } from '../../../kv/steps.ts';
import { MvccStore } from '../../../kv/store.ts';
import { prefixOfKey } from './prefix.ts';
import { prefixSizes } from './prefix-sizes.ts';

test.each([
  ['/registry/pods/default/web-1', '/registry/pods/'],
  ['/registry/pods/', '/registry/pods/'],
  ['/registry/health', '/registry/'],
  ['service/leader', 'service/'],
  ['größe/1', 'größe/'],
  ['/top', ''],
  ['plain', ''],
  [`a/${'b'.repeat(70)}/c`, 'a/'],
])('the prefix of %s is "%s"', (key, prefix) => expect(prefixOfKey(Buffer.from(key))).toBe(prefix));

test('each key gets its own prefix even if there are more prefixes than the cache holds', () => {
  const names = Array.from({ length: 3000 }, (_, at) => `${at}/`);
  for (const _ of [1, 2]) expect(names.map((name) => prefixOfKey(Buffer.from(`${name}key`)))).toEqual(names);
});

test('prefix sizes count each current key once, and sum up the smaller prefixes in one row', async () => {
  const store = new MvccStore();
  const put = (key: string, bytes: number) =>
    store.put({ key: Buffer.from(key), value: Buffer.alloc(bytes), lease: 0n });
  for (const key of ['z/1', 'z/1', 'z/2', 'z/3']) put(key, 1000);
  for (let at = 10_000; at < 22_000; at++) put(`${at}/k`, 3);
  store.commit();
  runToCompletion(store.deleteRange({ key: Buffer.from('z/3'), rangeEnd: Buffer.alloc(0) }));
  store.commit();
  const sizes = await prefixSizes(store);
  expect(sizes).toHaveLength(101);
  expect(sizes[0]).toEqual({ prefix: 'z/', keys: 2, bytes: 2006 });
  expect(sizes.at(-1)).toEqual({ prefix: null, keys: 11_901, bytes: 119_010 });
});
