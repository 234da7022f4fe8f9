/**
 * What `synod-node salvage` tells the engine. It reads a data folder as far as its checksums allow, also one with which
 * the node refuses to start. The engine combines several of them into the state that a recovery begins with.
 */
import * as z from 'zod';
import { configurationSchema } from './configuration.ts';
import type { SeedReading } from './generation.ts';
import { displaySlotValueSchema } from './stored-slots.ts';

/** Replaces the superblock in a former member's data folder, so that no release can start a node from that folder. */
export const FORMER_SUPERBLOCK_FILE = 'superblock.former';
export const SUPERSEDED_MARKER_FILE = 'superseded';

const slot = z.number().int().min(0);
const range = { from: slot, upTo: slot };
export const slotRangeSchema = z.object(range);
export type SlotRange = z.infer<typeof slotRangeSchema>;

/** Distinguishes a node's disks, and a disk from its older copies. `syncedUpTo`: the number of the last log record. */
const diskMarkSchema = z.object({ incarnation: z.string(), syncedUpTo: z.number().int() });

export const salvageSurveySchema = z.object({
  /** As `generationIdOf` writes it. null: neither superblock nor snapshot says. */
  generationId: z.string().nullable(),
  /** null: the superblock is lost. */
  nodeId: z.string().nullable(),
  /** The newest intact snapshot that the node had no reason to doubt. `file` is relative to the folder. */
  snapshot: z.object({ slot, file: z.string().regex(/^snapshots\/[\w.-]+$/), bytes: z.number().optional() }).nullable(),
  /** The node knew every slot up to this one as chosen, even if the disk has lost their values. */
  chosenUpTo: slot,
  /** Intact values of slots up to `chosenUpTo`, ascending. */
  chosen: z.array(slotRangeSchema),
  /** Intact values of later slots, ascending. */
  accepted: z.array(z.object({ ...range, ballot: z.number().int() })),
  /** Slots whose value the disk lost, accepted under this ballot at most. null: unknown. */
  damaged: z.array(z.object({ ...range, ballot: z.number().int().nullable() })),
  /** The log has everything that the node ever accepted above its snapshot. */
  isWhole: z.boolean(),
  /** Missing: the node's superblock or log is lost. */
  mark: diskMarkSchema.optional(),
  /** What the node had noted of the other members' disks, by member slot. */
  peerMarks: z.record(z.string(), diskMarkSchema).optional(),
  /** The node's log was found to differ from the majority's, at this slot or before. Missing: it was not. */
  differsAt: slot.optional(),
  /** The member slots whose logs were found to differ from this one, whichever is right. */
  differsFrom: z.array(z.number().int()).optional(),
  /** The newest chosen configuration on this disk, and accepted ones. Empty: it knows only the first. */
  configurations: z.array(z.object({ configuration: configurationSchema, isChosen: z.boolean() })),
  /** The barriers in the log, and the snapshot's latest barrier at the snapshot's slot. */
  barriers: z.array(z.object({ slot, ballot: z.number().int() })).optional(),
  /** The first few entries of `accepted`, decoded. */
  shown: z.array(z.object({ slot, ballot: z.number().int(), value: displaySlotValueSchema })),
  /** Newest first. Every write that was acknowledged before such a time is in a slot up to its `decidedUpTo`. */
  caughtUp: z.array(z.object({ atUnixMs: z.number(), decidedUpTo: slot })),
  /** The time at which the survey ended, on the same clock as `caughtUp`. */
  nowUnixMs: z.number(),
  /** What is wrong with the folder, in words. */
  troubles: z.array(z.string()),
});
export type SalvageSurvey = z.infer<typeof salvageSurveySchema>;

/** The snapshot file that `salvage build` wrote. */
export const salvagedSnapshotSchema = z.object({
  slot,
  revision: z.number().int(),
  keys: z.number().int(),
  /** Digest of the whole file, as lower-case hex. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  bytes: z.number().int(),
});
export type SalvagedSnapshot = z.infer<typeof salvagedSnapshotSchema>;

export interface SalvageSource {
  readonly dataDir: string;
  /** Holds the node's first-start files, which name the log's salt if the superblock is lost. */
  readonly stateDir: string | null;
}

export interface SalvageBuildRequest {
  /** null: the state begins empty. */
  readonly snapshot: string | null;
  /** Set if `snapshot` is a seed. It is then read as a node reads it at its first start. */
  readonly revisionBump?: number | undefined;
  readonly purpose?: SeedReading['purpose'];
  /** Files with the output of `entries`, and the slots to take from each: all after the snapshot but the `empty` ones. */
  readonly entries: readonly { readonly path: string; readonly slots: readonly SlotRange[] }[];
  readonly empty: readonly SlotRange[];
  readonly upTo: number;
  readonly to: string;
}

/** The program's arguments for each of its jobs. */
export const salvageArguments = {
  survey: (source: SalvageSource) => ['salvage', 'survey', ...sourceArguments(source)],
  entries: (source: SalvageSource, slots: readonly SlotRange[]) => [
    'salvage',
    'entries',
    ...sourceArguments(source),
    `--slots=${formatSlotRanges(slots)}`,
  ],
  build: ({ snapshot, revisionBump, purpose, entries, empty, upTo, to }: SalvageBuildRequest) => [
    'salvage',
    'build',
    ...(snapshot === null ? [] : [`--snapshot=${snapshot}`]),
    ...(revisionBump === undefined ? [] : [`--revision-bump=${revisionBump}`]),
    ...(purpose === undefined ? [] : [`--purpose=${purpose}`]),
    ...entries.map(({ path, slots }) => `--entries=${formatSlotRanges(slots)}:${path}`),
    `--empty=${formatSlotRanges(empty)}`,
    `--up-to=${upTo}`,
    `--to=${to}`,
  ],
};

function sourceArguments({ dataDir, stateDir }: SalvageSource): string[] {
  return [`--data=${dataDir}`, ...(stateDir === null ? [] : [`--state=${stateDir}`])];
}

/** "5..9,12..12", as `salvage entries` and `salvage build` take slots. */
export function formatSlotRanges(ranges: readonly SlotRange[]): string {
  return ranges.map(({ from, upTo }) => `${from}..${upTo}`).join(',');
}

/** Throws RangeError. */
export function parseSlotRanges(text: string): SlotRange[] {
  return (text === '' ? [] : text.split(',')).map((part) => {
    const match = /^(\d+)\.\.(\d+)$/.exec(part);
    if (match === null) throw new RangeError(`${part} is not a range of slots, FROM..TO`);
    return { from: Number(match[1]), upTo: Number(match[2]) };
  });
}

/** Adds a slot to ascending ranges. Extends the last range if the slot directly follows it and has the same `facts`. */
export function addSlotToRanges<Facts extends object>(
  ranges: (Facts & { from: number; upTo: number })[],
  next: number,
  facts: Facts,
): void {
  const last = ranges.at(-1);
  const names = Object.keys(facts) as (keyof Facts)[];
  if (last?.upTo === next - 1 && names.every((name) => last[name] === facts[name])) last.upTo = next;
  else ranges.push({ ...facts, from: next, upTo: next });
}
