/** Implements the calls that pass clusters and keys to other consoles. */
import { mkdir } from 'node:fs/promises';
import type { ClusterAdoption, AdoptionRequest } from '../../../../contract/changes/adoption.ts';
import { noAuthorityKeyError } from '../../../state/certificates/cluster-keys.ts';
import { noteKeyCopied, takeKeysFromRelatives } from '../../../state/certificates/shared-authority.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { ApplyContext, ClusterContext } from '../../install/host/context.ts';
import { performAdoption } from './adoption.ts';
import { decryptCaKeyFile, encryptCaKeyFile } from './sealed-keys.ts';

export function adoptCluster(
  deps: ApplyContext,
  request: AdoptionRequest & { digest: string },
): Promise<ClusterAdoption> {
  return deps.audit.act(
    { kind: 'clusterAdopt', title: 'Adopt a cluster from its hosts' },
    () => performAdoption(deps, request),
    ({ name, sequence, authority }) => `${name}, record ${sequence}, CA ${authority}`,
  );
}

export function exportCaKey(deps: ClusterContext, request: { clusterId: string; passphrase: string }) {
  const { name: cluster } = deps.store.cluster(request.clusterId);
  return deps.audit.act(
    { kind: 'keysExport', title: `Export the CA key of ${cluster}`, cluster },
    () => sealKeys(deps, request),
    ({ authority }) => `CA ${authority}`,
  );
}

export function importCaKey(deps: ClusterContext, request: { sealed: string; passphrase: string }) {
  return deps.audit.act(
    { kind: 'keysImport', title: "Import a cluster's CA key" },
    () => keepSealedKeys(deps, request),
    ({ name, authority }) => `${name}, CA ${authority}`,
  );
}

/** Throws FailureError `notFound`, `noAuthorityKey`. */
async function sealKeys(
  { store, keysOf }: ClusterContext,
  { clusterId, passphrase }: { clusterId: string; passphrase: string },
) {
  const cluster = store.cluster(clusterId);
  const { pair } = await keysOf(clusterId).authorityHere();
  if (pair === null) throw noAuthorityKeyError(cluster.name);
  const issuer = await keysOf(clusterId).issuer();
  const sealed = await encryptCaKeyFile({ clusterId, name: cluster.name, pair, issuer }, passphrase);
  return { sealed, authority: certificateFingerprint(pair.certificate) };
}

/** An export of a key that has been replaced since does not count. Throws FailureError `notFound`. */
export async function recordCaKeyExport(
  deps: ClusterContext,
  { clusterId, authority }: { clusterId: string; authority: string },
): Promise<void> {
  const keys = deps.keysOf(deps.store.cluster(clusterId).clusterId);
  const { pair } = await keys.authorityHere();
  if (pair !== null && certificateFingerprint(pair.certificate) === authority) await noteKeyCopied(keys, pair);
}

/** Throws FailureError `badKeyFile`, `wrongPassphrase`, `otherAuthority`. */
async function keepSealedKeys(
  { keysOf }: ClusterContext,
  { sealed, passphrase }: { sealed: string; passphrase: string },
) {
  const { clusterId, name, pair, issuer } = await decryptCaKeyFile(sealed, passphrase);
  const named = keysOf(clusterId);
  const relatives = await named.relatives([pair.certificate]);
  const { certificates: known } = await named.authorityHere();
  // This console may have missed the new CA of a lost cluster, and have adopted it with that cluster's standby.
  const keys = (known.length > 0 && !known.includes(pair.certificate) && relatives[0]) || named;
  const here = await keys.authorityHere();
  const authority = certificateFingerprint(pair.certificate);
  // The local CA key may be the only copy, so only the key of the succeeding CA may replace it.
  const kept = here.isSuperseded && pair.certificate === here.certificates.at(-1) ? null : here.pair;
  const before = (kept === null ? here.certificates : [kept.certificate]).map(certificateFingerprint);
  if (before.length > 0 && !before.includes(authority))
    throw new FailureError({
      kind: 'otherAuthority',
      message: `This file has the CA ${authority} of ${name}, but this console has ${before.join(', ')} as the CA of ${clusterId}. Nothing was changed.`,
      nextStep: `Find out which CA is correct. If the CA was replaced, first adopt the cluster from its hosts with the fingerprint ${authority}.`,
      remedies: [{ kind: 'adoptCluster', authority }],
    });
  await mkdir(keys.dir, { recursive: true, mode: 0o700 });
  if (kept === null) await keys.keepKey(pair);
  if (issuer) await keys.issuers.import(issuer, { isFirst: here.certificates.length === 0 });
  await keys.ensure();
  for (const other of relatives) {
    await takeKeysFromRelatives(other);
    if ((await other.authorityHere()).pair !== null) await other.ensure();
  }
  await keys.noteCopied(pair);
  await noteKeyCopied(keys, pair);
  return { clusterId, name, authority };
}
