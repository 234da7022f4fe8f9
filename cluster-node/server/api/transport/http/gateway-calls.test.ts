import { expect, test } from 'vitest';
import { gatewayCalls } from './gateway-calls.ts';

const write = (path: string, json: object) => gatewayCalls.get(`/v3/${path}`)?.write(json);
const key = 'YQ==';

test.for([
  ['kv/txn', { compare: { key }, success: [{ request_put: { key } }] }, '"compare" must be a list of objects'],
  ['kv/txn', { success: [null] }, '"success" must be a list of objects'],
  ['kv/txn', { success: [{ requestPut: { key, lease: '' } }] }, '"lease" must be a whole number'],
  ['lease/grant', { TTL: true }, '"TTL" must be a whole number'],
  ['lock/lock', { name: 'my lock' }, '"name" must be base64 in a string'],
  ['auth/user/add', { name: 'a user', password: {} }, '"password" must be a string'],
  ['watch', { create_request: key }, '"create_request" must be an object'],
  ['watch', { create_request: { key, filters: 'NOPUT' } }, '"filters" must be a list'],
] as const)('the JSON gateway refuses %s with the malformed body %j', ([path, json, message]) => {
  expect(() => write(path, json)).toThrow(message);
});

test('the JSON gateway reads base64 in several lines, and ignores null and unknown fields', () => {
  const plain = write('kv/put', { key, value: 'YWJjYQ==' });
  expect(write('kv/put', { key, value: 'YWJj\nYQ==\n', lease: null, extra: { key: 5 } })).toEqual(plain);
  expect(() => write('maintenance/downgrade', { version: '3.4' })).not.toThrow();
});
