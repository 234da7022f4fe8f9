/** Who has made a change, according to the audit log on a cluster's hosts. */
import * as z from 'zod';

/**
 * `signed`: signed by a CA that the cluster trusts now. `unsigned`: the console did not have that CA's key.
 * `unverified`: the entry names another CA, and no trusted one has vouched for it. Any host could forge an unsigned or
 * unverified entry.
 */
export const auditSignatureSchema = z.enum(['signed', 'unsigned', 'unverified']);

const authorSchema = z.object({ who: z.string(), signature: auditSignatureSchema.optional() });

/** An operator has stopped a node, and nobody has started it since. `atUnixMs` is on that operator's clock. */
export const nodeStopSchema = authorSchema.extend({ why: z.string().nullable(), atUnixMs: z.number() });
export type NodeStop = z.infer<typeof nodeStopSchema>;

const DOUBTS = { signed: '', unsigned: ' (unsigned)', unverified: ' (unverified: earlier or unknown CA)' };

export function describeAuthor({ who, signature = 'signed' }: z.infer<typeof authorSchema>): string {
  return who + DOUBTS[signature];
}
