/** Whether a standby must expect clients after its promotion, and whether one has come. */
import * as z from 'zod';

/** A source has clients if it has served one within this time. Its successor waits as long for the first. */
export const CLIENT_ARRIVAL_MS = 30_000;

/** As a standby's nodes tell it to each other. */
export const clientArrivalNoteSchema = z.object({
  /** The note with the highest version counts, but `arrived` is final. */
  version: z.number().int(),
  clients: z.enum(['none', 'expected', 'arrived']),
});
export type ClientArrivalNote = z.infer<typeof clientArrivalNoteSchema>;
