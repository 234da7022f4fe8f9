/** Debian's real service tools, called as a package's script calls them, on an empty root folder. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PATH_WITHOUT_SERVICES } from '../../run/setup/debian.ts';

const USUAL_PATH = '/usr/sbin:/usr/bin:/sbin:/bin';
const INSTALL = String.raw`
  mkdir -p lib/systemd/system etc/init.d
  printf '[Install]\nWantedBy=multi-user.target\n' > lib/systemd/system/synod-sample.service
  printf '### BEGIN INIT INFO\n# Default-Start: 2\n# Default-Stop: 0\n### END INIT INFO\n' > etc/init.d/synod-sample
  update-rc.d synod-sample defaults
  if deb-systemd-helper --quiet was-enabled synod-sample.service; then deb-systemd-helper enable synod-sample.service; fi`;

function enabledAfter(...paths: string[]): string[] {
  const cwd = mkdtempSync(join(tmpdir(), 'root-'));
  for (const PATH of paths)
    execFileSync('sh', ['-ec', INSTALL], {
      cwd,
      env: { PATH, DPKG_ROOT: cwd, DPKG_MAINTSCRIPT_PACKAGE: 'synod-sample' },
    });
  return globSync(['etc/systemd/system/*/*', 'etc/rc?.d/S*'], { cwd });
}

it('the test set-up installs Debian packages without enabling their services, also on upgrade', ({ skip }) => {
  skip(!existsSync('/usr/bin/deb-systemd-helper'), 'this is not Debian');
  expect(enabledAfter(USUAL_PATH)).toHaveLength(2);
  expect(enabledAfter(PATH_WITHOUT_SERVICES, USUAL_PATH)).toEqual([]);
});
