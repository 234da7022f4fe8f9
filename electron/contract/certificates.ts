/** A cluster's certificates, and the key of the authority that signs them. */
import * as z from 'zod';
import type { Remedy } from './remedies.ts';

export { RENEW_CERTIFICATES_BEFORE_MS } from '../../cluster-node/shared/contract/common/conditions.ts';

export const clusterKeysViewSchema = z.object({
  /** `onlyHere`: the key was never exported or imported. `missing`: the newest authority's key is not here. */
  authorityKey: z.enum(['onlyHere', 'copied', 'missing']),
  /**
   * `paused`: both authorities are trusted while clients move. `keepsFormer`: likewise, and the key of the other one is
   * not here. `superseded`: another console began it, and this one lacks the new key. null: no replacement is
   * unfinished.
   */
  replacement: z.enum(['interrupted', 'paused', 'keepsFormer', 'superseded']).nullable(),
});
export type ClusterKeysView = z.infer<typeof clusterKeysViewSchema>;

/** How to get the nodes new certificates. During a pause, a plain renewal would go on to drop the old authority. */
export function renewalRemedy(
  cluster: string | undefined,
  keys: Pick<ClusterKeysView, 'replacement'> | null | undefined,
): Remedy {
  return { kind: keys?.replacement === 'paused' ? 'replaceAuthority' : 'rotateCertificates', cluster };
}

export const rotationRequestSchema = z.object({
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
export type RotationRequest = z.infer<typeof rotationRequestSchema>;
