/** Why a service outside the cluster was not reached. Node's own messages recommend its flags, so only codes are read. */
import type { OutboundFailureCause } from '../../shared/contract/services/outbound.ts';

/** Its message is a clause that follows the service's name, and holds no secret. */
export class OutboundError extends Error {
  readonly kind: OutboundFailureCause;

  constructor(kind: OutboundFailureCause, message: string) {
    super(message);
    this.kind = kind;
  }
}

const causes: readonly (readonly [codes: RegExp, kind: OutboundFailureCause, words: string])[] = [
  [/^(ENOTFOUND|EAI_)/, 'unknownName', 'its host name does not resolve'],
  [/^E(HOSTUNREACH|NETUNREACH|TIMEDOUT)$/, 'unreachable', 'it is unreachable'],
  [/^ECONNREFUSED$/, 'refused', 'it refused the connection'],
  [/^(ECONNRESET|EPIPE|ERR_STREAM_PREMATURE_CLOSE)$/, 'closed', 'it closed the connection'],
  [/SELF_SIGNED|^UNABLE_TO_|^CERT_(UNTRUSTED|SIGNATURE)/, 'untrusted', 'its certificate is from an unknown CA'],
  [/^ERR_TLS_CERT_ALTNAME/, 'wrongName', 'its certificate is for another name'],
  [/^CERT_HAS_EXPIRED$/, 'expired', 'its certificate has expired'],
  [/^CERT_NOT_YET_VALID$/, 'expired', 'its certificate is not valid yet'],
  [/^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/, 'notTls', 'it does not speak TLS on this port'],
  [/^HPE_/, 'unknown', 'its response is not HTTP'],
];

/** For an error of a socket, a TLS handshake or an answer's body. */
export function outboundErrorOf(error: unknown): OutboundError {
  if (error instanceof OutboundError) return error;
  const { name, code = name } = error as NodeJS.ErrnoException;
  const [, kind = 'unknown', words = 'the connection failed'] = causes.find(([codes]) => codes.test(code)) ?? [];
  return new OutboundError(kind, `${words} (${code})`);
}
