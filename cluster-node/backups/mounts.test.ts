import { existsSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { isOnOwnDisk, missingMount } from './mounts.ts';

const fstab = 'UUID=1 / ext4 defaults\n#nas:/old /srv nfs\nnas:/export\t/mnt/nas/  nfs nofail\n/dev/sdb none swap\n';

it.each([
  ['/mnt/nas', '', '/mnt/nas'],
  ['/mnt/nas/orders', '/dev/sdc /mnt xfs', '/mnt/nas'],
  ['/mnt/nas/orders', 'nas:/export /mnt/nas nfs4', null],
  ['/mnt/nas/orders', 'other:/ /mnt/nas/orders nfs4', null],
  ['/mnt/nas2', '', null],
  ['/srv/backups', '', null],
])('%s with "%s" mounted lacks the mount %s', (path, mounted, missing) => {
  expect(missingMount(path, { fstab, mounts: `/dev/sda / ext4 rw\n${mounted}\n` })).toBe(missing);
});

it('notices a missing mount whose mount point is on a third file system', async ({ signal, skip }) => {
  skip(!existsSync('/dev/shm'), 'there is no /dev/shm');
  const path = realpathSync(mkdtempSync('/dev/shm/synod-mounts-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const fstabPath = `${path}/fstab`;
  writeFileSync(fstabPath, `nas:/export ${path} nfs\n`);
  await expect(isOnOwnDisk(path, { dataDir: '/', signal, fstabPath })).rejects.toThrow('is not mounted');
});
