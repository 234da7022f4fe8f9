/**
 * Examines a host further than its facts: a POSIX shell script that prints `key=value` lines and changes nothing.
 * Some values need root rights (SMART, firewall rules). They are read if sudo works without a password, and otherwise
 * stay unknown.
 */
import * as z from 'zod';
import type { Drive } from '../../../../../../cluster-node/shared/contract/host/hardware.ts';
import { hostLayout, hostPaths } from '../../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { parseSmartctlDrive, smartctlArguments } from '../../../../../../cluster-node/shared/formats/smartctl.ts';
import { OWN_SUDO_PREFIX } from '../../../../hosts/ssh/basics/own-marks.ts';
import { type FileSystemInfo, diskShellFunction, parseFileSystemInfo } from '../../../../hosts/registry/disk.ts';
import {
  parseKibibytes,
  linesAfterPrefix,
  parseNumber,
  parseKeyValueLines,
} from '../../../../hosts/registry/script-output.ts';
import { shellQuote } from '../../../../hosts/ssh/basics/shell-command.ts';
import { FailureError } from '../../../../state/failures/failure.ts';
import { type HostConfinement, confinementScript, hostConfinementSchema } from './confinement.ts';
import { type FirewalldConfig, firewalldScript, parseFirewalldConfig } from './firewalld.ts';
import { type FirewallInputRules, judgeFirewallInputRules } from './input-rules.ts';

/**
 * A script for `sh -s`. `dataDir`: absolute path that may not exist yet. null: the home folder. `isKnownMachine`:
 * only reads what differs between logins on one machine. Append its output to the complete output of the first login.
 */
export function hostProbeScript(dataDir: string | null, { isKnownMachine = false } = {}): string {
  return `
LC_ALL=C; export LC_ALL
PATH=$PATH:/usr/sbin:/sbin
data=${dataDir === null ? '$HOME' : shellQuote(dataDir)}
say() { printf '%s=%s\\n' "$1" "$(printf '%s' "$2" | tr '\\n' ' ')"; }
if [ "$(id -u)" = 0 ]; then rights=root; root() { "$@"; }
elif ! command -v sudo >/dev/null 2>&1; then rights=none; root() { false; }
elif sudo -n true </dev/null >/dev/null 2>&1; then rights=sudo; root() { sudo -n ${OWN_SUDO_PREFIX.join(' ')} "$@"; }
elif sudo -n -l 2>&1 </dev/null | grep -Eq '(password|authentication) is required'; then rights=password; root() { false; }
else rights=none; root() { false; }; fi
say rights $rights
memory() { awk -v key="$1:" '$1 == key {print $2}' /proc/meminfo; }
say memoryAvailableKib "$(memory MemAvailable)"
say swapKib "$(memory SwapTotal)"
say swappiness "$(cat /proc/sys/vm/swappiness 2>/dev/null)"
say hugePages "$(sed -n 's/.*\\[\\(.*\\)\\].*/\\1/p' /sys/kernel/mm/transparent_hugepage/enabled 2>/dev/null)"
say openFiles "$(ulimit -Hn)"
say load1 "$(cut -d' ' -f1 /proc/loadavg 2>/dev/null)"

while [ ! -d "$data" ] && [ "$data" != / ]; do data=$(dirname "$data"); done
say dataAt "$data"
${diskShellFunction}
disk data "$data"
number=$(stat -L -c %d "$data" 2>/dev/null || echo 0)
device=$(readlink -f "/sys/dev/block/$((number >> 8 & 4095)):$((number & 255 | number >> 12 & 1048320))" 2>/dev/null)
[ -d "$device" ] || device=
[ -z "$device" ] || [ ! -f "$device/partition" ] || device=\${device%/*}
say disk "\${device##*/}"
say rotational "$([ -z "$device" ] || cat "$device/queue/rotational" 2>/dev/null)"
say model "$([ -z "$device" ] || cat "$device/device/model" 2>/dev/null)"
say homeNodes "$(ls "$HOME/${hostLayout.nodes}" 2>/dev/null)"

${isKnownMachine ? 'exit 0' : ''}
active() { for unit in "$@"; do systemctl is-active --quiet "$unit" 2>/dev/null && { echo "$unit"; return; }; done; }
say clockService "$(active chrony chronyd systemd-timesyncd ntpd ntpsec ntp openntpd)"
say clockSynchronised "$(timeout 3 timedatectl show -p NTPSynchronized --value 2>/dev/null)"
for unit in systemd-timesyncd chrony chronyd; do
  [ -n "$(systemctl list-unit-files "$unit.service" --no-legend 2>/dev/null)" ] && { say clockInstalled $unit; break; }
done
# The unit of ufw is active while ufw itself is off.
firewall=$(active firewalld)
[ -n "$firewall" ] || ! grep -q '^ENABLED=yes' /etc/ufw/ufw.conf 2>/dev/null || firewall=ufw
say firewall "$firewall"
case "$firewall" in
  ufw) said=$(root ufw status verbose 2>/dev/null) && say firewallPorts "any of: $(printf '%s\n' "$said" |
    awk '/^Default: allow .incoming/ {print "any"} / (ALLOW|LIMIT) IN / {print $1}')" ;;
  firewalld) ${firewalldScript} ;;
  *) if root true; then for list in 'nft list ruleset' iptables-save ip6tables-save iptables-legacy-save; do
    ! command -v "\${list%% *}" >/dev/null || { root $list && echo '# read'; }
  done 2>/dev/null | head -c 1000000 | sed 's/^/rule=/'; fi ;;
esac
${confinementScript}
say systemNodes "$(ls ${hostPaths('system').nodesDir} 2>/dev/null || root ls ${hostPaths('system').nodesDir} 2>/dev/null)"
say virtual "$(systemd-detect-virt 2>/dev/null)"

total() { cat "$@" 2>/dev/null | awk '{sum += $1; seen = 1} END {if (seen) print sum}'; }
say memoryCorrected "$(total /sys/devices/system/edac/mc/mc*/ce_count)"
say memoryUncorrected "$(total /sys/devices/system/edac/mc/mc*/ue_count)"
# Arrays and volumes of LVM or dm-crypt have no SMART: the disks below them do.
below() {
  if [ -n "$(ls "$1/slaves" 2>/dev/null)" ]; then for one in "$1"/slaves/*; do below "$(readlink -f "$one")"; done
  elif [ -f "$1/partition" ]; then dirname "$1"
  else echo "$1"; fi
}
[ -z "$device" ] || say smart "$(for drive in $(below "$device" | sort -u); do
  root timeout 10 smartctl ${smartctlArguments.join(' ')} "/dev/\${drive##*/}" 2>/dev/null
done)"
exit 0
`;
}

const text = z.string().default('');
const rawSchema = hostConfinementSchema.extend({
  homeNodes: text,
  systemNodes: text,
  rights: z.enum(['root', 'sudo', 'password', 'none']),
  memoryAvailableKib: text,
  swapKib: text,
  swappiness: text,
  hugePages: text,
  openFiles: text,
  load1: text,
  dataAt: z.string().startsWith('/'),
  disk: text,
  rotational: text,
  model: text,
  clockService: text,
  clockSynchronised: text,
  clockInstalled: text,
  firewall: text,
  firewallPorts: text,
  virtual: text,
  memoryCorrected: text,
  memoryUncorrected: text,
  smart: text,
});

/** null and empty lists mean unknown. Sizes are in bytes. */
export interface HostProbeResult {
  readonly rights: 'root' | 'sudo' | 'password' | 'none';
  readonly memoryAvailableBytes: number | null;
  readonly swapBytes: number | null;
  /** From 0 to 200. */
  readonly swappiness: number | null;
  readonly hugePages: 'always' | 'madvise' | 'never' | null;
  /** The login's hard limit. Infinity: unlimited. */
  readonly openFiles: number | null;
  readonly load1: number | null;
  readonly data: {
    /** The folder, or its nearest existing parent. */
    readonly at: string;
    readonly fileSystem: FileSystemInfo | null;
    /** Kernel's name of the disk, such as `sda`. */
    readonly disk: string | null;
    readonly model: string | null;
    readonly isRotational: boolean | null;
  };
  readonly clock: {
    readonly service: string | null;
    readonly isSynchronised: boolean | null;
    /** An installed service that could be started. */
    readonly installed: string | null;
  };
  readonly firewall: {
    readonly service: 'firewalld' | 'ufw' | null;
    /** Ports that ufw allows, in its notation. `any`: all. null: unknown. */
    readonly ports: readonly string[] | null;
    /** null: unknown. */
    readonly zones: FirewalldConfig | null;
    /** Judgement of the kernel's rules, if no firewall service manages them. null: unknown. */
    readonly input: FirewallInputRules | null;
  };
  readonly virtual: string | null;
  readonly confinement: HostConfinement;
  /** The nodes that have a folder here, in either installation mode. */
  readonly nodeIds: readonly string[];
  readonly memoryErrors: { readonly corrected: number; readonly uncorrected: number } | null;
  /** Drives that hold the data and report their state. */
  readonly drives: readonly Drive[];
}

/** Throws FailureError `badFacts` if this is not the output of `hostProbeScript`. */
export function parseHostProbe(stdout: string, host: string): HostProbeResult {
  const parsed = parseKeyValueLines(rawSchema, stdout);
  if (!parsed.success)
    throw new FailureError(
      {
        kind: 'badFacts',
        host,
        command: 'sh -s (preflight)',
        message: `The host returned unexpected preflight output: ${parsed.error.issues[0]?.path.join('.')} is missing or malformed.`,
        nextStep: 'Check whether the login shell prints extra text, then check again.',
      },
      { cause: parsed.error },
    );
  const raw = parsed.data;
  return {
    rights: raw.rights,
    memoryAvailableBytes: parseKibibytes(raw.memoryAvailableKib),
    swapBytes: parseKibibytes(raw.swapKib),
    swappiness: parseNumber(raw.swappiness),
    hugePages: z.enum(['always', 'madvise', 'never']).nullable().catch(null).parse(raw.hugePages),
    openFiles: raw.openFiles === 'unlimited' ? Number.POSITIVE_INFINITY : parseNumber(raw.openFiles),
    load1: parseNumber(raw.load1),
    data: {
      at: raw.dataAt,
      fileSystem: parseFileSystemInfo(stdout, 'data'),
      disk: raw.disk || null,
      model: raw.model || null,
      isRotational: raw.rotational === '' ? null : raw.rotational === '1',
    },
    clock: {
      service: raw.clockService || null,
      isSynchronised: raw.clockSynchronised === '' ? null : raw.clockSynchronised === 'yes',
      installed: raw.clockInstalled || null,
    },
    firewall: {
      service: z.enum(['firewalld', 'ufw']).nullable().catch(null).parse(raw.firewall),
      ports: raw.firewallPorts === '' ? null : (raw.firewallPorts.replace(/^any of:/, '').match(/\S+/g) ?? []),
      zones: parseFirewalldConfig(stdout),
      input: judgeFirewallInputRules(linesAfterPrefix(stdout, 'rule=')),
    },
    virtual: ['', 'none'].includes(raw.virtual) ? null : raw.virtual,
    confinement: hostConfinementSchema.parse(raw),
    nodeIds: `${raw.homeNodes} ${raw.systemNodes}`.match(/n-[a-z0-9]{8}/g) ?? [],
    memoryErrors: memoryErrorsOf(raw),
    drives: drivesIn(raw.smart),
  };
}

function memoryErrorsOf(raw: { memoryCorrected: string; memoryUncorrected: string }): HostProbeResult['memoryErrors'] {
  const [corrected, uncorrected] = [parseNumber(raw.memoryCorrected), parseNumber(raw.memoryUncorrected)];
  return corrected === null || uncorrected === null ? null : { corrected, uncorrected };
}

/** The input has one JSON object per drive, separated by spaces. Virtual disks report nothing. */
function drivesIn(answers: string): Drive[] {
  const all = answers
    .split(/(?<=\}) (?=\{)/)
    .map((json) => parseSmartctlDrive(json, { device: deviceIn(json), type: 'auto' }));
  return all.filter(({ unknown }) => unknown === null);
}

function deviceIn(json: string): string {
  return /"name":"(\/dev\/[^"]+)"/.exec(json)?.[1] ?? 'disk';
}
