/**
 * The chosen log is archived to the backup destination in *segments*. A segment's name has all that a listing needs, so
 * there is no metadata file. Segments may overlap. An empty segment records that nothing was written until its time.
 */
import * as z from 'zod';
import { generationIdSchema, parseGenerationId } from '../cluster/generation.ts';

const whole = z.number().int().min(0);

export const archivedSegmentSchema = z.object({
  /** After a fork, the ID of the history (histories.ts). */
  generationId: generationIdSchema,
  firstSlot: whole.min(1),
  /** `firstSlot - 1`: the segment has no entries. */
  lastSlot: whole,
  /** The revision after `lastSlot` was applied. */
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

/** Without a `link`, the checksums were not recorded, or the receipt showed nothing unusual and was pruned. */
export type ChecksummedSegment = ArchivedSegment & { readonly link?: SegmentChecksums };

/** Only a replay can tell whether such a segment continues the file before it. */
export const isUnverifiedSegment = ({ link }: ChecksummedSegment) => link !== undefined && link.before === undefined;

export interface NamedArchivedSegment extends ArchivedSegment {
  /** The path at the destination, such as `c-k3x9q2ab.log/20261126T120030.000Z.g1.s1201-1340.r977.piece.age`. */
  readonly name: string;
  readonly isEncrypted: boolean;
}

const NAME =
  /^(c-[a-z0-9]{8})\.log\/(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z\.g(?:1|(\d{1,7})-(\d{1,15}))\.s(\d{1,15})-(\d{1,15})\.r(\d{1,16})\.piece(\.age)?$/;

export const archivedSegmentNameSchema = z.string().regex(NAME);

/** The segments' folder at the destination, which keeps them out of the listing of backups. */
export function archivedSegmentFolderOf(clusterId: string): string {
  return `${clusterId}.log`;
}

/** The name prefix of a cluster's segments of the given time. It makes names sort by time. */
export function segmentNamePrefix(clusterId: string, untilUnixMs: number): string {
  return `${archivedSegmentFolderOf(clusterId)}/${new Date(untilUnixMs).toISOString().replaceAll(/[-:]/g, '')}`;
}

export function archivedSegmentName(
  segment: ArchivedSegment,
  { isEncrypted }: { readonly isEncrypted: boolean },
): string {
  const { clusterId, number, startedAtUnixMs } = parseGenerationId(segment.generationId);
  const generation = number === 1 && startedAtUnixMs === 0 ? 'g1' : `g${number}-${startedAtUnixMs}`;
  const content = `s${segment.firstSlot}-${segment.lastSlot}.r${segment.revision}`;
  return `${segmentNamePrefix(clusterId, segment.untilUnixMs)}.${generation}.${content}.piece${isEncrypted ? '.age' : ''}`;
}

/** null: this is not the name of an archived segment. */
export function parseArchivedSegmentName(name: string): NamedArchivedSegment | null {
  const [, clusterId, year, month, day, hour, minute, second, number, started, first, last, revision, age] =
    NAME.exec(name) ?? [];
  const untilUnixMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  const [firstSlot, lastSlot] = [Number(first), Number(last)];
  if (clusterId === undefined || Number.isNaN(untilUnixMs) || firstSlot < 1 || lastSlot < firstSlot - 1) return null;
  const generationId = number === undefined ? clusterId : `${clusterId}/${number}/${started}`;
  const isEncrypted = age !== undefined;
  return { name, generationId, firstSlot, lastSlot, revision: Number(revision), untilUnixMs, isEncrypted };
}
