/** Classifies a refused certificate, at the end that refuses it and at the end that is told so. */
import type { LinkFlaw } from '../../shared/contract/cluster/link-flaws.ts';

/** Part of the peer protocol: every release sends this prefix in a `refused` frame, followed by OpenSSL's code. */
const PREFIX = 'its certificate is not of this cluster: ';
const NOT_YET_VALID = 'CERT_NOT_YET_VALID';

export const certificateRefusal = (code: string) => `${PREFIX}${code}`;

export function flawInRefusal(payload: string): LinkFlaw {
  if (payload === certificateRefusal(NOT_YET_VALID)) return 'peerClockBehind';
  return payload.startsWith(PREFIX) ? 'ownCertificate' : 'refusedByPeer';
}

/** OpenSSL's errors have a code. That of `checkNodeIdentity` has none. */
export function flawOfCertificate({ code }: NodeJS.ErrnoException): LinkFlaw {
  if (code === undefined) return 'identity';
  if (code === NOT_YET_VALID) return 'notYetValid';
  return code === 'CERT_HAS_EXPIRED' ? 'expired' : 'certificate';
}
