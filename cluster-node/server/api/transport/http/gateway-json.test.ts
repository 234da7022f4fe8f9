import { expect, test } from 'vitest';
import { LeaseRevokeRequest, TxnRequest } from '../../../../shared/contract/etcd/rpc.ts';
import { gatewayCalls } from './gateway-calls.ts';
import { requestFieldsOf, toProtoFieldNames, parseGatewayJson, splitJsonObjects } from './gateway-json.ts';

const message = (path: string, body: string) =>
  gatewayCalls.get(`/v3/${path}`)?.write(parseGatewayJson(body)) ?? Buffer.of();

test.for([7n, 2n ** 53n - 1n, 2n ** 53n + 1n, -(2n ** 53n) - 1n, 7587869470123456789n, 2n ** 63n - 1n, -(2n ** 63n)])(
  'the JSON gateway keeps every digit of the lease ID %s, whether it is written as a number or a string',
  (id) => {
    for (const body of [`{"ID":${id}}`, `{ "ID" :\n  ${id} }`, `{"ID":"${id}"}`])
      expect(LeaseRevokeRequest.decode(message('lease/revoke', body)).ID, body).toBe(id);
    const txn = message('kv/txn', `{"success":[{"requestPut":{"key":"YQ==","lease":${id}}}]}`);
    expect(TxnRequest.decode(txn).success[0]?.request?.value).toMatchObject({ lease: id });
  },
);

test("the JSON gateway's exact parsing of 64-bit numbers leaves the body's other values unchanged", () => {
  expect(parseGatewayJson('{"ID":9007199254740993,"TTL":5,"name":"a:12345678901234567","keys":true}')).toEqual({
    ID: '9007199254740993',
    TTL: 5,
    name: 'a:12345678901234567',
    keys: true,
  });
});

test("the JSON gateway's error for a malformed body does not quote the body", () => {
  expect(() => parseGatewayJson('{"password":secret}')).toThrow(/^the body is not valid JSON$/);
  expect(() => parseGatewayJson('{"password":"secret",}')).toThrow(/^the body is not valid JSON at position 21$/);
});

test('the JSON gateway splits a body after each outermost object, not at braces in strings', () => {
  const objects = ['{"a":{"b":1}}', '\n{"c":"}{"}', String.raw`{"d":"\"}","e":"\\"}`, '{"unfinished":'];
  expect(splitJsonObjects(objects.join(''))).toEqual(objects);
});

test('the JSON gateway refuses a body with more than 1024 requests', () => {
  expect(splitJsonObjects('{}'.repeat(1024))).toHaveLength(1024);
  expect(() => splitJsonObjects('{}'.repeat(1025))).toThrow(RangeError);
});

test("the JSON gateway converts camel-case names to the protocol's field names, at any depth", () => {
  const given = { TTL: 5, memberID: '1', success: [{ requestRange: { rangeEnd: 'YQ==', keys_only: true } }] };
  expect(toProtoFieldNames(given, requestFieldsOf('KV/Txn'))).toEqual({
    TTL: 5,
    memberID: '1',
    success: [{ request_range: { range_end: 'YQ==', keys_only: true } }],
  });
});
