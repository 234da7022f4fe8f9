/** Stores the newest record of each cluster that this console has written or taken from the hosts. */
import * as z from 'zod';
import { hostAddressSchema } from '../../../contract/model/model.ts';
import type { FleetStore } from './store.ts';

const knownRecordSchema = z.object({
  sequence: z.number().int(),
  digest: z.string(),
  /** Digests of other records with this number, which this console has passed over. The next write replaces them. */
  rivals: z.array(z.string()).optional(),
  /** The record's nodes by id, with host addresses and labels. Used to separate local edits from other consoles'. */
  nodes: z.record(z.string(), hostAddressSchema.pick({ address: true, labels: true })).optional(),
  /** Ids of the nodes whose certificates and duties have not been read since the record's operation ended. */
  unread: z.array(z.string()).optional(),
});
export type KnownClusterRecord = z.infer<typeof knownRecordSchema>;

const KNOWN = 'sharedRecord';

/** null: no record was written or adopted yet. */
export function knownClusterRecord(store: FleetStore, clusterId: string): KnownClusterRecord | null {
  return store.getDocument(KNOWN, clusterId, knownRecordSchema);
}

/** Returns a function that tells whether the known record of a cluster, or of any for null, has changed since this call. */
export function watchKnownClusterRecords(store: FleetStore): (clusterId: string | null) => boolean {
  const digestOf = (clusterId: string) => knownClusterRecord(store, clusterId)?.digest;
  const before = new Map(store.listClusters().map(({ clusterId }) => [clusterId, digestOf(clusterId)]));
  return (asked) =>
    [...before].some(([clusterId, digest]) => (asked ?? clusterId) === clusterId && digestOf(clusterId) !== digest);
}

export function saveKnownClusterRecord(store: FleetStore, clusterId: string, known: KnownClusterRecord): void {
  store.putDocument(KNOWN, clusterId, known);
}

export function forgetKnownClusterRecord(store: FleetStore, clusterId: string): void {
  store.removeDocument(KNOWN, clusterId);
}
