/**
 * The chosen log follows the backups to their store in *pieces*. A piece's name says all that a listing needs, so it has
 * no note. Pieces may overlap, and one without entries says that nothing was written until its time.
 */
import * as z from 'zod';
import { generationIdSchema, parseGenerationId } from '../cluster/generation.ts';

const whole = z.number().int().min(0);

export const archivedSegmentSchema = z.object({
  /** After a fork, the ID of the history (histories.ts). */
  generationId: generationIdSchema,
  firstSlot: whole.min(1),
  /** `firstSlot - 1`: it has no entries. */
  lastSlot: whole,
  /** After `lastSlot`. */
  revision: whole.min(1),
  /** Every write that was acknowledged before this time is at or below `lastSlot`. */
  untilUnixMs: whole.max(2.5e14),
});
export type ArchivedSegment = z.infer<typeof archivedSegmentSchema>;

/**
 * The running checksums before a segment's first slot and after its last. `before` is missing if the sender could not compare
 * the end of the previous file with its own log.
 */
export const segmentChecksumsSchema = z.object({ before: z.number().optional(), after: z.number() });
export type SegmentChecksums = z.infer<typeof segmentChecksumsSchema>;

/** Without a `link`, the segment is of an earlier release, or its receipt showed nothing unusual and was pruned. */
export type LinkedSegment = ArchivedSegment & { readonly link?: SegmentChecksums };

/** Only a replay can tell whether such a segment continues the file before it. */
export const isUnverifiedSegment = ({ link }: LinkedSegment) => link !== undefined && link.before === undefined;

export interface NamedSegment extends ArchivedSegment {
  /** Its path in the store, such as `c-k3x9q2ab.log/20261126T120030.000Z.g1.s1201-1340.r977.piece.age`. */
  readonly name: string;
  readonly isEncrypted: boolean;
}

const NAME =
  /^(c-[a-z0-9]{8})\.log\/(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z\.g(?:1|(\d{1,7})-(\d{1,15}))\.s(\d{1,15})-(\d{1,15})\.r(\d{1,16})\.piece(\.age)?$/;

export const segmentNameSchema = z.string().regex(NAME);

/** The folder in the store. It keeps the pieces out of the listing of backups. */
export function segmentFolderOf(clusterId: string): string {
  return `${clusterId}.log`;
}

/** What the names of a cluster's pieces of that time begin with. So names sort by time. */
export function segmentNamePrefix(clusterId: string, untilUnixMs: number): string {
  return `${segmentFolderOf(clusterId)}/${new Date(untilUnixMs).toISOString().replaceAll(/[-:]/g, '')}`;
}

export function segmentName(segment: ArchivedSegment, { isEncrypted }: { readonly isEncrypted: boolean }): string {
  const { clusterId, number, startedAtUnixMs } = parseGenerationId(segment.generationId);
  const generation = number === 1 && startedAtUnixMs === 0 ? 'g1' : `g${number}-${startedAtUnixMs}`;
  const content = `s${segment.firstSlot}-${segment.lastSlot}.r${segment.revision}`;
  return `${segmentNamePrefix(clusterId, segment.untilUnixMs)}.${generation}.${content}.piece${isEncrypted ? '.age' : ''}`;
}

/** null: no node gives a piece this name. */
export function readSegmentName(name: string): NamedSegment | null {
  const [, clusterId, year, month, day, hour, minute, second, number, started, first, last, revision, age] =
    NAME.exec(name) ?? [];
  const untilUnixMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  const [firstSlot, lastSlot] = [Number(first), Number(last)];
  if (clusterId === undefined || Number.isNaN(untilUnixMs) || firstSlot < 1 || lastSlot < firstSlot - 1) return null;
  const generationId = number === undefined ? clusterId : `${clusterId}/${number}/${started}`;
  const isEncrypted = age !== undefined;
  return { name, generationId, firstSlot, lastSlot, revision: Number(revision), untilUnixMs, isEncrypted };
}
