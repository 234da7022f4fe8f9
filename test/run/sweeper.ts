/**
 * `node sweeper.ts RUN_ID RUN_PID FOLDER`: removes what a test run leaves behind. When a test file has ended, it ends that file's
 * processes, so that they do not starve the next. When its standard input closes, which also happens if the run is killed, it
 * ends all the rest and deletes the run's folder.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { labRootOf } from '../../electron/engine/hosts/lab/lab-processes.ts';
import { identifyProcess, signalProcess } from '../../electron/engine/hosts/lab/process-identity.ts';
import { until } from '../fixtures/until.ts';
import { cleanUpDeadLabs } from '../lab/lab.ts';
import { markOf, processesOf } from './process-marks.ts';

const SWEEP_EVERY_MS = 2000;
/** Between SIGTERM and SIGKILL. Display servers and databases remove their sockets meanwhile. */
const GRACE_MS = 2000;

const [runId, runPid] = process.argv.slice(2, 4).map(Number) as [number, number];
const folders = new Set(process.argv.slice(4));

async function endProcesses(findPids: () => number[]): Promise<void> {
  const killAtMs = performance.now() + GRACE_MS;
  const asked = new Set<number>();
  // Searches again and again, because supervisors start new processes.
  await until("the tests' processes end", async () => {
    const found = await Promise.all(findPids().map(identifyProcess));
    const left = found.filter((one) => one !== null).filter(({ pid }) => markOf(pid)?.runId === runId);
    for (const identity of left) {
      await noteLabFolder(identity.pid);
      if (performance.now() > killAtMs) await signalProcess(identity, 'SIGKILL');
      else if (!asked.has(identity.pid)) await signalProcess(identity, 'SIGTERM');
      asked.add(identity.pid);
    }
    // A process may have started another one between the search and its own end.
    return left.length === 0 && (await Promise.all(findPids().map(identifyProcess))).every((one) => one === null);
  });
}

/** A state folder with a long path has its lab elsewhere: see lab-place.ts. */
async function noteLabFolder(pid: number): Promise<void> {
  const root = await labRootOf(pid);
  if (root !== null && root !== (await labRootOf(process.pid)) && basename(root).startsWith('synod-lab-'))
    folders.add(root);
}

function orphanedPids(): number[] {
  const all = processesOf(runId);
  const pids = new Set(all.map(({ pid }) => pid));
  return all.filter(({ ownerPid }) => !pids.has(ownerPid)).map(({ pid }) => pid);
}

async function removeFolder(folder: string): Promise<void> {
  // proc(5): the second field is the mount point, with octal escapes.
  const unescape = (text: string) =>
    text.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
  const mounts = readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => unescape(line.split(' ')[1] ?? ''));
  for (const mount of mounts.reverse()) if (mount.startsWith(`${folder}/`)) execFileSync('umount', ['--lazy', mount]);
  // Tests close folders on purpose. Files keep their modes, because some are hard links into the checkout.
  spawnSync('find', [folder, '-type', 'd', '!', '-perm', '-700', '-exec', 'chmod', 'u+rwx', '{}', ';']);
  await rm(folder, { recursive: true, force: true, maxRetries: 3 });
}

function complain(error: unknown): void {
  process.stderr.write(`The tests may have left something behind: ${String(error)}\n`);
  process.exitCode = 1;
}

process.stderr.on('error', () => {});
const run = new AbortController();
process.stdin.resume().once('close', () => run.abort());
while (await pause(SWEEP_EVERY_MS, true, { signal: run.signal }).catch(() => false))
  await endProcesses(orphanedPids).catch(complain);

await endProcesses(() => processesOf(runId).flatMap(({ pid }) => (pid === runPid ? [] : pid))).catch(complain);
if (process.getuid?.() === 0) await cleanUpDeadLabs().catch(complain);
for (const folder of folders) await removeFolder(folder).catch(complain);
