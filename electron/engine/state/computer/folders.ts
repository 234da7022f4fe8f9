/** Where each system keeps what. All paths are absolute. */
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { currentOs } from './system.ts';

export function defaultStateDir(): string {
  if (currentOs === 'mac') return join(homedir(), 'Library/Application Support/Synod');
  if (currentOs === 'windows') return join(folderFromEnv('LOCALAPPDATA') ?? homedir(), 'Synod');
  return join(folderFromEnv('XDG_STATE_HOME') ?? join(homedir(), '.local/state'), 'synod');
}

/** For files that can be downloaded again. */
export function cacheDir(): string {
  if (currentOs === 'mac') return join(homedir(), 'Library/Caches/Synod');
  if (currentOs === 'windows') return join(defaultStateDir(), 'Cache');
  return join(folderFromEnv('XDG_CACHE_HOME') ?? join(homedir(), '.cache'), 'synod');
}

/** Holds the `ssh_config` of all users. */
export function systemSshDir(): string {
  return currentOs === 'windows' ? join(folderFromEnv('ProgramData') ?? 'C:\\ProgramData', 'ssh') : '/etc/ssh';
}

/** The folder that a variable names. After the XDG specification, empty and relative values are ignored. */
export function folderFromEnv(variable: string): string | undefined {
  const path = process.env[variable];
  return path !== undefined && isAbsolute(path) ? path : undefined;
}
