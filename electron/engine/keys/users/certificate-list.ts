/** Lists the certificates of a cluster that are on this computer, with their dates. */
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import type { ListedCertificate } from '../../../contract/keys/users.ts';
import { OPERATOR_KEY_PAIR_NAME, USER_CERTIFICATES_FOLDER } from '../../state/certificates/client-files.ts';
import type { ClusterTlsKeys } from '../../state/certificates/cluster-keys.ts';
import { hasIntermediateChain } from '../../state/certificates/issuer.ts';
import { CA_KEY_PAIR_NAME, loadCertificate, keyPairNamesIn } from '../../state/certificates/key-files.ts';
import { certificateFingerprint, isDueForRenewal, isSignedBy } from '../../state/certificates/validity.ts';
import type { StoredMember } from '../../state/store/records.ts';

/** "SHA256:" and eight digits. */
const SHOWN_FINGERPRINT = 15;

type Named = Pick<ListedCertificate, 'kind' | 'name'>;

export async function listCertificates(
  keys: ClusterTlsKeys,
  { members, nowUnixMs }: { readonly members: readonly StoredMember[]; readonly nowUnixMs: number },
): Promise<ListedCertificate[]> {
  const { certificates: authorities } = await keys.authorityHere();
  const judged = (pem: string) => datesOf(pem, { authorities, nowUnixMs });
  const inFile = async (named: Named, folder: string, file: string) => {
    const pem = await loadCertificate([folder], file);
    return pem === null ? [] : [{ ...named, path: join(folder, `${file}.pem`), ...judged(pem) }];
  };
  const users = join(keys.dir, USER_CERTIFICATES_FOLDER);
  const userNames = await keyPairNamesIn(users);
  const leaves = await Promise.all([
    ...members.flatMap(({ name, nodeId }) => [
      inFile({ kind: 'server', name }, keys.dir, `${nodeId}-client`),
      inFile({ kind: 'peer', name }, keys.dir, `${nodeId}-peer`),
    ]),
    inFile({ kind: 'operator', name: OPERATOR_KEY_PAIR_NAME }, keys.dir, OPERATOR_KEY_PAIR_NAME),
    ...userNames.sort().map((name) => inFile({ kind: 'user', name }, users, name)),
  ]);
  const path = join(keys.dir, `${CA_KEY_PAIR_NAME}.pem`);
  return [
    ...authorities.map((pem) => ({
      kind: 'authority' as const,
      name: certificateFingerprint(pem).slice(0, SHOWN_FINGERPRINT),
      path,
      ...judged(pem),
    })),
    ...leaves.flat(),
  ];
}

function datesOf(
  pem: string,
  { authorities, nowUnixMs }: { authorities: readonly string[]; nowUnixMs: number },
): Pick<ListedCertificate, 'validity' | 'state'> {
  try {
    const { validFromDate, validToDate } = new X509Certificate(pem);
    const validity = { fromUnixMs: validFromDate.getTime(), untilUnixMs: validToDate.getTime() };
    if (validity.untilUnixMs <= nowUnixMs) return { validity, state: 'expired' };
    if (validity.fromUnixMs > nowUnixMs) return { validity, state: 'notYetValid' };
    if (!hasIntermediateChain(pem) && !authorities.some((authority) => isSignedBy(pem, authority)))
      return { validity, state: 'untrusted' };
    return { validity, state: isDueForRenewal(pem, nowUnixMs) ? 'endsSoon' : 'valid' };
  } catch {
    return { validity: null, state: 'damaged' };
  }
}
