/** Finds what a removed lab has left on this computer, to verify that the removal was complete. */
import { existsSync } from 'node:fs';
import { readdir, readFile, readlink } from 'node:fs/promises';
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { findLabProcesses, labRootOf } from './lab-processes.ts';
import type { LabState } from './lab-state.ts';
import { listTcpListeners } from './ports.ts';

export interface LabResidue {
  kind: 'process' | 'socket' | 'file';
  /** Text for people: process id and command, address of the socket, or path. */
  what: string;
}

export interface LabResidueScope {
  /** The hosts before the lab was removed. The ports of their SSH servers must be free. */
  hosts: LabState['hosts'];
  /** More addresses that must be free: the ports of the nodes. */
  ports: readonly { address: string; port: number }[];
}

const SETTLES_WITHIN_MS = 5000;
const POLL_INTERVAL_MS = 100;

/**
 * Polls for a while. The kernel only closes the sockets of a killed process when its last thread has ended, which may
 * take a moment.
 */
export async function settledLabResidue(
  root: string,
  scope: LabResidueScope,
  signal?: AbortSignal,
): Promise<LabResidue[]> {
  const deadline = performance.now() + SETTLES_WITHIN_MS;
  for (;;) {
    const residue = await labResidue(root, scope);
    if (residue.length === 0 || performance.now() > deadline) return residue;
    await delay(POLL_INTERVAL_MS, undefined, { signal });
  }
}

/** Returns [] if nothing is left. While the lab runs, returns everything that belongs to it. */
export async function labResidue(root: string, scope: LabResidueScope): Promise<LabResidue[]> {
  const real = resolve(root);
  const found = await Promise.all([leftProcesses(real), leftListeners(real, scope), leftUnixSockets(real)]);
  return found.flat().concat(existsSync(real) ? { kind: 'file', what: real } : []);
}

async function leftProcesses(root: string): Promise<LabResidue[]> {
  const processes = await findLabProcesses(root);
  return processes.map(({ identity, command }) => ({ kind: 'process', what: `${identity.pid} ${command}` }));
}

async function leftUnixSockets(root: string): Promise<LabResidue[]> {
  // proc(5): the optional eighth column is the path.
  const lines = (await readFile('/proc/net/unix', 'utf8').catch(() => '')).split('\n').slice(1);
  const paths = lines.map((line) => line.trim().split(/\s+/).slice(7).join(' '));
  const below = [...new Set(paths.filter((path) => path.startsWith(`${root}/`)))];
  return below.map((path) => ({ kind: 'socket', what: path }));
}

/**
 * Finds this user's processes that still listen on the lab's addresses. Labs may share an address, so
 * ports that now belong to another user or another lab are ignored.
 */
async function leftListeners(root: string, scope: LabResidueScope): Promise<LabResidue[]> {
  const places = [...scope.ports, ...scope.hosts.map(({ address, sshPort }) => ({ address, port: sshPort }))];
  const suspects = (await listTcpListeners()).filter(
    ({ address, port, uid }) =>
      uid === process.getuid?.() && places.some((place) => place.address === address && place.port === port),
  );
  if (suspects.length === 0) return [];
  const foreign = await inodesOfOtherLabs(root);
  return suspects
    .filter(({ inode }) => !foreign.has(inode))
    .map(({ address, port }) => ({ kind: 'socket', what: `${address}:${port}` }));
}

async function inodesOfOtherLabs(root: string): Promise<Set<string>> {
  const pids = (await readdir('/proc').catch(() => [])).filter((name) => /^\d+$/.test(name));
  const sets = await Promise.all(
    pids.map(async (pid) => {
      const owner = await labRootOf(Number(pid));
      return owner === null || owner === root ? [] : await socketInodes(pid);
    }),
  );
  return new Set(sets.flat());
}

async function socketInodes(pid: string): Promise<string[]> {
  const descriptors = await readdir(`/proc/${pid}/fd`).catch(() => []);
  const links = await Promise.all(descriptors.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => '')));
  return links.flatMap((link) => /^socket:\[(\d+)\]$/.exec(link)?.[1] ?? []);
}
