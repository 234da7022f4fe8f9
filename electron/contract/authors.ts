/** Who has made a change, according to the audit log on a cluster's hosts. */
import * as z from 'zod';

/**
 * `signed`: with the key of a CA that the cluster trusts now. `unsigned`: its console did not have that key.
 * `unverified`: it names another CA, such as one that was replaced since. Any host could have made up the last two.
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
