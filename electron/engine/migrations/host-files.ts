/** Files that earlier releases left on hosts, as today's plans see them. */
import type { ObservedFileEntry } from '../changes/install/plan/observed-host.ts';
import type { FileOwnerAndMode } from '../changes/install/plan/resources.ts';

/**
 * Releases 0.6.0 and 0.7.0 write this line into a node's unit or launch file. It stays, because the plan of every upgrade
 * would otherwise show its removal, and so call itself a downgrade.
 */
export const UNIT_FILE_DOWNGRADE_NOTE = 'A plan that removes this line is a downgrade to Synod 0.5.0 or earlier.';

/**
 * Earlier releases uploaded a seed as root, readable by all. It counts as having the wanted owner and mode, because the
 * node can read it, and this console may have no copy to upload.
 */
export function migrateSeedEntry(entry: ObservedFileEntry, wanted: FileOwnerAndMode): ObservedFileEntry {
  if (entry.owner !== 'root' || entry.mode !== 0o644) return entry;
  return { ...entry, owner: wanted.owner ?? entry.owner, group: wanted.group ?? entry.group, mode: wanted.mode };
}

/**
 * Whether an unfinished restore has reached a node's data folder. Today it puts a fence there first. On a host that was
 * empty, earlier releases left only the seed.
 */
export function hasRestoreReached(files: { readonly data: boolean; readonly seed: boolean }): boolean {
  return files.data || files.seed;
}
