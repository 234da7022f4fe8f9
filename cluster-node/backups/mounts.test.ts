import { expect, it } from 'vitest';
import { missingMount } from './mounts.ts';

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
