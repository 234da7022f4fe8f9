/**
 * A signer is the public key of one node's tokens. The signature of a token covers the id of the cluster that issued it,
 * so a standby stores the signers of its source as `key@clusterId`.
 */

/** `issuer` undefined: the cluster that stores the signer. */
export function parseSigner(signer: string): { readonly key: string; readonly issuer: string | undefined } {
  const [key = '', issuer] = signer.split('@');
  return { key, issuer };
}

/** A signer of this cluster, as its standbys store it. One that it has inherited itself keeps its issuer. */
export function signerForStandby(signer: string, clusterId: string): string {
  return parseSigner(signer).issuer === undefined ? `${signer}@${clusterId}` : signer;
}
