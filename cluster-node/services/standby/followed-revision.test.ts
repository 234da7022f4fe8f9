import { expect, it } from 'vitest';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { NEW_STANDBY } from '../../kv/admin/standby-state.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { KeyValue } from '../../shared/contract/etcd/kv.ts';
import { PutRequest } from '../../shared/contract/etcd/rpc.ts';
import { followedRevisionOf, type SourceChange } from './followed-revision.ts';

function newStandby(): KeyValueMachine {
  const machine = new KeyValueMachine();
  machine.admin.restore({ auth: machine.admin.auth.content(), alarms: [], places: [], standby: NEW_STANDBY });
  return machine;
}

function commandOf(machine: KeyValueMachine, operation: KvOperation): Uint8Array {
  const sequence = machine.appliedUpTo + 1;
  return encodeCommand({ request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence }, operation);
}

function follow(machine: KeyValueMachine, changes: SourceChange[], revision = machine.revision + 1) {
  const command = commandOf(machine, { kind: 'follow', request: followedRevisionOf(revision, changes, machine) });
  const result = machine.apply(machine.appliedUpTo + 1, command)?.result;
  return { outcome: result?.kind === 'standby' ? result.response.outcome : result, bytes: command.length };
}

const put = (key: string, version = 1n, lease = 0n) => ({
  pair: KeyValue.create({ key: Buffer.from(key), version, lease }),
  isDeletion: false,
});
const deletion = (key: string) => ({ ...put(key), isDeletion: true });
const keysUpTo = (count: number, suffix = '') => Array.from({ length: count }, (_, at) => `${1e6 + at}${suffix}`);

it('applies a revision once, and only as the next one', () => {
  const machine = newStandby();
  const outcomes = [3, 2, 2].map((revision) => follow(machine, [put('a'), put('b')], revision).outcome);
  expect([outcomes, machine.revision, machine.keyCount]).toEqual([['outdated', 'applied', 'outdated'], 2, 2]);
});

it.each([[put('a', 5n)], [deletion('missing')]])('changes nothing if the source had other keys', (change) => {
  const machine = newStandby();
  follow(machine, [put('a')]);
  expect([follow(machine, [put('b'), change]).outcome, machine.revision, machine.keyCount]).toEqual(['differs', 2, 1]);
});

it('logs the deletion of a large prefix as ranges, which spare the keys between them', () => {
  const machine = newStandby();
  const keys = keysUpTo(5000);
  follow(
    machine,
    keys.map((key) => put(key)),
  );
  const { outcome, bytes } = follow(machine, keys.toSpliced(2000, 1).map(deletion));
  expect([outcome, machine.keyCount]).toEqual(['applied', 1]);
  expect(bytes).toBeLessThan(200);
});

it('logs the end of a lease whose scattered keys do not fit into one command', () => {
  const machine = newStandby();
  const keys = keysUpTo(4000, 'x'.repeat(2000));
  for (let at = 0; at < keys.length; at += 500)
    follow(
      machine,
      keys.slice(at, at + 500).map((key, index) => put(key, 1n, BigInt(index % 2))),
    );
  const ending = keys.filter((_, index) => index % 2 === 1).map(deletion);
  expect(() => follow(machine, ending.slice(1))).toThrow(expect.objectContaining({ stop: 'tooLarge' }));
  expect([follow(machine, ending).outcome, machine.keyCount]).toEqual(['applied', 2000]);
});

it('stays a standby in a snapshot, and refuses a put', async () => {
  const machine = newStandby();
  follow(machine, [put('a', 1n, 9n)]);
  const restored = await KeyValueMachine.restore(
    Array.from(machine.snapshot().chunks(), (chunk) => Buffer.from(chunk)),
  );
  expect([restored.admin.standby, restored.checksum]).toEqual([NEW_STANDBY, machine.checksum]);
  const command = commandOf(restored, { kind: 'put', request: PutRequest.create({ key: Buffer.from('b') }) });
  expect(restored.apply(restored.appliedUpTo + 1, command)?.result.kind).toBe('error');
});
