/** The nodes of one installation on this host (contract/host/host-layout.ts), and each node's configuration. */
import { access, lstat, readdir, readFile, realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { type HostPaths, nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { nodeConfigSchema } from '../../shared/contract/cluster/node-config.ts';
import { diskErrorExitsPathOf } from '../../monitoring/recorder/disk-exits.ts';
import { nullIfMissing } from '../../storage/errors.ts';
import { assertSocketPath } from '../supervisor/control.ts';
import { downtimeFaultPathOf } from '../supervisor/downtime-note.ts';
import { CallFailedError, callFailedError } from '../supervisor/socket-call.ts';

interface Folder {
  readonly nodeId: string;
  /** Holds the configuration. Absolute, without symbolic links. */
  readonly nodeDir: string;
  readonly adminSocket: string;
  readonly dataDir: string;
  readonly downtimePath: string;
  readonly diskExitsPath: string;
  readonly devicesPath: string;
}

/** A node in the `home` installation mode. */
export interface SupervisedNodeFolder extends Folder {
  readonly keeper: 'supervisor';
  readonly supervisorSocket: string;
  readonly logPath: string;
  /** The unit that starts the supervisor at boot; null: there is none. */
  readonly userUnit: string | null;
}

/** A node in the `system` installation mode. */
export interface SystemdNodeFolder extends Folder {
  readonly keeper: 'systemd';
  readonly unit: string;
}

export type NodeFolder = SupervisedNodeFolder | SystemdNodeFolder;

/** A folder named like a node; `folder` is null, with a reason, if it cannot be used. */
export type FoundNodeFolder =
  | { readonly nodeId: string; readonly folder: NodeFolder }
  | { readonly nodeId: string; readonly folder: null; readonly why: string };

const nodeIdPattern = /^n-[a-z0-9]{8}$/;

/** Sorted by node id; empty when Synod has put nothing here. */
export async function listNodeFolders(place: HostPaths): Promise<FoundNodeFolder[]> {
  const names = (await readdir(place.nodesDir).catch(nullIfMissing)) ?? [];
  const found: FoundNodeFolder[] = [];
  // Open the folders one at a time, so that a hung disk blocks only one thread of the pool.
  for (const nodeId of names.filter((name) => nodeIdPattern.test(name)).sort()) {
    try {
      found.push({ nodeId, folder: await openNodeFolder(place, nodeId) });
    } catch (error) {
      found.push({ nodeId, folder: null, why: (error as Error).message });
    }
  }
  return found;
}

/** Throws CallFailedError: `notFound` without such a folder, `failed` when its configuration cannot be used. */
export async function openNodeFolder(place: HostPaths, nodeId: string): Promise<NodeFolder> {
  const { configDir, unit } = place.node(nodeId);
  const stat = await lstat(configDir).catch(nullIfMissing);
  if (stat === null) throw callFailedError('notFound', `there is no node ${nodeId} on this host (${configDir})`);
  if (!stat.isDirectory()) {
    const message = `${configDir} is a link or a file, not a directory`;
    throw callFailedError('refused', message, 'replace it with the actual directory, then try again');
  }
  const nodeDir = await realpath(configDir);
  const config = await readNodeConfigFile(join(nodeDir, nodeLayout.config));
  if (config.nodeId !== nodeId) {
    const message = `${join(nodeDir, nodeLayout.config)} belongs to node ${config.nodeId}`;
    throw callFailedError('failed', message, `provision ${nodeId} again, which writes its own configuration there`);
  }
  const folder: Folder = {
    nodeId,
    nodeDir,
    adminSocket: resolve(nodeDir, config.adminSocket),
    dataDir: resolve(nodeDir, config.dataDir),
    downtimePath: downtimeFaultPathOf(resolve(nodeDir, config.birthFile)),
    diskExitsPath: diskErrorExitsPathOf(resolve(nodeDir, config.birthFile)),
    devicesPath: resolve(nodeDir, config.birthFile, '..', nodeLayout.devices),
  };
  assertSocketPath(folder.adminSocket);
  if (place.name === 'system') return { ...folder, keeper: 'systemd', unit: unit.name };
  const supervisorSocket = join(nodeDir, nodeLayout.supervisorSocket);
  assertSocketPath(supervisorSocket);
  return {
    ...folder,
    keeper: 'supervisor',
    supervisorSocket,
    logPath: join(nodeDir, nodeLayout.logFile),
    userUnit: (await exists(unit.path)) ? unit.name : null,
  };
}

/** A cache by path: each configuration is read for every sample, and rarely changes. */
const parsedConfigs = new Map<string, { readonly text: string; readonly config: z.infer<typeof nodeConfigSchema> }>();

export async function readNodeConfigFile(path: string) {
  try {
    const [text, known] = [await readFile(path, 'utf8'), parsedConfigs.get(path)];
    if (known?.text === text) return known.config;
    const config = nodeConfigSchema.parse(JSON.parse(text));
    parsedConfigs.set(path, { text, config });
    return config;
  } catch (cause) {
    const why = cause instanceof z.ZodError ? z.prettifyError(cause) : (cause as Error).message;
    throw new CallFailedError(
      { kind: 'failed', message: `${path} cannot be used: ${why}`, nextStep: 'provision the node again' },
      { cause },
    );
  }
}

export function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
