/**
 * A company's certificate authorities. This console can store an intermediate CA and its key, to sign the certificates
 * that nodes present to clients. A client CA is used only to verify clients' certificates.
 */
import * as z from 'zod';
import { revokedCertificateSchema } from '../../../cluster-node/shared/contract/cluster/trust.ts';
import { call, ownData } from '../model/call.ts';
import { clusterIdSchema, nameSchema } from '../model/model.ts';
import { decodeText } from '../basics/text-file.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const MAX_CERTIFICATE_FILE_BYTES = 200_000;
export const MAX_CLIENT_CAS = 20;

/** The text of a file with certificates or a key, as `certificateFileText` gives it. */
const fileSchema = z.string().max(2 * MAX_CERTIFICATE_FILE_BYTES);
export const certificateFilesSchema = z.array(fileSchema).max(MAX_CLIENT_CAS);

/** A binary file becomes a PEM block, so that every file travels as text. */
export function certificateFileText(bytes: Uint8Array): string {
  // Detect a DER sequence. It has a long-form length, unless it is a short key whose length fits in one byte.
  const [tag, length = 0] = bytes;
  const isDer = tag === 0x30 && (length >= 0x80 || length === bytes.length - 2);
  if (!isDer) return decodeText(bytes);
  return `-----BEGIN DER-----\n${btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))}\n-----END DER-----\n`;
}

const authoritySchema = z.object({ subject: z.string(), fingerprint: z.string(), untilUnixMs: z.number() });

/** `untilUnixMs`: the earliest expiry in its chain. `root`: the subject of the certificate that clients trust. */
const intermediateSchema = authoritySchema.extend({ root: z.string() });
export type IntermediateCaView = z.infer<typeof intermediateSchema>;

/** `signed` null: the CA's signing request has not been answered yet. */
const storedCaSchema = z.object({ name: nameSchema, signed: intermediateSchema.nullable() });
export type StoredCa = z.infer<typeof storedCaSchema>;

export const certificateRevocationSchema = revokedCertificateSchema.extend({
  /** The common name. null: only the number was given. */
  name: stringOf('client').nullable(),
  atUnixMs: z.number(),
});
export type CertificateRevocation = z.infer<typeof certificateRevocationSchema>;

export const issuedCertificateSchema = z.object({ name: z.string(), serial: z.string(), untilUnixMs: z.number() });
export type IssuedCertificate = z.infer<typeof issuedCertificateSchema>;

const clusterTrustSchema = z.object({
  /**
   * The intermediate CA that signs for the nodes. null: the cluster's own CA does. `name` null: this console does not
   * store it.
   */
  ca: intermediateSchema.extend({ name: nameSchema.nullable(), hasKey: z.boolean() }).nullable(),
  clientCas: z.array(authoritySchema.extend({ certificate: z.string() })),
  /** The client certificates that this console has issued and that nodes accept. `isLatest`: this console has its files. */
  issued: z.array(issuedCertificateSchema.extend({ isLatest: z.boolean() })),
  revoked: z.array(certificateRevocationSchema),
});
export type ClusterTrust = z.infer<typeof clusterTrustSchema>;

export const trustChangeSchema = z.discriminatedUnion('kind', [
  /** Only the lowest authority of a chain is trusted. */
  z.object({ kind: z.literal('clientCaAdd'), files: certificateFilesSchema.min(1) }),
  /** The fingerprint may be cut short. */
  z.object({ kind: z.literal('clientCaRemove'), fingerprint: z.string().min(4).max(200) }),
  z.object({ kind: z.literal('revokeFile'), file: fileSchema }),
  z.object({ kind: z.literal('revokeSerial'), serial: z.string().min(1).max(200) }),
]);
export type TrustChange = z.infer<typeof trustChangeSchema>;

export const trustChangeRequestSchema = z.object({ clusterId: clusterIdSchema, change: trustChangeSchema });
export type TrustChangeRequest = z.infer<typeof trustChangeRequestSchema>;

export const caKeyTypes = ['ec', 'rsa'] as const;
const requestSchema = z.object({
  name: nameSchema,
  /** "O=Example, CN=Orders CA" or "/O=Example/CN=Orders CA". null: "CN=Synod NAME". */
  subject: z.string().min(1).max(1000).nullable(),
  keyType: z.enum(caKeyTypes),
});
export type CaCsrRequest = z.infer<typeof requestSchema>;

const importSchema = z.object({
  name: nameSchema,
  /** In any order: the CA's certificate, its chain up to the root, and its key unless this console made the signing request. */
  files: certificateFilesSchema.min(1),
  passphrase: z.string().max(1000).nullable(),
});
export type CaImportRequest = z.infer<typeof importSchema>;

const clusterSchema = z.object({ clusterId: clusterIdSchema });

export const caCalls = {
  list: call({ role: 'operator', ...ownData }).output(z.array(storedCaSchema)),
  /** Creates a local key, and returns a signing request (PKCS #10) for it. A repeated call keeps the key. */
  request: call({ role: 'admin', ...ownData })
    .input(requestSchema)
    .output(z.object({ request: z.string() })),
  /** Stores an intermediate CA, after testing a certificate signed with it. */
  add: call({ role: 'admin', ...ownData })
    .input(importSchema)
    .output(storedCaSchema),
  /** Deletes an intermediate CA and its key. Clusters that use it have their own copy. */
  remove: call({ role: 'admin', ...ownData })
    .input(z.object({ name: nameSchema }))
    .output(z.void()),
  /** Reads only this computer's files, and contacts no node. */
  ofCluster: call({ role: 'operator', whenBehind: 'refused', beforeUpgrade: 'refused' })
    .input(clusterSchema)
    .output(clusterTrustSchema),
};
