/** How a cluster's CA signs a JSON object: the field `signature` covers all other fields in canonical form. */
import { createPrivateKey, sign, verify, X509Certificate } from 'node:crypto';
import * as z from 'zod';
import type { KeyPair } from '../../../state/certificates/certificates.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { canonicalJson } from '../../install/plan/canonical-json.ts';

export const caSignatureSchema = z.object({
  algorithm: z.literal('ecdsa-p256-sha256'),
  /** SHA-256 of the authority's certificate, as `certificateFingerprint` returns it. */
  authority: z.string(),
  /** DER format as base64. */
  value: z.string(),
});

export function caSignatureOf(fields: object, authority: KeyPair): z.infer<typeof caSignatureSchema> {
  const value = sign('sha256', signedBytes(fields), createPrivateKey(authority.key)).toString('base64');
  return { algorithm: 'ecdsa-p256-sha256', authority: certificateFingerprint(authority.certificate), value };
}

/** `authority`: the CA that the signature names. */
type Verdict = { kind: 'none' } | { kind: 'valid' | 'otherAuthority' | 'mismatch'; authority: string };

/** `authorities`: certificates as PEM. The whole content is verified, including fields that this version does not know. */
export function createSignatureVerifier(authorities: readonly string[]): (fields: Record<string, unknown>) => Verdict {
  const keys = new Map(authorities.map((one) => [certificateFingerprint(one), new X509Certificate(one).publicKey]));
  return ({ signature: found, ...signed }) => {
    const signature = caSignatureSchema.safeParse(found);
    if (!signature.success) return { kind: 'none' };
    const { authority, value } = signature.data;
    const key = keys.get(authority);
    if (key === undefined) return { kind: 'otherAuthority', authority };
    const isTrue = verify('sha256', signedBytes(signed), key, Buffer.from(value, 'base64'));
    return { kind: isTrue ? 'valid' : 'mismatch', authority };
  };
}

function signedBytes(fields: object): Buffer {
  return Buffer.from(canonicalJson(fields), 'utf8');
}
