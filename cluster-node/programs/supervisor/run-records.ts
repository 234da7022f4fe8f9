/**
 * Files in a node's run folder that record which processes belong to it, so that they are found again after a crash.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { replaceFileSync } from '../../storage/files.ts';
import { nodeProcessArguments } from './launch.ts';
import {
  identifyProcess,
  isSameProcessAlive,
  type ProcessIdentity,
  processIdentitySchema,
} from './process-identity.ts';

export type PidFileName = 'supervisor' | 'node';

function recordPath(nodeDir: string, name: PidFileName): string {
  return join(nodeDir, name === 'supervisor' ? nodeLayout.supervisorPid : nodeLayout.nodePid);
}

export function writePidFile(nodeDir: string, name: PidFileName, identity: ProcessIdentity): void {
  replaceJsonFile(recordPath(nodeDir, name), identity);
}

/** Replaces the file atomically, so that no reader finds half of it. */
export function replaceJsonFile(path: string, value: unknown): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  replaceFileSync(path, JSON.stringify(value));
}

export function removePidFile(nodeDir: string, name: PidFileName): void {
  rmSync(recordPath(nodeDir, name), { force: true });
}

/** null if there is no record or it cannot be parsed. */
export async function readPidFile(nodeDir: string, name: PidFileName): Promise<ProcessIdentity | null> {
  return tryParseJson(processIdentitySchema, await readFile(recordPath(nodeDir, name), 'utf8').catch(() => null));
}

/** The recorded process if it lives: cheap enough for every sample. */
export async function findProcessByPidFile(nodeDir: string, name: PidFileName): Promise<ProcessIdentity | null> {
  const recorded = await readPidFile(nodeDir, name);
  return recorded && isSameProcessAlive(recorded) ? recorded : null;
}

/**
 * The live node process of this folder, whoever started it. The record is missing when a supervisor was killed between
 * starting the node and writing it down: then the process table is searched for the node's command line.
 */
export async function findNodeProcess(nodeDir: string): Promise<ProcessIdentity | null> {
  return (await findProcessByPidFile(nodeDir, 'node')) ?? (await searchProcessTable(nodeDir));
}

async function searchProcessTable(nodeDir: string): Promise<ProcessIdentity | null> {
  if (process.platform !== 'linux') return null;
  const wanted = `\0${nodeProcessArguments(nodeDir).join('\0')}\0`;
  for (const entry of await readdir('/proc')) {
    if (!/^\d+$/.test(entry)) continue;
    try {
      if ((await readFile(`/proc/${entry}/cmdline`, 'utf8')).endsWith(wanted)) return identifyProcess(Number(entry));
    } catch {
      // The process has ended meanwhile, or belongs to another user. Either way, it is not this node.
    }
  }
  return null;
}
