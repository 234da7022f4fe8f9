/**
 * A cluster starts a new *generation* when its state is replaced from outside the protocol: by a restore in place, or
 * by a recovery from a lost majority. Name, id, authority and node ids stay, but log and ballots begin again. So nodes
 * and data folders of two generations must never meet, and the earlier generation must stop serving.
 *
 * The generation is part of the cluster id in a node's hello, superblock and snapshots. Every release compares that id,
 * so a release that knows nothing of generations also refuses the peers and the data of another one.
 */
import * as z from 'zod';
import { MAX_MEMBER_SLOT } from './ballot.ts';

export const generationSchema = z.object({
  /** Starts at 2, because a cluster's first generation is never stored. */
  number: z.number().int().min(2).max(1_000_000),
  /** On the console's clock. Distinguishes generations to which two consoles gave the same number. */
  startedAtUnixMs: z.number().int().min(0),
  /** Higher than every member slot of earlier generations, which are not used again. */
  nextMemberSlot: z
    .number()
    .int()
    .min(2)
    .max(MAX_MEMBER_SLOT + 1),
  /**
   * The slot to which writes were last rolled back. A lease from before the rollback is never renewed, because its
   * holder may rely on keys that are gone, such as a lock's. Absent: every lease can be renewed.
   */
  takenBackTo: z.number().int().min(0).optional(),
  /** After a recovery: how many nodes of the previous generation suffice to serve on their own. */
  formerQuorum: z.number().int().min(1).optional(),
  /** If the previous generation has not served: the same for those before it, back to one that has. Newest first. */
  earlierQuorums: z.array(z.number().int().min(1)).optional(),
});
export type Generation = z.infer<typeof generationSchema>;

export interface OfGeneration {
  readonly clusterId: string;
  /** Absent: the first generation. */
  readonly generation?: Generation | undefined;
}

/** `members`: all that the cluster has so far, including those that the new generation leaves behind. */
export function nextGeneration(
  { generation }: Pick<OfGeneration, 'generation'>,
  members: readonly { readonly memberSlot: number }[],
  nowUnixMs: number,
): Generation {
  return {
    number: (generation?.number ?? 1) + 1,
    startedAtUnixMs: Math.floor(nowUnixMs),
    nextMemberSlot: Math.max(generation?.nextMemberSlot ?? 2, ...members.map(({ memberSlot }) => memberSlot + 1)),
  };
}

/** The cluster id that peers and data folders compare: "c-k3v9x0qa", later "c-k3v9x0qa/2/1766745000000". */
export function generationIdOf({ clusterId, generation }: OfGeneration): string {
  return generation === undefined ? clusterId : `${clusterId}/${generation.number}/${generation.startedAtUnixMs}`;
}

export const generationIdSchema = z.string().regex(/^c-[a-z0-9]{8}(\/\d{1,7}\/\d{1,15})?$/);

export interface GenerationId {
  readonly clusterId: string;
  readonly number: number;
  /** 0 for the first generation. */
  readonly startedAtUnixMs: number;
}

/** Inverse of `generationIdOf`. Any other text is taken for the id of a first generation. */
export function parseGenerationId(id: string): GenerationId {
  const [, clusterId = id, number = 1, startedAtUnixMs = 0] = /^([^/]+)\/(\d{1,7})\/(\d{1,15})$/.exec(id) ?? [];
  return { clusterId, number: Number(number), startedAtUnixMs: Number(startedAtUnixMs) };
}

export interface GenerationName {
  readonly number: number;
  /** If it is unknown, the number alone identifies the generation. */
  readonly startedAtUnixMs?: number | undefined;
}

/** Positive if `one` is the later generation. It supersedes the other only once it has committed. */
export function compareGenerations(one: GenerationName, other: GenerationName): number {
  return one.number - other.number || (one.startedAtUnixMs ?? 0) - (other.startedAtUnixMs ?? 0);
}

/** Whether `other` is a later generation of the same cluster than `own`. Both are results of `generationIdOf`. */
export function isLaterGeneration(other: string, own: string): boolean {
  const [theirs, ours] = [parseGenerationId(other), parseGenerationId(own)];
  return theirs.clusterId === ours.clusterId && compareGenerations(theirs, ours) > 0;
}

export const seedRoleSchema = z.enum(['standby', 'successor']);

/** How a node reads its seed. */
export interface SeedReading {
  readonly revisionBump: number;
  /** `standby`: the cluster begins to follow. `recovery`: it stays a standby, or frozen, if it was. Missing: it serves. */
  readonly purpose?: 'standby' | 'recovery' | undefined;
  /** The cluster's role in its pair, which a backup or an empty disk does not hold. */
  readonly role?: z.infer<typeof seedRoleSchema> | undefined;
}

export function seedReadingOf(
  { revisionBump, isStandby, role }: Omit<SeedReading, 'purpose'> & { readonly isStandby?: boolean | undefined },
  generation: Generation | undefined,
): SeedReading {
  return { revisionBump, role, purpose: isStandby ? 'standby' : generation?.formerQuorum ? 'recovery' : undefined };
}

/**
 * Whether a generation has served clients, as far as this node knows. Only then does it supersede earlier generations.
 * The log shows this: a write is acknowledged only after it is decided, and only a request adds an entry after
 * the seed's slot.
 */
export function generationHasServed(decidedUpTo: number, seed: { readonly slot: number } | null | undefined): boolean {
  return decidedUpTo > (seed?.slot ?? 0);
}
