/** Every acknowledged write outlasts power cuts and write errors of a real kernel. grpc-js writes, and etcdctl reads. */
import { readFileSync } from 'node:fs';
import { beforeAll, expect, test } from 'vitest';
import { KvClient } from '../../fixtures/kv-client.ts';
import { until } from '../../fixtures/until.ts';
import { diskPath, GUEST_MS } from './machine.ts';
import { serverOfFile, UNIT } from './server.ts';

const server = serverOfFile();
const acknowledged = new Map<string, string>();
let written = 0;
beforeAll(() => server.createCluster());

/** `blow` strikes while four callers write. Each caller ends at its first failure. */
async function underWrites(blow: () => Promise<unknown>): Promise<void> {
  const { endpoints, tls } = server.access;
  const [ca = '', certificate = '', key = ''] = [tls.ca, tls.cert, tls.key].map((path) => readFileSync(path, 'utf8'));
  const client = new KvClient(endpoints.join().replace('https://', ''), ca, { certificate, key });
  const wanted = acknowledged.size + 100;
  const callers = Promise.allSettled(
    Array.from({ length: 4 }, async () => {
      for (;;) {
        const name = `k/${++written}`;
        const value = name.repeat(1 + ((written * 37) % 300));
        await client.put(name, value, 60_000);
        acknowledged.set(name, value);
      }
    }),
  );
  await until('writes are acknowledged', () => acknowledged.size >= wanted, GUEST_MS);
  await blow();
  await callers;
  client.close();
}

async function lostWrites(): Promise<string[]> {
  await server.serves();
  const pairs = (await server.etcdctl('get', '--prefix', 'k/')).matchAll(/(.+)\n(.+)\n/g);
  const held = new Map([...pairs].map(([, key, value]) => [key, value]));
  process.stdout.write(`${acknowledged.size} acknowledged writes, ${held.size} keys\n`);
  return [...acknowledged].flatMap(([key, value]) => (held.get(key) === value ? [] : key));
}

test('no acknowledged write is lost when the disk returns write errors (dm-flakey)', async () => {
  const table = (target: string, options = '') => `--table "0 4194304 ${target} ${diskPath('FLAKY')} 0 ${options}"`;
  await server.plug('FLAKY');
  await server.moveData(
    `dmsetup create flaky ${table('linear')}; mkfs.ext4 -q /dev/mapper/flaky; mount /dev/mapper/flaky /srv/data`,
  );
  await underWrites(() =>
    server.sh(`dmsetup reload flaky ${table('flakey', '0 600 1 error_writes')}; dmsetup resume --nolockfs flaky`),
  );
  await expect.poll(() => server.says('cluster status shop')).toMatch(/Writes have stopped[^]*(disk|read-only)/);
  await server.sh(`systemctl stop ${UNIT}; umount /srv/data; dmsetup reload flaky ${table('linear')}; dmsetup resume flaky
    e2fsck -fy /dev/mapper/flaky || [ $? = 1 ]; mount /dev/mapper/flaky /srv/data`);
  await server.synod('node start node-1 --yes');
  expect(await lostWrites()).toEqual([]);
});

test.for([
  { fileSystem: 'ext4', cuts: 7, sector: 512 },
  { fileSystem: 'xfs', cuts: 7, sector: 4096 },
  { fileSystem: 'btrfs', cuts: 6, sector: 512 },
])('$cuts power cuts on $fileSystem ($sector-byte sectors) lose no write', async ({ fileSystem, cuts, sector }) => {
  const device = sector === 4096 ? '/dev/nvme0n1' : diskPath(fileSystem);
  if (sector !== 4096) await server.plug(fileSystem);
  expect(Number(await server.sh(`blockdev --getss ${device}`))).toBe(sector);
  await server.moveData(`mkfs.${fileSystem} -q ${device}; sed -i /srv.data/d /etc/fstab
    echo '${device} /srv/data ${fileSystem} x-systemd.device-timeout=600' >>/etc/fstab; systemctl daemon-reload; mount /srv/data`);
  for (let cut = 0; cut < cuts; cut++) {
    await underWrites(async () => {
      await server.sh(`echo unsynced >/srv/data/control-${cut}`);
      await server.cutPower();
    });
    await server.boot();
    expect(await lostWrites()).toEqual([]);
  }
  // The cuts do lose what was not synced.
  expect(Number(await server.sh('cat /srv/data/control-* | wc -l'))).toBeLessThan(cuts);
});
