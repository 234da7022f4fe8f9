import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { encodeConfiguration, firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { crc32Of } from '../../shared/basics/digest.ts';
import { batch, op, run } from '../../kv/machine-under-test.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { LogTrimmedError } from '../../storage/errors.ts';
import { QUARANTINE_FILE } from '../../storage/notes.ts';
import { openSnapshotStore } from '../../storage/snapshot-store.ts';
import { accepted, open } from '../../storage/storage-under-test.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { createHelloFrame } from '../peer/codec.ts';
import { LogComparisonFiles } from '../state/log-notes.ts';
import { enterQuarantine, leaveQuarantine, readQuarantine } from '../state/quarantine.ts';
import { SnapshotManager } from '../state/snapshots.ts';
import { StateAudit } from '../state/state-audit.ts';
import { createDecidedSlotWaiter } from '../state/wait-for-log.ts';
import { WorkProgressMeter } from '../telemetry/work-meter.ts';
import type { LoadedNodeConfig } from './load-config.ts';
import { recoverNode } from './recover.ts';

const self = { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 2 };
const clusterId = 'c-test0001';
const configuration = firstConfiguration([self]);

type Fetch = Parameters<typeof recoverNode>[0]['fetch'];

async function start(dataDir: string, fetch: Fetch = () => Promise.reject(new Error('there are no peers'))) {
  const { storage, write } = await open(dataDir, 0, { sizes: { segmentBytes: 2 ** 20, batchBytes: 2 ** 18 } });
  const store = await openSnapshotStore({ dataDir, clusterId, reservedBytes: 0 });
  const common = { store, work: new WorkProgressMeter(), logger: pino({ enabled: false }) };
  const snapshots = new SnapshotManager({
    ...common,
    grantors: { save: () => Promise.resolve(), load: () => Promise.resolve() },
    hello: createHelloFrame(self, { clusterId, incarnation: 'first', log: storage }),
    tls: { ca: '', cert: '', key: '' },
    rule: undefined,
    recorder: { event: () => undefined },
    peers: () => [],
    audit: new StateAudit(1),
    alarms: new AlarmRegistry({ record: () => undefined }),
    waitForLog: createDecidedSlotWaiter(storage, 3_600_000),
    trim: () => undefined,
  });
  const logNotes = new LogComparisonFiles(dataDir, common.logger);
  const recovered = await recoverNode({
    ...common,
    storage,
    snapshots,
    loaded: { dataDir, config: { members: [self] } } as LoadedNodeConfig,
    logNotes,
    fetch,
    onProgress: () => undefined,
  });
  return { ...recovered, dataDir, storage, write, store, snapshots, logNotes, stop };

  async function stop(): Promise<void> {
    await snapshots.close();
    await logNotes.close();
    await storage.close();
  }
}

/** The cluster chose no-ops in slots 1 and 2. The log records only slot 1 as decided, and holds `second` in slot 2. */
async function nodeThatAccepted(second: string) {
  const root = mkdtempSync(join(tmpdir(), 'synod-recover-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const node = await start(join(root, 'data'));
  await node.write(accepted(1, 1, ''), { kind: 'decided', upTo: 1 }, accepted(2, 1, second), accepted(3, 1, 'open'));
  const machine = new KeyValueMachine();
  for (const slot of [1, 2]) machine.apply(slot, new Uint8Array(0));
  const restart = async (fetch?: Fetch) => {
    await node.stop();
    const next = await start(join(root, 'data'), fetch);
    onTestFinished(next.stop);
    // The core writes this record in its first heartbeat interval.
    await next.write({ kind: 'decided', upTo: next.core.decidedUpTo });
    return next;
  };
  return { ...node, machine, restart };
}

test('a proposal that was never chosen is not served after a crash during the installation of a snapshot', async () => {
  const { store, machine, restart } = await nodeThatAccepted('never chosen');
  await store.write({
    slot: 2,
    configuration: encodeConfiguration(configuration),
    chunks: machine.snapshot().chunks(),
  });
  const { storage, core } = await restart();
  expect(core).toMatchObject({ decidedUpTo: 2, accepted: [{ slot: 3 }] });
  await expect(storage.readEntries(2, 1000)).rejects.toThrow(LogTrimmedError);
});

test('a node writes its own snapshot only once its log records that slot as decided, so a restart keeps the log below the snapshot', async () => {
  const { store, snapshots, write, machine, restart } = await nodeThatAccepted('');
  const writeSnapshot = vi.spyOn(store, 'write');
  const taken = new Promise((resolve) => snapshots.take(machine, configuration, { onTaken: resolve }));
  await nextTurn();
  expect(writeSnapshot).not.toHaveBeenCalled();
  await write({ kind: 'decided', upTo: 2 });
  await taken;
  const restarted = await restart();
  expect(restarted.snapshots.newestSlot).toBe(2);
  expect(await restarted.storage.readEntries(1, 1000)).toMatchObject([{ slot: 1 }, { slot: 2 }]);
});

test("a node that stops before its log records a pending snapshot's slot as decided still has its whole log after the restart", async () => {
  const { snapshots, machine, restart } = await nodeThatAccepted('');
  snapshots.take(machine, configuration, {});
  const { storage, core } = await restart();
  expect([storage.firstSlot, core.decidedUpTo]).toEqual([1, 1]);
});

/** A state of this many slots. `withKey`: its first slot is a put, which the log of `nodeThatAccepted` does not have. */
function stateAt(slot: number, { withKey = false } = {}) {
  const machine = new KeyValueMachine();
  if (withKey) run(machine, batch([op.put('key')]));
  while (machine.appliedUpTo < slot) machine.apply(machine.appliedUpTo + 1, new Uint8Array(0));
  return { machine, configuration };
}

/** Slots 1 and 2 are decided. The snapshot of slot 2 has a key that the log does not. */
async function nodeWithWrongState() {
  const node = await nodeThatAccepted('');
  await node.write({ kind: 'decided', upTo: 2 });
  const chunks = stateAt(2, { withKey: true }).machine.snapshot().chunks();
  await node.store.write({ slot: 2, configuration: encodeConfiguration(configuration), chunks });
  return node;
}

test.for([
  { trustedUpTo: 1, revision: 1, snapshots: [] },
  { trustedUpTo: 2, revision: 2, snapshots: [2] },
])('state repair keeps only snapshots up to slot $trustedUpTo', async ({ trustedUpTo, revision, snapshots }) => {
  const { dataDir, restart } = await nodeWithWrongState();
  await enterQuarantine(dataDir, { trustedUpTo, reason: 'differs' });
  const { machine, store } = await restart();
  expect([machine.appliedUpTo, machine.revision, await store.slots()]).toEqual([2, revision, snapshots]);
  expect(await readQuarantine(dataDir)).toMatchObject({ isOver: true, count: 1 });
});

test.for([1, 2])('a node that has finished %i repairs of diverged state starts normally', async (count) => {
  const { dataDir, restart } = await nodeWithWrongState();
  const over = { trustedUpTo: 0, reason: 'differs', count, atUnixMs: Date.now(), isOver: false };
  await leaveQuarantine(dataDir, over);
  expect((await restart()).machine.revision).toBe(2);
});

test.for(['twice', 'with a damaged file'])("a node marked as diverged %s takes a peer's state", async (how) => {
  const { dataDir, restart } = await nodeWithWrongState();
  for (const reason of ['first', 'second']) await enterQuarantine(dataDir, { trustedUpTo: 2, reason });
  if (how !== 'twice') writeFileSync(join(dataDir, QUARANTINE_FILE), '{');
  const { machine, store, core } = await restart(async () => stateAt(3));
  expect([machine.appliedUpTo, machine.revision, await store.slots()]).toEqual([3, 1, []]);
  expect(core).toMatchObject({ decidedUpTo: 3, accepted: [] });
});

test('a node that has lost the snapshot on which its trimmed log builds fetches one from a peer that leaves no gap before the log', async () => {
  const { storage, restart } = await nodeThatAccepted('');
  await storage.installSnapshot(5);
  const fetch = vi.fn(async () => stateAt(7));
  const restarted = await restart(fetch);
  expect(fetch.mock.calls).toEqual([[5]]);
  expect([restarted.core.decidedUpTo, restarted.storage.firstSlot]).toEqual([7, 8]);
});

test('replaying the log at startup restores the latest membership, the slot from which it holds, and the log checksums', async () => {
  const { write, restart } = await nodeThatAccepted('');
  const next = { ...configuration, configId: 2 };
  const value = encodeConfiguration(next);
  const stop = { kind: 'accepted', entry: { slot: 3, ballot: 1, value, digest: crc32Of(value) } } as const;
  await write(stop, accepted(4, 1, ''), { kind: 'decided', upTo: 4 });
  const restarted = await restart();
  expect(restarted).toMatchObject({ configuration: next, configurationFrom: 4 });
  expect(restarted.checksums.at(4)).toBe(restarted.machine.checksum);
});

test("a node still knows after a restart that its own log or a peer's log has diverged, and keeps its log", async () => {
  const { logNotes, restart } = await nodeThatAccepted('');
  logNotes.saveOddAt(1);
  logNotes.saveDiffering(new Map([[2, 1]]));
  const { oddAt, differing, storage } = await restart(async () => stateAt(7));
  expect([oddAt, differing, storage.firstSlot]).toEqual([1, new Map([[2, 1]]), 1]);
});
