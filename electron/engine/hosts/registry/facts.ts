/**
 * Collects facts about a host with one POSIX shell script, which prints `key=value` lines and changes nothing. The
 * output is parsed strictly: a missing or malformed fact is unknown or an error, never guessed.
 */
import * as z from 'zod';
import {
  listenAddressesOf,
  type NodeAddresses,
} from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import {
  LAB_ROOT_VARIABLE,
  hostLayout,
  nodeLayout,
} from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  isInLogindSession,
  logindKillsAtLogout,
  logindQueryArguments,
} from '../../../../cluster-node/shared/formats/logind.ts';
import { type HostFacts, hostFactsSchema } from '../../../contract/model/host-facts.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredHost } from '../../state/store/records.ts';
import { shellQuote } from '../ssh/basics/shell-command.ts';
import { CRON_TABLE_SHELL_FUNCTION } from './crontab.ts';
import { type FileSystemInfo, diskShellFunction, parseFileSystemInfo } from './disk.ts';
import { type OwnAddressCheck, ownAddressCheckScript, parseOwnAddressCheck } from './own-address.ts';
import { parseKibibytes, linesAfterPrefix, parseNumber, parseKeyValueLines } from './script-output.ts';

/** Shell lines that need `$user` and `say`. They start no process on a host without systemd and cron. */
const lifetimeScript = `lingers=no
# systemd reads units only in the home folder of the account, and its crontab belongs to that folder too.
is_own_home() { [ "$(getent passwd "$user" | cut -d: -f6)" -ef "$HOME" ]; }
if [ -d /run/systemd/system ]; then
  manager=no
  for socket in /run/user/*/systemd/private; do [ ! -S "$socket" ] || [ ! -O "$socket" ] || manager=yes; done
  if [ $manager = yes ] && [ -e "/var/lib/systemd/linger/$user" ]; then say linger on; lingers=yes
  else
    while IFS= read -r line; do say cgroup "$line"; done < /proc/$$/cgroup
    timeout 5 busctl ${logindQueryArguments.join(' ')} </dev/null 2>/dev/null | sed 's/^/logind=/'
    if [ $manager = yes ] && is_own_home; then
      if timeout 5 pkcheck --action-id org.freedesktop.login1.set-self-linger --process $$ </dev/null >/dev/null 2>&1
      then say linger allowed; else say linger needsRoot; fi
    fi
  fi
fi
denies_code=no
cron_starts() {
  if [ -d /run/systemd/system ]; then
    for unit in cron crond cronie; do
      [ "$(systemctl is-enabled $unit.service 2>/dev/null)" = enabled ] || continue
      denies_code=$(systemctl show -p MemoryDenyWriteExecute --value $unit.service 2>/dev/null)
      return 0
    done
    return 1
  fi
  [ -e /run/crond.pid ] || [ -e /run/cron.pid ]
}
${CRON_TABLE_SHELL_FUNCTION}
if [ $lingers = no ] && command -v crontab >/dev/null 2>&1 && is_own_home && cron_starts && cron_table </dev/null >/dev/null 2>&1
then if [ "$denies_code" = yes ]; then say confinedCron $unit.service; else say cron yes; fi; fi
[ -z "\${${LAB_ROOT_VARIABLE}:-}" ] || say trial yes`;

/** Shell lines that need `say` and `first`. They print the limits of each control group of the login, in either version. */
const memoryLimitsScript = `[ ! -r /proc/$$/cgroup ] || while IFS=: read -r _ controller group; do
  case $controller in '') mount= limits='max high' ;; memory) mount=/memory limits=limit_in_bytes ;; *) continue ;; esac
  while for limit in $limits; do first "/sys/fs/cgroup$mount$group/memory.$limit"; say memoryLimit "$line"; done; [ -n "$group" ]
  do group=\${group%/*}; done
done < /proc/$$/cgroup`;

/** An address and port that a program listens on. `0.0.0.0` and `::` are all addresses. */
export interface TcpListener {
  readonly address: string;
  readonly port: number;
}

export interface GatheredHostFacts {
  readonly facts: HostFacts;
  readonly place: NonNullable<StoredHost['place']>;
  readonly homeWritable: boolean;
  /** Ids of the nodes that are installed in the home folder. */
  readonly homeNodeIds?: readonly string[];
  /** null: unknown. */
  readonly homeDisk: FileSystemInfo | null;
  readonly life: LoginLifetime;
  /** The lowest limit of the login's control groups, as in a container. */
  readonly memoryLimitBytes?: number;
  /** A host of `synod lab`, whichever console has added it. It is not meant to keep data. */
  readonly isTrial?: boolean;
  /** Where a node would listen for peers. */
  readonly ownAddress: OwnAddressCheck;
  /** Where a node would listen for clients, if that is elsewhere. */
  readonly ownClientAddress?: OwnAddressCheck;
  readonly listeners: readonly TcpListener[];
  /** null: the host's `date` prints no fractions of a second. */
  readonly hostUnixMs: number | null;
}

export function listenAddressChecksOf(gathered: Pick<GatheredHostFacts, 'ownAddress' | 'ownClientAddress'>) {
  return { peer: gathered.ownAddress, client: gathered.ownClientAddress ?? gathered.ownAddress };
}

/** Marks the lines about `ownClientAddress`. */
const OF_CLIENTS = 'client.';

/** Facts about a login that do not change within minutes. */
export type KnownLoginFacts = Pick<HostFacts, 'user' | 'privilege' | 'libc'>;

/**
 * `known`: facts that the script need not collect again. If null, it collects all facts and tries sudo, and the host
 * logs any refusal of sudo.
 */
export function hostFactsScript(node: NodeAddresses, known: KnownLoginFacts | null = null): string {
  const { peer, client } = listenAddressesOf(node);
  const whoAndWhat =
    known === null
      ? askWhoAndWhat
      : `user=${shellQuote(known.user)}; say privilege ${known.privilege}; say glibc ${shellQuote(known.libc ?? '')}`;
  return `
LC_ALL=C; export LC_ALL
say() { printf '%s=%s\\n' "$1" "$2"; }
first() { line=; [ ! -r "$1" ] || IFS= read -r line < "$1" || :; }
# Each process costs a busy host much, and a $(…) one more: what can print by itself does.
printf uname=; uname -snrm
cd -P "$HOME" && say home "$PWD"
${whoAndWhat}
say user "$user"
printf homeStat=; stat -L -c '%d %i' "$HOME" 2>/dev/null || stat -L -f '%d %i' "$HOME" 2>/dev/null || echo
musl=; for file in /lib/ld-musl-*; do [ ! -e "$file" ] || { musl=$file; break; }; done
say musl "$musl"
first /etc/machine-id; say machineId "$line"
first /proc/sys/kernel/random/boot_id; say bootId "$line"
[ -w "$HOME" ] && say homeWritable yes || say homeWritable no
for file in "$HOME"/${hostLayout.nodeDir('n-*')}/${nodeLayout.config}; do [ ! -f "$file" ] || { file=\${file%/*}; say homeNode "\${file##*/}"; }; done
${lifetimeScript}
${memoryLimitsScript}
${ownAddressCheckScript(peer)}
${client === peer ? '' : `{\n${ownAddressCheckScript(client)}\n} | sed 's/^/${OF_CLIENTS}/'`}
[ -d /run/systemd/system ] && say serviceManager systemd || say serviceManager none
set -- # Some awks end at a file that is not there.
for file in /proc/net/tcp /proc/net/tcp6 /etc/os-release; do [ ! -f "$file" ] || [ ! -r "$file" ] || set -- "$@" "of=\${file##*/}" "$file"; done
${diskShellFunction}
disk home "$HOME"
[ ! -r /proc/meminfo ] || awk '
  of == "memory" && $1 == "MemTotal:" {print "memoryKib=" $2}
  of == "cpus" && /^cpu[0-9]/ {cpus++}
  of ~ /^tcp/ && $4 == "0A" {print "listener=" $2}
  of == "os-release" && sub(/^PRETTY_NAME=/, "") {print "os=" $0}
  END {print "cpuCount=" cpus}
' of=memory /proc/meminfo of=cpus /proc/stat "$@"
# The date of uutils ignores a width such as %3N.
date +clock=%s.%N
`;
}

/** User names may contain spaces. */
const askWhoAndWhat = `me=$(stat -L -c '%u %U' /proc/self 2>/dev/null) || me="$(id -u) $(id -un)"
user=\${me#* }
if [ "\${me%% *}" = 0 ]; then say privilege root
elif command -v sudo >/dev/null 2>&1 && sudo -n true </dev/null >/dev/null 2>&1; then say privilege sudo
else say privilege none; fi
printf glibc=; getconf GNU_LIBC_VERSION 2>/dev/null || echo`;

const rawSchema = z.object({
  uname: z.string().regex(/^\S+ \S+ \S+ \S+$/),
  user: z.string().min(1),
  home: z.string().startsWith('/'),
  os: z.string().default(''),
  glibc: z.string(),
  musl: z.string(),
  machineId: z.string(),
  bootId: z.string(),
  homeStat: z.string().regex(/^\d+ \d+$/),
  cpuCount: z.string().default(''),
  memoryKib: z.string().default(''),
  homeWritable: z.enum(['yes', 'no']),
  serviceManager: z.enum(['systemd', 'none']),
  privilege: z.enum(['root', 'sudo', 'none']),
  clock: z.string(),
});

/** Throws FailureError `badFacts` if this is not the output of `hostFactsScript`. */
export function parseHostFacts(stdout: string, at: { host: string; nowUnixMs: number }): GatheredHostFacts {
  const parsed = parseKeyValueLines(rawSchema, stdout);
  if (!parsed.success)
    throw new FailureError(
      {
        kind: 'badFacts',
        host: at.host,
        command: 'sh -s (facts)',
        message: `The host returned unexpected system information: ${parsed.error.issues[0]?.path.join('.')} is missing or malformed.`,
        nextStep: 'Check whether the login shell prints extra text or the home directory is missing, then check again.',
      },
      { cause: parsed.error },
    );
  const raw = parsed.data;
  const [kernelName = '', hostname, kernel, architecture] = raw.uname.split(' ');
  const [homeDevice = '', homeInode = ''] = raw.homeStat.split(' ');
  const homeDisk = parseFileSystemInfo(stdout, 'home');
  const memoryLimits = linesAfterPrefix(stdout, 'memoryLimit=').flatMap((text) => parseNumber(text) ?? []);
  const ofClients = linesAfterPrefix(stdout, OF_CLIENTS);
  return {
    facts: hostFactsSchema.parse({
      os: shellWord(raw.os) || kernelName,
      kernel: `${kernelName} ${kernel}`,
      architecture,
      libc: raw.glibc || (raw.musl ? 'musl' : null),
      hostname,
      user: raw.user,
      home: raw.home,
      machineId: raw.machineId || null,
      cpuCount: parseNumber(raw.cpuCount),
      memoryBytes: parseKibibytes(raw.memoryKib),
      homeFreeBytes: homeDisk?.freeBytes ?? null,
      serviceManager: raw.serviceManager,
      privilege: raw.privilege,
      gatheredAtUnixMs: at.nowUnixMs,
    }),
    place: { machineId: raw.machineId || null, bootId: raw.bootId || null, homeDevice, homeInode },
    homeWritable: raw.homeWritable === 'yes',
    homeNodeIds: linesAfterPrefix(stdout, 'homeNode='),
    homeDisk,
    life: parseLoginLifetime(stdout, raw),
    ...(linesAfterPrefix(stdout, 'trial=').length > 0 && { isTrial: true }),
    ...(memoryLimits.length > 0 && { memoryLimitBytes: Math.min(...memoryLimits) }),
    ownAddress: parseOwnAddressCheck(stdout),
    ...(ofClients.length > 0 && { ownClientAddress: parseOwnAddressCheck(ofClients.join('\n')) }),
    listeners: linesAfterPrefix(stdout, 'listener=').map(parseListener),
    hostUnixMs: unixMsOf(raw.clock),
  };
}

/** Seconds and nanoseconds. Some versions of uutils drop the leading zeros of the latter. */
function unixMsOf(clock: string): number | null {
  const [, seconds, nanoseconds] = /^(\d+)\.(\d{1,9})$/.exec(clock) ?? [];
  return seconds === undefined ? null : Number(seconds) * 1000 + Math.floor(Number(nanoseconds) / 1e6);
}

/**
 * Parses `0B00007F:094B` from /proc/net/tcp: the address as 32-bit words in the host's byte order (here
 * little-endian), and the port.
 */
function parseListener(text: string): TcpListener {
  const [hex = '', portHex = ''] = text.split(':');
  const words = hex.match(/.{8}/g) ?? [];
  const bytes = words.flatMap((word) => (word.match(/../g) ?? []).reverse().map((byte) => Number.parseInt(byte, 16)));
  const port = Number.parseInt(portHex, 16);
  if (bytes.length === 4) return { address: bytes.join('.'), port };
  if (bytes.every((byte) => byte === 0)) return { address: '::', port };
  const mapped = bytes.slice(0, 10).every((byte) => byte === 0) && bytes[10] === 0xff && bytes[11] === 0xff;
  if (mapped) return { address: bytes.slice(12).join('.'), port };
  return { address: `ipv6:${bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('')}`, port };
}

/** The value of an assignment in os-release, which uses shell syntax. */
function shellWord(text: string): string {
  return text.replace(/^(["'])(.*)\1$/, '$2').replaceAll(/\\(.)/g, '$1');
}

export interface LoginLifetime {
  /**
   * `on`: the login's own systemd starts with the host, and runs while nobody is logged in. `allowed`, `bySudo`,
   * `byPassword`: the login can turn that on. `needsPassword`: no working password for sudo is known. `off`: there is no
   * such systemd.
   */
  readonly lingering: 'on' | 'allowed' | 'bySudo' | 'byPassword' | 'needsPassword' | 'off';
  /** logind ends what a session has started. Not asked if lingering is on. */
  readonly isKilledAtLogout: boolean;
  /** Cron starts with the host, and the login may use it to start a node. Not asked if lingering is on. */
  readonly hasCron?: boolean;
  /** Cron's unit, if only its `MemoryDenyWriteExecute` is in the way. Jobs inherit that setting, and Node crashes under it. */
  readonly confinedCron?: string;
}

/** Reads whether processes of a login outlive its logout and a reboot, and whether the login can change that. */
export function parseLoginLifetime(
  stdout: string,
  { user, privilege }: Pick<HostFacts, 'user' | 'privilege'>,
): LoginLifetime {
  const said = (key: string) => linesAfterPrefix(stdout, `${key}=`).join('\n');
  const linger = said('linger');
  if (linger === 'on') return { lingering: 'on', isKilledAtLogout: false };
  const kills = logindKillsAtLogout(said('logind'), user);
  const isKilledAtLogout = kills === true && isInLogindSession(said('cgroup'));
  const confinedCron = said('confinedCron');
  const others = {
    isKilledAtLogout,
    ...(said('cron') === 'yes' && { hasCron: true }),
    ...(confinedCron !== '' && { confinedCron }),
  };
  // logind escapes unusual characters in its linger file's name, so the result could not be checked.
  if (linger === '' || kills === null || !/^[\w.@ -]+$/.test(user)) return { lingering: 'off', ...others };
  if (linger === 'allowed' || privilege === 'root') return { lingering: 'allowed', ...others };
  return { lingering: privilege === 'sudo' ? 'bySudo' : 'needsPassword', ...others };
}
