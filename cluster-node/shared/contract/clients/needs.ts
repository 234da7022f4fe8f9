/** What the clients of a node rely on. A console reads it before a change that could refuse them. */
import * as z from 'zod';
import { clientSchema } from './client-calls.ts';

/** A client counts for this long after it was last served, and as long as it is connected. */
export const RECENT_CLIENT_MS = 3_600_000;

/**
 * The prefix is a folder that holds the keys. Empty: it may be any key. null: the call names no key. A node lists a
 * transaction as the calls that it consists of, whereas the traffic lists have only its first key.
 */
const keyUseSchema = z.object({ method: z.string(), prefix: z.string().nullable() });
export type KeyUse = z.infer<typeof keyUseSchema>;

const READS = new Set(['KV/Range', 'Watch/Watch', 'Election/Leader', 'Election/Observe']);

/** What a user must be permitted to do with the keys of a call. A transaction may both read and write them. */
export function rightsNeededFor({ method }: KeyUse): readonly ('read' | 'write')[] {
  if (READS.has(method)) return ['read'];
  return method === 'KV/Put' || method === 'KV/DeleteRange' ? ['write'] : ['read', 'write'];
}

const servedClientSchema = z.object({
  client: clientSchema,
  isConnected: z.boolean(),
  /** It logs in with a password, even if its certificate names the same user. */
  hasLoggedIn: z.boolean(),
  uses: z.array(keyUseSchema),
  /** The lowest `maxRequestBytes` and `maxTxnOps` that admit its recent requests. */
  requestBytes: z.number(),
  txnOps: z.number(),
});
export type ServedClient = z.infer<typeof servedClientSchema>;

const certificateInUseSchema = z.object({
  name: z.string(),
  /** The address of its latest connection. */
  address: z.string(),
  isConnected: z.boolean(),
  /** From the client's certificate up to its client CA, if it has one. `fingerprint` is the SHA-256 in hex. */
  chain: z.array(z.object({ serialNumber: z.string(), issuer: z.string(), fingerprint: z.string() })),
});
export type CertificateInUse = z.infer<typeof certificateInUseSchema>;

export const clientNeedsSchema = z.object({
  /** How far back the lists go. They begin with the node's start. */
  spanMs: z.number(),
  /** Without consoles, and without clients that were only refused. */
  clients: z.array(servedClientSchema),
  /** There were more clients than the list holds. */
  isCut: z.boolean(),
  certificates: z.array(certificateInUseSchema),
  /** The address of the latest connection to the metrics port. null: there was none. */
  metricsClient: z.string().nullable(),
});
export type ClientNeeds = z.infer<typeof clientNeedsSchema>;
