/**
 * Hosts that are only network namespaces, with a slow cable (scripts/cable.py) between each two. This process and its
 * children reach every host without delay, so a client is beside whichever node it calls. Everything ends with this process.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { type Command, run } from './command.ts';
import { type DirectionQuality, writeLinkQuality } from './link.ts';

const PYTHON = '/usr/bin/python3';
const SCRIPTS = join(import.meta.dirname, 'scripts');

/** The kernel removes a namespace's devices some time after its end, so each mesh gets new names and addresses. */
let meshes = 0;

export interface MeshHost {
  readonly address: string;
  /** A process in its namespace. */
  readonly pid: number;
  /** A command that executes its arguments on this host. */
  readonly startsWith: Command;
}

export type QualityOf = (from: MeshHost, to: MeshHost) => DirectionQuality;

export interface Mesh extends Disposable {
  readonly hosts: readonly MeshHost[];
  /** Sets both directions of every cable. A cable notices within 50 ms. */
  setQuality(qualityOf: QualityOf): Promise<void>;
  /** The median time of a packet, for each direction of each cable. */
  measureDelays(): Promise<{ from: MeshHost; to: MeshHost; ms: number }[]>;
}

/**
 * Starts this program again in an empty network namespace, so that no mesh touches the machine's network. It returns in
 * that second run. Call it once, before any other work.
 */
export async function leaveMachineNetwork(): Promise<void> {
  if (Object.keys(networkInterfaces()).length === 0) return void (await run(['ip', 'link', 'set', 'lo', 'up']));
  const { status, stderr, error } = spawnSync('unshare', ['--net', 'true'], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`"unshare --net" failed: ${error?.message ?? stderr.trim()}. Run this as root.`);
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve?.('/usr/bin/env', ['env', 'unshare', '--net', ...again]);
  assert.fail('this Node.js cannot replace its process');
}

/** Call `leaveMachineNetwork` first. `delayMs` holds from the first packet; it takes the indexes of two hosts. */
export async function startMesh(size: number, delayMs: (from: number, to: number) => number): Promise<Mesh> {
  using cleanup = new DisposableStack();
  const folder = mkdtempSync(join(tmpdir(), 'synod-mesh-'));
  const removeFolder = () => rmSync(folder, { recursive: true, force: true });
  process.once('exit', removeFolder);
  cleanup.defer(() => void process.off('exit', removeFolder));
  cleanup.defer(removeFolder);
  const subnet = `10.80.${meshes++ % 256}`;
  const hosts: MeshHost[] = [];
  while (hosts.length < size) hosts.push(await addHost(`${subnet}.${hosts.length + 1}`, `${subnet}.254`, cleanup));
  const cables = hosts.flatMap((one, at) =>
    hosts.slice(at + 1).map((other) => ({ one, other, folder: join(folder, `${one.address}-${other.address}`) })),
  );
  const setQuality = async (qualityOf: QualityOf) => {
    for (const { one, other, folder } of cables)
      await writeLinkQuality(folder, { out: qualityOf(one, other), in: qualityOf(other, one) });
  };
  for (const cable of cables) mkdirSync(cable.folder);
  await setQuality((from, to) => ({ delayMs: delayMs(hosts.indexOf(from), hosts.indexOf(to)) }));
  for (const cable of cables) await addCable(cable, cleanup);
  const started = cleanup.move();
  return {
    hosts,
    setQuality,
    measureDelays: () => measureDelays(hosts),
    [Symbol.dispose]: () => started.dispose(),
  };
}

async function addHost(address: string, ownAddress: string, cleanup: DisposableStack): Promise<MeshHost> {
  const pid = await startHelper(['unshare', '--net', 'sh', '-c', 'echo ready; read -r _'], cleanup);
  const host: MeshHost = { address, pid, startsWith: ['nsenter', `--target=${pid}`, '--net'] };
  const plug = `link add ${address} type veth peer name ${ownAddress} netns ${pid}`;
  await run(['ip', '-batch', '-'], { input: `${plug}\n${connection(ownAddress, address)}` });
  await run([...host.startsWith, 'ip', '-batch', '-'], { input: `link set lo up\n${connection(address, ownAddress)}` });
  return host;
}

async function addCable(
  { one, other, folder }: { one: MeshHost; other: MeshHost; folder: string },
  cleanup: DisposableStack,
): Promise<void> {
  const ends = [other.address, one.address, join(folder, 'cable.json'), String(other.pid)];
  await startHelper([...one.startsWith, PYTHON, join(SCRIPTS, 'cable.py'), ...ends], cleanup);
  await run([...one.startsWith, 'ip', '-batch', '-'], { input: connection(one.address, other.address) });
  await run([...other.startsWith, 'ip', '-batch', '-'], { input: connection(other.address, one.address) });
}

/** Commands for `ip`. Each device is named after the address at its other end. */
function connection(own: string, peer: string): string {
  return `address add ${own} peer ${peer} dev ${peer}\nlink set ${peer} up\n`;
}

/** Waits for the program's first line, and returns its process id. Its own session gives it a service's share of the CPUs. */
async function startHelper(command: Command, cleanup: DisposableStack): Promise<number> {
  const [program, ...args] = command;
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'], detached: true });
  cleanup.defer(() => void child.kill('SIGKILL'));
  await once(child, 'spawn');
  for await (const line of createInterface(child.stdout)) if (line === 'ready') return child.pid as number;
  throw new Error(`${command.join(' ')} has ended; its reason is above`);
}

async function measureDelays(hosts: readonly MeshHost[]) {
  const places = hosts.map(({ pid, address }) => `${pid}:${address}`);
  const output = await run([PYTHON, join(SCRIPTS, 'delays.py'), ...places]);
  return z
    .array(z.tuple([z.number(), z.number(), z.number()]))
    .parse(JSON.parse(output))
    .map(([from, to, ms]) => ({ from: hosts[from] as MeshHost, to: hosts[to] as MeshHost, ms }));
}
