/**
 * Shell functions for the processes that a node's `run/*.json` records with process id, start time and boot
 * (`ProcessIdentity` of the supervisor). A process id alone may belong to another process after a reboot. Without
 * /proc, the start time comes from `ps`.
 *
 *   recorded <file>           sets pid and start; true if the file records a process of this boot
 *   lives <pid> <start>       true if the same process is still running; a zombie has ended
 */
export const processIdentityShellFunctions = `
boot=; [ ! -r /proc/sys/kernel/random/boot_id ] || IFS= read -r boot < /proc/sys/kernel/random/boot_id
field() { sed -n '/.*"'"$2"'" *: *"\\{0,1\\}\\([^",}]*\\).*/{s//\\1/p;q;}' "$1" 2>/dev/null; }
recorded() {
  pid=$(field "$1" pid); start=$(field "$1" startTime)
  [ -n "$pid" ] && [ -n "$start" ] && [ "$(field "$1" bootId)" = "$boot" ]
}
lives() {
  if [ -z "$boot" ]; then
    [ "$2" = "$(ps -o lstart= -p "$1" 2>/dev/null | tr -s ' ' | sed 's/^ //; s/ $//')" ]
    return
  fi
  stat=$(cat "/proc/$1/stat" 2>/dev/null) || return 1
  set -- "$2" \${stat##*) }
  case "$2" in Z|X) return 1 ;; esac
  [ "$1" = "\${21-}" ]
}
`;
