/**
 * Shell scripts that read and write a cluster's lock and record on a host. Each compares and changes them in one step,
 * while it holds the same lock (flock) as scripts that execute a plan. This serializes consoles.
 */

import type { HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { SCRIPT_BUSY_MESSAGE, FOREIGN_FILE_EXIT_CODE } from '../../install/host/step-script.ts';
import { parentPathOf } from '../../install/plan/observed-host.ts';

/** Exit code if flock(1) is missing, because comparing and changing in one step needs it. */
export const NO_FLOCK_EXIT_CODE = 76;

export interface ClusterRecordLocation {
  readonly place: HostPaths;
  readonly clusterId: string;
  /** The asking console. See `lock-file.ts`. */
  readonly holder: string;
  readonly token: string;
}

/** Prints lock and record. Changes nothing. */
export function readClusterRecordScript(at: ClusterRecordLocation): string {
  return script(at, 'lock_state; say');
}

/**
 * Takes the lock unless another console holds it, then prints lock and record. `lines`: output of `lockFileLines`. Prints
 * `taken` on success, and `made` with each created folder.
 */
export function takeLockScript(at: ClusterRecordLocation, lock: { lines: string; ttlSeconds: number }): string {
  const folders = foldersOf(at.place, at.place.operationLock(at.clusterId));
  return script(
    at,
    `lock_state; say
case $state in held|foreign) return 0 ;; esac
${folders}
put_lock ${base64(lock.lines)} ${lock.ttlSeconds}
printf 'taken\\n'`,
  );
}

/**
 * Prints `renewed`, or the present lock if it belongs to another console. Never creates a lock again after it was
 * removed.
 */
export function renewLockScript(at: ClusterRecordLocation, lock: { lines: string; ttlSeconds: number }): string {
  return script(
    at,
    `lock_state
if is_mine; then put_lock ${base64(lock.lines)} ${lock.ttlSeconds}; printf 'renewed\\n'; else say; fi`,
  );
}

/**
 * Writes the record if this operation holds the lock and the existing record has a lower number. Prints `written`, or
 * what is there.
 */
export function writeClusterRecordScript(
  at: ClusterRecordLocation,
  record: { text: string; sequence: number },
): string {
  const path = at.place.clusterRecord(at.clusterId);
  return script(
    at,
    `lock_state
if is_mine && is_lower ${record.sequence}; then
${foldersOf(at.place, path)}
put "$record" ${base64(record.text)}
printf 'written\\n'
else say; fi`,
  );
}

/** Removes this operation's lock, and the empty folders of `made`. Prints `released`. */
export function releaseLockScript(at: ClusterRecordLocation, made: readonly string[]): string {
  const folders = made.toSorted((a, b) => b.length - a.length).map((path) => shellQuote(path));
  return script(
    at,
    `lock_state
! is_mine || rm -f -- "$lock"
for folder in ${folders.join(' ')}; do rmdir -- "$folder" 2>/dev/null || :; done
printf 'released\\n'`,
  );
}

function base64(text: string): string {
  return shellQuote(Buffer.from(text, 'utf8').toString('base64'));
}

/** The file's folder and its parent, which is Synod's own folder in this installation mode. */
function foldersOf(place: HostPaths, path: string): string {
  const folder = parentPathOf(path);
  return `folder ${shellQuote(parentPathOf(folder))} ${place.name === 'home' ? '0700' : '0755'}
folder ${shellQuote(folder)} 0700`;
}

function script({ place, clusterId, holder, token }: ClusterRecordLocation, body: string): string {
  return `set -eu
umask 077
LC_ALL=C; export LC_ALL
pending=
trap '[ -z "$pending" ] || rm -f -- "$pending"' EXIT
command -v flock >/dev/null 2>&1 || { echo 'flock (util-linux) is not installed' >&2; exit ${NO_FLOCK_EXIT_CODE}; }
exec 9<${place.name === 'home' ? '"$HOME"' : '/'}
flock -w 60 9 || { echo '${SCRIPT_BUSY_MESSAGE}' >&2; exit 1; }
lock=${shellQuote(place.operationLock(clusterId))}
record=${shellQuote(place.clusterRecord(clusterId))}
holder=${shellQuote(holder)}
token=${shellQuote(token)}
${functions}
${body}
`;
}

const functions = `in_the_way() { echo "$1" >&2; exit ${FOREIGN_FILE_EXIT_CODE}; }
is_plain() { [ -f "$1" ] && [ ! -L "$1" ]; }
field() { # file, name: sets value to that on a line of its own; to nothing where it cannot be read. No process is started for it.
  value=
  [ -r "$1" ] || return 0
  while IFS= read -r line; do
    case "$line" in
      "  \\"$2\\": "*)
        value=\${line#*: }; value=\${value%,}; value=\${value#\\"}; value=\${value%\\"}
        case "$value" in *[!A-Za-z0-9./-]*) value= ;; esac
        return 0 ;;
    esac
  done < "$1"
}
is_number() { case "$1" in ''|*[!0-9]*|???????????????*) return 1 ;; esac; }
lock_state() { # state: free, own, held, expired or foreign; left: seconds
  read -r up _ < /proc/uptime
  up=\${up%.*}
  read -r boot < /proc/sys/kernel/random/boot_id
  state=free; left=0
  [ -e "$lock" ] || [ -L "$lock" ] || return 0
  state=foreign
  is_plain "$lock" || return 0
  field "$lock" expiresUptimeSeconds; until=$value
  field "$lock" ttlSeconds; ttl=$value
  is_number "$until" && is_number "$ttl" || return 0
  left=$((until - up))
  # After a restart of the host, or on a clock that went back, its owner has had so long to renew it.
  field "$lock" bootId
  if [ "$value" != "$boot" ] || [ "$left" -gt "$ttl" ]; then left=$((ttl - up)); fi
  field "$lock" holder
  if [ "$value" = "$holder" ]; then state=own
  elif [ "$left" -gt 0 ]; then state=held
  else state=expired; fi
}
is_mine() { [ "$state" = own ] && field "$lock" token && [ "$value" = "$token" ]; }
is_lower() { # than this number is that of the record
  [ -e "$record" ] || [ -L "$record" ] || return 0
  is_plain "$record" || in_the_way "$record is not a plain file"
  field "$record" sequence
  is_number "$value" && [ "$value" -lt "$1" ]
}
say() {
  printf 'lock\\t%s\\t%s\\t' "$state" "$left"
  ! is_plain "$lock" || head -c 16384 "$lock" | base64 -w 0
  printf '\\nrecord\\t'
  ! is_plain "$record" || head -c 1048576 "$record" | base64 -w 0
  printf '\\n'
}
folder() { # path, mode
  [ ! -L "$1" ] || in_the_way "$1 is a symbolic link, not a directory"
  [ ! -d "$1" ] || return 0
  mkdir -m "$2" "$1"
  printf 'made\\t%s\\n' "$1"
}
settle() { # path: what is pending becomes this file, also over a power cut
  sync "$pending"
  mv -f -- "$pending" "$1"
  pending=
  sync "\${1%/*}/"
}
put() { # path, content in base64
  [ ! -L "$1" ] || in_the_way "$1 is a link"
  pending=$1.synod-new
  rm -f -- "$pending"
  printf %s "$2" | base64 -d > "$pending"
  settle "$1"
}
put_lock() { # lines in base64, seconds
  [ ! -L "$lock" ] || in_the_way "$lock is a link"
  pending=$lock.synod-new
  rm -f -- "$pending"
  { printf '{\\n  "formatVersion": 1,\\n  "bootId": "%s",\\n  "expiresUptimeSeconds": %s,\\n' "$boot" "$((up + $2))"
    printf %s "$1" | base64 -d; } > "$pending"
  settle "$lock"
}`;
