/** Classifies a refused certificate, at the end that refuses it and at the end that is told so. */
import { certificateErrorIn } from '../../shared/contract/calls/earlier-releases.ts';
import type { LinkFlaw } from '../../shared/contract/cluster/link-flaws.ts';

const NOT_YET_VALID = 'CERT_NOT_YET_VALID';

export function flawInRefusal(reason: string): LinkFlaw {
  const code = certificateErrorIn(reason);
  if (code === null) return 'refusedByPeer';
  return code === NOT_YET_VALID ? 'peerClockBehind' : 'ownCertificate';
}

/** OpenSSL's errors have a code. That of `checkNodeIdentity` has none. */
export function flawOfCertificate({ code }: NodeJS.ErrnoException): LinkFlaw {
  if (code === undefined) return 'identity';
  if (code === NOT_YET_VALID) return 'notYetValid';
  return code === 'CERT_HAS_EXPIRED' ? 'expired' : 'certificate';
}
