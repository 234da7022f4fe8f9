/**
 * The script that examines a host for a plan. It changes nothing. It waits for a while if an earlier script is still
 * running, because commands continue after a broken connection.
 */

import {
  cronMarkOf,
  type HostPaths,
  PEER_DISKS_FILE,
  SYSTEM_USER,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { ReadOnlyShellScript } from '../../../hosts/port/script.ts';
import { type FileSystemInfo, diskShellFunction, parseFileSystemInfo } from '../../../hosts/registry/disk.ts';
import {
  type UnusableHostName,
  parseUnusableHostNames,
  resolvePeersScript,
} from '../../../hosts/registry/own-address.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { DIGEST_SHELL_FUNCTION, STAT_IDENTITY_FORMAT } from '../../../hosts/ssh/upload.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { readSuperblockScript } from '../plan/data-owner.ts';
import { type ObservedHost, parseObservedHost } from '../plan/observed-host.ts';
import { processIdentityShellFunctions } from '../plan/recorded-process.ts';
import { type HostResource, resourceLabel, resourceUnitsOf } from '../plan/resources.ts';
import { type FolderAccessProblem, folderAccessScript, parseFolderAccess } from './folder-access.ts';
import { groupMembersScript } from './system-user.ts';

/** A known digest, and the file that it belongs to. */
export interface CachedFileDigest {
  readonly path: string;
  readonly identity: string;
  readonly digest: string;
}

export interface ObserveHostRequest {
  readonly place: HostPaths;
  readonly nodeId: string;
  readonly resources: readonly HostResource[];
  /** Folder in which to look for data. */
  readonly dataDir: string;
  readonly known: readonly CachedFileDigest[];
  /**
   * The file systems to inspect, keyed by the name that `parseFileSystemInfo` uses. Each is found through the first existing
   * folder in its list.
   */
  readonly disks?: Readonly<Record<string, readonly string[]>>;
  /** Addresses of the other members. The names among them are resolved. */
  readonly peers?: readonly string[];
  /** A data folder that the system user must be able to enter. */
  readonly mustEnter?: string;
  /** Folders in which preflight checks have written files. Only used when a node is removed. */
  readonly checked?: readonly string[];
}

export interface InstallObservation {
  readonly observed: ObservedHost;
  /** The key is the name in the request. null: none of the folders exists. */
  readonly disks: Readonly<Record<string, FileSystemInfo | null>>;
  readonly badNames: readonly UnusableHostName[];
  readonly closed: FolderAccessProblem | null;
}

/** `host`: its name. `login`: the user of its login. Throws FailureError `badObservation`. */
export const observeHost: ReadOnlyShellScript<
  ObserveHostRequest & { host: string; login: string },
  InstallObservation
> = {
  name: 'observe',
  effect: 'reads',
  shell: observeHostScript,
  read: (stdout, { disks = {}, host, login }) => ({
    observed: parse(stdout, { host, login }),
    disks: Object.fromEntries(Object.keys(disks).map((name) => [name, parseFileSystemInfo(stdout, name)])),
    badNames: parseUnusableHostNames(stdout),
    closed: parseFolderAccess(stdout),
  }),
};

function parse(stdout: string, { host, login }: { host: string; login: string }): ObservedHost {
  try {
    return parseObservedHost(stdout, login);
  } catch (cause) {
    throw new FailureError(
      {
        kind: 'badObservation',
        host,
        command: 'sh -s (look)',
        message: `The file listing from ${host} cannot be parsed: ${(cause as Error).message}.`,
        nextStep: 'Check that find, stat and sha256sum work there, then run this again.',
      },
      { cause },
    );
  }
}

/** Output format of `stat` and `find`. */
const ENTRY = 'e\t%n\t%f\t%U\t%G\t%s\t%Z';
const LINK = 'l\t%p\t%l\n';
/** Matches names and link targets with control characters. They are reported as foreign files, without their name. */
const ODD = `-name '*[[:cntrl:]]*' -o -lname '*[[:cntrl:]]*'`;
const ODD_ENTRY = 'e\t%h/?\t0\t%u\t%g\t%s\t0\n';

/** Returns a script for `sh -s`. */
export function observeHostScript(request: ObserveHostRequest): string {
  const { place, nodeId, dataDir, known, disks = {}, checked = [], peers = [], mustEnter } = request;
  const resources = [...new Map(request.resources.map((one) => [`${one.kind} ${resourceLabel(one)}`, one])).values()];
  const { unit, configDir } = place.node(nodeId);
  const conditions = resources.flatMap((one) => (one.kind === 'file' ? (one.onlyWith ?? []) : []));
  const paths = [
    ...new Set([dataDir, ...conditions, ...resources.flatMap((one) => ('path' in one ? [one.path] : []))]),
  ];
  const files = resources.flatMap((one) => (one.kind === 'file' ? [one.path] : []));
  const texts = resources.flatMap((one) => (one.kind === 'file' && !one.secret ? [one.path] : []));
  const shipped = resources.flatMap((one) => (one.kind === 'shipped' ? [one.path] : []));
  const emptied = resources.flatMap((one) => (one.kind === 'noEmptyFolder' ? [one.path] : []));
  const isRemoval = resources.some((one) => one.kind === 'noService');
  const identityOf = (path: string) => known.find((one) => one.path === path);
  return `LC_ALL=C TZ=UTC; export LC_ALL TZ
exec 9<${place.name === 'home' ? '"$HOME"' : '/'}
! command -v flock >/dev/null 2>&1 || flock -s -w 20 9
text() { [ ! -f "$1" ] || [ -L "$1" ] || { printf 'c\\t%s\\t' "$1"; base64 -w 0 < "$1"; echo; }; }
${DIGEST_SHELL_FUNCTION}
shipped() { # path, known identity, known digest
  [ -f "$1" ] && [ ! -L "$1" ] || return 0
  identity=$(stat -c '${STAT_IDENTITY_FORMAT}' "$1")
  if [ "$identity" = "$2" ]; then digest=$3; else digest=$(digest_of "$1"); fi
  printf 'd\\t%s\\t%s\\ni\\t%s\\t%s\\n' "$1" "$digest" "$1" "$identity"
}
started() { # pid: sets since when it runs, in seconds since 1970, and after a tab for how many
  since=
  case "$1" in ''|0) return ;; esac
  read -r up _ < /proc/uptime
  ticks=$(sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d ' ' -f 20)
  [ -z "$ticks" ] || since=$(awk -v now="$(date +%s.%N)" -v up="$up" -v ticks="$ticks" -v hertz="$(getconf CLK_TCK)" \
    'BEGIN {printf "%.2f\\t%.2f", now - up + ticks / hertz, up - ticks / hertz}')
}
${withThose(emptied, `find "$@" -maxdepth 1 -exec stat -c '${ENTRY}' {} +`)}
${withThose(place.roots, `find "$@" -maxdepth 3 \\( ${ODD} \\) -printf '${ODD_ENTRY}' -prune -o \\( -type l -printf '${LINK}' -o -true \\) -exec stat -c '${ENTRY}' {} +`)}
${isRemoval ? withThose(checked, `find "$@" -maxdepth 1 -type f -name '.synod-check-????????' -exec stat -c '${ENTRY}' {} +`) : ''}
${withThose(paths, `stat -c '${ENTRY}' "$@"`)}
for link in ${resources.flatMap((one) => (one.kind === 'link' ? [shellQuote(one.path)] : [])).join(' ')}; do
  [ ! -L "$link" ] || find "$link" -maxdepth 0 ! -lname '*[[:cntrl:]]*' -printf '${LINK}'
done
${withThose(files, `sha256sum -- "$@" | sed 's/^\\(.\\{64\\}\\)  \\(.*\\)/d\t\\2\t\\1/'`)}
for file in ${texts.map(shellQuote).join(' ')} ${shellQuote(place.nodesDir)}/*/launch.json ${shellQuote(`${configDir}/config.json`)}; do text "$file"; done
${isRemoval ? '' : `text ${shellQuote(`${dataDir}/${PEER_DISKS_FILE}`)} 2>/dev/null`}
${isRemoval ? '' : `data=${shellQuote(dataDir)}\n${readSuperblockScript}`}
${shipped.map((path) => `shipped ${shellQuote(path)} ${shellQuote(identityOf(path)?.identity ?? '')} ${shellQuote(identityOf(path)?.digest ?? '')}`).join('\n')}
[ ! -d ${shellQuote(dataDir)} ] || [ -z "$(ls -A ${shellQuote(dataDir)})" ] || printf 'n\\t%s\\n' ${shellQuote(dataDir)}
${place.name === 'home' ? homeService(nodeId, { place, isRemoval }) : systemService(nodeId, unit.name)}
${resources.flatMap(unitStates).join('\n')}
${resources.some((one) => one.kind === 'cron') ? cronLine(nodeId) : ''}
if command -v firewall-cmd >/dev/null 2>&1 && firewall-cmd --state >/dev/null 2>&1; then printf 'w\\tfirewalld\\n'
elif [ -r /etc/ufw/ufw.conf ] && grep -q '^ENABLED=yes' /etc/ufw/ufw.conf; then printf 'w\\tufw\\n'
elif [ -O / ] && { nft list ruleset; iptables-save; } 2>/dev/null | grep -Eq 'hook input.*policy drop|^:INPUT DROP|^-A INPUT -j (DROP|REJECT)'; then
  printf 'w\\tnft\\n'
fi
${diskShellFunction}
${Object.entries(disks)
  .map(
    ([name, folders]) =>
      `for at in ${folders.map(shellQuote).join(' ')}; do [ ! -d "$at" ] || { disk ${name} "$at"; break; }; done`,
  )
  .join('\n')}
${resolvePeersScript(peers)}
${mustEnter === undefined ? '' : folderAccessScript(mustEnter)}
exit 0
`;
}

/**
 * Runs `command` with those `paths` that exist as "$@". Skips it if none exist, because starting a process is slow on a
 * busy host.
 */
function withThose(paths: readonly string[], command: string): string {
  return `set --; for path in ${paths.map(shellQuote).join(' ')}; do [ ! -e "$path" ] && [ ! -L "$path" ] || set -- "$@" "$path"; done
[ $# = 0 ] || { ${command}; } 2>/dev/null`;
}

function unitStates(resource: HostResource): string[] {
  return resourceUnitsOf(resource).map(
    (unit) => `printf 's\\t${unit}\\t%s\\n' "$(systemctl show -p ActiveState --value ${unit} 2>/dev/null)"`,
  );
}

function cronLine(nodeId: string): string {
  return `! command -v crontab >/dev/null 2>&1 || crontab -l 2>/dev/null </dev/null | grep -F ${cronMarkOf(nodeId)} | sed 's/^/k\t/'`;
}

function systemService(nodeId: string, unit: string): string {
  return `grep '^synod:' /etc/passwd 2>/dev/null | while IFS=: read -r name _ _ _ comment _ shell; do
  printf 'u\\t%s\\t%s\\t%s\\n' "$name" "$comment" "$shell"
done
${groupMembersScript(SYSTEM_USER)} | sed 's/^/g\t/'
if command -v systemctl >/dev/null 2>&1; then
  active=; reload=; pid=
  for shown in $(systemctl show -p ActiveState -p NeedDaemonReload -p MainPID ${unit} 2>/dev/null); do
    case "$shown" in ActiveState=*) active=\${shown#*=} ;; NeedDaemonReload=*) reload=\${shown#*=} ;; MainPID=*) pid=\${shown#*=} ;; esac
  done
  started "$pid"
  printf 's\\t${nodeId}\\t%s\\t%s\\t%s\\n' "$active" "$reload" "$since"
fi`;
}

function homeService(nodeId: string, { place, isRemoval }: { place: HostPaths; isRemoval: boolean }): string {
  const { runDir, unit } = place.node(nodeId);
  return `${processIdentityShellFunctions}running=inactive
if [ -f ${shellQuote(`${runDir}/supervisor.json`)} ] && recorded ${shellQuote(`${runDir}/supervisor.json`)} && lives "$pid" "$start"; then running=active
elif [ -f ${shellQuote(unit.path)} ] && XDG_RUNTIME_DIR=/run/user/$(id -u) systemctl --user is-active ${unit.name} >/dev/null 2>&1
then running=active
elif [ -f ${shellQuote(`${runDir}/node.json`)} ] && recorded ${shellQuote(`${runDir}/node.json`)} && lives "$pid" "$start"; then running=orphan; fi
${isRemoval ? `[ $running != inactive ] || ! XDG_RUNTIME_DIR=/run/user/$(id -u) systemctl --user is-failed ${unit.name} >/dev/null 2>&1 || running=failed\n` : ''}\
if [ -f ${shellQuote(`${runDir}/node.json`)} ] && recorded ${shellQuote(`${runDir}/node.json`)} && lives "$pid" "$start"; then :; else pid=; fi
started "$pid"
printf 's\\t${nodeId}\\t%s\\tno\\t%s\\n' "$running" "$since"`;
}
