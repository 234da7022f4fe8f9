/** Classifies a refused certificate, at the end that refuses it and at the end that receives the refusal. */
import { parseCertificateError, formatCertificateRefusal } from '../../shared/contract/calls/earlier-releases.ts';
import type { LinkProblem } from '../../shared/contract/cluster/link-problems.ts';
import { supportsFeature, type PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import type { RefusedFrame } from './codec.ts';

const NOT_YET_VALID = 'CERT_NOT_YET_VALID';

/** The frame for a peer of this release. `code` is OpenSSL's. */
export function certificateRefusedFrame(code: string, release: PeerRelease): RefusedFrame {
  const refusal = { kind: 'refused', reason: formatCertificateRefusal(code) } as const;
  return supportsFeature(release, 'certificateErrors') ? { ...refusal, certificateError: code } : refusal;
}

export function linkProblemOfRefusal({ reason, certificateError }: RefusedFrame, release: PeerRelease): LinkProblem {
  const code = supportsFeature(release, 'certificateErrors')
    ? (certificateError ?? null)
    : parseCertificateError(reason);
  if (code === null) return 'refusedByPeer';
  return code === NOT_YET_VALID ? 'peerClockBehind' : 'ownCertificate';
}

/** OpenSSL's errors have a code. The error of `checkNodeIdentity` has none. */
export function linkProblemOfCertificate({ code }: NodeJS.ErrnoException): LinkProblem {
  if (code === undefined) return 'identity';
  if (code === NOT_YET_VALID) return 'notYetValid';
  return code === 'CERT_HAS_EXPIRED' ? 'expired' : 'certificate';
}
