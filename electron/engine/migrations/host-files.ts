/** Files that earlier releases left on hosts, as today's plans see them. */
import { compareReleases } from '../../contract/changes/downgrade.ts';
import type { ObservedFileEntry } from '../changes/install/plan/observed-host.ts';
import type { FileOwnerAndMode } from '../changes/install/plan/resources.ts';

/** Up to 0.8.0, these had no effect: a setting in the configuration, and a note in the launch file and the unit. */
const RETIRED_LINES = /,\n {2}"leaseReads": null(?=,?\n)|^(?: {2}"note": "|# )A plan that removes this line .*\n/gm;

/** A node's file as today's release would have written it. */
export const migrateNodeFileText = (text: string): string => text.replace(RETIRED_LINES, '');

/** A node of an earlier release records no changes, so a plan must not count its firewall reader as missing. */
export const recordsChanges = (release: string): boolean => compareReleases(release, '0.9.0') >= 0;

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
