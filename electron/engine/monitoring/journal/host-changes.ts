/** Reads what a host has logged about its own changes, and the times of a node's files. */
import type { ObservedChange } from '../../../../cluster-node/shared/contract/common/observed-change.ts';
import {
  firewallReaderUnits,
  hostPaths,
  type InstallMode,
} from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { shortFirewallRule } from '../../../../cluster-node/shared/formats/firewall-rules.ts';
import {
  dropInChangeOf,
  dropInFolderNamesOf,
  fileChangeOf,
  unitFoldersOf,
} from '../../../../cluster-node/shared/formats/unit-files.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { ReadOnlyShellScript } from '../../hosts/port/script.ts';
import { OWN_LOGIN_TAG, OWN_SUDO_PREFIX } from '../../hosts/ssh/basics/own-marks.ts';
import { shellQuote } from '../../hosts/ssh/basics/shell-command.ts';
import { CHANGE_LOG_PROGRAM, MARK_SECONDS } from './change-log-program.ts';

const MAX_LINES = 3000;
const MAX_LOG_BYTES = 8 << 20;
const MAX_COMMAND_SECONDS = 4;
/** Packages with less time between them are listed as one change. */
const PACKAGE_GAP_MS = 60_000;
const NAMED_PACKAGES = 5;
const SYSTEM_IS_GOING_DOWN = '98268866d1d54a499c4e98921d93bc40';
const STARTUP_FINISHED = 'b07a249cd024414a82dd00cd181378ff';

/** The period is on the host's clock. */
interface HostChangesRequest extends Period {
  readonly place: InstallMode;
  readonly nodeId: string;
  /** A log that begins after this time is incomplete. */
  readonly expectedSinceUnixMs: number;
  /** The login is not root, but sudo needs no password. */
  readonly usesSudo: boolean;
  /** The cluster's ports and addresses. */
  readonly endpointWords: readonly string[];
  /** Default: /var/log. */
  readonly logFolder?: string;
}

interface HostChanges {
  readonly changes: (ObservedChange & { readonly atUnixMs: number })[];
  /** What could not be read and why, in sentences. */
  readonly unread: string[];
}

export const readHostChanges: ReadOnlyShellScript<HostChangesRequest, HostChanges> = {
  name: 'readChanges',
  effect: 'reads',
  limits: { timeoutMs: 20_000 },
  shell: (request) => [prelude(request), logs(request), files(request), firewall(request)].join('\n'),
  read: parseHostChanges,
};

function prelude({ fromUnixMs, toUnixMs, usesSudo, place }: HostChangesRequest): string {
  return String.raw`LC_ALL=C; export LC_ALL; PATH=$PATH:/usr/sbin:/sbin
${place === 'home' ? 'cd "$HOME" || exit' : ''}
from=${Math.max(0, Math.floor(fromUnixMs / 1000))} to=${Math.ceil(toUnixMs / 1000)} elevate=
${usesSudo ? `elevate='sudo -n -- ${OWN_SUDO_PREFIX.join(' ')}'; $elevate true 2>/dev/null || elevate=` : ''}
has() { command -v "$1" >/dev/null 2>&1; }
limited() { $elevate timeout ${MAX_COMMAND_SECONDS} "$@" 2>/dev/null; }
note() { printf '0\t%s\t%s\n' "$1" "$2"; }`;
}

function logs({ logFolder = '/var/log', expectedSinceUnixMs }: HostChangesRequest): string {
  const identifiers = ['sudo', 'sudo-rs', 'sshd', 'sshd-session', 'login', OWN_LOGIN_TAG];
  const matches = identifiers.map((name) => `SYSLOG_IDENTIFIER=${name}`).join(' ');
  return String.raw`logs=${shellQuote(logFolder)}
section() { printf '\n@%s\n' "$1"; shift; limited "$@"; [ $? != 124 ] || printf '\n@timeout\n'; }
# A log and its rotated part, oldest first.
file() { for one in "$logs/$2.1" "$logs/$2"-*[0-9] "$logs/$2"; do
  [ -f "$one" ] && [ "$(stat -c %Y "$one")" -ge $from ] || continue
  [ "$(stat -c %s "$one")" -le ${MAX_LOG_BYTES} ] || printf '\n@cut\n'
  section "$1" tail -c ${MAX_LOG_BYTES} "$one"
done; }
readable() { [ -f "$logs/$1" ] && { [ -r "$logs/$1" ] || [ -n "$elevate" ]; }; }
journal=$(limited journalctl --system -q -o short-unix | head -n 1 | sed -n 's/^\([0-9]*\)\..*/\1/p')
auth=; for name in auth.log secure messages; do [ -n "$auth" ] || ! readable $name || auth=$name; done
if [ -n "$auth" ]; then :
elif [ -z "$journal" ]; then note noAuthLog "$(id -un)"
elif [ "$journal" -gt ${Math.ceil(expectedSinceUnixMs / 1000)} ]; then note shortJournal
fi
rpm=; for db in /var/lib/rpm/rpmdb.sqlite /var/lib/rpm/Packages /var/lib/rpm/Packages.db; do [ ! -s $db ] || rpm=yes; done
readable dpkg.log || readable dnf.rpm.log || readable apk.log || note noPackageLog "$rpm"
IFS=. read -r uptime _ </proc/uptime
{
  [ -z "$auth" ] || [ "0$journal" -gt 0 -a "0$journal" -le $from ] || file syslog $auth
  # Newest first, so that a flood of failed logins costs only the oldest entries.
  [ -z "$journal" ] || section journal journalctl -q -r -o json --output-fields=MESSAGE,SYSLOG_IDENTIFIER,_UID \
    --since @$from --until @$((to + ${MARK_SECONDS})) \
    ${matches} + MESSAGE_ID=${SYSTEM_IS_GOING_DOWN} + MESSAGE_ID=${STARTUP_FINISHED} _PID=1
  file dpkg dpkg.log; file dnf dnf.rpm.log; file apk apk.log
  [ -z "$rpm" ] || [ "$(stat -c %Y /var/lib/rpm/* | sort -n | tail -n 1)" -lt $from ] ||
    section rpm rpm -qa --nodigest --nosignature --qf '%{INSTALLTIME} %{NEVRA}\n'
} | { awk -v from=$from -v to=$to -v journal="$journal" -v booted=$(($(date +%s) - uptime)) \
  -v zone="$(date -d @$to +%z)" -v year="$(date -d @$to +%Y)" -v month="$(date -d @$to +%m)" \
  ${shellQuote(CHANGE_LOG_PROGRAM)} || note failed; } | sort -rn | awk 'NR <= ${MAX_LINES} || /^0\t/; NR == ${MAX_LINES + 1} { print "0\ttooMany" }'`;
}

/** The node records changes of its unit too, but only while it runs. */
function files({ place, nodeId }: HostChangesRequest): string {
  const { unit, config, tlsDir } = hostPaths(place, '$HOME').node(nodeId);
  const dropIns = unitFoldersOf(unit, '/run/user/$(id -u)').flatMap((folder) =>
    dropInFolderNamesOf(unit).map((name) => `"${folder}/${name}"/*.conf`),
  );
  return String.raw`changed() { stat -Lc '%Z %n' "$@" 2>/dev/null | while read -r at path; do [ $at -lt $from ] || echo "$at $path"; done; }
changed "${unit.path}" "${config}" "${tlsDir}"/* | while read -r at path; do printf '%s\tfile\t%s\n' $at "$path"; done
[ ! -f "${unit.path}" ] || changed ${dropIns.join(' ')} | while read -r at path; do
  printf '%s\tdropIn\t%s\t%s\n' $at "$path" "$(head -c 8192 "$path" 2>/dev/null | tr '\t\n' ' \t')"
done`;
}

/** If nothing records the firewall's changes, the rules that block the cluster now are the closest evidence. */
function firewall({ place, nodeId, endpointWords }: HostChangesRequest): string {
  const helper = firewallReaderUnits(nodeId).service.name.replace('@', '@*');
  const isFollowed = place === 'system' ? `systemctl is-active -q ${shellQuote(helper)} 2>/dev/null` : 'false';
  const words = endpointWords.map((word) => `-e ${shellQuote(word)}`).join(' ');
  return String.raw`blocking() { awk '/^table /{ own = / synod_/ } !own && /drop|reject|DROP|REJECT/' | grep -Fw ${words} | head -n 3 |
  while read -r rule; do note rule "$rule"; done; }
if ! ${isFollowed}; then note noFirewallLog
  if has nft; then limited nft -t list ruleset; elif has iptables-save; then limited iptables-save; fi | blocking
fi
if [ -n "$(limited cat /proc/net/ip_tables_names)" ]; then note legacyFirewall; limited iptables-legacy-save | blocking; fi
true`;
}

const notes: Readonly<Record<string, (detail: string) => string>> = {
  noAuthLog: (user) =>
    `Logins and sudo commands are not listed, because ${user} can read neither the system's journal nor an auth.log. The group adm or systemd-journal gives access.`,
  shortJournal: () => 'The journal does not reach back far enough, so earlier logins and sudo commands are not listed.',
  noPackageLog: (hasRpm) =>
    `${hasRpm ? 'Removed packages' : 'Packages'} are not listed, because there is no readable log of dpkg, dnf or apk.`,
  timeout: () => `A log could not be read within ${MAX_COMMAND_SECONDS} s, so some changes may be missing.`,
  cut: () =>
    `Only the last ${MAX_LOG_BYTES >> 20} MiB of a log were read, so earlier logins and sudo commands are not listed.`,
  failed: () => 'The logs could not be evaluated, because awk failed.',
  tooMany: () => `Only the last ${MAX_LINES} entries of the logs were read.`,
  noFirewallLog: () =>
    'Firewall changes are recorded only while the node runs in system mode and nft is installed, which is not so now.',
  legacyFirewall: () => 'Changes of legacy iptables rules are not recorded, because the kernel does not report them.',
  rule: (rule) => `It is not known when this firewall rule was added: ${shortFirewallRule(rule)}`,
};

const changeOfType: Readonly<Record<string, (fields: string[]) => ObservedChange>> = {
  boot: () => ({ kind: 'reboot', text: 'the host booted' }),
  shutdown: ([isReboot]) => ({
    kind: 'reboot',
    text: `the host began to ${isReboot === '1' ? 'reboot' : 'shut down'}`,
  }),
  login: ([user, address]) => ({ kind: 'login', text: `${user} logged in ${address ? `from ${address}` : 'locally'}` }),
  // The viewers' filter knows this form.
  sudo: ([user, program, inner]) => ({
    kind: 'sudo',
    text: `${user} used sudo to run ${inner ? `${inner} (through ${program})` : program}`,
  }),
  file: ([path = '']) => fileChangeOf(path),
  dropIn: ([path = '', ...lines]) => dropInChangeOf(path, lines.join('\n')),
};

function parseHostChanges(stdout: string): HostChanges {
  const rows = stdout
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([seconds, type = '', ...fields]) => ({ atUnixMs: Math.round(Number(seconds) * 1000), type, fields }))
    .filter(({ atUnixMs }) => Number.isFinite(atUnixMs))
    .sort((a, b) => a.atUnixMs - b.atUnixMs);
  const single = rows.flatMap(({ atUnixMs, type, fields }) =>
    Object.hasOwn(changeOfType, type) ? { ...changeOfType[type]!(fields), atUnixMs } : [],
  );
  const unread = rows.flatMap(({ type, fields }) =>
    Object.hasOwn(notes, type) ? notes[type]!(fields.join(' ').trim()) : [],
  );
  const packages = packageChangesOf(rows.filter(({ type }) => type === 'package'));
  return { changes: [...single, ...packages].sort((a, b) => a.atUnixMs - b.atUnixMs), unread: [...new Set(unread)] };
}

/** `rows`: oldest first. */
function packageChangesOf(rows: readonly { atUnixMs: number; fields: string[] }[]): HostChanges['changes'] {
  const runs: { action: string; atUnixMs: number; lastUnixMs: number; names: string[] }[] = [];
  for (const { atUnixMs, fields } of rows) {
    const [action = '', name = ''] = fields;
    const run = runs.findLast((one) => one.action === action && atUnixMs - one.lastUnixMs < PACKAGE_GAP_MS);
    if (run === undefined) runs.push({ action, atUnixMs, lastUnixMs: atUnixMs, names: [name] });
    else Object.assign(run, { lastUnixMs: atUnixMs }).names.push(name);
  }
  return runs.map(({ action, atUnixMs, names }) => {
    const more = names.length > NAMED_PACKAGES ? ', …' : '';
    const text =
      names.length === 1
        ? `the package ${names[0]} was ${action}`
        : `${names.length} packages were ${action}: ${names.toSorted().slice(0, NAMED_PACKAGES).join(', ')}${more}`;
    return { kind: 'package', text, atUnixMs };
  });
}
