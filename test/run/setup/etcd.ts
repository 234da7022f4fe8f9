/**
 * etcd 3.5, which Synod is compared with. Debian 12 and conda-forge have only 3.4, so it is unpacked from Debian 13's packages
 * into the tests' cache. apt gets lists of its own for that: the system's sources and packages stay as they are.
 */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { etcdFolder } from './places.ts';
import { run } from './run.ts';

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** Does nothing if it is there. Rejects where apt knows no Debian mirror. */
export async function installEtcd(): Promise<void> {
  if (existsSync(etcdFolder)) return;
  const known = await run('apt-get', ['indextargets', '--no-release-info', '--format', '$(RELEASE) $(REPO_URI)']);
  const [, mirror] = /^(?:bookworm|trixie) (\S+)$/m.exec(known) ?? [];
  if (mirror === undefined) throw new Error('apt knows no mirror of Debian 12 or 13');
  mkdirSync(dirname(etcdFolder), { recursive: true });
  const cwd = mkdtempSync(`${etcdFolder}-`);
  try {
    chmodSync(cwd, 0o755);
    mkdirSync(join(cwd, 'lists/partial'), { recursive: true });
    writeFileSync(join(cwd, 'sources.list'), `deb [signed-by=${KEYRING}] ${mirror} trixie main\n`);
    const settings = [
      `Dir::Etc::sourcelist=${cwd}/sources.list`,
      'Dir::Etc::sourceparts=-',
      `Dir::State::lists=${cwd}/lists`,
      `Dir::Cache=${cwd}`,
      'Acquire::Languages=none',
    ].flatMap((setting) => ['-o', setting]);
    await run('apt-get', ['-qq', ...settings, 'update'], { cwd });
    await run('apt-get', ['-qq', ...settings, 'download', 'etcd-server', 'etcd-client'], { cwd });
    for (const file of readdirSync(cwd)) if (file.endsWith('.deb')) await run('dpkg', ['-x', file, 'root'], { cwd });
    renameSync(join(cwd, 'root/usr/bin'), etcdFolder);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
