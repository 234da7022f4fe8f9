/**
 * Removes what belongs to one stopped node, and nothing else. The configuration is removed last, starting with an
 * atomic rename. So an interrupted removal leaves either a node that still exists and can be removed again, or
 * leftovers that the next removal clears.
 */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir, realpath, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import {
  dataDirUnder,
  type HostPaths,
  type NodePaths,
  type NodeSystemdUnit,
} from '../../shared/contract/host/host-layout.ts';
import { NODE_USER_SHELL_FUNCTIONS } from '../../shared/contract/host/node-user.ts';
import { findNodeProcess, findProcessByPidFile } from '../supervisor/run-records.ts';
import { CallFailedError, callFailedError } from '../supervisor/socket-call.ts';
import { agentTimeoutsMs } from './limits.ts';
import { type NodeFolder, openNodeFolder } from './node-folders.ts';
import { endPacketFaults } from './packets/packet-faults.ts';
import { nodeServiceOf } from './service.ts';
import { runSystemctl } from './systemctl.ts';

const REMOVING_PREFIX = '.removing-';

export interface RemoveNodeRequest {
  readonly place: HostPaths;
  readonly nodeId: string;
  readonly confirmNodeId: string;
}

/** `removed` is false when there was no such node. Throws CallFailedError when it is not safe. */
export async function removeNode(request: RemoveNodeRequest): Promise<{ removed: boolean }> {
  const { place, nodeId } = request;
  if (request.confirmNodeId !== nodeId) {
    throw callFailedError('badRequest', `confirmNodeId is ${request.confirmNodeId}, but ${nodeId} is to be removed`);
  }
  const node = place.node(nodeId);
  const folder = await openIfThere(place, nodeId);
  if (folder) {
    await assertOwnFolder(place, folder);
    await assertStopped(folder);
    await endPacketFaults(folder);
    await removeUnit(node.unit);
    if (place.name === 'system') await removeOutside(node, folder.dataDir);
    await rename(folder.nodeDir, join(place.nodesDir, REMOVING_PREFIX + nodeId));
  }
  await clearLeftovers(place.nodesDir, nodeId);
  for (const parent of [place.nodesDir, ...place.roots]) await removeIfEmpty(parent);
  return { removed: folder !== null };
}

async function openIfThere(place: HostPaths, nodeId: string): Promise<NodeFolder | null> {
  try {
    return await openNodeFolder(place, nodeId);
  } catch (error) {
    if (error instanceof CallFailedError && error.callError.kind === 'notFound') return null;
    throw error;
  }
}

/** Checks that the folder is not reached through a symbolic link, and that its data is where Synod puts data. */
async function assertOwnFolder(place: HostPaths, { nodeId, nodeDir, dataDir }: NodeFolder): Promise<void> {
  const { configDir, stateDir } = place.node(nodeId);
  const above = dirname(place.roots.find((root) => isInside(root, configDir)) as string);
  const expected = join(await realpath(above), relative(above, configDir));
  if (nodeDir !== expected) {
    throw callFailedError(
      'refused',
      `${expected} leads to ${nodeDir} through a symbolic link`,
      'if you intend to delete it, remove it manually',
    );
  }
  if (isInside(nodeDir, dataDir) || isInside(stateDir, dataDir)) return;
  if (place.name === 'system' && isChosenDataDir(nodeId, dataDir)) return;
  const message = `the data of ${nodeId} is in ${dataDir}, outside its directory ${nodeDir}`;
  throw callFailedError(
    'refused',
    message,
    'move or remove the data manually and set dataDir to "data" in config.json',
  );
}

function isInside(folder: string, path: string): boolean {
  const relativePath = relative(folder, path);
  return relativePath !== '..' && !relativePath.startsWith(`..${sep}`);
}

/** Whether the last three path components show that the folder belongs to this node alone. */
function isChosenDataDir(nodeId: string, dataDir: string): boolean {
  return dataDir.endsWith(dataDirUnder('/', nodeId));
}

async function assertStopped(folder: NodeFolder): Promise<void> {
  const { nodeId, nodeDir } = folder;
  if (folder.keeper === 'systemd') {
    const { state } = await nodeServiceOf(folder).state();
    if (state === 'stopped' || state === 'failed') return;
    throw callFailedError('refused', `node ${nodeId} is not stopped (${state})`, 'stop it first');
  }
  const alive = (await findProcessByPidFile(nodeDir, 'supervisor')) ?? (await findNodeProcess(nodeDir));
  if (alive) throw callFailedError('refused', `node ${nodeId} is not stopped (pid ${alive.pid})`, 'stop it first');
}

/** Done first: the next boot must not start a half-removed node. */
async function removeUnit({ scope, name, path }: NodeSystemdUnit): Promise<void> {
  if (!existsSync(path)) return;
  const systemctl = (...words: readonly string[]) =>
    runSystemctl({ scope, arguments: words, timeoutMs: agentTimeoutsMs.disk });
  try {
    await systemctl('disable', name);
  } catch (error) {
    // The login's service manager may be gone by now; the next one rereads the folders.
    if (scope === 'system') throw error;
    await rm(join(dirname(path), 'default.target.wants', name), { force: true });
  }
  await rm(path);
  await systemctl('daemon-reload').catch(() => '');
  // A failed unit would otherwise stay listed.
  await systemctl('reset-failed', name).catch(() => '');
}

/** Removes the node's files outside its configuration folder. */
async function removeOutside({ configDir, stateDir, runDir, versionLinks }: NodePaths, dataDir: string): Promise<void> {
  for (const path of [dataDir, stateDir, runDir]) if (!isInside(configDir, path)) await removeNodeFolder(path);
  await rm(versionLinks.dir, { recursive: true, force: true });
  for (const path of [dirname(dataDir), dirname(dirname(dataDir)), dirname(versionLinks.dir)])
    if (!isInside(configDir, path)) await removeIfEmpty(path);
}

/** Node's `rm` descends by path, so it would follow a link that replaces a folder meanwhile. */
function removeNodeFolder(path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    execFile(
      '/bin/sh',
      ['-c', `${NODE_USER_SHELL_FUNCTIONS}\nremove_node_folder "$1"`, 'sh', path],
      (error, _, stderr) => {
        if (error === null) resolve();
        else
          reject(callFailedError('failed', `${path} cannot be removed: ${stderr.trim()}`, 'fix that, then try again'));
      },
    );
  });
}

async function clearLeftovers(nodesDir: string, nodeId: string): Promise<void> {
  const names = await readdir(nodesDir).catch(() => []);
  for (const name of names) {
    if (name === REMOVING_PREFIX + nodeId) await rm(join(nodesDir, name), { recursive: true });
  }
}

async function removeIfEmpty(folder: string): Promise<void> {
  await rmdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOTEMPTY' && error.code !== 'EEXIST' && error.code !== 'ENOENT') throw error;
  });
}
