/** Classifies a refused certificate, at the end that refuses it and at the end that receives the refusal. */
import type { LinkProblem } from '../../shared/contract/cluster/link-problems.ts';
import type { RefusedFrame } from './codec.ts';

const NOT_YET_VALID = 'CERT_NOT_YET_VALID';

/** `code` is OpenSSL's. */
export function certificateRefusedFrame(code: string): RefusedFrame {
  return { kind: 'refused', reason: `its certificate is not of this cluster: ${code}`, certificateError: code };
}

export function linkProblemOfRefusal({ certificateError }: RefusedFrame): LinkProblem {
  if (certificateError === undefined) return 'refusedByPeer';
  return certificateError === NOT_YET_VALID ? 'peerClockBehind' : 'ownCertificate';
}

/** OpenSSL's errors have a code. The error of `checkNodeIdentity` has none. */
export function linkProblemOfCertificate({ code }: NodeJS.ErrnoException): LinkProblem {
  if (code === undefined) return 'identity';
  if (code === NOT_YET_VALID) return 'notYetValid';
  return code === 'CERT_HAS_EXPIRED' ? 'expired' : 'certificate';
}
