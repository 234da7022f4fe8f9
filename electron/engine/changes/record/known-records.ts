/** Stores the newest record of each cluster that this console has written or adopted. */
import * as z from 'zod';
import type { FleetStore } from '../../state/store/store.ts';

const knownRecordSchema = z.object({
  sequence: z.number().int(),
  digest: z.string(),
  /** Digests of other records with this number, which the adoption has passed over. The next write replaces them. */
  rivals: z.array(z.string()).optional(),
});
export type KnownRecord = z.infer<typeof knownRecordSchema>;

const KNOWN = 'sharedRecord';

/** null: no record was written or adopted yet. */
export function knownRecord(store: FleetStore, clusterId: string): KnownRecord | null {
  return store.getDocument(KNOWN, clusterId, knownRecordSchema);
}

export function keepKnownRecord(store: FleetStore, clusterId: string, known: KnownRecord): void {
  store.putDocument(KNOWN, clusterId, known);
}

export function forgetKnownRecord(store: FleetStore, clusterId: string): void {
  store.removeDocument(KNOWN, clusterId);
}
