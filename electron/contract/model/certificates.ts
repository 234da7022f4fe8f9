/** A cluster's certificates, and the key of the authority that signs them. */
import * as z from 'zod';

export { RENEW_CERTIFICATES_BEFORE_MS } from '../../../cluster-node/shared/contract/common/conditions.ts';

export const clusterKeysViewSchema = z.object({
  /** `onlyHere`: the key was never exported or imported. `missing`: the newest authority's key is not here. */
  authorityKey: z.enum(['onlyHere', 'copied', 'missing']),
  /**
   * The state of a CA replacement. `paused`: both CAs are trusted while clients switch. `keepsFormer`: both are
   * trusted, and this console lacks the other CA's key. `superseded`: another console began the replacement, and this
   * console lacks the new key. null: none is in progress.
   */
  replacement: z.enum(['interrupted', 'paused', 'keepsFormer', 'superseded']).nullable(),
});
export type ClusterKeysView = z.infer<typeof clusterKeysViewSchema>;

export const certificateRotationRequestSchema = z.object({
  /**
   * Also replace the CA, and pause once the nodes trust both. A CA that has expired is replaced anyway, without a
   * pause.
   */
  authority: z.boolean(),
  /** End the trust in all CAs but the newest. Nothing else ends a pause. */
  finish: z.boolean().optional(),
  /** Also replace the clients' certificates that are still good. */
  clients: z.boolean().optional(),
  /** The name of the intermediate that signs for the nodes from now on. null: none does. Missing: as before. */
  ca: z.string().max(100).nullable().optional(),
});
export type CertificateRotationRequest = z.infer<typeof certificateRotationRequestSchema>;
