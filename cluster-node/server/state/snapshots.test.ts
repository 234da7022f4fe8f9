import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { exampleMember } from '../../programs/simulator/example-member.ts';
import { createHelloFrame, encodePeerFrame } from '../peer/codec.ts';
import { FrameSplitter } from '../peer/frame-splitter.ts';
import { decodeSnapshotFrame, encodeSnapshotFrame } from '../peer/snapshot-frames.ts';
import { openSnapshotStore, SnapshotStore } from '../../storage/snapshot-store.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { WorkProgressMeter } from '../telemetry/work-meter.ts';
import { snapshotSinkOf } from './snapshot-sink.ts';
import { SnapshotManager, type SnapshotManagerDeps } from './snapshots.ts';
import { StateAudit } from './state-audit.ts';

const self = { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: '127.0.0.1', peerPort: 1, clientPort: 2 };
const clusterId = 'c-test0001';
const rule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };
const helloFields = { clusterId, incarnation: '0123456789abcdef', log: { syncedUpTo: 0 } };

async function openSnapshots(deps: Partial<SnapshotManagerDeps> = {}) {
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
    hello: createHelloFrame(self, helloFields),
    tls: { ca: '', cert: '', key: '' },
    rule,
    logger: pino({ enabled: false }),
    recorder: { event: () => undefined },
    peers: () => [],
    audit,
    alarms,
    waitForLog: () => Promise.resolve(),
    trim: (slot) => done.push(`trim ${slot}`),
    ...deps,
  });
  return { snapshots, audit, done, dataDir, store, alarms };
}

test('of the snapshots that fall due while one is being written, only the newest is written next, and an unscheduled snapshot trims no log', async () => {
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

test('a third snapshot transfer is refused while two are in progress', async () => {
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

test('a snapshot taken outside the common schedule is offered to peers only after a majority has reported the same digest', async () => {
  const { snapshots, audit } = await withSnapshotsAt(1024, 1100);
  expect(await offeredSlot(snapshots)).toBe(1024);
  for (const member of [1, 2]) audit.note(member, { slot: 1100, digest: 'ab' }, [1, 2, 3]);
  expect(await offeredSlot(snapshots)).toBe(1100);
});

test('a peer is sent no snapshot whose digest the members disagree on, or that is newer than it has asked for', async () => {
  const { snapshots, audit } = await withSnapshotsAt(1024, 2048);
  expect([await offeredSlot(snapshots, 2048), await offeredSlot(snapshots, 2047)]).toEqual([2048, 1024]);
  for (const member of [1, 2]) audit.note(member, { slot: 2048, digest: `a${member}` }, [1, 2, 3]);
  expect(await offeredSlot(snapshots)).toBe(1024);
});

test('a failed snapshot write trims no log and raises an alarm, until a later attempt succeeds', async () => {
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

test('a snapshot fetched from a peer is stored and loaded into a state machine once it has arrived whole', async () => {
  const [peer, { store }] = [await withSnapshotsAt(1024), await openSnapshots()];
  const [offer, bytes] = [peer.snapshots.newest!, readFileSync(peer.store.pathOf(1024))];
  const built: number[] = [];
  const sink = snapshotSinkOf(store, {
    work: new WorkProgressMeter(),
    onBegin: () => undefined,
    builderFor: () => (stream: AsyncIterable<Uint8Array>) => KeyValueMachine.restore(stream),
    onComplete: (snapshot) => built.push(snapshot.built.appliedUpTo),
  });
  await sink.begin(offer);
  await sink.append([bytes]);
  await expect(sink.append([bytes])).rejects.toThrow('more bytes came than were offered');
  await sink.finish();
  await sink.leave();
  expect([built, await store.slots()]).toEqual([[1024], [1024]]);
});

/** A node with a snapshot of slot 1024, whose state the test advances. */
async function runningNode() {
  const opened = await withSnapshotsAt(1024);
  const { machine } = opened;
  const state = { machine, configuration: firstConfiguration([self]) };
  const applyUpTo = (slot: number) => {
    while (machine.appliedUpTo < slot) machine.apply(machine.appliedUpTo + 1, new Uint8Array(0));
  };
  return { ...opened, state, applyUpTo };
}

test('a snapshot that a node needs at once is begun after the one being written, and is on disk when the call returns', async () => {
  const { snapshots, store, state, applyUpTo } = await runningNode();
  applyUpTo(2048);
  snapshots.take(state.machine, state.configuration, {});
  const begun: { slot: number; newestSlot: number }[] = [];
  const taken = snapshots.takeNow(
    () => state,
    (slot) => begun.push({ slot, newestSlot: snapshots.newestSlot }),
  );
  applyUpTo(2050);
  await taken;
  expect([begun, await store.slots()]).toEqual([[{ slot: 2050, newestSlot: 2048 }], [2050, 2048]]);
});

test('a caller that waits for a snapshot to be written gets the error if the write fails', async () => {
  const { snapshots, store, state, applyUpTo } = await runningNode();
  vi.spyOn(store, 'write').mockRejectedValueOnce(new Error('no space'));
  applyUpTo(1025);
  await expect(snapshots.takeNow(() => state, vi.fn())).rejects.toThrow('no space');
});

test('a node that has applied no log entry writes no snapshot when asked for one', async () => {
  const { snapshots, store } = await openSnapshots();
  const state = { machine: new KeyValueMachine(rule), configuration: firstConfiguration([self]) };
  const onBegin = vi.fn();
  await snapshots.takeNow(() => state, onBegin);
  expect([onBegin.mock.calls, await store.slots()]).toEqual([[[0]], []]);
});

test('a request to replace the newest snapshot waits until a later slot is applied, writes one snapshot, and trims no log', async () => {
  const { snapshots, store, state, applyUpTo, done } = await runningNode();
  const write = vi.spyOn(store, 'write');
  snapshots.renew();
  snapshots.retry(() => state, 1);
  expect(snapshots.isAtRest).toBe(true);
  for (const slot of [1025, 1026]) {
    applyUpTo(slot);
    snapshots.retry(() => state, 1);
  }
  // For an empty state, this only waits for the snapshot in progress.
  await snapshots.takeNow(() => ({ ...state, machine: new KeyValueMachine(rule) }), vi.fn());
  expect([write.mock.calls.map(([{ slot }]) => slot), snapshots.newestSlot, done]).toEqual([[1025], 1025, []]);
});

test('closing the snapshot manager waits for the snapshot being written and for the one being fetched from a peer', async () => {
  const [writing, fetching] = [await runningNode(), await openSnapshots()];
  writing.applyUpTo(2048);
  writing.snapshots.take(writing.machine, writing.state.configuration, {});
  await writing.snapshots.close();
  expect(writing.snapshots.isAtRest).toBe(true);
  void fetching.snapshots.fetch({ first: 0, minSlot: 1, begunFrom: 1, onTrouble: () => undefined });
  await fetching.snapshots.close();
  expect(fetching.snapshots.isAtRest).toBe(true);
});

/** A node without a state, whose peers 2 to 4 listen on TLS. Only `holder` has a snapshot, of slot 1024. */
async function nodeFarBehind(holder: number) {
  const authority = await createCertificateAuthority(clusterId, Date.now());
  const tlsOf = async (nodeId: string) => {
    const request = peerLeafRequest(nodeId, self.address);
    const { certificate: cert, key } = await issueCertificate(authority, request, Date.now());
    return { ca: authority.certificate, cert, key };
  };
  const asked: number[] = [];
  const listen = async (memberSlot: number) => {
    const member = exampleMember(memberSlot);
    const { snapshots } = memberSlot === holder ? await withSnapshotsAt(1024) : await openSnapshots();
    const server = createTlsServer(await tlsOf(member.nodeId), (socket) =>
      socket.once('data', () => {
        asked.push(memberSlot);
        socket.write(encodePeerFrame(createHelloFrame(member, helloFields)));
        snapshots.serve(self.name, socket);
      }),
    );
    await once(server.listen(0, member.address), 'listening');
    onTestFinished(() => void server.close());
    return { ...member, peerPort: (server.address() as AddressInfo).port };
  };
  const peers = await Promise.all([2, 3, 4].map(listen));
  const opened = await openSnapshots({ tls: await tlsOf(self.nodeId), peers: () => [self, ...peers] });
  const troubles: string[] = [];
  const fetchFirstFrom = (first: number) =>
    opened.snapshots.fetch({ first, minSlot: 1, begunFrom: 1, onTrouble: (text) => troubles.push(text) });
  return { ...opened, asked, troubles, fetchFirstFrom };
}

test.for([
  { first: 0, order: [2, 3] },
  { first: 3, order: [3] },
  { first: 4, order: [4, 2, 3] },
])('a fetch that prefers member $first asks $order, and keeps the first snapshot it gets', async ({ first, order }) => {
  const { snapshots, store, asked, troubles, fetchFirstFrom } = await nodeFarBehind(3);
  const state = await fetchFirstFrom(first);
  expect([asked, troubles.length]).toEqual([order, order.length - 1]);
  expect([state?.machine.appliedUpTo, snapshots.newestSlot, await store.slots()]).toEqual([1024, 1024, [1024]]);
});

test("a member whose state differs from the majority's is not asked for a snapshot, even as the last resort", async () => {
  const { audit, asked, fetchFirstFrom } = await nodeFarBehind(3);
  for (const member of [2, 3, 4]) audit.note(member, { slot: 1024, digest: member === 3 ? 'cc' : 'aa' }, [2, 3, 4]);
  expect([await fetchFirstFrom(3), asked]).toEqual([null, [2, 4, 2, 4]]);
});
