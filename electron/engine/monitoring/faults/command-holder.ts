/**
 * The host's side of an operator's command with its undo. It is a shell script, because a host without a node has none
 * of Synod's programs. A detached holder starts the command, so no command runs without a process that will undo it.
 *
 * Each fault has a folder, ~/.synod-faults/<fault id>. Times in it are milliseconds of the host's uptime.
 *   about                whose fault it is; written last
 *   run, undo, hold      the two commands, and the holder
 *   lock                 locked while the holder lives; whoever finds it free starts a holder that undoes at once
 *   until, group         the deadline; the command's process group
 *   ran, failed          exit codes of the command and of the last undo that failed; run.err, undo.err: their errors
 *   heal, undoing        an undo is asked for; it runs
 *   cut, due, tired      the command had to be ended; the deadline was reached; the holder no longer repeats the undo
 *   undone               when the undo succeeded
 */
import * as z from 'zod';
import { type ShellCommand, ShellFragment, sh } from '../../hosts/ssh/basics/shell-command.ts';

export const COMMAND_FAULTS_FOLDER = '.synod-faults';
export const FAULT_UNDO_TIMEOUT_SECONDS = 60;

const clock = new ShellFragment(
  sh`clock() { IFS='. ' read -r whole part rest </proc/uptime; now=$((whole * 1000 + 1$part * 10 - 1000)); }`,
);

/**
 * Arguments: the folder, and how long to hold the fault (0: only undo). The command may fill the disk or delete the
 * folder, so the undo must not depend on any write. A running command is killed first, or it could act after the undo.
 * A finished command's background processes are left for the undo. The process group's leader waits, so that its id is
 * not reused.
 */
const HOLDER = sh`dir=$1 ttl=$2 isTold=
trap isTold=yes TERM HUP INT
${clock}
end_command() {
  grep -qsF "$dir" "/proc/$group/cmdline" && [ -n "$group" ] || return 0
  kill -TERM "-$group" "$group"
  for try in 1 2 3 4 5 6 7 8 9 10; do sleep 0.1; kill -0 "-$group" || return 0; done
  kill -KILL "-$group"
}
is_asked() { [ -n "$isTold" ] || [ -e "$dir/heal" ] || [ ! -d "$dir" ]; }
undo=$(cat "$dir/undo") || exit
group=$(cat "$dir/group")
if [ "$ttl" -gt 0 ]; then
  clock; until=$((now + ttl)) life=$((ttl / 1000 + ${FAULT_UNDO_TIMEOUT_SECONDS + 10})) code=
  setsid timeout -k 1 $life /bin/sh -c '/bin/sh "$0/run" 2>"$0/run.err"; echo $? >"$0/ran"; exec sleep $1' "$dir" $life 9>&- &
  group=$!
  echo $group >"$dir/group"; echo $until >"$dir/until"
  while [ $now -lt $until ] && [ "\${code:-0}" = 0 ] && ! is_asked; do sleep 0.1 9>&-; clock; read -r code <"$dir/ran"; done
  [ $now -lt $until ] || touch "$dir/due"
fi
[ -e "$dir/ran" ] || { touch "$dir/cut"; end_command; }
for pause in 5 10 20 40 80 0; do
  touch "$dir/undoing"; rm -f "$dir/heal" "$dir/tired"
  newer=$(cat "$dir/undo") && undo=$newer
  errors=$dir/undo.err; echo >"$errors" || errors=/dev/null
  printf '%s' "$undo" | timeout -k 1 ${FAULT_UNDO_TIMEOUT_SECONDS} /bin/sh -c 'eval "$(cat)"' 2>"$errors" 9>&-
  code=$?
  clock; end_command
  [ $code != 0 ] || { echo $now >"$dir/undone"; exit; }
  echo $code >"$dir/failed"; rm -f "$dir/undoing"
  [ -z "$isTold" ] || exit
  until=$((now + pause * 1000))
  while [ $now -lt $until ] && ! is_asked; do sleep 0.1 9>&-; clock; done
done
touch "$dir/tired"
`;

/**
 * `look` prints one line with tabs. A value is "-" if its file is missing. It tests `about` again after `undone`, because
 * another console may be deleting the folder.
 */
const prelude = new ShellFragment(sh`cd "$HOME" || exit
root=$HOME/${COMMAND_FAULTS_FOLDER}
${clock}
hold() { setsid /bin/sh "$dir/hold" "$dir" "$1" </dev/null >/dev/null 2>&1 & }
look() {
  [ -s "$dir/about" ] || return 0
  ( flock -n 9 && [ ! -e "$dir/undone" ] && [ -s "$dir/about" ] &&
    { [ -e "$dir/heal" ] || [ ! -e "$dir/tired" ]; } && hold 0 ) 9<"$dir/lock"
  for name in about heal undoing undone until ran cut due failed; do
    value=-; [ ! -e "$dir/$name" ] || { read -r value <"$dir/$name"; } 2>/dev/null
    printf '%s\\t' "$value"
  done
  for name in run undo; do [ ! -s "$dir/$name.err" ] || tail -c 300 "$dir/$name.err" | tr '\\t\\r\\n' '   '; printf '\\t'; done
  clock; echo $now
}`);

const aboutSchema = z.object({
  faultId: z.string().regex(/^f-[a-z0-9]{8}$/),
  clusterId: z.string(),
  title: z.string(),
  ttlMs: z.number(),
  undo: z.string(),
});
export type CommandFaultLease = z.infer<typeof aboutSchema>;

/** The exit code of `armFaultScript` if nothing was started. */
export const FAULT_NOT_ARMED_EXIT_CODE = 3;

/** `run` null: only the undo runs. */
export function armFaultScript(lease: CommandFaultLease, run: string | null): ShellCommand {
  return sh`${prelude}
dir=$root/${lease.faultId}
for tool in flock setsid timeout; do command -v $tool >/dev/null || { echo "$tool is not installed" >&2; exit ${FAULT_NOT_ARMED_EXIT_CODE}; }; done
put() { printf '%s\\n' "$2" >"$dir/$1"; }
( umask 077; mkdir -p "$dir" ) && (
  flock -n 9 && put run ${run ?? ''} && put undo ${lease.undo} && put hold ${HOLDER} && put host "$(uname -n)" &&
    put about ${JSON.stringify(lease)} || exit
  sync "$dir"/* "$dir" "$root" "$HOME" 2>/dev/null
  hold ${run === null ? 0 : lease.ttlMs}
) 9>"$dir/lock" || { rm -rf "$dir"; rmdir "$root" 2>/dev/null; exit ${FAULT_NOT_ARMED_EXIT_CODE}; }
look`;
}

export const faultStatusScript = (faultId: string): ShellCommand => sh`${prelude}\ndir=$root/${faultId}; look`;

export const healFaultScript = (faultId: string): ShellCommand =>
  sh`${prelude}\ndir=$root/${faultId}; [ ! -d "$dir" ] || touch "$dir/heal" || exit; look`;

/** Hosts may share a home folder. */
export const listFaultsScript = sh`${prelude}
for dir in "$root"/f-*; do [ ! -e "$dir/host" ] || [ "$(cat "$dir/host")" != "$(uname -n)" ] || look; done`;

export const clearFaultScript = (faultId: string): ShellCommand =>
  sh`${prelude}\ndir=$root/${faultId}; [ ! -e "$dir/undone" ] || { rm "$dir/about"; rm -r "$dir"; }; rmdir "$root" 2>/dev/null; true`;

/** `code` null: the host could not record the exit code. */
export interface FaultCommandExit {
  readonly code: number | null;
  readonly said: string;
}

export interface HostCommandFault extends CommandFaultLease {
  /** Negative after the deadline. */
  readonly remainingMs: number;
  /** `cut`: the command was still running when the fault ended. */
  readonly run: FaultCommandExit | 'running' | 'cut';
  readonly isUndoing: boolean;
  readonly failedUndo: FaultCommandExit | null;
  /** null: no undo has succeeded. */
  readonly undoneMsAgo: number | null;
  readonly hasExpired: boolean;
}

/** Reads what the scripts print. Throws if a folder is damaged. */
export function parseCommandFaults(stdout: string): HostCommandFault[] {
  return stdout.split('\n').filter(Boolean).map(parseLine);
}

function parseLine(line: string): HostCommandFault {
  const [about = '', heal, undoing, undone, until, ran, cut, due, failed, runSaid, undoSaid, now] = line.split('\t');
  const lease = aboutSchema.parse(JSON.parse(about));
  const numberIn = (text = '') => (/^\d+$/.test(text) ? Number(text) : null);
  const exit = (code?: string, said = '') => ({ code: numberIn(code), said: said.trim() });
  const nowMs = Number(now);
  return {
    ...lease,
    remainingMs: Math.min(lease.ttlMs, (numberIn(until) ?? Number.POSITIVE_INFINITY) - nowMs),
    run: cut !== '-' ? 'cut' : numberIn(ran) === null ? 'running' : exit(ran, runSaid),
    isUndoing: undone === '-' && (heal !== '-' || undoing !== '-'),
    failedUndo: undone === '-' && failed !== '-' ? exit(failed, undoSaid) : null,
    undoneMsAgo: undone === '-' ? null : Math.max(0, nowMs - (numberIn(undone) ?? nowMs)),
    hasExpired: due !== '-',
  };
}

/** "exit code 1: no route to host". */
export function describeFaultCommandExit({ code, said }: FaultCommandExit): string {
  return `exit code ${code ?? 'unknown'}${code === 124 ? ' (timed out)' : ''}${said && `: ${said.replace(/\.$/, '')}`}`;
}
