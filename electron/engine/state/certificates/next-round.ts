/** Decides what a replacement of certificates does next, from the state of the keys and what was asked for. */
import type { CaRotation } from './key-rotation.ts';

export interface KeyRotationFacts {
  /** This console has the key of the newest CA, or of the CA that this console is currently replacing. */
  readonly hasKey: boolean;
  /** The certificate of the authority that signs, if this console has its key and it is valid now. */
  readonly validAuthority: string | null;
  /** An interrupted or paused rotation. Also null if the rotation's new CA is not currently valid. */
  readonly rotation: CaRotation | null;
  /**
   * Other authorities that the nodes trust, whose keys are not here. `shown`: nodes still show their valid
   * certificates, so clients that know only such an authority work.
   */
  readonly former: 'none' | 'expired' | 'trusted' | 'shown';
  /** No majority of the nodes has valid certificates. */
  readonly isExpired: boolean;
}

export interface KeyRotationRequest {
  readonly authority: boolean;
  readonly finish: boolean;
}

/**
 * - `continue`: the replacement of the authority that was begun.
 * - `renew`: new certificates for the nodes, from the same authority.
 * - `newAuthority`: all stages with a new one.
 * - `dropFormer`: all stages with the present one, after which no other is trusted.
 * - `keepFormer`: the nodes get the list of authorities and keep their certificates.
 */
export type KeyRotationRound = 'continue' | 'renew' | 'newAuthority' | 'dropFormer' | 'keepFormer';

export function nextKeyRotationRound(
  { validAuthority, rotation, former, isExpired }: KeyRotationFacts,
  wanted: KeyRotationRequest,
): KeyRotationRound {
  if (rotation?.authority) return 'continue';
  if (validAuthority === null) return 'newAuthority';
  if (former === 'expired' || (former !== 'none' && wanted.finish)) return 'dropFormer';
  // Anything else would lock out the clients that have not moved yet.
  if (former === 'shown' && !isExpired) return 'keepFormer';
  // First restore access for clients with their existing files. A new CA can then follow without an outage.
  return wanted.authority && !isExpired && rotation === null ? 'newAuthority' : 'renew';
}
