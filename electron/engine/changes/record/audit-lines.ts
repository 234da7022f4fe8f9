/** The lines of a cluster's audit log on a host: one JSON object for each version of an entry, signed like the record. */
import * as z from 'zod';
import { type KeptEntry, type SharedEntry, sharedEntrySchema } from '../../state/audit/pure/shared-entry.ts';
import { attempt, jsonAs } from '../../state/basics/attempt.ts';
import type { KeyPair } from '../../state/certificates/certificates.ts';
import { signatureOf, verifierOf } from './signature.ts';

const MAX_LINE_BYTES = 32 * 1024;
const objectSchema = z.record(z.string(), z.unknown());

type Sealed = NonNullable<KeptEntry['sealed']>;
export interface OpenedLine {
  readonly entry: SharedEntry;
  readonly sealed: Sealed;
}

/** `authority` null: this console does not have the CA key. */
export function sealEntry(entry: SharedEntry, authority: KeyPair | null): Sealed {
  if (authority === null) return { line: JSON.stringify(entry), signature: 'unsigned' };
  return { line: JSON.stringify({ ...entry, signature: signatureOf(entry, authority) }), signature: 'signed' };
}

/**
 * `authorities`: the trusted certificates as PEM. The function returns null for a line that is damaged, belongs to
 * another cluster, or names a trusted CA that has not signed it.
 */
export function lineOpener(clusterId: string, authorities: readonly string[]): (line: string) => OpenedLine | null {
  const verify = verifierOf(authorities);
  return (line) => {
    const fields = Buffer.byteLength(line) > MAX_LINE_BYTES ? null : jsonAs(objectSchema, line);
    const entry = sharedEntrySchema.safeParse(fields).data;
    if (fields === null || entry?.clusterId !== clusterId) return null;
    const verdict = attempt(() => verify(fields).kind) ?? 'mismatch';
    if (verdict === 'mismatch') return null;
    const signature = ({ valid: 'signed', none: 'unsigned', otherAuthority: 'unverified' } as const)[verdict];
    return { entry, sealed: { line, signature } };
  };
}
