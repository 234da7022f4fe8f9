import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { put } from '../../../test/fixtures/fake-engine/keys.ts';
import { SingleMachinePort } from '../../../test/fixtures/etcd/single-machine-port.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { LEASE_GRANTORS_FILE } from '../../storage/notes.ts';
import { LeaseGrantorFile } from './grantor-file.ts';

async function granted(count: number) {
  const node = new SingleMachinePort();
  const grant = (ID: bigint, grantor: string) =>
    node.propose({ kind: 'leaseGrant', request: { ID, TTL: 9n }, grantor });
  for (let id = 1; id <= count; id++) await grant(BigInt(-id), 'api');
  const dir = mkdtempSync(join(tmpdir(), 'grantors-'));
  const file = (generation = 'c-1') => new LeaseGrantorFile(dir, generation, { warn: () => {} });
  const copy = () => KeyValueMachine.restore(node.machine.snapshot().chunks());
  const loaded = async (machine: KeyValueMachine, generation?: string) => {
    await file(generation).load(machine);
    return [...machine.leases.grantors.values()];
  };
  await file().save(node.machine);
  return { node, grant, file, copy, loaded, path: join(dir, LEASE_GRANTORS_FILE) };
}

it("the file that records which client was granted each lease restores the number and size of each client's leases", async () => {
  const { node, copy, loaded } = await granted(2001);
  await put(node, 'kept', '', -1n);
  await put(node, 'detached', '', -1n);
  await put(node, 'detached', '');
  const totals = [{ author: 'api', count: 2001, bytes: node.machine.leases.heldBytes }];
  expect([...node.machine.leases.grantors.values()]).toEqual(totals);
  expect(await loaded(await copy())).toEqual(totals);
});

it('the file that records which client was granted each lease is ignored if it predates a restore, and a damaged line in it is skipped', async () => {
  const { copy, loaded, path } = await granted(2001);
  expect(await loaded(await copy(), 'c-2')).toMatchObject([{ author: null }]);
  writeFileSync(path, readFileSync(path, 'utf8').replace('api', 'web'));
  expect(await loaded(await copy())).toMatchObject([{ author: null }, { author: 'api', count: 1 }]);
});

it('after a restart, a lease is never attributed to the client of an earlier or later lease with the same ID', async () => {
  const { node, grant, file, copy, loaded } = await granted(1);
  const earlier = await copy();
  await node.propose({ kind: 'leaseRevoke', request: { ID: -1n } });
  await grant(-1n, 'web');
  expect(await loaded(await copy())).toMatchObject([{ author: null }]);
  await file().save(node.machine);
  expect(await loaded(earlier)).toMatchObject([{ author: null }]);
});
