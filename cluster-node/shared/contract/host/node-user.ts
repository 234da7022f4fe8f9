/**
 * Shell functions for root in the `system` installation mode. The node's user controls `BASE/synod/NODE-ID`, where BASE
 * is /var/lib, /run or a chosen data folder, and can replace anything in it with a symbolic link between a check and a
 * write. So files there are changed as that user. Root only creates folders and sets owners, always through its working
 * directory, which no link can redirect.
 */
import { SYSTEM_USER } from './host-layout.ts';

/** Asks the kernel for the working directory, because a shell may compute $PWD before it changes the directory. */
const WORKING_DIRECTORY = '"$(env pwd -P)"';

/**
 * Defines `as_node COMMAND…`. Unlike runuser, setpriv does not depend on the host's PAM rules. A reinstalled host may
 * have the data but not the node's user. The command then runs as root, since no such user controls the files.
 */
export const AS_NODE_USER_SHELL_FUNCTION = `as_node() {
  if id -u ${SYSTEM_USER} >/dev/null 2>&1; then
    set -- setpriv --reuid ${SYSTEM_USER} --regid ${SYSTEM_USER} --init-groups --no-new-privs -- "$@"
  fi
  env -i PATH="$PATH" LC_ALL=C "$@"
}`;

/** `enter PATH` changes the directory and sets `here`. It accepts links in BASE, and none below. */
const ENTER = `enter() {
  base=$1/; base=\${base%/synod/*}
  cd -P -- "$base/" && here=${WORKING_DIRECTORY} && here=\${here%/}\${1#"$base"} && cd -P -- "$here" || return 1
  [ ${WORKING_DIRECTORY} = "$here" ] || { echo "$1 is reached through a symbolic link" >&2; return 1; }
}`;

/**
 * `hand_over PATH` gives all folders in PATH to the node's user, such as those in which root has set data aside.
 * Files keep their owner: one may be a hard link, and owning the folder is enough to rename or delete it.
 */
const HAND_OVER = `hand_over() (
  id -u ${SYSTEM_USER} >/dev/null 2>&1 && enter "$1" 2>/dev/null || exit 0
  give='cd -P "$2" && [ ${WORKING_DIRECTORY} = "$1\${2#.}" ] && chown ${SYSTEM_USER}:${SYSTEM_USER} . && chmod u+rwx .'
  # The data folder may be a mount point. -links skips what has vanished or is damaged.
  failed=$(find . ./data -xdev -type d -links +0 ! \\( -user ${SYSTEM_USER} -perm -700 \\) ! -exec /bin/sh -c "exec 2>&1; $give" sh "$here" {} \\; -print -quit 2>/dev/null | tr '\\n' ' ')
  [ -z "$failed" ] || { echo "a folder in $1 cannot be given to the user ${SYSTEM_USER}: $failed" >&2; exit 1; }
)`;

/**
 * `hand_over_files PATH` also gives the node's user the files of the previous user on a reinstalled host, whose uid may
 * differ. It skips root's files and hard links, and `--from` rechecks the owner of each file as it is changed.
 */
const HAND_OVER_FILES = `hand_over_files() (
  hand_over "$1" && enter "$1" || exit 1
  set -- .; [ ! -d data ] || set -- . ./data
  for uid in $(find "$@" -xdev -type f ! -user ${SYSTEM_USER} ! -uid 0 -printf '%U\\n' | sort -u); do
    PATH=/usr/bin:/bin find "$@" -xdev -type f -links 1 -uid "$uid" -execdir chown -h --from="$uid" ${SYSTEM_USER}:${SYSTEM_USER} {} + || exit 1
  done
  sync -f "$@"
)`;

/** `open_to_node PATH` fails if the node's user cannot access PATH, where the data would otherwise seem missing. */
const OPEN_TO_NODE = `open_to_node() {
  [ -d "$1" ] || return 0
  hand_over "$1" && as_node ls -d -- "$1/." >/dev/null
}`;

/** `make_folder PATH OWNER:GROUP MODE` creates or corrects `BASE/synod`, or a folder below it whose parent exists. */
const MAKE_FOLDER = `make_folder() (
  case $1 in
    */synod) (umask 022; mkdir -p -- "\${1%/*}/") && cd -- "\${1%/*}/" ;;
    *) enter "\${1%/*}" ;;
  esac || exit 1
  name=\${1##*/}
  [ -L "$name" ] || [ -d "$name" ] || (umask 077; mkdir -- "$name") || exit 1
  enter "$1" && chown "$2" . && chmod "$3" .
)`;

/** `remove_node_folder PATH`: the node's user empties the folder, and root removes it from its parent. */
const REMOVE_NODE_FOLDER = `remove_node_folder() (
  [ -e "$1" ] || [ -L "$1" ] || exit 0
  enter "\${1%/*}" || exit 1
  name=\${1##*/}
  [ -d "$name" ] && [ ! -L "$name" ] || exec rm -f -- "$name"
  hand_over "$1" && (enter "$1" && as_node find . -mindepth 1 -maxdepth 1 -exec rm -rf -- {} + </dev/null) && rmdir -- "$name"
)`;

export const NODE_USER_SHELL_FUNCTIONS = [
  AS_NODE_USER_SHELL_FUNCTION,
  ENTER,
  HAND_OVER,
  HAND_OVER_FILES,
  OPEN_TO_NODE,
  MAKE_FOLDER,
  REMOVE_NODE_FOLDER,
].join('\n');

/** True for `BASE/synod/NODE-ID` and the data folder in it. */
export function isNodeFolder(path: string): boolean {
  return /\/synod\/n-[a-z0-9]{8}(\/data)?$/.test(path);
}
