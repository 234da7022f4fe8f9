/**
 * The faults that the host's kernel holds. The kernel ends them (rules.ts); any later agent removes the idle table.
 *
 * Invariant: every table has a state file. The file is written first and removed last, so a host without such files
 * never runs nft.
 */
import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { KeyedQueue } from '../../../server/process/bounded.ts';
import {
  isWildcardAddress,
  listenAddressesOf,
  type NodeAddresses,
} from '../../../shared/contract/cluster/node-addresses.ts';
import { membersInConfig } from '../../../shared/contract/cluster/node-config.ts';
import { formatDuration } from '../../../shared/contract/common/wording.ts';
import {
  type ActiveFault,
  type FaultLease,
  faultSchema,
  type KernelFault,
} from '../../../shared/contract/faults/fault.ts';
import { ALL_NETWORKS, type PacketMatch } from '../../../shared/contract/faults/fault-traffic.ts';
import { nodeLayout, kernelFaultLocationsOf } from '../../../shared/contract/host/host-layout.ts';
import { hostMonotonicMs } from '../../supervisor/downtime-note.ts';
import { CallFailedError, callFailedError } from '../../supervisor/socket-call.ts';
import { type NodeFolder, readNodeConfigFile } from '../node-folders.ts';
import { resolveAddresses } from './addresses.ts';
import { type PacketFlow, nftTableText } from './rules.ts';

const NFT_TIMEOUT_MS = 5000;
const STDERR_CHARACTERS = 400;
const INSTEAD = 'or choose a fault that acts inside the node';

const countersSchema = z.object({
  nftables: z.array(z.object({ counter: z.object({ table: z.string(), packets: z.number() }).optional() })),
});

/** `untilMs` is measured with `hostMonotonicMs`. */
const noteSchema = z.object({ fault: faultSchema, untilMs: z.number() });

const queue = new KeyedQueue();

/** Runs one job at a time per node, so that a list of faults reflects every change that was answered before it. */
function serially<A extends unknown[], T>(job: (node: NodeFolder, ...rest: A) => Promise<T>): typeof job {
  return (node, ...rest) => queue.run(node.nodeId, () => job(node, ...rest));
}

export const injectPacketFault = serially(inject);

async function inject(
  node: NodeFolder,
  { faultId, fault, ttlMs }: FaultLease & { fault: KernelFault },
  aim: PacketMatch | undefined,
): Promise<ActiveFault> {
  if (node.keeper !== 'systemd')
    throw callFailedError('refused', 'faults in the kernel need root, which requires the system installation mode');
  if (!aim) throw callFailedError('badRequest', 'a fault in the kernel needs a target');
  const { folder, path, table } = placesOf(node, faultId);
  const paths = await packetFlowsOf(fault, await portsOf(node), aim.senders);
  const text = nftTableText({ name: table, fault, ttlMs, sshPort: aim.sshPort, paths });
  const note = JSON.stringify({ fault, untilMs: hostMonotonicMs() + ttlMs });
  const write = () => mkdir(folder, { recursive: true, mode: 0o700 }).then(() => writeFile(path, note, { flag: 'wx' }));
  // Retry once, because a sweep may remove the folder while it is still empty.
  await write().catch(write);
  try {
    await loadNftRules(text);
  } catch (error) {
    if (error instanceof CallFailedError && error.callError.kind === 'failed') await rm(path, { force: true });
    throw error;
  }
  return { faultId, fault, remainingMs: ttlMs, droppedMessages: 0, hasBitten: false };
}

/** Reads only the state files, which is cheap enough for each sample. */
export async function savedPacketFaults(node: NodeFolder): Promise<ActiveFault[]> {
  const faults: ActiveFault[] = [];
  for (const faultId of (await notedIds(node)) ?? []) {
    const note = await readFile(placesOf(node, faultId).path, 'utf8')
      .then((text) => noteSchema.parse(JSON.parse(text)))
      .catch(() => null);
    const remainingMs = (note?.untilMs ?? 0) - hostMonotonicMs();
    if (note && remainingMs > 0) faults.push({ faultId, fault: note.fault, remainingMs, droppedMessages: 0 });
  }
  return faults;
}

/** Read back from the kernel, since reloading a firewall may remove a table. */
export const listPacketFaults = serially(async (node): Promise<ActiveFault[]> => {
  await sweep(node);
  const noted = await savedPacketFaults(node);
  if (noted.length === 0) return [];
  const counted = await countedPackets();
  return noted.flatMap((active) => {
    const packets = counted.get(placesOf(node, active.faultId).table);
    return packets === undefined ? [] : { ...active, droppedMessages: packets, hasBitten: packets > 0 };
  });
});

/** Ends one fault, or all. False: there was none. */
export const endPacketFaults = serially((node, faultId?: string) => remove(node, async (id) => id === (faultId ?? id)));

/** Removes what is left of faults whose deadline has passed. */
export const sweepPacketFaults = serially(sweep);

function sweep(node: NodeFolder): Promise<boolean> {
  return remove(node, async (id) => !(await savedPacketFaults(node)).some(({ faultId }) => faultId === id));
}

/** False: no fault matched. */
async function remove(node: NodeFolder, isMeant: (faultId: string) => Promise<boolean>): Promise<boolean> {
  const faultIds = await notedIds(node);
  if (faultIds === null) return false;
  let wasAny = false;
  for (const faultId of faultIds) {
    if (!(await isMeant(faultId))) continue;
    wasAny = true;
    const { path, table } = placesOf(node, faultId);
    const isLoaded = (await countedPackets()).has(table);
    // Check again, because another agent may have been in the middle of writing the state file.
    if (isLoaded ? !(await isMeant(faultId)) : await mayBeLoading(path)) continue;
    if (isLoaded) await deleteNftTable(table);
    await rm(path, { force: true });
  }
  await rmdir(kernelFaultLocationsOf(node.nodeId).folder).catch(() => undefined);
  return wasAny;
}

/** The nft of another agent, or of one that has died, may still add the table. */
async function mayBeLoading(path: string): Promise<boolean> {
  const written = await stat(path).catch(() => null);
  return written !== null && Math.abs(Date.now() - written.mtimeMs) < 2 * NFT_TIMEOUT_MS;
}

/** null: there is no folder for state files. */
async function notedIds({ keeper, nodeId }: NodeFolder): Promise<string[] | null> {
  const names = keeper === 'systemd' ? await readdir(kernelFaultLocationsOf(nodeId).folder).catch(() => null) : null;
  return names?.filter((name) => /^f-[a-z0-9]{8}\.json$/.test(name)).map((name) => basename(name, '.json')) ?? null;
}

function placesOf({ nodeId }: NodeFolder, faultId: string) {
  const { folder, tablePrefix } = kernelFaultLocationsOf(nodeId);
  return { folder, path: join(folder, `${faultId}.json`), table: `${tablePrefix}${faultId}` };
}

async function portsOf({ nodeDir, nodeId }: NodeFolder): Promise<LocalNodeEndpoints> {
  const config = await readNodeConfigFile(join(nodeDir, nodeLayout.config));
  const self = membersInConfig(config).find((member) => member.nodeId === nodeId);
  if (!self) throw new Error(`the configuration does not name ${nodeId}`);
  return { ...self, listenPeer: config.listenPeer, listenClient: config.listenClient };
}

export type LocalNodeEndpoints = NodeAddresses & { readonly peerPort: number; readonly clientPort: number };

/**
 * Which packets a fault affects on this host. Other clusters on the host use other ports or addresses. A link's packets
 * are matched on the receiving host, because TCP notices at once when its own kernel drops an outgoing packet.
 */
export async function packetFlowsOf(
  fault: KernelFault,
  self: LocalNodeEndpoints,
  senders: PacketMatch['senders'],
): Promise<PacketFlow[][]> {
  const listens = listenAddressesOf(self);
  if ('networks' in fault) {
    const [own, port] = [await boundTo(listens.client), self.clientPort];
    return [
      [{ hook: 'input', from: fault.networks, to: own, end: 'dport', port }],
      [{ hook: 'output', from: own, to: fault.networks, end: 'sport', port }],
    ];
  }
  const own = await boundTo(listens.peer);
  return Promise.all(
    senders.map(
      async ({ address, peerPort, sources }): Promise<PacketFlow[]> => [
        {
          hook: 'input',
          from: await resolveAddresses([address, ...sources]),
          to: own,
          end: 'dport',
          port: self.peerPort,
        },
        { hook: 'input', from: await resolveAddresses([address]), to: ALL_NETWORKS, end: 'sport', port: peerPort },
      ],
    ),
  );
}

async function boundTo(address: string): Promise<string[]> {
  if (address === '0.0.0.0') return ['0.0.0.0/0'];
  return isWildcardAddress(address) ? ALL_NETWORKS : resolveAddresses([address]);
}

/**
 * Loads rules with the host's nft. Throws CallFailedError.
 * The kernel takes all of the text, or nothing.
 */
async function loadNftRules(text: string): Promise<void> {
  await runNft([text]);
}

/** Adds the table before deleting it, so that the command succeeds even if another agent has already deleted the table. */
async function deleteNftTable(name: string): Promise<void> {
  await runNft([`add table inet ${name}; delete table inet ${name}`]);
}

/** The packets counted, by the name of the table. */
async function countedPackets(): Promise<Map<string, number>> {
  const { nftables } = countersSchema.parse(JSON.parse(await runNft(['-j', 'list', 'counters', 'inet'])));
  return new Map(nftables.flatMap(({ counter }) => (counter ? [[counter.table, counter.packets] as const] : [])));
}

function runNft(words: readonly string[]): Promise<string> {
  const command = `'nft ${words.join(' ').replace(/\n.*/s, ' …')}'`;
  const env = { LC_ALL: 'C', PATH: `${process.env['PATH'] ?? '/usr/bin'}:/usr/sbin:/sbin` };
  const options = { timeout: NFT_TIMEOUT_MS, killSignal: 'SIGKILL', maxBuffer: 16 << 20, env } as const;
  return new Promise((resolve, reject) => {
    execFile('nft', words, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      if (error.killed)
        return reject(callFailedError('timeout', `${command} did not finish within ${formatDuration(NFT_TIMEOUT_MS)}`));
      if (error.code === 'ENOENT')
        return reject(
          callFailedError('failed', 'this host has no nft', `install the nftables package on the host, ${INSTEAD}`),
        );
      const message = `${command} failed: ${stderr.trim().slice(0, STDERR_CHARACTERS)}`;
      reject(callFailedError('failed', message, `check that 'nft list tables' works for root on the host, ${INSTEAD}`));
    });
  });
}
