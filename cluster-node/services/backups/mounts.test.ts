import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { isOnLocalDisk, findMissingMount } from './mounts.ts';

const fstab = 'UUID=1 / ext4 defaults\n#nas:/old /srv nfs\nnas:/export\t/mnt/nas/  nfs nofail\n/dev/sdb none swap\n';

it.each([
  ['/mnt/nas', '', '/mnt/nas'],
  ['/mnt/nas/orders', '/dev/sdc /mnt xfs', '/mnt/nas'],
  ['/mnt/nas/orders', 'nas:/export /mnt/nas nfs4', null],
  ['/mnt/nas/orders', 'other:/ /mnt/nas/orders nfs4', null],
  ['/mnt/nas2', '', null],
  ['/srv/backups', '', null],
])('for the destination %s with "%s" mounted, the missing mount is %s', (path, mounted, missing) => {
  expect(findMissingMount(path, { fstab, mounts: `/dev/sda / ext4 rw\n${mounted}\n` })).toBe(missing);
});

it("a backup folder's unmounted file system is detected even if fstab lists it before the root file system", () => {
  const tables = { fstab: 'nas:/export /mnt/nas nfs\nUUID=1 / ext4 defaults\n', mounts: '/dev/sda / ext4 rw\n' };
  expect(findMissingMount('/mnt/nas/orders', tables)).toBe('/mnt/nas');
});

it('a missing mount is detected even if its mount point is on a third file system', async ({ signal }) => {
  const path = '/proc/sys/kernel';
  const folder = mkdtempSync(`${tmpdir()}/synod-mounts-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const fstabPath = `${folder}/fstab`;
  writeFileSync(fstabPath, `nas:/export ${path} nfs\n`);
  await expect(isOnLocalDisk(path, { dataDir: '/', signal, fstabPath })).rejects.toThrow('is not mounted');
});

it("a folder on the node's own disk counts as local, and one on another file system does not", async ({ signal }) => {
  const isLocal = (path: string) => isOnLocalDisk(path, { dataDir: tmpdir(), signal, fstabPath: '/dev/null' });
  expect([await isLocal(tmpdir()), await isLocal('/proc/sys')]).toEqual([true, false]);
});
