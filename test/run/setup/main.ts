/** `npm run test:setup`: says what the system tests lack on this machine, and installs it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { labObstacle } from '../../lab/obstacle.ts';
import { cacheFolder, isRootFileSystemThere, rootFileSystem } from '../../lab/root-file-system.ts';
import { installPackages, missingPackages } from './debian.ts';
import { installElectron } from './electron.ts';
import { installEtcd } from './etcd.ts';
import {
  condaElectron,
  condaFolder,
  condaPackages,
  etcdFolder,
  findElectron,
  GO_CLIENT,
  goSettings,
  openSshFolder,
} from './places.ts';
import { run } from './run.ts';

interface Installation {
  readonly name: string;
  readonly details: string;
  readonly isMissing: boolean;
  install(): Promise<unknown>;
}

const packages = missingPackages();

const fromDebian: readonly Installation[] = [
  {
    name: 'Debian packages',
    details: `${packages.join(', ')}, and what they depend on`,
    isMissing: packages.length > 0,
    install: () => installPackages(packages),
  },
  {
    name: 'etcd 3.5',
    details: `unpacked from Debian 13's packages into ${etcdFolder}`,
    isMissing: !existsSync(etcdFolder),
    install: installEtcd,
  },
  {
    name: 'Debian for lab hosts',
    details: `built by debootstrap in ${cacheFolder()}`,
    isMissing: !isRootFileSystemThere(),
    async install() {
      const obstacle = labObstacle();
      if (obstacle !== null) throw new Error(`No lab can run here: ${obstacle}.`);
      await rootFileSystem();
    },
  },
  {
    name: "etcd's Go client",
    details: "compiled into Go's build cache",
    isMissing: !existsSync(GO_CLIENT),
    install: () => run('env', [...goSettings, '/usr/bin/go', 'build', 'go.etcd.io/etcd/clientv3']),
  },
];

const installFromConda = (folder: string, names: readonly string[]) =>
  run('micromamba', ['create', '-y', '-q', '-p', folder, '-c', 'conda-forge', ...names]);

const fromConda: readonly Installation[] = [
  {
    name: 'Electron',
    details: `from conda-forge into ${condaElectron}, or else by its own download into node_modules`,
    isMissing: findElectron() === undefined,
    install: installElectron,
  },
  {
    name: Object.keys(condaPackages).join(', '),
    details: `from conda-forge by micromamba, into ${condaFolder}`,
    isMissing: Object.keys(condaPackages).some((program) => !existsSync(join(condaFolder, 'bin', program))),
    install: () => installFromConda(condaFolder, Object.values(condaPackages)),
  },
  {
    name: 'OpenSSH 10',
    details: `from conda-forge by micromamba, into ${openSshFolder}`,
    isMissing: !existsSync(join(openSshFolder, 'bin/sshd')),
    install: () => installFromConda(openSshFolder, ['openssh=10']),
  },
];

const say = (line: string) => void process.stdout.write(`${line}\n`);

/** One after the other, because apt and micromamba each hold a lock. */
async function installSequentially(installations: readonly Installation[]): Promise<void> {
  for (const installation of installations) {
    try {
      await installation.install();
      say(`ok   ${installation.name}`);
    } catch (error) {
      say(`FAIL ${installation.name}: ${(error as Error).message}`);
      process.exitCode = 1;
    }
  }
}

const { dryRun } = new Command('npm run test:setup --')
  .description('Installs what the system tests need. It enables and starts no service.')
  // Without "--" before it, npm takes the option for itself.
  .option('--dry-run', 'only say what would be installed', process.env['npm_config_dry_run'] === 'true')
  .parse()
  .opts<{ dryRun: boolean }>();

const queues = [fromDebian, fromConda].map((all) => all.filter(({ isMissing }) => isMissing));
if (queues.flat().length === 0) say('All that the system tests need is installed.');
else {
  say(`This ${dryRun ? 'would' : 'will'} be installed, which takes some minutes. No service is enabled or started.`);
  for (const { name, details } of queues.flat()) say(`- ${name}: ${details}`);
  if (!dryRun && packages.length > 0)
    say('If you interrupt this, run it again before apt or dpkg, which would enable the half-installed services.');
  if (!dryRun) await Promise.all(queues.map(installSequentially));
  if (process.exitCode)
    say('Run this command again when the cause is mended. Until then, some system tests are skipped.');
}
