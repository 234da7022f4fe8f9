/**
 * `npm test`: installs what is missing, builds, checks, and runs every test; `npm test FILE…` builds and runs these files only. Plain
 * JavaScript, because it may run before anything is installed. Where Debian's packages can be installed (root, apt-get) they are;
 * elsewhere the tests that need them are skipped, and the run ends with what was skipped and why.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { condaFolder, condaPackages, GO_CLIENT, goSettings } from './clients/programs.js';
import { installElectron } from './desktop/install-electron.js';
import { installEtcd } from './etcd/install-etcd.js';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const binaries = join(root, 'node_modules/.bin');

/** Debian package → a file that shows that it is there. */
const debianPackages = {
  chromium: '/usr/bin/chromium',
  'chromium-headless-shell': '/usr/bin/chromium-headless-shell',
  'openssh-server': '/usr/sbin/sshd',
  'openssh-client': '/usr/bin/ssh',
  openssl: '/usr/bin/openssl',
  'etcd-client': '/usr/bin/etcdctl',
  'etcd-server': '/usr/bin/etcd',
  'gnome-keyring': '/usr/bin/gnome-keyring-daemon',
  'libsecret-tools': '/usr/bin/secret-tool',
  'dbus-daemon': '/usr/bin/dbus-run-session',
  prometheus: '/usr/bin/prometheus',
  'prometheus-alertmanager': '/usr/bin/prometheus-alertmanager',
  'python3-aiosmtpd': '/usr/lib/python3/dist-packages/aiosmtpd',
  zsh: '/usr/bin/zsh',
  fish: '/usr/bin/fish',
  // For the desktop application: what Electron is linked to, a display, a window manager, and a person's keys.
  'libgtk-3-0': '/usr/share/doc/libgtk-3-0',
  libnss3: '/usr/share/doc/libnss3',
  libasound2: '/usr/share/doc/libasound2',
  libgbm1: '/usr/share/doc/libgbm1',
  xvfb: '/usr/bin/Xvfb',
  openbox: '/usr/bin/openbox',
  xdotool: '/usr/bin/xdotool',
  // For its packages.
  rpm: '/usr/bin/rpmbuild',
  '7zip': '/usr/bin/7zz',
  libnotify4: '/usr/share/doc/libnotify4',
  'libsecret-1-0': '/usr/share/doc/libsecret-1-0',
  'xdg-utils': '/usr/bin/xdg-open',
};

/** The same for the lab of hosts (docs/internals/lab.md), which some machines cannot run anyway. */
const labPackages = {
  debootstrap: '/usr/sbin/debootstrap',
  'systemd-container': '/usr/bin/systemd-nspawn',
  nftables: '/usr/sbin/nft',
  iproute2: '/usr/bin/ip',
  'python3-fusepy': '/usr/lib/python3/dist-packages/fusepy.py',
  zstd: '/usr/bin/zstd',
};

/** The same for the clients of test/clients. */
const clientPackages = {
  patroni: '/usr/bin/patroni',
  postgresql: '/usr/share/doc/postgresql',
  'python3-etcd': '/usr/lib/python3/dist-packages/etcd',
  'python3-idna': '/usr/lib/python3/dist-packages/idna',
  'python3-psycopg2': '/usr/lib/python3/dist-packages/psycopg2',
  'python3-etcd3': '/usr/lib/python3/dist-packages/etcd3',
  haproxy: '/usr/sbin/haproxy',
  age: '/usr/bin/age',
  'golang-go': '/usr/bin/go',
  'golang-etcd-server-dev': GO_CLIENT,
};

async function run(command, args) {
  process.stdout.write(`\n> ${command} ${args.join(' ')}\n`);
  const env = { ...process.env, PATH: `${binaries}${delimiter}${process.env.PATH}` };
  const child = spawn(command, args, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'], env });
  const [status] = await once(child, 'exit').catch(() => [1]);
  return status ?? 1;
}

/** Waits for all, so that none is left half done. Ends the run if one has failed. */
async function must(...steps) {
  const status = (await Promise.all(steps)).find((one) => one !== 0);
  if (status !== undefined) process.exit(status);
}

function missingOf(packages) {
  return Object.entries(packages).flatMap(([name, file]) => (existsSync(file) ? [] : [name]));
}

/** Policy: installing a package here must not start a service. */
function install(names) {
  if (names.length === 0) return 0;
  const settings = ['DEBIAN_FRONTEND=noninteractive', 'RUNLEVEL=1'];
  return run('env', [...settings, 'apt-get', 'install', '-y', '-qq', '--no-install-recommends', ...names]);
}

async function installDebianPackages() {
  const missing = missingOf(debianPackages);
  const optional = [labPackages, clientPackages].map(missingOf);
  if (missing.length + optional.flat().length === 0) return 0;
  if (process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) {
    const names = [...missing, ...optional.flat()].join(', ');
    process.stdout.write(`Some tests are skipped, because only root can install, from Debian's packages: ${names}\n`);
    return 0;
  }
  if ((await run('apt-get', ['update', '-qq'])) !== 0 || (await install(missing)) !== 0) return 1;
  for (const names of optional) await install(names);
  return 0;
}

/** Installs what Debian lacks, and fills Go's build cache. If that fails, the tests that need it say so. */
async function prepareClients() {
  if (existsSync(GO_CLIENT)) await run('env', [...goSettings, '/usr/bin/go', 'build', 'go.etcd.io/etcd/clientv3']);
  if (Object.keys(condaPackages).every((program) => existsSync(join(condaFolder, 'bin', program)))) return;
  const packages = Object.values(condaPackages);
  if ((await run('micromamba', ['create', '-y', '-q', '-p', condaFolder, '-c', 'conda-forge', ...packages])) !== 0)
    process.stdout.write(
      `Some tests are skipped, because micromamba is missing or could not install: ${packages.join(', ')}\n`,
    );
}

async function prepareEtcd() {
  await installEtcd().catch(({ message }) =>
    process.stdout.write(`Tests beside etcd 3.5 are skipped, because it could not be installed: ${message}\n`),
  );
}

async function prepareElectron() {
  try {
    process.env.ELECTRON_OVERRIDE_DIST_PATH ||= await installElectron(root);
  } catch ({ message }) {
    process.stdout.write(`Tests of the desktop application are skipped, because there is no Electron: ${message}\n`);
  }
}

/** Built before the tests, whose time is limited. Where it cannot be, the tests that stand on it are skipped with that reason. */
async function prepareLab() {
  if ((await run('node', ['test/lab/main.ts', 'prepare'])) !== 0)
    process.env.SYNOD_LAB_OBSTACLE = 'the root file system of the hosts could not be built';
}

/** One whom the system's list of users lacks, as in many containers, has none. */
function hasLoginShell() {
  try {
    return !/(nologin|false)$/.test(userInfo().shell ?? '');
  } catch {
    return false;
  }
}

const chosen = process.argv.slice(2);
const isWanted = (files) => chosen.length === 0 || chosen.some((file) => files.test(file));

async function check() {
  if (chosen.length > 0) return built;
  if ((await built) !== 0) return built;
  // Side by side, because each leaves a core idle at its start or end.
  const [checked, tested] = await Promise.all([
    run('node', ['test/check.ts']),
    run('vitest', ['run', '--project', 'unit*']),
  ]);
  return checked || tested;
}

async function prepare() {
  const status = (await installDebianPackages()) || (await built);
  if (status === 0)
    await Promise.all([
      isWanted(/lab|hosts/) && prepareLab(),
      // One after the other, because both may use micromamba, which locks its cache.
      Promise.resolve(isWanted(/desktop|packaging/) && prepareElectron()).then(
        () => isWanted(/clients/) && prepareClients(),
      ),
      isWanted(/etcd|bench/) && prepareEtcd(),
    ]);
  return status;
}

if (process.platform !== 'linux') {
  process.stdout.write(
    'Nodes run only on Linux. So `npm run check` and all tests are skipped, except those that only compute. Use WSL 2 or a Linux machine for them.\n',
  );
  await must(run(process.execPath, ['electron/cli/launch.js', '--prepare-only']));
  const projects = ['--project', 'unit*'];
  process.exit(await run(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...projects, ...chosen]));
}
if (!hasLoginShell())
  process.stdout.write('Tests that log in over sshd are skipped: this account has no login shell.\n');
// On a new machine the preparation mostly waits for downloads, so the checks and the unit tests run meanwhile.
const built = run(process.execPath, ['electron/cli/launch.js', '--prepare-only']);
await must(check(), prepare());
await must(run('vitest', ['run', ...(chosen.length > 0 ? chosen : ['--project', 'processes'])]));
