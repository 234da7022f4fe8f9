import { expect, it } from 'vitest';
import { PutRequest } from '../shared/contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from './command.ts';
import { KeyValueMachine } from './machine.ts';
import { MAX_BOOTS_PER_ORIGIN } from './sessions.ts';

const put = (value: string): KvOperation => ({
  kind: 'put',
  request: PutRequest.create({ key: Buffer.from('owner'), value: Buffer.from(value) }),
});
const grant = (ID: bigint): KvOperation => ({ kind: 'leaseGrant', request: { ID, TTL: 60n } });
const revoke = (ID: bigint): KvOperation => ({ kind: 'leaseRevoke', request: { ID } });

function apply(machine: KeyValueMachine, operation: KvOperation, { boot = 2 ** 47, sequence = 0 } = {}): void {
  const slot = machine.appliedUpTo + 1;
  const request = { origin: 1, boot, sequence: sequence || slot };
  machine.apply(slot, encodeCommand({ request, acknowledgedBelow: Math.max(0, request.sequence - 2) }, operation));
}

function after(...operations: KvOperation[]): KeyValueMachine {
  const machine = new KeyValueMachine();
  for (const operation of operations) apply(machine, operation);
  return machine;
}

it("the state machine's running checksum differs for different keys or leases, even after the same later requests", () => {
  const checksums = [put('alice'), put('bob'), grant(1n), grant(2n)].map(
    (first) => after(first, put('carol')).checksum,
  );
  expect(new Set(checksums).size).toBe(4);
});

it("a request that changes no key still changes the state machine's running checksum", () => {
  const idle = new KeyValueMachine();
  idle.apply(1, new Uint8Array(0));
  expect(after(revoke(1n)).checksum).not.toBe(idle.checksum);
});

it("the state machine's running checksum for a given log is the same in every release", () => {
  const machine = after(put('alice'), grant(-5n));
  expect(machine.checksum).toMatchInlineSnapshot(`7482081186158154`);
});

it("the state machine's running checksum survives a snapshot, also after duplicate requests, revoked leases and evicted deduplication sessions", async () => {
  const machine = after(put('alice'), grant(1n), grant(-2n), revoke(1n));
  for (let step = 0; step < 3 * MAX_BOOTS_PER_ORIGIN; step++) {
    apply(machine, put(`${step}`), { boot: 1 + (step >> 1), sequence: 1 + ((step * 7) % 5) });
    if (step === 9) apply(machine, { kind: 'compact', request: { revision: 3n, physical: false } });
    expect((await KeyValueMachine.restore(machine.snapshot().chunks())).checksum).toBe(machine.checksum);
  }
});
