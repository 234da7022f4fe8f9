/** Distinguishes a silent but working command from a hung command, by the CPU time of its processes on the host. */
import type { Readable } from 'node:stream';
import { hasOutputMarker, shellPidIn } from './basics/own-output.ts';
import { type ShellCommand, sh } from './basics/shell-command.ts';

const SEARCHED_BYTES = 64 << 10;
/** A tick is 10 ms of CPU time. An idle program that only runs its timers needs minutes to use this many ticks. */
const TICKS_PER_UNIT = 10;

/**
 * Counting from after the process name in proc_pid_stat(5), field 2 is the parent's pid, and fields 12 to 15 are the
 * CPU times of the process and its exited children.
 */
const SUM_BELOW_TOP = `{ pid = $1; sub(/.*[)] /, ""); parent[pid] = $2; ticks[pid] = $12 + $13 + $14 + $15 }
END {
  for (pid in ticks) {
    at = pid
    for (depth = 0; depth < 64 && at != top && (at in ticks); depth++) at = parent[at]
    if (at == top) sum += ticks[pid]
  }
  printf "%d", sum
}`;

/** Returns a `measure` for the progress timeout. Call it in the same tick in which reading `stdout` begins. */
export function createCommandCpuMeter(
  stdout: Readable,
  ask: (command: ShellCommand) => Promise<{ stdout: string }>,
): () => Promise<number | null> {
  let beginning = Buffer.alloc(0);
  stdout.on('data', function collect(chunk: Buffer) {
    beginning = Buffer.concat([beginning, chunk]);
    if (hasOutputMarker(beginning) || beginning.length > SEARCHED_BYTES) stdout.off('data', collect);
  });
  return async () => {
    const pid = shellPidIn(beginning);
    if (pid === null) return null;
    const answer = await ask(sh`cat /proc/[0-9]*/stat 2>/dev/null | awk -v top=${pid} ${SUM_BELOW_TOP}`);
    return /^\d+$/.test(answer.stdout) ? Math.floor(Number(answer.stdout) / TICKS_PER_UNIT) : null;
  };
}
