import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { encodeConfiguration, firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { LogTrimmedError } from '../../storage/errors.ts';
import { openSnapshotStore } from '../../storage/snapshot-store.ts';
import { accepted, open } from '../../storage/storage-under-test.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { createHelloFrame } from '../peer/codec.ts';
import { LogComparisonFiles } from '../state/log-notes.ts';
import { SnapshotManager } from '../state/snapshots.ts';
import { StateAudit } from '../state/state-audit.ts';
import { createDecidedSlotWaiter } from '../state/wait-for-log.ts';
import { WorkProgressMeter } from '../telemetry/work-meter.ts';
import type { LoadedNodeConfig } from './load-config.ts';
import { recoverNode } from './recover.ts';

const self = { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 2 };
const clusterId = 'c-test0001';
const configuration = firstConfiguration([self]);

async function start(dataDir: string) {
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
  const { core } = await recoverNode({
    ...common,
    storage,
    snapshots,
    loaded: { dataDir, config: { members: [self] } } as LoadedNodeConfig,
    logNotes,
    fetch: () => Promise.reject(new Error('there are no peers')),
    onProgress: () => undefined,
  });
  return { storage, write, store, snapshots, core, logNotes, stop };

  async function stop(): Promise<void> {
    await snapshots.close();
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
  const restart = async () => {
    await node.stop();
    const next = await start(join(root, 'data'));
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

test("a restart keeps the log below the node's own snapshot, which waits for the record of the decided slot", async () => {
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

test('a node that stops while a snapshot waits for the log keeps the log', async () => {
  const { snapshots, machine, restart } = await nodeThatAccepted('');
  snapshots.take(machine, configuration, {});
  const { storage, core } = await restart();
  expect([storage.firstSlot, core.decidedUpTo]).toEqual([1, 1]);
});
