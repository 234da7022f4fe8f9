/** Leases in the replicated machine; test/system/etcd/core/lease.test.ts compares them with a real etcd's. */
import { expect, test } from 'vitest';
import * as pb from '../shared/contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from './command.ts';
import { decodeLeaseExpiries, decodeLeaseRenewals } from './lease-request.ts';
import { LeaseTable } from './leases.ts';
import { KeyValueMachine } from './machine.ts';

/** A machine that is its own log, with leases 5 and 6. */
class Subject {
  readonly machine = new KeyValueMachine();

  constructor() {
    for (const ID of [5n, 6n]) this.run({ kind: 'leaseGrant', request: { ID, TTL: 9n } });
  }

  run(operation: KvOperation): void {
    const slot = this.machine.appliedUpTo + 1;
    const envelope = { request: { origin: 1, boot: 5, sequence: slot }, acknowledgedBelow: slot };
    this.machine.apply(slot, encodeCommand(envelope, operation));
  }

  put(key: string, lease: bigint): void {
    const request = pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from('v'), lease });
    this.run({ kind: 'put', request });
  }

  get keys(): string[] {
    const everything = { ...pb.RangeRequest.create(), key: Buffer.alloc(1), rangeEnd: Buffer.alloc(1) };
    const result = this.machine.range(everything);
    return result.kind === 'error' ? [] : result.response.kvs.map(({ key }) => Buffer.from(key).toString());
  }

  get renewedAt(): number {
    return this.machine.leases.get(5n)?.renewedAt ?? 0;
  }
}

test('a lease expiry entry does not end a lease that was renewed after the expiry was computed', () => {
  const subject = new Subject();
  subject.put('a', 5n);
  const reckonedFrom = subject.renewedAt;
  subject.run({ kind: 'leaseRenew', request: [5n] });
  subject.run({ kind: 'leaseEnd', request: [{ id: 5n, renewedAt: reckonedFrom }] });
  expect([subject.keys, subject.machine.leases.size]).toEqual([['a'], 2]);
  subject.run({ kind: 'leaseEnd', request: [{ id: 5n, renewedAt: subject.renewedAt }] });
  expect([subject.keys, subject.machine.leases.size]).toEqual([[], 1]);
});

test('when several leases end together, the keys of each are deleted in a revision of their own', () => {
  const subject = new Subject();
  subject.put('a', 5n);
  subject.put('b', 6n);
  const { revision, leases } = subject.machine;
  const request = Array.from(leases.all(), ({ id, renewedAt }) => ({ id, renewedAt }));
  subject.run({ kind: 'leaseEnd', request });
  expect(subject.machine.revision).toBe(revision + 2);
});

test('a key is attached to the lease of its last put', () => {
  const subject = new Subject();
  subject.put('a', 5n);
  subject.put('a', 6n);
  subject.put('b', 5n);
  subject.put('b', 0n);
  subject.run({ kind: 'leaseRevoke', request: { ID: 5n } });
  expect(subject.keys).toEqual(['a', 'b']);
  subject.run({ kind: 'leaseRevoke', request: { ID: 6n } });
  expect(subject.keys).toEqual(['b']);
});

test('a lease and each of its keys count towards the storage quota once, until they are removed', () => {
  const leases = new LeaseTable();
  for (const id of [5n, 6n]) leases.grant({ id, ttl: 9, renewedAt: 1 });
  for (const key of ['one', 'three', 'one']) leases.attach(5n, key);
  expect(leases.heldBytes).toBe(2 * 500 + 63 + 65);
  for (const key of ['one', 'one']) leases.detach(5n, key);
  expect(leases.heldBytes).toBe(2 * 500 + 65);
  expect([[...leases.remove(5n)], [...leases.remove(5n)], leases.heldBytes]).toEqual([['three'], [], 500]);
  expect(() => leases.attach(5n, 'one')).toThrow('lease 5');
});

test('a log entry with a truncated list of lease renewals or expiries is refused', () => {
  expect(() => decodeLeaseRenewals(Buffer.alloc(12))).toThrow(RangeError);
  expect(() => decodeLeaseExpiries(Buffer.alloc(24))).toThrow(RangeError);
});

test('an export of the key-value store keeps the leases and the revision from the time when it was opened', () => {
  const subject = new Subject();
  subject.put('a', 5n);
  const { view, leases } = subject.machine.openContent();
  subject.run({ kind: 'leaseRevoke', request: { ID: 5n } });
  expect([view.revision, leases.map(({ id }) => id)]).toEqual([2, [5n, 6n]]);
  view.close();
});
