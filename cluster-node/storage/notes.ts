/** The formats of two small state files beside the log, for the node that keeps them (server/) and for `inspect`. */
import { crc32 } from 'node:zlib';
import * as z from 'zod';

/** Names the client ports that this node has reached. */
export const REACHED_CLIENT_PORTS_FILE = 'watched.json';
/** The revoked certificates. Written once a peer reports a revocation that the node's own files lack. */
export const REVOKED_CERTIFICATES_FILE = 'revoked.json';
/** What a standby's node has last found out about its source's service. */
export const SOURCE_SERVICE_FILE = 'source-service.json';
/** What a successor has found out about its former source. */
export const FORMER_SOURCE_FILE = 'former-source.json';
/** A standby has followed this node during its last run. */
export const HAS_STANDBY_FILE = 'has-standby.json';
/** Whether a standby expects clients after its promotion. */
export const CLIENT_ARRIVAL_FILE = 'client-arrival.json';
/** Who granted the leases of the newest snapshot. */
export const LEASE_GRANTORS_FILE = 'lease-grantors';
export const QUARANTINE_FILE = 'quarantine.json';
/** A newer copy of the record of the other members' disks. It is not synced, so it may be damaged. */
export const LATEST_PEER_DISKS_FILE = 'known-disks.latest';
/** The running checksums of the slots before the newest snapshot. */
export const LOG_CHECKSUMS_FILE = 'checksums';
/** The slot at which this node's log was found to differ from the majority's. */
export const DIVERGED_SLOT_FILE = 'differs-at';
/** The members whose logs were found to differ from this node's: a line "MEMBER SLOT" for each. */
export const DIVERGED_PEERS_FILE = 'differs-from';

const knownDiskSchema = z.object({
  /** The incarnation that the member had when it first connected. */
  incarnation: z.string(),
  /** A lower bound on the number of records in the member's log. */
  syncedUpTo: z.number().int().min(0),
});
export type KnownPeerDisk = z.infer<typeof knownDiskSchema>;
const knownDisksSchema = z.object({ disks: z.record(z.string(), knownDiskSchema), crc: z.number() });

/** The disks of the other members, by member slot. */
export type DisksByMember = Readonly<Record<string, KnownPeerDisk>>;

export function encodePeerDisks(disks: DisksByMember): Buffer {
  return Buffer.from(`${JSON.stringify({ disks, crc: crc32(JSON.stringify(disks)) })}\n`);
}

/** Throws if the text is damaged. */
export function parsePeerDisks(text: string): DisksByMember {
  const { disks, crc } = knownDisksSchema.parse(JSON.parse(text));
  if (crc32(JSON.stringify(disks)) !== crc) throw new Error('its checksum does not match');
  return disks;
}

/** Adds the newer figures in the text of `LATEST_PEER_DISKS_FILE`. That copy is not synced, so it may be damaged. */
export function withLatestPeerDisks(disks: DisksByMember, copy: string): DisksByMember {
  let latest: DisksByMember;
  try {
    latest = parsePeerDisks(copy.slice(0, copy.indexOf('\n')));
  } catch {
    return disks;
  }
  const newest = Object.entries(disks).map(([slot, disk]) => {
    const newer = latest[slot];
    return [
      slot,
      newer?.incarnation === disk.incarnation && newer.syncedUpTo > disk.syncedUpTo ? newer : disk,
    ] as const;
  });
  return Object.fromEntries(newest);
}

const quarantineSchema = z.object({
  /** Snapshots above this slot must not be used. */
  trustedUpTo: z.number().int().min(0),
  reason: z.string(),
  atUnixMs: z.number(),
  /** How many times in a row the state was found to differ. */
  count: z.number().int().min(1),
  /** Set by a start that has rebuilt the state. The note is kept for a while to count repeats. */
  isOver: z.boolean(),
});
export type Quarantine = z.infer<typeof quarantineSchema>;

export function encodeQuarantine(quarantine: Quarantine): Buffer {
  return Buffer.from(`${JSON.stringify(quarantine)}\n`);
}

/** Throws if the text is damaged. */
export function parseQuarantine(text: string): Quarantine {
  return quarantineSchema.parse(JSON.parse(text));
}
