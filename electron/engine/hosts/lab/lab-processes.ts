/**
 * Finds the processes of a lab: those with its marker in the environment, and those that run a program from its
 * folder.
 */
import { readdir, readFile, readlink } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { LAB_ROOT_VARIABLE } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { LAB_HOST_VARIABLE } from './lab-state.ts';
import { identifyProcess, type ProcessIdentity, signalProcess } from './process-identity.ts';

export interface LabProcess {
  identity: ProcessIdentity;
  command: string;
}

/** All processes of the lab except this one. `root` must not contain symbolic links. */
export async function findLabProcesses(root: string): Promise<LabProcess[]> {
  const pids = (await allPids()).filter((pid) => pid !== process.pid);
  const found = await Promise.all(pids.map(async (pid) => await asLabProcess(pid, root)));
  return found.filter((one) => one !== null);
}

/**
 * The process that serves the lab's hosts. It has the lab's marker, but does not run on one of the hosts. null: not
 * running.
 */
export async function findLabServer(root: string): Promise<ProcessIdentity | null> {
  for (const { identity, command } of await findLabProcesses(root)) {
    if (!command.endsWith(` ${root}`)) continue;
    const environment = await environmentOf(identity.pid);
    const has = (line: string) => environment.some((one) => one.startsWith(line));
    if (has(`${LAB_ROOT_VARIABLE}=${root}`) && !has(`${LAB_HOST_VARIABLE}=`)) return identity;
  }
  return null;
}

/** The root folder of the lab that a process belongs to. null: none, or the process cannot be inspected. */
export async function labRootOf(pid: number): Promise<string | null> {
  const marker = (await environmentOf(pid)).find((line) => line.startsWith(`${LAB_ROOT_VARIABLE}=`));
  return marker?.slice(LAB_ROOT_VARIABLE.length + 1) ?? null;
}

/**
 * Ends the lab's processes with SIGTERM, and after `graceMs` with SIGKILL. Repeats the search until none is left,
 * because supervisors start new ones. Returns how many were signalled. Throws if some survive SIGKILL for 5 s.
 */
export async function endLabProcesses(root: string, graceMs = 1500): Promise<number> {
  const signalled = new Set<string>();
  const startedAt = performance.now();
  for (;;) {
    const left = await findLabProcesses(root);
    if (left.length === 0) return signalled.size;
    const elapsedMs = performance.now() - startedAt;
    if (elapsedMs > graceMs + 5000) throw new Error(`still running: ${left.map(describe).join('; ')}`);
    for (const { identity } of left) {
      const key = `${identity.pid}/${identity.startedAt}`;
      // Each process gets only one SIGTERM, because some treat a second one as a request to exit immediately.
      if (elapsedMs > graceMs) await signalProcess(identity, 'SIGKILL');
      else if (!signalled.has(key)) await signalProcess(identity, 'SIGTERM');
      signalled.add(key);
    }
    await delay(20);
  }
}

function describe({ identity, command }: LabProcess): string {
  return `${identity.pid} ${command}`;
}

async function allPids(): Promise<number[]> {
  return (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
}

async function asLabProcess(pid: number, root: string): Promise<LabProcess | null> {
  // Identify the process first, so that a process that reuses its id in the meantime gets no signal.
  const identity = await identifyProcess(pid);
  if (identity === null || !(await belongs(pid, root))) return null;
  return { identity, command: await commandOf(pid) };
}

async function belongs(pid: number, root: string): Promise<boolean> {
  if ((await labRootOf(pid)) === root) return true;
  const program = await readlink(`/proc/${pid}/exe`).catch(() => '');
  return program.startsWith(`${root}/`);
}

async function environmentOf(pid: number): Promise<string[]> {
  return (await readFile(`/proc/${pid}/environ`, 'utf8').catch(() => '')).split('\0');
}

async function commandOf(pid: number): Promise<string> {
  const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
  return line.replaceAll('\0', ' ').trim();
}
