/** Which clients a change of client CAs or a revocation refuses. Pure. */
import type { CertificateInUse } from '../../../../cluster-node/shared/contract/clients/needs.ts';
import { isCertificateRevoked } from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import { listClients, type RecentClients } from '../../monitoring/clients/recent-clients.ts';
import { certificateFingerprint } from '../../state/certificates/validity.ts';
import type { ClientTrust } from '../../state/certificates/client-trust.ts';

export function trustLockouts(
  { before, after }: Record<'before' | 'after', ClientTrust>,
  { certificates }: Pick<RecentClients, 'certificates'>,
): Risk[] {
  const dropped = before.clientCas.filter((one) => !after.clientCas.includes(one)).map(certificateFingerprint);
  if (certificates === null) {
    const text = 'The clients of this CA will be refused, and the nodes do not tell whether there are any.';
    return dropped.length > 0 ? [{ kind: 'lockout', text }] : [];
  }
  // A revocation names the very certificate to refuse, so it surprises only a client that is still connected.
  const isRefused = ({ chain, isConnected }: CertificateInUse) =>
    chain.some(
      (one) =>
        dropped.includes(`SHA256:${one.fingerprint}`) ||
        (isConnected && isCertificateRevoked(after.revoked, one) && !isCertificateRevoked(before.revoked, one)),
    );
  const refused = certificates
    .filter(isRefused)
    .map(({ name, address }) => ({ address, certificate: name, user: null }));
  return refused.length === 0 ? [] : [{ kind: 'lockout', text: `This refuses ${listClients(refused)}.` }];
}
