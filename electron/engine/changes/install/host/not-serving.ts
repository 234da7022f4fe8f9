/** The failure of a test write, with the advice that follows from its error. */
import type { Remedy } from '../../../../contract/model/remedies.ts';
import { EtcdCallError } from '../../../hosts/etcd/call-error.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { type Advice, advice, asNextStep, joinAdvice, seeLogAdvice } from '../../../state/failures/pure/advice.ts';
import { endpointOf, type StoredMember } from '../../../state/store/records.ts';

type Asked = Pick<StoredMember, 'clusterId' | 'name' | 'address' | 'clientPort' | 'formerAddresses'>;

/** The codes of Node's TLS errors, for the node's certificate and for the console's. */
const EXPIRED = /^CERT_HAS_EXPIRED$|_ALERT_CERTIFICATE_EXPIRED$/;
const NOT_YET_VALID = 'CERT_NOT_YET_VALID';
const OF_TLS = /^ERR_(SSL|TLS)_|CERT|^UNABLE_TO_/;

/** True if the port is open, but a certificate error prevented the call from being sent. */
export function isTlsFailure(error: unknown): boolean {
  return error instanceof EtcdCallError && error.kind === 'notSent' && OF_TLS.test(codeOf(error.cause));
}

const codeOf = (cause: unknown) => (cause as NodeJS.ErrnoException | undefined)?.code ?? '';

/** `renew`: the advice for renewing this cluster's certificates. */
export function notServingError(member: Asked, cause: unknown, renew: Remedy): FailureError {
  return new FailureError(
    {
      kind: 'notServing',
      host: member.name,
      message: `${member.name} does not serve clients at ${endpointOf(member)}: ${(cause as Error).message}.`,
      ...asNextStep(joinAdvice([adviceFor(member, cause, renew), 'Then run this again.'])),
    },
    { cause },
  );
}

function adviceFor({ clusterId: cluster, name: node, formerAddresses }: Asked, error: unknown, renew: Remedy): Advice {
  if (!(error instanceof EtcdCallError)) return seeLogAdvice({ cluster, node });
  if (error.kind === 'notSent' && formerAddresses !== undefined && codeOf(error.cause) === 'ECONNREFUSED')
    return joinAdvice([
      advice(`If ${node} is not yet configured for this address of its host, apply the plan.`, {
        kind: 'applyPlan',
        cluster,
      }),
      whenNotConnected({ cluster, node }, error.cause, renew),
    ]);
  if (error.kind === 'notSent') return whenNotConnected({ cluster, node }, error.cause, renew);
  if (error.refusal === 'noSpace')
    return advice("The leader's disk is full: free some space.", { kind: 'readRunbook', runbook: 'disk-full' });
  if (error.kind === 'refused')
    return advice('The node responds but refuses the request. Fix the cause that it reports.', {
      kind: 'readRunbook',
      runbook: 'clients-not-served',
    });
  return advice(
    'The node was reached, but no quorum responded in time. The cluster status shows which nodes are missing.',
    {
      kind: 'showStatus',
      cluster,
    },
  );
}

function whenNotConnected({ cluster, node }: { cluster: string; node: string }, cause: unknown, renew: Remedy): Advice {
  const code = codeOf(cause);
  if (EXPIRED.test(code)) return advice('Replace the certificates, which have expired.', renew);
  if (code === NOT_YET_VALID)
    return "Correct this computer's clock, which shows a time before the certificate becomes valid.";
  if (OF_TLS.test(code))
    return advice(
      "The server on this port presents an unexpected certificate, or refuses this console's certificate. Check that the node is the process listening on the port, and replace the certificates.",
      renew,
    );
  return advice(
    "Check that the client port is open to this computer or to the node's own host, since a firewall may block it, and read the node's log.",
    { kind: 'showLog', cluster, node },
  );
}
