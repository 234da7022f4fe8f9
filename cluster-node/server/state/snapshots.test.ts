import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { createHelloFrame } from '../peer/codec.ts';
import { encodeSnapshotFrame, type SnapshotFrame } from '../peer/snapshot-frames.ts';
import { openSnapshotStore, SnapshotStore } from '../../storage/snapshot-store.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { WorkProgressMeter } from '../telemetry/work-meter.ts';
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
  const snapshots = new SnapshotManager({
    grantors: { save: () => Promise.resolve(), load: () => Promise.resolve() },
    work: new WorkProgressMeter(),
    store: await openSnapshotStore({ dataDir, clusterId }),
    hello: createHelloFrame(self, { clusterId, incarnation: 'first', log: { syncedUpTo: 0 } }),
    tls: { ca: '', cert: '', key: '' },
    rule,
    logger: pino({ enabled: false }),
    recorder: { event: () => undefined },
    peers: () => [],
    audit,
    alarms: new AlarmRegistry({ record: () => undefined }),
    waitForLog: () => Promise.resolve(),
    trim: (slot) => done.push(`trim ${slot}`),
  });
  return { snapshots, audit, done, dataDir };
}

test('the newest snapshot that falls due during another is written next, and an extra one trims nothing', async () => {
  const { snapshots, audit, done, dataDir } = await openSnapshots();
  const machine = new KeyValueMachine(rule);
  const takeAt = (slot: number, isRequested = false) =>
    new Promise((resolve) => {
      while (machine.appliedUpTo < slot) machine.apply(machine.appliedUpTo + 1, new Uint8Array(0));
      snapshots.take(machine, firstConfiguration([self]), {
        isRequested,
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
    expect(await store.checkAgain(4096)).toBeInstanceOf(Error);
  }

  snapshots.renew();
  await takeAt(5120);
  expect(done.at(-1), 'nothing is trimmed for the damaged one').toBe('took 5120');

  // A requested one waits for the one that is being written, trims nothing, and needs a majority too.
  done.length = 0;
  await Promise.all([takeAt(6144), takeAt(6200, true)]);
  expect(done).toEqual(['took 6144', 'trim 5120', 'took 6200']);
  void takeAt(6300, true);
  expect([snapshots.shared?.slot, snapshots.isWriting]).toEqual([6144, false]);
  for (const member of [1, 2]) audit.note(member, { slot: 6200, digest: 'ab' }, [1, 2, 3]);
  expect(snapshots.shared?.slot).toBe(6200);
});

test('a third transfer is refused, but a request for advice is still answered', async () => {
  const { snapshots } = await openSnapshots();
  const prepared = Promise.withResolvers<void>();
  let transfers = 0;
  const prepare = () => {
    transfers += 1;
    return prepared.promise;
  };
  const server = createServer((socket) => void snapshots.serve('node-2', socket, { shouldFetch: () => true, prepare }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const ask = (frame: SnapshotFrame) => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    socket.write(encodeSnapshotFrame(frame));
    return buffer(socket);
  };
  const transfer = () => ask({ kind: 'request', minSlot: 1, maxSlot: null });

  const waiting = [transfer(), transfer()];
  await expect.poll(() => transfers).toBe(2);
  expect(await transfer()).toHaveLength(0);
  const advice = await ask({ kind: 'position', decidedUpTo: 1, foundUpTo: 1 });
  expect(advice).toEqual(Buffer.from(encodeSnapshotFrame({ kind: 'advice', shouldFetch: true })));
  prepared.resolve();
  await Promise.all(waiting);
});
