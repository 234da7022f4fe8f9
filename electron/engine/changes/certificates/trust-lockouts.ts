/** Which clients a change of client CAs or a revocation refuses. Pure. */
import type { CertificateInUse } from '../../../../cluster-node/shared/contract/clients/needs.ts';
import { isCertificateRevoked } from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import { listClients, type RecentClients } from '../../monitoring/clients/recent-clients.ts';
import { certificateFingerprint } from '../../state/certificates/validity.ts';
import type { ClientTrust } from '../../state/certificates/client-trust.ts';

export function trustLockouts(
  { before, after }: Record<'before' | 'after', ClientTrust>,
  { certificates, isComplete }: Pick<RecentClients, 'certificates' | 'isComplete'>,
): Risk[] {
  const dropped = before.clientCas.filter((one) => !after.clientCas.includes(one)).map(certificateFingerprint);
  // A revocation names the very certificate to refuse, so it surprises only a client that is still connected.
  const isRefused = ({ chain, isConnected }: CertificateInUse) =>
    chain.some(
      (one) =>
        dropped.includes(`SHA256:${one.fingerprint}`) ||
        (isConnected && isCertificateRevoked(after.revoked, one) && !isCertificateRevoked(before.revoked, one)),
    );
  const refused = (certificates ?? [])
    .filter(isRefused)
    .map(({ name, address }) => ({ address, certificate: name, user: null }));
  if (refused.length > 0) return [{ kind: 'lockout', text: `This refuses ${listClients(refused)}.` }];
  // A revocation may be urgent, so unknown clients do not hold it up.
  if (dropped.length === 0 || (certificates !== null && isComplete)) return [];
  return [{ kind: 'lockout', text: 'The clients of this CA will be refused, and Synod cannot list all clients.' }];
}
