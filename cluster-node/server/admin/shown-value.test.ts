import { expect, test } from 'vitest';
import { encodeConfiguration, firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { Compare_CompareResult, Compare_CompareTarget } from '../../shared/contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { toDisplayBytes, toDisplayValue } from './shown-value.ts';

const request = { origin: 2, boot: 77, sequence: 5 };
const command = (operation: KvOperation) => toDisplayValue(encodeCommand({ request, acknowledgedBelow: 1 }, operation));
const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const put = (key: string, value: string) => ({
  key: bytes(key),
  value: bytes(value),
  lease: 0n,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
});

test('a put in the Paxos log is displayed with its key, its value and its request ID', () => {
  expect(command({ kind: 'put', request: put('colour', 'grün') })).toEqual({
    kind: 'command',
    request,
    condition: null,
    operations: [
      {
        branch: 'always',
        operation: {
          kind: 'put',
          key: { text: 'colour', form: 'text', byteCount: 6 },
          value: { text: 'grün', form: 'text', byteCount: 5 },
        },
      },
    ],
    operationCount: 1,
  });
});

test('lease IDs in log entries are displayed as etcdctl writes them', () => {
  const nameOf = (operation: KvOperation) => {
    const shown = command(operation);
    const [first] = shown.kind === 'command' ? shown.operations : [];
    return first?.operation.kind === 'other' ? first.operation.name : first?.operation;
  };
  expect(nameOf({ kind: 'put', request: { ...put('a', '1'), lease: -2n } })).toMatchObject({
    lease: 'fffffffffffffffe',
  });
  expect(nameOf({ kind: 'leaseGrant', request: { ID: 10n, TTL: 60n } })).toBe('grant lease 000000000000000a for 60 s');
  expect(nameOf({ kind: 'leaseRevoke', request: { ID: 10n } })).toBe('revoke lease 000000000000000a');
  expect(nameOf({ kind: 'leaseRenew', request: Array.from({ length: 10 }, (_, at) => BigInt(at + 1)) })).toMatch(
    /^renew leases 0000000000000001, .*, 0000000000000008 and 2 more$/,
  );
  const ended = nameOf({ kind: 'leaseEnd', request: [{ id: 10n, renewedAt: 7 }] });
  expect(ended).toBe('expire lease 000000000000000a if not renewed since slot 7');
});

test('a transaction in the Paxos log is displayed with its condition in words and its first 32 operations', () => {
  const ops = Array.from({ length: 40 }, (_, at) => ({
    request: { $case: 'requestPut' as const, value: put(`k${at}`, 'v') },
  }));
  const shown = command({
    kind: 'txn',
    request: {
      compare: [
        {
          key: bytes('lock'),
          result: Compare_CompareResult.EQUAL,
          target: Compare_CompareTarget.VERSION,
          targetUnion: { $case: 'version', value: 0n },
          rangeEnd: new Uint8Array(0),
        },
      ],
      success: ops,
      failure: ops,
    },
  });
  expect(shown).toMatchObject({ condition: 'version of "lock" = 0', operationCount: 80 });
  expect(shown.kind === 'command' && shown.operations.map(({ branch }) => branch)).toEqual(Array(32).fill('then'));
});

test('control characters and invalid UTF-8 in a log entry are displayed as hexadecimal, and long values are truncated', () => {
  expect(toDisplayBytes(bytes('a\u001b[31m'))).toEqual({ text: '611b5b33316d', form: 'hex', byteCount: 6 });
  expect(toDisplayBytes(bytes('\u202egnp.exe')).form).toBe('hex');
  expect(toDisplayBytes(Uint8Array.of(0xff, 0xfe))).toEqual({ text: 'fffe', form: 'hex', byteCount: 2 });
  expect(toDisplayBytes(bytes('two\nlines\t'))).toMatchObject({ form: 'text' });
  // The cut goes through a character.
  const long = toDisplayBytes(bytes(`x${'ü'.repeat(4000)}`));
  expect(long).toEqual({ text: `x${'ü'.repeat(2047)}`, form: 'text', byteCount: 8001 });
});

test('no-ops, membership changes and undecodable values in the Paxos log are each displayed as their own kind', () => {
  expect(toDisplayValue(new Uint8Array(0))).toEqual({ kind: 'noOp' });
  const member = { memberSlot: 1, nodeId: 'n-test0001', name: 'a', address: '127.0.0.1', peerPort: 1, clientPort: 2 };
  expect(toDisplayValue(encodeConfiguration(firstConfiguration([member])))).toEqual({
    kind: 'stopEntry',
    configId: 1,
    members: [{ name: 'a', memberSlot: 1, role: 'voter' }],
  });
  expect(toDisplayValue(Uint8Array.of(7, 7))).toMatchObject({
    kind: 'unreadable',
    bytes: { text: '0707', form: 'hex' },
  });
});
