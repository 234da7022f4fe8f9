import { expect, it } from 'vitest';
import { parseEtcdEndpoint } from './standby.ts';

it.each([
  ['etcd1', false, 'http://etcd1:2379'],
  [' etcd1:4001 ', true, 'https://etcd1:4001'],
  ['https://etcd1:443/', false, 'https://etcd1:443'],
  ['HTTP://[::1]:2379', true, 'http://[::1]:2379'],
  ['https://root:secret@etcd1:2379', true, null],
  ['https://etcd1:2379/v3', true, null],
  ['unix:///run/etcd.sock', false, null],
  ['', false, null],
])('the etcd endpoint "%s" is normalized, or rejected if it is unsupported', (text, hasTlsFiles, endpoint) => {
  expect(parseEtcdEndpoint(text, { hasTlsFiles })).toBe(endpoint);
});
