/**
 * Fixes that a preflight can offer. The operator sees the exact commands, which run as root under `sh -e`. Each fix
 * can be repeated, changes only its own file or one setting, and says how to undo it.
 */
import { formatList } from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostCheckFix } from '../../../../../contract/changes/checks.ts';

const SYSCTL_FILE = '/etc/sysctl.d/60-synod.conf';
const HUGE_PAGES_FILE = '/etc/tmpfiles.d/synod-huge-pages.conf';
const HUGE_PAGES_SWITCH = '/sys/kernel/mm/transparent_hugepage/enabled';

export function lowerSwappinessFix(before: number): HostCheckFix {
  return {
    fixId: 'swappiness',
    title: 'Swap only as a last resort (vm.swappiness 1)',
    commands: [`echo 'vm.swappiness = 1' > ${SYSCTL_FILE}`, 'sysctl -q -w vm.swappiness=1'],
    undo: [`rm -f ${SYSCTL_FILE}`, `sysctl -q -w vm.swappiness=${before}`],
  };
}

export const hugePagesOnRequestFix: HostCheckFix = {
  fixId: 'hugePages',
  title: 'Use huge pages only when a program asks for them (madvise)',
  commands: [
    `echo 'w ${HUGE_PAGES_SWITCH} - - - - madvise' > ${HUGE_PAGES_FILE}`,
    `echo madvise > ${HUGE_PAGES_SWITCH}`,
  ],
  undo: [`rm -f ${HUGE_PAGES_FILE}`, `echo always > ${HUGE_PAGES_SWITCH}`],
};

/** `service` is installed but not running. */
export function startClockServiceFix(service: string): HostCheckFix {
  return {
    fixId: 'clockService',
    title: `Synchronise the clock with ${service}`,
    commands: [`systemctl enable --now ${service}.service`],
    undo: [`systemctl disable --now ${service}.service`],
  };
}

export function enableLingeringFix(user: string): HostCheckFix {
  return {
    fixId: 'linger',
    title: `Enable lingering for ${user}, so that nodes survive logout and reboot`,
    commands: [`loginctl enable-linger ${quoted(user)}`, `systemctl start "user@$(id -u ${quoted(user)}).service"`],
    undo: [`loginctl disable-linger ${quoted(user)}`],
  };
}

/** A name that the host has reported, as one word for its shell. */
function quoted(name: string): string {
  return /^[\w.@-]+$/.test(name) ? name : `'${name.replaceAll("'", `'\\''`)}'`;
}

/** Only adds rules. `zone`: the firewalld zone, or null for the default zone. */
export function openPortsFix(
  firewall: 'firewalld' | 'ufw',
  ports: readonly number[],
  zone: string | null = null,
): HostCheckFix {
  const each = (of: (port: number) => string): string[] => ports.map(of);
  if (firewall === 'ufw')
    return {
      fixId: 'firewall',
      title: `Allow ${formatList(ports)} through the firewall (ufw)`,
      commands: each((port) => `ufw allow ${port}/tcp comment synod`),
      undo: each((port) => `ufw delete allow ${port}/tcp`),
    };
  const command = zone === null ? 'firewall-cmd -q' : `firewall-cmd -q --zone=${quoted(zone)}`;
  const both = (verb: string) => (port: number) =>
    `${command} --permanent --${verb}-port=${port}/tcp; ${command} --${verb}-port=${port}/tcp`;
  return {
    fixId: 'firewall',
    title: `Allow ${formatList(ports)} through the firewall (firewalld)`,
    commands: each(both('add')),
    undo: each(both('remove')),
  };
}

/**
 * For machines that are copies of one image. The id is random, because systemd-machine-id-setup may take the same id
 * from a hypervisor or container again. Running programs keep the old id until a reboot.
 */
export const newMachineIdFix: HostCheckFix = {
  fixId: 'machineId',
  title: 'Generate a new machine id',
  commands: [
    'cp -p /etc/machine-id /etc/machine-id.before-synod',
    'tr -d - < /proc/sys/kernel/random/uuid > /etc/machine-id.synod-new',
    'chmod 444 /etc/machine-id.synod-new',
    'mv -f /etc/machine-id.synod-new /etc/machine-id',
    '[ -L /var/lib/dbus/machine-id ] || [ ! -e /var/lib/dbus/machine-id ] || cp /etc/machine-id /var/lib/dbus/machine-id',
  ],
  undo: ['mv /etc/machine-id.before-synod /etc/machine-id'],
};
