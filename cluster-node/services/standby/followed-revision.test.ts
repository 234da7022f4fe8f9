import { expect, it } from 'vitest';
import { NEW_STANDBY } from '../../kv/admin/standby-state.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { exportEtcdDatabase } from '../../kv/etcd-database/export.ts';
import { importEtcdDatabase } from '../../kv/etcd-database/import.ts';
import { changesByKey } from '../../kv/key-change.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { span } from '../../kv/machine-under-test.ts';
import { KeyValue } from '../../shared/contract/etcd/kv.ts';
import { PutRequest } from '../../shared/contract/etcd/rpc.ts';
import { RevisionCollector, type SourceChange } from './followed-revision.ts';
import { RequestMeter } from './request-meter.ts';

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
  const collector = new RevisionCollector(revision);
  for (const change of changes) {
    collector.add(change);
    if (collector.isFull) collector.condense(machine);
  }
  if (collector.isLarge) collector.condense(machine);
  const command = commandOf(machine, { kind: 'follow', request: collector.finish().request });
  const result = machine.apply(machine.appliedUpTo + 1, command)?.result;
  return { outcome: result?.kind === 'standby' ? result.response.outcome : result, bytes: command.length };
}

const put = (key: string, version = 1n, { lease = 0n, value = '' } = {}) => ({
  pair: KeyValue.create({ key: Buffer.from(key), version, lease, value: Buffer.from(value) }),
  isDeletion: false,
});
const copied = (chunks: Iterable<Uint8Array>) => Array.from(chunks, (chunk) => Buffer.from(chunk));
const deletion = (key: string) => ({ ...put(key), isDeletion: true });
const keysUpTo = (count: number, suffix = '') => Array.from({ length: count }, (_, at) => `${1e6 + at}${suffix}`);

it('a standby cluster applies each revision of its source cluster once, and only in order', () => {
  const machine = newStandby();
  const outcomes = [3, 2, 2].map((revision) => follow(machine, [put('a'), put('b')], revision).outcome);
  expect([outcomes, machine.revision, machine.keyCount]).toEqual([['outdated', 'applied', 'outdated'], 2, 2]);
});

it.each([[put('a', 5n)], [deletion('missing')]])('a revision that does not fit the keys changes nothing', (change) => {
  const machine = newStandby();
  follow(machine, [put('a')]);
  expect([follow(machine, [put('b'), change]).outcome, machine.revision, machine.keyCount]).toEqual(['differs', 2, 1]);
});

it('a standby cluster replicates the deletion of a large prefix as range deletes, which spare the surviving keys between them', () => {
  const machine = newStandby();
  const keys = keysUpTo(5000);
  follow(
    machine,
    keys.map((key) => put(key)),
  );
  const { outcome, bytes } = follow(machine, keys.toSpliced(2000, 1).map(deletion));
  expect([outcome, machine.keyCount]).toEqual(['applied', 1]);
  expect(bytes).toBeLessThan(500);
});

it('a standby cluster replicates the end of a lease even if its scattered keys would not fit into one log entry', () => {
  const machine = newStandby();
  const keys = keysUpTo(4000).map((key, index) => key + 'x'.repeat(6000 * (index % 2)));
  for (let at = 0; at < keys.length; at += 500)
    follow(
      machine,
      keys.slice(at, at + 500).map((key, index) => put(key, 1n, { lease: BigInt(index % 2) })),
    );
  const ending = keys.filter((_, index) => index % 2 === 1).map(deletion);
  expect(() => follow(machine, ending.slice(1))).toThrow(expect.objectContaining({ stop: 'tooLarge' }));
  expect([follow(machine, ending).outcome, machine.keyCount]).toEqual(['applied', 2000]);
});

it('a standby cluster replicates the deletion of very long keys as one range delete', () => {
  const machine = newStandby();
  const keys = keysUpTo(70, 'x'.repeat(1e6));
  for (const key of keys) follow(machine, [put(key)]);
  expect([follow(machine, keys.map(deletion)).outcome, machine.keyCount]).toEqual(['applied', 0]);
});

it('a standby cluster leaves large values out of its log entry when it replicates puts that do not change those values', () => {
  const machine = newStandby();
  const [keys, value] = [keysUpTo(20), 'x'.repeat(1e6)];
  for (const key of keys) follow(machine, [put(key, 1n, { value })]);
  const { outcome, bytes } = follow(
    machine,
    keys.map((key) => put(key, 2n, { lease: 9n, value })),
  );
  expect([outcome, machine.leases.get(9n)?.keys.size]).toEqual(['applied', 20]);
  expect(keys.map((key) => machine.keys.versions.valueBytes(machine.keys.latest(Buffer.from(key))))).toEqual(
    keys.map(() => 1e6),
  );
  expect(bytes).toBeLessThan(2000);
});

it.each([3, 3000])(
  'a standby follows a transaction that deletes %i keys, and puts keys among them before and afterwards',
  (count) => {
    const machine = newStandby();
    const keys = keysUpTo(count);
    follow(
      machine,
      keys.map((key) => put(key)),
    );
    const [created, replaced] = ['1000000-new', '1000002'];
    const { outcome } = follow(machine, [put(created), ...keys.map(deletion), put(replaced)]);
    const pairs = [created, replaced].map((key) => machine.keys.versions.pair(machine.keys.latest(Buffer.from(key))));
    expect([outcome, machine.keyCount]).toEqual(['applied', 2]);
    expect(pairs).toMatchObject(pairs.map(() => ({ version: 1n, createRevision: 3n })));
  },
);

it("a standby keeps the order of one revision's changes to a key, also in snapshots and exports", async () => {
  const machine = newStandby();
  follow(machine, [put('a'), put('b')]);
  follow(machine, [deletion('a'), put('a'), deletion('b'), put('b'), deletion('b')]);
  const file = Buffer.concat(copied(exportEtcdDatabase(machine.openContent())));
  const read = (position: number, length: number) => file.subarray(position, position + length);
  const copies = [
    machine.snapshot().chunks(),
    importEtcdDatabase({ bytes: file.length, read }, { keepsHistory: true }),
  ];
  const restored = await Promise.all(copies.map((chunks) => KeyValueMachine.restore(copied(chunks))));
  for (const { history, keyCount } of [machine, ...restored]) {
    const describe = (ref: number) =>
      `${history.versions.isDeletion(ref) ? '-' : '+'}${history.versions.changedKey(ref)}`;
    const byRevision: string[] = [];
    history.byRevision.forEach(3, 3, (ref) => byRevision.push(describe(ref)) > 0);
    const byKey = changesByKey(history, span('a', 'c'), { from: 3, upTo: 3, maxChanges: 9, maxVisits: 9 });
    expect([byRevision.join(), byKey?.map(({ ref }) => describe(ref)).join(), keyCount]).toEqual([
      '-a,+a,-b,+b,-b',
      '-a,+a,-b,+b,-b',
      1,
    ]);
  }
});

it("a standby cluster estimates its source's largest request from compacted keys and from history, leaving out unchanged values", () => {
  const [machine, meter] = [newStandby(), new RequestMeter()];
  const measured = () => {
    for (let step = 0; step < 5; step++) meter.step(machine);
    return { ...meter.largest };
  };
  follow(machine, [...keysUpTo(15_000).map((key) => put(key)), put('z', 1n, { value: 'x'.repeat(999) })]);
  follow(machine, [put('y', 1n, { value: 'x'.repeat(899) })]);
  machine.apply(
    machine.appliedUpTo + 1,
    commandOf(machine, { kind: 'standby', request: { after: NEW_STANDBY.version, compactTo: 3 } }),
  );
  expect(measured()).toEqual({ requestBytes: 1000, txnOps: 1 });
  follow(machine, [put('y', 2n, { value: 'x'.repeat(899) }), put('z', 2n, { value: 'x'.repeat(999) })]);
  expect(measured()).toEqual({ requestBytes: 1000, txnOps: 2 });
  follow(
    machine,
    ['a', 'b', 'c'].map((key) => put(key, 1n, { value: 'x'.repeat(499) })),
  );
  follow(machine, ['a', 'b', 'c', 'y'].map(deletion));
  expect(measured()).toEqual({ requestBytes: 1500, txnOps: 3 });
});

it('a standby cluster that is restored from a snapshot is still a standby, and refuses a put', async () => {
  const machine = newStandby();
  follow(machine, [put('a', 1n, { lease: 9n })]);
  const restored = await KeyValueMachine.restore(copied(machine.snapshot().chunks()));
  expect([restored.admin.standby, restored.checksum]).toEqual([NEW_STANDBY, machine.checksum]);
  const command = commandOf(restored, { kind: 'put', request: PutRequest.create({ key: Buffer.from('b') }) });
  expect(restored.apply(restored.appliedUpTo + 1, command)?.result.kind).toBe('error');
});
