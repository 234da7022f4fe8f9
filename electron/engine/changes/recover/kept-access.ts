/** Says whether clients can go on with their files after a recovery. Pure. */
import { listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { certificatesIn } from '../../state/certificates/certificates.ts';
import type { NodeKeys } from '../../state/certificates/node-keys.ts';
import { isSignedBy } from '../../state/certificates/validity.ts';

interface Recovered {
  readonly member: { readonly name: string };
  readonly keys: Pick<NodeKeys, 'authority' | 'client'> | null;
}

/** Ends a sentence. If the authority's key is lost, a node on an emptied host gets certificates of the new authority. */
export function sayKeptAccess(nodes: readonly Recovered[]): string {
  const names = nodes.filter(isUnderNewAuthority).map(({ member }) => member.name);
  if (names.length === 0) return 'with the same endpoints and certificates.';
  return `with the same endpoints. The certificates of ${listed(names)} are from the new CA: clients need their new files to connect there.`;
}

function isUnderNewAuthority({ keys }: Recovered): boolean {
  if (keys === null) return false;
  const [, ...later] = certificatesIn(keys.authority);
  return later.some((authority) => isSignedBy(keys.client.certificate, authority));
}
