/** Data moves from Synod to a real etcd and back through `etcdctl snapshot save`, and both then answer alike. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createClientServer } from '../../../cluster-node/server/api/client-server.ts';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { exportEtcdDatabase } from '../../../cluster-node/kv/etcd-database/export.ts';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import { loadSeedMachine } from '../../../cluster-node/server/startup/seed-content.ts';
import { readBackup } from '../../../electron/engine/backups/backup-file.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { GrpcChannel } from '../../../electron/engine/hosts/etcd/grpc-channel.ts';
import { clientOf, creation, watch } from '../../fixtures/conversation.ts';
import { ask } from '../../system/etcd/ask.ts';
import { Random, randomRequest } from '../../fixtures/etcd/random-requests.ts';
import { ETCDCTL, etcdReleases, hasEtcd, hasEtcdctl, startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';

const seed = Number(process.env['SEED'] ?? 20_261_225);
const TIMEOUTS = { callMs: 30_000, connectMs: 30_000 };
const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const closing: (() => unknown)[] = [];
let file = '';

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'sy-moving-'));
  file = join(folder, 'saved.db');
  closing.push(() => rmSync(folder, { recursive: true }));
});
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

function clientsOf(endpoint: string) {
  const client = new EtcdClient({ endpoint, tls: null }, TIMEOUTS);
  const channel = new GrpcChannel({ endpoint, tls: null }, TIMEOUTS);
  closing.push(
    () => client.close(),
    () => channel.close(),
  );
  const options = [`--endpoints=${endpoint}`, '--dial-timeout=30s', '--command-timeout=60s'];
  const ctl = async (words: string) => (await promisify(execFile)(ETCDCTL, [...options, ...words.split(' ')])).stdout;
  const revision = async () => Number((await client.range({ key: Uint8Array.of(0) })).header?.revision);
  return { endpoint, client, channel, ctl, revision };
}
type Server = ReturnType<typeof clientsOf>;

const olderEtcd = (from?: string) => etcd(from, '3.4');

async function etcd(snapshot?: string, release: keyof typeof etcdReleases = '3.5'): Promise<Server> {
  const real = await startEtcd({ snapshot, release });
  closing.push(() => real.stop());
  return clientsOf(real.endpoint);
}

/** Reads `from` as the engine and a node do in a restore. */
async function synod(from?: string, revisionBump = 0) {
  const node = new SingleMachinePort();
  if (from !== undefined) {
    const pieces: Uint8Array[] = [];
    await readBackup(from, async (bytes) => void pieces.push(bytes));
    writeFileSync(`${from}.seed`, Buffer.concat(pieces));
    const machine = await loadSeedMachine(`${from}.seed`, { revisionBump });
    node.machine = await KeyValueMachine.restore(machine.snapshot().chunks());
  }
  const server = createClientServer(node, null);
  closing.push(() => server.close(10));
  return { node, ...clientsOf(`http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`) };
}

async function changeAtRandom(server: Server, steps: number): Promise<void> {
  const random = new Random(seed + steps);
  for (let step = 0; step < steps; step++) {
    const drawn = randomRequest(random, 1);
    if (drawn.kind !== 'compact' && drawn.kind !== 'range') await ask(server.channel, drawn);
  }
}

/** A digest of all pairs at each revision, or "compacted". */
async function historyOf({ client, revision }: Server): Promise<string[]> {
  const history: string[] = [];
  for (let at = BigInt(await revision()); at > 0n; at--) {
    const seen = await client.range({ ...everything, revision: at }).then(
      (answer) => sha256(pb.RangeResponse.encode({ ...answer, header: undefined }).finish()).toString('hex'),
      (error: Error) => (error.message.includes('compacted') ? 'compacted' : Promise.reject(error)),
    );
    history.push(seen);
  }
  return history;
}

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest();
const put = (key: string, value: Uint8Array) =>
  ({ kind: 'put', request: pb.PutRequest.create({ key: Buffer.from(key), value }) }) as const;

describe.skipIf(!hasEtcd || !hasEtcdctl || !existsSync(etcdReleases['3.4'].server))(
  `snapshots moved between Synod and etcd, seed ${seed} (needs etcd and etcdctl)`,
  { timeout: 120_000 },
  () => {
    describe.each([
      { way: 'from Synod to etcd', source: synod, target: etcd },
      { way: 'from etcd to Synod', source: etcd, target: synod },
      { way: 'from Synod to etcd 3.4', source: synod, target: olderEtcd },
      { way: 'from etcd 3.4 to Synod', source: olderEtcd, target: synod },
    ])('$way', ({ source, target }) => {
      test('keys, history and leases are transferred, and later writes give equal results', async () => {
        const from = await source();
        await changeAtRandom(from, 500);
        await from.ctl('compact 40');
        const [, lease] = (await from.ctl('lease grant 3600')).split(' ');
        await from.ctl(`put leased v --lease ${lease}`);
        await from.client.put(Uint8Array.of(255, 0, 200), Buffer.alloc(1_400_000, 7));
        await from.client.deleteRange({ key: Uint8Array.of(255, 0, 200) });
        await from.ctl(`snapshot save ${file}`);
        const revision = await from.revision();
        expect(JSON.parse(await from.ctl(`snapshot status ${file} -w json`))).toMatchObject({ revision });
        expect(await readBackup(file)).toMatchObject({ format: 'etcd', revision });
        const to = await target(file);
        expect(await to.ctl(`lease timetolive ${lease} --keys`)).toMatch(/TTL\(3600s\).*\[leased\]/);
        for (const server of [from, to]) await changeAtRandom(server, 100);
        expect(await historyOf(to)).toEqual(await historyOf(from));
      });

      test('an empty database is transferred, and its first write gets revision 2', async () => {
        await (await source()).ctl(`snapshot save ${file}`);
        expect((await (await target(file)).client.put('a', 'v')).header?.revision).toBe(2n);
      });

      test('users, passwords and permissions are transferred', async () => {
        const from = await source();
        for (const words of [
          'user add root:top',
          'role add root',
          'user grant-role root root',
          'user add ann:secret',
          'user add bot --no-password',
          'role add app',
          'role grant-permission app read app/ --prefix',
          'user grant-role ann app',
          'put app/a 1',
          'auth enable',
        ])
          await from.ctl(words);
        await from.ctl(`--user root:top snapshot save ${file}`);
        expect(await readBackup(file)).toMatchObject({ auth: { isEnabled: true, users: 3, roles: 2 } });
        const to = await target(file);
        expect(await to.ctl('--user ann:secret get app/a')).toBe('app/a\n1\n');
        expect(await to.ctl('--user root:top user list')).toBe('ann\nbot\nroot\n');
        await expect(to.ctl('--user ann:secret put app/a 2')).rejects.toThrow('permission denied');
        await expect(to.ctl('--user ann:wrong get app/a')).rejects.toThrow('authentication failed');
        await expect(to.ctl('get app/a')).rejects.toThrow('user name is empty');
      });
    });

    test('a large database is unchanged after etcd has imported, compacted and defragmented it', async () => {
      const from = await synod();
      for (let at = 0; at < 20_000; at++) await from.node.propose(put(`k/${at % 701}`, Buffer.alloc(at % 300, at)));
      await from.ctl(`snapshot save ${file}`);
      const between = await etcd(file);
      for (const words of ['compact 15000 --physical', `snapshot save ${file}`, 'defrag']) await between.ctl(words);
      const asked = { ...everything, revision: 17_000n };
      expect((await (await synod(file)).client.range(asked)).kvs).toEqual((await from.client.range(asked)).kvs);
    });

    test('an import that raises the revision cancels a resumed watch as compacted, and the revision survives an export to etcd', async () => {
      const from = await synod();
      await changeAtRandom(from, 100);
      await from.client.put('a', 'kept');
      // These bytes are what etcdctl saved from earlier releases.
      const blobs: Uint8Array[] = [];
      for await (const { blob } of from.client.snapshot()) blobs.push(blob);
      writeFileSync(file, Buffer.concat(blobs));
      const revision = await from.revision();
      expect(await readBackup(file)).toMatchObject({ format: 'synod', revision });
      const raised = await synod(file, 5e9);
      const client = clientOf(raised.endpoint);
      closing.push(() => client.close());
      const stream = watch(client);
      stream.send(creation('a', { startRevision: BigInt(revision + 1000) }));
      await stream.next();
      expect(await stream.next()).toMatchObject({ canceled: true, compactRevision: BigInt(revision + 5e9) });
      await raised.ctl(`snapshot save ${file}`);
      for (const to of [raised, await etcd(file), await synod(file)]) {
        expect(await to.revision()).toBe(revision + 5e9);
        expect((await to.client.range(everything)).kvs).toEqual((await from.client.range(everything)).kvs);
      }
    });

    test('a damaged snapshot file is refused with the cause', async () => {
      await (await synod()).ctl(`snapshot save ${file}`);
      const whole = readFileSync(file);
      const body = whole.subarray(0, -32);
      const signed = (bytes: Buffer) => Buffer.concat([bytes, sha256(bytes)]);
      for (const [bytes, cause] of [
        [body, 'copied from a data directory'],
        [whole.subarray(0, 10_000), 'truncated'],
        [Buffer.from(whole).fill(1, 9000, 9001), 'SHA-256 does not match'],
        [signed(body.subarray(0, -4096)), 'extends past the end of the file'],
        [signed(Buffer.from(body).fill(0, 3 * 4096)), 'is damaged'],
      ] as const) {
        writeFileSync(file, bytes);
        await expect(readBackup(file)).rejects.toMatchObject({
          failure: { kind: 'badBackup', message: expect.stringContaining(cause) as string },
        });
      }
    });
  },
);

test('writes and compactions during a snapshot export do not change the snapshot', async () => {
  const node = new SingleMachinePort();
  const write = async (count: number) => {
    for (let at = 0; at < count; at++) await node.propose(put(`k/${at % 3000}`, Buffer.alloc(200, at + count)));
  };
  const compact = () =>
    node.propose({ kind: 'compact', request: { revision: BigInt(node.machine.revision - 50), physical: false } });
  await write(10_000);
  await compact();
  const quiet = node.machine.openContent();
  const wanted = Buffer.concat(Array.from(exportEtcdDatabase(quiet), (piece) => Buffer.from(piece)));
  quiet.view.close();
  const pieces: Uint8Array[] = [];
  for (const piece of exportEtcdDatabase(node.machine.openContent())) {
    pieces.push(Buffer.from(piece));
    await write(100);
    await compact();
    node.machine.sweep(2000);
  }
  expect(Buffer.concat(pieces).equals(wanted)).toBe(true);
});
