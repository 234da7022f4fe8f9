/** Identifies a process by id and start time, because the system reuses ids. */
import { readdir, readFile } from 'node:fs/promises';
import * as z from 'zod';

export const processIdentitySchema = z.object({
  pid: z.number().int().positive(),
  /** Clock ticks since boot, from /proc/<pid>/stat. */
  startedAt: z.string(),
});
export type ProcessIdentity = z.infer<typeof processIdentitySchema>;

/** null: the process does not exist, or has ended and is a zombie. */
export async function identifyProcess(pid: number): Promise<ProcessIdentity | null> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  // proc(5): the second field is the process's name in parentheses, which may contain anything. Field 3 is the state,
  // field 22 the start time.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, startedAt] = [fields[0], fields[19]];
  if (startedAt === undefined || state === 'X' || (state === 'Z' && !(await hasOtherThreads(pid)))) return null;
  return { pid, startedAt };
}

export async function isProcessAlive(identity: ProcessIdentity): Promise<boolean> {
  return (await identifyProcess(identity.pid))?.startedAt === identity.startedAt;
}

/** Sends the signal only if it is still the same process. false: it has ended. */
export async function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals): Promise<boolean> {
  if (!(await isProcessAlive(identity))) return false;
  try {
    process.kill(identity.pid, signal);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}

/** While a process is being killed, it may look like a zombie although its other threads still hold files and ports. */
async function hasOtherThreads(pid: number): Promise<boolean> {
  const threads = await readdir(`/proc/${pid}/task`).catch(() => []);
  return threads.length > 1;
}
