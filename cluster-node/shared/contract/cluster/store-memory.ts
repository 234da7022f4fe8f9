import * as z from 'zod';

/** Memory that a node under load needs besides its store. */
const OWN_BYTES = 256 * 2 ** 20;
/** Share of the remaining heap or memory that the store may fill. */
export const MAX_DATABASE_MEMORY_RATIO = 0.7;
/** The database may always use this share of memory: refusing puts below that size would not help the host. */
const MIN_RATIO = 1 / 16;

/** The largest store for which a host has memory. `takenBytes`: what other processes use. */
export function maxDatabaseBytes(machineBytes: number, takenBytes = 0): number {
  return Math.max(MAX_DATABASE_MEMORY_RATIO * (machineBytes - takenBytes - OWN_BYTES), MIN_RATIO * machineBytes);
}

/** The largest store that a node can hold: beside the other processes of its host, and without them. */
export const memoryRoomSchema = z.object({ spareBytes: z.number().positive(), capacityBytes: z.number().positive() });
export type MemoryRoom = z.infer<typeof memoryRoomSchema>;
