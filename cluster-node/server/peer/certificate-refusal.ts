/** Classifies a refused certificate, at the end that refuses it and at the end that is told so. */
import { certificateErrorIn, certificateRefusal } from '../../shared/contract/calls/earlier-releases.ts';
import type { LinkFlaw } from '../../shared/contract/cluster/link-flaws.ts';
import { isAtLeast, type PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import type { Refused } from './codec.ts';

const NOT_YET_VALID = 'CERT_NOT_YET_VALID';

/** The frame for a peer of this release. `code` is OpenSSL's. */
export function refusalOfCertificate(code: string, release: PeerRelease): Refused {
  const refusal = { kind: 'refused', reason: certificateRefusal(code) } as const;
  return isAtLeast(release, 'certificateErrors') ? { ...refusal, certificateError: code } : refusal;
}

export function flawInRefusal({ reason, certificateError }: Refused, release: PeerRelease): LinkFlaw {
  const code = isAtLeast(release, 'certificateErrors') ? (certificateError ?? null) : certificateErrorIn(reason);
  if (code === null) return 'refusedByPeer';
  return code === NOT_YET_VALID ? 'peerClockBehind' : 'ownCertificate';
}

/** OpenSSL's errors have a code. That of `checkNodeIdentity` has none. */
export function flawOfCertificate({ code }: NodeJS.ErrnoException): LinkFlaw {
  if (code === undefined) return 'identity';
  if (code === NOT_YET_VALID) return 'notYetValid';
  return code === 'CERT_HAS_EXPIRED' ? 'expired' : 'certificate';
}
