import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { batch, op, run } from '../../kv/machine-under-test.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { writeSeedSnapshot } from '../../programs/inspect/seed-file.ts';
import { exampleMember } from '../../programs/simulator/example-member.ts';
import { decodeConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { DataDamagedError } from '../../storage/errors.ts';
import { openSnapshotStore } from '../../storage/snapshot-store.ts';
import { entry } from '../../storage/storage-under-test.ts';
import { WorkProgressMeter } from '../telemetry/work-meter.ts';
import type { LoadedNodeConfig, SeedSnapshot } from './load-config.ts';
import { prepareSeedMachine } from './seed-content.ts';
import { assertSeedApplied, installSeedSnapshot } from './seed.ts';

const BLANK = { firstSlot: 1, promised: 0, decidedUpTo: 0, accepted: [entry(1, 1, '')].slice(1), faulty: [] };

/** A node with a seed of this many puts. */
async function seededNode(puts = 3) {
  const dataDir = temporaryDisk();
  const machine = new KeyValueMachine();
  for (let count = 0; count < puts; count++) run(machine, batch([op.put('key')]));
  const path = join(dataDir, 'seed');
  const { slot, sha256 } = await writeSeedSnapshot(machine.snapshot(), path);
  const store = await openSnapshotStore({ dataDir, clusterId: 'c-test0001', reservedBytes: 0 });
  const config = { members: [exampleMember(1)], generation: { number: 2, startedAtUnixMs: 1, nextMemberSlot: 9 } };
  const install = (changed: Partial<SeedSnapshot> | null = {}, { firstSlot, ...recovered } = BLANK) =>
    installSeedSnapshot({
      loaded: { config, seed: changed && { path, slot, sha256, revisionBump: 0, ...changed } } as LoadedNodeConfig,
      storage: { firstSlot, recovered },
      store,
      work: new WorkProgressMeter(),
      onProgress: () => undefined,
    });
  return { path, store, install, restore: (at: number) => KeyValueMachine.restore(store.read(at)) };
}

test('an empty node of a restored cluster starts from the restore snapshot, and reuses no member number from before the restore', async () => {
  const { path, store, install, restore } = await seededNode();
  await install();
  expect(await restore(3)).toMatchObject({ appliedUpTo: 3, revision: 4 });
  const { snapshot } = await store.latest();
  expect(snapshot && decodeConfiguration(snapshot.configuration)).toMatchObject({ nextMemberSlot: 9 });
  expect(existsSync(path)).toBe(false);
  // The next start finds the snapshot, and does not miss the file.
  await install();
  expect(await store.slots()).toEqual([3]);
});

test('installing the snapshot that a restored cluster starts from raises the etcd revision by the configured amount', async () => {
  const { install, restore } = await seededNode();
  await install({ revisionBump: 1000 });
  expect((await restore(3)).revision).toBe(1004);
});

test('an empty snapshot that a restored cluster starts from is installed at slot 1, so that a member that joins later must fetch it', async () => {
  const { install, restore } = await seededNode(0);
  await install({ slot: 1 });
  expect((await restore(1)).appliedUpTo).toBe(1);
});

test.for([
  ['was given none', null, BLANK],
  ['has trimmed its log', {}, { ...BLANK, firstSlot: 5 }],
  ['has decided a slot', {}, { ...BLANK, decidedUpTo: 4 }],
  ['has accepted a value', {}, { ...BLANK, accepted: [entry(4, 1, '')] }],
] as const)('a starting node loads no backup as its initial state if it %s', async ([, seed, log]) => {
  const { store, install } = await seededNode();
  await install(seed, { ...log, accepted: [...log.accepted], faulty: [] });
  expect(await store.slots()).toEqual([]);
});

test.for([
  [{ sha256: '0'.repeat(64) }, 'its SHA-256 does not match'],
  [{ slot: 4 }, 'it is at slot 3, not 4'],
  [null, 'it cannot be read'],
] as const)('a node refuses to start from a wrong restore snapshot: %j', async ([changed, reason]) => {
  const { path, store, install } = await seededNode();
  if (changed === null) rmSync(path);
  const installing = install({ ...changed });
  await expect(installing).rejects.toThrow(DataDamagedError);
  await expect(installing).rejects.toThrow(reason);
  expect(await store.slots()).toEqual([]);
});

test('a node whose state ends before the snapshot that its cluster was restored from fails as damaged, so that it cannot vote', () => {
  const seed = { path: '', slot: 3, sha256: '', revisionBump: 0 };
  expect(() => assertSeedApplied(seed, 2)).toThrow(DataDamagedError);
  expect(() => [assertSeedApplied(seed, 3), assertSeedApplied(null, 0)]).not.toThrow();
});

test('a cluster that starts from a plain snapshot becomes a closed standby or an already promoted one, as its configured role says', () => {
  const stateAs = (role: 'standby' | 'successor') =>
    prepareSeedMachine(new KeyValueMachine(), { revisionBump: 0, role }).admin;
  expect(stateAs('standby').isClosed).toBe(true);
  expect(stateAs('successor').isClosed).toBe(false);
  expect(stateAs('successor').standby).toMatchObject({ stage: 'promoted', isSourceFrozen: false });
});

test("a cluster restored from a snapshot keeps authentication on, but not the old members' alarms, addresses and token signing keys", () => {
  const machine = new KeyValueMachine();
  const auth = { isEnabled: true, revision: 5, users: [], roles: [] };
  machine.admin.restore({
    auth: { ...auth, signers: ['public key'] },
    alarms: [{ memberId: '1', type: 1 }],
    places: [{ nodeId: 'n-test0001', address: '10.0.0.1', peerPort: 1 }],
  });
  const cleaned = { auth: { ...auth, signers: [] }, alarms: [], places: [] };
  expect(prepareSeedMachine(machine, { revisionBump: 0 }).admin.content()).toEqual(cleaned);
});
