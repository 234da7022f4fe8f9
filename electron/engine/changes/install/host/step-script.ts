/**
 * Converts a plan's steps into one shell script. It is sent through stdin, so that contents such as keys do not
 * appear in process lists. Each step can be repeated at any time. Files are written to a temporary name, synced and
 * renamed, and their folders are synced, so that they survive a power failure.
 */
import { BACKUP_FOLDER } from '../../../../../cluster-node/shared/contract/services/backups.ts';
import {
  cronMarkOf,
  type NodePaths,
  type InstallMode,
  OLD_GENERATION_PREFIX,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { isNodeFolder, NODE_USER_SHELL_FUNCTIONS } from '../../../../../cluster-node/shared/contract/host/node-user.ts';
import { FORMER_SUPERBLOCK_FILE } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { asNodeUser } from '../../../hosts/port/as-node-user.ts';
import type { HostShellScript } from '../../../hosts/port/script.ts';
import { type SudoLogin, withSudo } from '../../../hosts/port/with-sudo.ts';
import { CRON_TABLE_SHELL_FUNCTION } from '../../../hosts/registry/crontab.ts';
import { sh, shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import type { HostStep } from '../plan/host-plan.ts';
import { parentPathOf } from '../plan/observed-host.ts';
import { processIdentityShellFunctions } from '../plan/recorded-process.ts';
import { type FileOwnerAndMode, type HostResource, resourceUnitsOf } from '../plan/resources.ts';
import { lockFenceScript, type LockFence } from './lock-fence.ts';
import { addUserScript, deleteUserScript } from './system-user.ts';

/** Exit code if a foreign file is in the way. */
export const FOREIGN_FILE_EXIT_CODE = 73;
/** Message of a script that waited too long for another one. */
export const SCRIPT_BUSY_MESSAGE = 'another Synod script has been running here for a minute';
/** Exit code if a process survives SIGKILL, for example because its disk hangs. */
const OUTLIVED = 75;

/** True for steps that the script executes. The others are uploads and calls to the agent. */
export function isScriptedStep({ resource }: HostStep): boolean {
  return resource.kind !== 'shipped' && resource.kind !== 'service';
}

export interface HostScriptContext {
  readonly place: InstallMode;
  /** The node's `run/` folder for nodes in the home folder. It has the records of the node's processes. */
  readonly runDir: string;
  readonly fence?: LockFence | null;
  /** If this file is missing, the script does nothing and exits with `FOREIGN_FILE_EXIT_CODE`. */
  readonly onlyWith?: string;
  /** For steps that need sudo's password. */
  readonly sudo?: SudoLogin;
}

export interface HostStepsInput extends HostScriptContext {
  /** Only steps for which `isScriptedStep` is true. */
  readonly steps: readonly HostStep[];
}

export const applyHostSteps: HostShellScript<HostStepsInput> = {
  name: 'applySteps',
  effect: 'changes',
  limits: { patienceMs: progressTimeoutsMs.queuedScript },
  shell: ({ steps, ...at }) => hostStepsScript(steps, at),
  read: (stdout, { steps }) => {
    if (countStepsDone(stdout) < steps.length)
      throw new Error(`the host completed ${countStepsDone(stdout)} of ${steps.length} steps`);
  },
};

/** Returns a script that prints `done<TAB><index>` after each step. */
export function hostStepsScript(steps: readonly HostStep[], at: HostScriptContext): string {
  const lines = steps.map((step, index) => `${commandOf(step, at)}\nprintf 'done\\t${index}\\n'`);
  const reload =
    at.place === 'system'
      ? 'systemctl daemon-reload'
      : 'XDG_RUNTIME_DIR=/run/user/$(id -u) systemctl --user daemon-reload 2>/dev/null || true';
  // Reload systemd and sync even after a failure or a lost connection. The next plan would find the files correct, and so
  // would neither reload nor sync.
  return `${head(at.place)}
${at.place === 'system' ? NODE_USER_SHELL_FUNCTIONS : ''}
${lockFenceScript(at.fence)}
${at.onlyWith === undefined ? '' : requireFile(at.onlyWith)}
finish() {
  [ -z "$pending" ] || rm -f -- "$pending"
  ${steps.some(touchesUnits) ? reload : ''}
  sync_touched
}
trap 'trap "" HUP PIPE TERM; finish >/dev/null 2>&1 || true' EXIT
trap 'exit 1' HUP PIPE TERM
${lines.join('\n')}
finish
trap - EXIT
`;
}

/** Returns a script of shell lines that waits for other scripts on the host. */
export function exclusiveHostScript(lines: readonly string[], at: Pick<HostScriptContext, 'place' | 'fence'>): string {
  return `${head(at.place)}
${lockFenceScript(at.fence)}
${lines.join('\n')}
`;
}

function requireFile(path: string): string {
  return `[ -f ${words(path)} ] || in_the_way ${words(`${path} is missing`)}`;
}

function touchesUnits({ resource }: HostStep): boolean {
  return 'path' in resource && /\/systemd\/(system|user)\//.test(resource.path);
}

/** Number of steps that the script has completed. */
export function countStepsDone(stdout: string): number {
  return stdout.split('\n').filter((line) => /^done\t\d+$/.test(line)).length;
}

function head(place: InstallMode): string {
  return `set -eu
umask 077
LC_ALL=C; export LC_ALL
pending=
exec 9<${place === 'home' ? '"$HOME"' : '/'}
! command -v flock >/dev/null 2>&1 || flock -w 60 9 || { echo '${SCRIPT_BUSY_MESSAGE}' >&2; exit 1; }
in_the_way() { echo "$1" >&2; exit ${FOREIGN_FILE_EXIT_CODE}; }
access() { # path, owner:group or nothing, mode
  [ -z "$2" ] || chown "$2" "$1"
  chmod "$3" "$1"
}
parents() { [ -d "\${1%/*}/" ] || (umask 022; mkdir -p "\${1%/*}/"); }
touched=
plain_folder() {
  parents "$1"
  if [ -d "$1" ]; then access "$@"; else mkdir -m "$3" "$1"; [ -z "$2" ] || chown "$2" "$1"; fi
}
folder() { # path, owner:group or nothing, mode, the function that makes it
  [ ! -L "$1" ] || in_the_way "$1 is a symbolic link, not a directory"
  "$4" "$1" "$2" "$3"
  touched="$touched
\${1%/*}/"
}
put() { # path, owner:group or nothing, mode, content in base64
  [ ! -L "$1" ] && { [ ! -e "$1" ] || [ -f "$1" ]; } || in_the_way "$1 is not a plain file"
  [ ! -L "$1.synod-new" ] && [ ! -e "$1.synod-new" ] || rm -f -- "$1.synod-new"
  parents "$1"
  pending=$1.synod-new
  printf %s "$4" | base64 -d > "$pending"
  access "$pending" "$2" "$3"
  sync "$pending"
  mv -f -- "$pending" "$1"
  pending=
  touched="$touched
\${1%/*}/"
}
link() { # path, where it leads
  [ -L "$1" ] || [ ! -e "$1" ] || in_the_way "$1 is not a link"
  [ ! -L "$1.synod-new" ] && [ ! -e "$1.synod-new" ] || rm -f -- "$1.synod-new"
  parents "$1"
  pending=$1.synod-new
  ln -s -- "$2" "$pending"
  mv -fT -- "$pending" "$1"
  pending=
  touched="$touched
\${1%/*}/"
}
sync_touched() ( # each folder once
  set -f
  IFS='
'
  set -- $(printf '%s\n' "$touched" | sort -u)
  [ $# -eq 0 ] || sync "$@"
)
remove_file() { [ ! -d "$1" ] || [ -L "$1" ] || in_the_way "$1 is a directory"; rm -f -- "$1"; }
remove_tree() { # path, the command that removes it
  [ ! -L "$1" ] || in_the_way "$1 is a link"
  $2 "$1"
  sync "\${1%/*}/" 2>/dev/null || true # otherwise a power cut brings it back
}
remove_empty() { [ -L "$1" ] || [ ! -d "$1" ] || rmdir -- "$1" 2>/dev/null || true; }`;
}

function commandOf({ resource, change, to }: HostStep, at: HostScriptContext): string {
  switch (resource.kind) {
    case 'user':
      return addUserScript(resource.name, resource.home);
    case 'folder': {
      // The node's user may also own the parent of "synod", which is a data folder that the operator chose.
      const isExposed = at.place === 'system' && (isNodeFolder(resource.path) || resource.path.endsWith('/synod'));
      const make = `folder ${words(resource.path, ...accessWords(resource.access), isExposed ? 'make_folder' : 'plain_folder')}`;
      return resource.withFiles ? `${make}\nhand_over_files ${words(resource.path)}` : make;
    }
    case 'file': {
      const content = Buffer.from(resource.content ?? '', 'utf8').toString('base64');
      return `put ${words(resource.path, ...accessWords(resource.access), content)}`;
    }
    case 'link':
      return `link ${words(resource.path, resource.to)}`;
    case 'linger':
      return startLingering(resource, at);
    case 'noLinger':
      return endLingering(resource, at);
    case 'cron':
      return setCronLine(resource);
    case 'setAside':
      return `${stopNodeScript(at.place, resource.node)}
${asNodeUser(at.place, [parentPathOf(resource.path)], setAside(resource.path, to ?? ''))}`;
    case 'noFile':
      return `remove_file ${words(resource.path)}`;
    case 'noTree': {
      const remove = at.place === 'system' && isNodeFolder(resource.path) ? 'remove_node_folder' : 'rm -rf --';
      return `${deleteTables(resource)}remove_tree ${words(resource.path, remove)}`;
    }
    case 'noEmptyFolder':
      return `remove_empty ${words(resource.path)}`;
    case 'noUser':
      return deleteUserScript(resource.name);
    case 'socket':
    case 'timer':
      return `systemctl daemon-reload\nsystemctl start ${words(resource.name)}`;
    case 'noSocket':
    case 'noTimer': {
      const units = words(...resourceUnitsOf(resource));
      return `systemctl stop ${units} || ! systemctl is-active --quiet ${units} || exit 1
systemctl reset-failed ${units} 2>/dev/null || true`;
    }
    case 'noService':
      return at.place === 'system'
        ? stopUnit(resource.unit.name)
        : stopRecorded(at.runDir, resource.unit, 'disable --now');
    case 'shipped':
    case 'service':
      throw new TypeError(`${resource.kind} (${change}) is not done by a script`);
  }
}

function words(...all: readonly string[]): string {
  return all.map(shellQuote).join(' ');
}

function accessWords({ owner, group, mode }: FileOwnerAndMode): [string, string] {
  return [owner === null ? '' : `${owner}:${group}`, mode.toString(8).padStart(4, '0')];
}

/** Writes the marker file first. Otherwise, after an interruption, it would seem that the operator enabled lingering. */
function startLingering(resource: Extract<HostResource, { kind: 'linger' }>, at: HostScriptContext): string {
  const { path, note, user, bySudo, needsPassword } = resource;
  const enable = sh`loginctl --no-ask-password enable-linger ${user}`;
  return `if [ ! -e ${words(path)} ]; then
  put ${words(note, '', '0600', needsPassword ? btoa('password\n') : '')}
  ${bySudo ? withSudo(enable, at.sudo) : `${enable} </dev/null`} || { rm -f -- ${words(note)}; exit 1; }
  sync ${words(path)} ${words(path.slice(0, path.lastIndexOf('/')))} 2>/dev/null || true # logind does not
fi`;
}

/** Lingering stays enabled if the user's other services now need it, or if the user may no longer change it. */
function endLingering({ path, user }: Extract<HostResource, { kind: 'noLinger' }>, at: HostScriptContext): string {
  const disable = sh`loginctl --no-ask-password disable-linger ${user}`;
  return `needed=no
for other in "$HOME"/.config/systemd/user/*.wants/* "$HOME"/.config/containers/systemd/*; do [ ! -e "$other" ] || needed=yes; done
[ $needed = yes ] || ${disable} </dev/null 2>/dev/null || ${withSudo(disable, at.sudo)} 2>/dev/null || true
remove_file ${words(path)}`;
}

/** Keeps all other lines of the crontab, and deletes a crontab that has none. */
function setCronLine({ nodeId, line }: Extract<HostResource, { kind: 'cron' }>): string {
  return `${CRON_TABLE_SHELL_FUNCTION}
table=$(cron_table </dev/null)
table=$([ -z "$table" ] || printf '%s\\n' "$table" | grep -avF ${cronMarkOf(nodeId)} || [ $? = 1 ]; printf %s ${words(line ?? '')})
if [ -n "$table" ]; then printf '%s\\n' "$table" | crontab -; else crontab -r </dev/null || [ -z "$(cron_table </dev/null)" ]; fi
sync -f /var/spool 2>/dev/null || true # crontab does not`;
}

/**
 * Moves the superblock first, so that the node refuses to start on partly moved data. The flight record stays, because
 * it belongs to the node, not to the generation. If an earlier run has already filled `to`, newer data goes to a folder
 * with another name.
 */
function setAside(dataDir: string, to: string): string {
  return `to=${words(to)}
${refuseSymlinkScript('$to.part')}
for entry in ${words(`${dataDir}/superblock`)} ${words(dataDir)}/*; do
  case "\${entry##*/}" in recorder|${BACKUP_FOLDER}|lost+found|${OLD_GENERATION_PREFIX}*) continue ;; esac
  [ -e "$entry" ] || [ -L "$entry" ] || continue
  [ -d "$to.part" ] || mkdir -- "$to.part"
  mv -T --backup=numbered -- "$entry" "$to.part/\${entry##*/}"
  sync "$to.part" ${words(dataDir)}
done
if [ -d "$to.part" ]; then
  [ ! -f "$to.part/${FORMER_SUPERBLOCK_FILE}" ] || mv -T -- "$to.part/${FORMER_SUPERBLOCK_FILE}" "$to.part/superblock"
  if [ -e "$to" ]; then mv -T -- "$to.part" "$to.$(date +%s%N)"; else mv -T -- "$to.part" "$to"; fi
  sync ${words(dataDir)}
fi`;
}

/** A shell line that ends the script if the folder is a link. `path` is expanded by the shell. */
export function refuseSymlinkScript(path: string): string {
  return `[ ! -L "${path}" ] || { echo "${path} is a symbolic link, not a directory" >&2; exit ${FOREIGN_FILE_EXIT_CODE}; }`;
}

function deleteTables({ path, tablePrefix }: Extract<HostResource, { kind: 'noTree' }>): string {
  if (tablePrefix === undefined) return '';
  return `for note in ${words(path)}/f-*.json; do
  table=${words(tablePrefix)}$(basename "$note" .json)
  [ ! -e "$note" ] || PATH=$PATH:/usr/sbin:/sbin nft "add table inet $table; delete table inet $table"
done
`;
}

/** Shell lines that stop the node, whatever state it is in. It still starts with its host. */
export function stopNodeScript(place: InstallMode, { unit, runDir }: NodePaths): string {
  if (place === 'home') return stopRecorded(runDir, unit, 'stop');
  return `systemctl stop ${words(unit.name)} || ! systemctl is-active --quiet ${words(unit.name)}`;
}

function stopUnit(unit: string): string {
  // If the unit has failed and its file is missing, both commands may report that there is no such unit.
  return `systemctl disable --now --quiet ${words(unit)} || systemctl stop ${words(unit)} || ! systemctl is-active --quiet ${words(unit)}
systemctl reset-failed ${words(unit)} 2>/dev/null || true`;
}

/**
 * Stops the unit, if there is one. Then ends the supervisor and node that `run/*.json` records, but only if boot and
 * start time match.
 */
function stopRecorded(runDir: string, unit: { name: string; path: string }, verb: 'stop' | 'disable --now'): string {
  return `if [ -f ${words(unit.path)} ]; then
  XDG_RUNTIME_DIR=/run/user/$(id -u) systemctl --user ${verb} --quiet ${words(unit.name)} || true
fi
XDG_RUNTIME_DIR=/run/user/$(id -u) systemctl --user reset-failed ${words(unit.name)} 2>/dev/null || true
set +e
${processIdentityShellFunctions}end() { # pid, start time, tenths of a second from SIGTERM to SIGKILL
  kill -TERM "$1" 2>/dev/null
  kill -CONT "$1" 2>/dev/null
  tenths=0
  while lives "$1" "$2"; do
    [ $tenths -ne "$3" ] || kill -KILL "$1" 2>/dev/null
    [ $tenths -lt $(($3 + 50)) ] || { echo "process $1 is still running after SIGKILL" >&2; exit ${OUTLIVED}; }
    sleep 0.1; tenths=$((tenths + 1))
  done
}
for record in ${words(`${runDir}/supervisor.json`, `${runDir}/node.json`)}; do
  recorded "$record" || continue
  ! lives "$pid" "$start" || end "$pid" "$start" 120
done
set -e`;
}
