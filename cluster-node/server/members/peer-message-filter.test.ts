import { expect, test } from 'vitest';
import { encodeCommand } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import type { ForwardMessage } from '../../shared/contract/cluster/peer.ts';
import { PutRequest } from '../../shared/contract/etcd/rpc.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { NodeEventLog } from '../events/event-log.ts';
import { PeerMessageFilter, validateForwardedRequest, MAX_PEER_VALUE_BYTES } from './peer-message-filter.ts';

const request = { origin: 2, boot: 77, sequence: 5 };
const put = PutRequest.fromPartial({ key: Buffer.from('key'), value: Buffer.from('value') });
const sound = encodeCommand({ request, acknowledgedBelow: 5 }, { kind: 'put', request: put });
const forward = (value: Uint8Array): ForwardMessage => ({ kind: 'forward', request, value, hops: 0 });

test('a client request that a peer forwards to the leader is admitted only if every node can apply it', () => {
  expect(validateForwardedRequest(forward(sound))).toBeNull();
  expect(validateForwardedRequest(forward(new Uint8Array(0)))).toMatch(/0 bytes/);
  expect(validateForwardedRequest(forward(sound.subarray(0, 10)))).toMatch(/10 bytes with format 1/);
  expect(validateForwardedRequest(forward(sound.subarray(0, sound.length - 1)))).toMatch(
    /put request in the command cannot be decoded/,
  );
  expect(validateForwardedRequest(forward(Uint8Array.from(sound, (byte, at) => (at === 1 ? 99 : byte))))).toMatch(
    /unknown kind/,
  );
  expect(validateForwardedRequest({ ...forward(sound), request: { ...request, sequence: 6 } })).toMatch(
    /not the one in its value/,
  );
  expect(validateForwardedRequest(forward(new Uint8Array(MAX_PEER_VALUE_BYTES + 1)))).toMatch(/at most 11010048/);
});

test('a client request that a peer forwards with any flipped bit is either refused or applied deterministically', () => {
  const damagedValues = Array.from({ length: sound.length * 8 }, (_, bit) =>
    Uint8Array.from(sound, (byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte)),
  );
  const admitted = damagedValues.filter((value) => validateForwardedRequest(forward(value)) === null);
  expect(admitted.length).toBeGreaterThan(0);
  for (const value of admitted) expect(hashAfter(value)).toBe(hashAfter(value));
});

test('a node with a backlog drops the client requests that peers forward to it, except lease renewals', () => {
  const unused = { nameOf: String, eventLog: {} as NodeEventLog, alarms: {} as AlarmRegistry };
  const door = new PeerMessageFilter({ ...unused, promised: 0, isBacklogged: () => true });
  const renewals = [{}, { user: 'alice', stamp: { atUnixMs: 1, author: '' } }].map((more) =>
    encodeCommand({ request, acknowledgedBelow: 5, ...more }, { kind: 'leaseRenew', request: [1n] }),
  );
  expect([sound, ...renewals].map((value) => door.admits(2, forward(value)))).toEqual([false, true, true]);
});

function hashAfter(value: Uint8Array): string {
  const machine = new KeyValueMachine();
  machine.apply(1, value);
  return machine.stateHash();
}
