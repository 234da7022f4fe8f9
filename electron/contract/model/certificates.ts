/** A cluster's certificates, and the key of the authority that signs them. */
import * as z from 'zod';
import type { Remedy } from './remedies.ts';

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

/**
 * The remedy that renews the nodes' certificates. While a CA replacement is paused, a plain renewal would resume it and
 * drop the old CA.
 */
export function certificateRenewalRemedy(
  cluster: string | undefined,
  keys: Pick<ClusterKeysView, 'replacement'> | null | undefined,
): Remedy {
  return { kind: keys?.replacement === 'paused' ? 'replaceAuthority' : 'rotateCertificates', cluster };
}

export const certificateRotationRequestSchema = z.object({
  /** Also replace the authority. One that has expired is replaced anyway. */
  authority: z.boolean(),
  /** Pause once the nodes trust both authorities. The next call continues. */
  hold: z.boolean(),
  /** End the trust in all authorities but the newest. Only this ends the pause after a lost key. */
  finish: z.boolean().optional(),
  /** Also replace the clients' certificates that are still good. */
  clients: z.boolean().optional(),
  /** The name of the intermediate that signs for the nodes from now on. null: none does. Missing: as before. */
  ca: z.string().max(100).nullable().optional(),
  /** Must repeat the cluster's name to replace an authority whose key is not on this console. */
  confirmName: z.string().optional(),
  why: z.string().max(500).nullable(),
});
export type CertificateRotationRequest = z.infer<typeof certificateRotationRequestSchema>;
