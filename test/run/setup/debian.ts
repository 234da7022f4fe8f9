/** The Debian packages that the system tests need. Tests start their own servers, so no package may enable or start its service. */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './run.ts';

const PACKAGES = {
  browser: 'chromium chromium-headless-shell nginx',
  logins: 'openssh-server openssh-client openssl zsh fish gnome-keyring libsecret-tools dbus-daemon',
  etcd: 'etcd-client etcd-server golang-go golang-etcd-server-dev protobuf-compiler',
  alertsAndBackups: 'prometheus prometheus-alertmanager python3-aiosmtpd age',
  desktop: 'libgtk-3-0 libnss3 libasound2 libgbm1 xvfb openbox xdotool weston',
  packaging: 'rpm 7zip libnotify4 libsecret-1-0 xdg-utils',
  labHosts: 'debootstrap systemd-container nftables iproute2 python3-fusepy zstd',
  model: 'spin gcc libc6-dev',
  runtimeLibrary: 'gcc-aarch64-linux-gnu',
  clients: 'patroni postgresql python3-etcd python3-idna python3-psycopg2 python3-etcd3 haproxy',
};

/**
 * The packages' scripts find our versions of Debian's service tools first. Unlike a policy-rc.d, that also keeps services
 * from being enabled, and there is nothing to undo after an interruption.
 */
export const PATH_WITHOUT_SERVICES = `${join(import.meta.dirname, 'no-services')}:/usr/sbin:/usr/bin:/sbin:/bin`;

export function missingPackages(): string[] {
  const format = '${db:Status-Status} ${Package} ${Provides}\n';
  const { stdout } = spawnSync('dpkg-query', ['--show', '--showformat', format], { encoding: 'utf8' });
  const installed = new Set(stdout?.match(/^installed .*/gm)?.flatMap((line) => line.split(/[ ,]+/)));
  return Object.values(PACKAGES).flatMap((names) => names.split(' ').filter((name) => !installed.has(name)));
}

const enabledServices = () => globSync(['/etc/systemd/{system,user}/*.{wants,requires}/*', '/etc/rc?.d/S*']);

export async function installPackages(names: readonly string[]): Promise<void> {
  if (!existsSync('/usr/bin/apt-get')) throw new Error('This is not Debian. Install the same programs by hand.');
  if (process.getuid?.() !== 0) throw new Error('Only root can install them. Run this command as root.');
  const before = new Set(enabledServices());
  // needrestart would restart the services whose libraries are upgraded.
  const env = {
    ...process.env,
    PATH: PATH_WITHOUT_SERVICES,
    DEBIAN_FRONTEND: 'noninteractive',
    NEEDRESTART_SUSPEND: '1',
  };
  // After an interruption apt asks for this command, which would enable the services if it were run by hand.
  if (readdirSync('/var/lib/dpkg/updates').length > 0) await run('dpkg', ['--configure', '--pending'], { env });
  await run('apt-get', ['update', '-qq'], { env });
  const options = ['-qq', '--no-install-recommends', '--no-remove', '-o', `DPkg::Path=${PATH_WITHOUT_SERVICES}`];
  await run('apt-get', ['install', ...options, ...names], { env });
  const enabled = enabledServices().filter((link) => !before.has(link));
  if (enabled.length > 0)
    throw new Error(`A package has enabled services anyway. Delete these links: ${enabled.join(' ')}`);
}
