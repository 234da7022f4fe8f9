import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { createHelloFrame } from '../peer/codec.ts';
import { FrameSplitter } from '../peer/frame-splitter.ts';
import { decodeSnapshotFrame, encodeSnapshotFrame } from '../peer/snapshot-frames.ts';
import { openSnapshotStore, SnapshotStore } from '../../storage/snapshot-store.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { WorkProgressMeter } from '../telemetry/work-meter.ts';
import { snapshotSinkOf } from './snapshot-sink.ts';
import { SnapshotManager } from './snapshots.ts';
import { StateAudit } from './state-audit.ts';

const self = { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 2 };
const clusterId = 'c-test0001';
const rule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };

async function openSnapshots() {
  const dataDir = mkdtempSync(join(tmpdir(), 'synod-snapshots-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const audit = new StateAudit(1);
  const done: string[] = [];
  const store = await openSnapshotStore({ dataDir, clusterId });
  const alarms = new AlarmRegistry({ record: () => undefined });
  const snapshots = new SnapshotManager({
    grantors: { save: () => Promise.resolve(), load: () => Promise.resolve() },
    work: new WorkProgressMeter(),
    store,
    hello: createHelloFrame(self, { clusterId, incarnation: 'first', log: { syncedUpTo: 0 } }),
    tls: { ca: '', cert: '', key: '' },
    rule,
    logger: pino({ enabled: false }),
    recorder: { event: () => undefined },
    peers: () => [],
    audit,
    alarms,
    waitForLog: () => Promise.resolve(),
    trim: (slot) => done.push(`trim ${slot}`),
  });
  return { snapshots, audit, done, dataDir, store, alarms };
}

test('the newest snapshot that falls due during another is written next, and an extra one trims nothing', async () => {
  const { snapshots, audit, done, dataDir } = await openSnapshots();
  const machine = new KeyValueMachine(rule);
  const takeAt = (slot: number) =>
    new Promise((resolve) => {
      while (machine.appliedUpTo < slot) machine.apply(machine.appliedUpTo + 1, new Uint8Array(0));
      snapshots.take(machine, firstConfiguration([self]), {
        onTaken: (taken) => {
          done.push(`took ${taken.slot}`);
          setImmediate(resolve);
        },
      });
    });
  await [1024, 2048, 3072, 3100].map((slot) => takeAt(slot))[2];
  await takeAt(3200);
  // No schedule names this slot, so peers get it only once a majority has the same.
  expect([snapshots.shared?.slot, snapshots.isAtRest]).toEqual([3072, false]);
  for (const member of [1, 2]) audit.note(member, { slot: 3200, digest: 'ab' }, [1, 2, 3]);
  expect([snapshots.shared?.slot, snapshots.isAtRest]).toEqual([3200, true]);
  await takeAt(4096);
  expect(done).toEqual(['took 1024', 'took 3072', 'trim 1024', 'took 3200', 'took 4096', 'trim 3072']);

  // The start checks less than the whole file, yet no changed byte gives it another state.
  const path = snapshots.newestFile?.path as string;
  const whole = readFileSync(path);
  const streamOf = (of?: KeyValueMachine) => Array.from(of?.snapshot().chunks() ?? [], (chunk) => chunk.join()).join();
  for (let at = whole.length - 160; at < whole.length; at += 3) {
    writeFileSync(path, whole.with(at, (whole[at] as number) ^ 1));
    const store = new SnapshotStore(dirname(path), { dataDir, clusterId });
    const loaded = await store.load(
      (stream) => KeyValueMachine.restore(stream),
      () => undefined,
    );
    expect(loaded?.appliedUpTo === 3200 || streamOf(loaded ?? undefined) === streamOf(machine), `byte ${at}`).toBe(
      true,
    );
    expect(await store.reverify(4096)).toBeInstanceOf(Error);
  }

  snapshots.renew();
  await takeAt(5120);
  expect(done.at(-1), 'nothing is trimmed for the damaged one').toBe('took 5120');

  // A second snapshot that no schedule names would displace the shared one.
  await takeAt(5200);
  void takeAt(5300);
  for (const member of [1, 2]) audit.note(member, { slot: 5200, digest: 'ab' }, [1, 2, 3]);
  expect([snapshots.shared?.slot, snapshots.isAtRest]).toEqual([5200, true]);
});

test('a third transfer is refused while two are in progress', async () => {
  const { snapshots } = await openSnapshots();
  const sockets = [new Socket(), new Socket(), new Socket()];
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
  for (const socket of sockets) snapshots.serve('node-2', socket);
  expect(sockets.map(({ destroyed }) => destroyed)).toEqual([false, false, true]);
});

/** The slot of the snapshot that a peer is offered. null: none. */
async function offeredSlot(snapshots: SnapshotManager, maxSlot: number | null = null): Promise<number | null> {
  const server = createServer((socket) => snapshots.serve('node-2', socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const peer = connect((server.address() as AddressInfo).port, '127.0.0.1');
  peer.write(encodeSnapshotFrame({ kind: 'request', minSlot: 1, maxSlot }));
  const [chunk] = (await once(peer, 'data')) as [Buffer];
  const [answer] = [...new FrameSplitter().push(chunk)].map(decodeSnapshotFrame);
  peer.destroy();
  await once(server.close(), 'close');
  return answer?.kind === 'offer' ? answer.slot : null;
}

async function withSnapshotsAt(...slots: number[]) {
  const opened = await openSnapshots();
  const machine = new KeyValueMachine(rule);
  for (const slot of slots) {
    while (machine.appliedUpTo < slot) machine.apply(machine.appliedUpTo + 1, new Uint8Array(0));
    await new Promise((resolve) =>
      opened.snapshots.take(machine, firstConfiguration([self]), { onTaken: () => setImmediate(resolve) }),
    );
  }
  return { ...opened, machine };
}

test('a peer gets an unscheduled snapshot only after a majority has confirmed its content', async () => {
  const { snapshots, audit } = await withSnapshotsAt(1024, 1100);
  expect(await offeredSlot(snapshots)).toBe(1024);
  for (const member of [1, 2]) audit.note(member, { slot: 1100, digest: 'ab' }, [1, 2, 3]);
  expect(await offeredSlot(snapshots)).toBe(1100);
});

test('a peer gets no snapshot that is disputed, or that is newer than it has asked for', async () => {
  const { snapshots, audit } = await withSnapshotsAt(1024, 2048);
  expect([await offeredSlot(snapshots, 2048), await offeredSlot(snapshots, 2047)]).toEqual([2048, 1024]);
  for (const member of [1, 2]) audit.note(member, { slot: 2048, digest: `a${member}` }, [1, 2, 3]);
  expect(await offeredSlot(snapshots)).toBe(1024);
});

test('a failed snapshot trims nothing and raises an alarm, until a later attempt succeeds', async () => {
  const { snapshots, machine, store, alarms, done } = await withSnapshotsAt(1024);
  const state = { machine, configuration: firstConfiguration([self]) };
  const write = vi.spyOn(store, 'write').mockRejectedValueOnce(new Error('no space'));
  while (machine.appliedUpTo < 2048) machine.apply(machine.appliedUpTo + 1, new Uint8Array(0));
  snapshots.take(machine, state.configuration, {});
  await expect.poll(() => snapshots.isAtRest).toBe(true);
  snapshots.retry(() => state, 0);
  expect([snapshots.isAtRest, alarms.list().map(({ kind }) => kind), done]).toEqual([true, ['snapshotFailed'], []]);
  snapshots.retry(() => state, performance.now() + 60_000);
  await expect.poll(() => snapshots.isAtRest).toBe(true);
  expect([write.mock.calls.length, alarms.list(), done]).toEqual([2, [], ['trim 1024']]);
});

test("a peer's snapshot is stored and built once it has arrived whole", async () => {
  const [peer, { store }] = [await withSnapshotsAt(1024), await openSnapshots()];
  const [offer, bytes] = [peer.snapshots.newest!, readFileSync(peer.store.pathOf(1024))];
  const built: number[] = [];
  const sink = snapshotSinkOf(store, {
    work: new WorkProgressMeter(),
    onBegin: () => undefined,
    build: (stream) => KeyValueMachine.restore(stream),
    onComplete: (snapshot) => built.push(snapshot.built.appliedUpTo),
  });
  await sink.begin(offer);
  await sink.append([bytes]);
  await expect(sink.append([bytes])).rejects.toThrow('more bytes came than were offered');
  await sink.finish();
  await sink.leave();
  expect([built, await store.slots()]).toEqual([[1024], [1024]]);
});
