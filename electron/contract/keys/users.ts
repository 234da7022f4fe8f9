/** Who may use a cluster: its certificates, users and roles, and whether authentication is on. */
import * as z from 'zod';
import { clientSchema } from '../../../cluster-node/shared/contract/clients/client-calls.ts';
import { call, fromHosts } from '../model/call.ts';
import { keySchema, keyPrefixSchema, kvReadRequestSchema } from './kv.ts';
import { clusterIdSchema, nameSchema } from '../model/model.ts';
import { changePreviewSchema } from '../changes/preview.ts';

/** The name of the user that authentication needs, and of the role that may do everything. */
export const ROOT_USER_AND_ROLE_NAME = 'root';

/** Keys are in the form of `keyText`. The empty prefix is all keys. A range ends before `end`; null: it has no end. */
const keyScopeSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('key'), key: keySchema }),
  z.object({ kind: z.literal('prefix'), key: keyPrefixSchema }),
  z.object({ kind: z.literal('range'), key: keySchema, end: keySchema.nullable() }),
]);
export type KeyScope = z.infer<typeof keyScopeSchema>;

export const accessRights = ['read', 'write', 'readwrite'] as const;
const permissionSchema = z.object({ right: z.enum(accessRights), scope: keyScopeSchema });
export type Permission = z.infer<typeof permissionSchema>;

/** No length limits, because etcd clients may have stored permissions with longer keys than Synod accepts as input. */
const storedPermissionSchema = permissionSchema.extend({
  scope: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('key'), key: z.string() }),
    z.object({ kind: z.literal('prefix'), key: z.string() }),
    z.object({ kind: z.literal('range'), key: z.string(), end: z.string().nullable() }),
  ]),
});

const accessStateSchema = z.object({
  /** The node that answered. */
  node: nameSchema,
  isEnabled: z.boolean(),
  /** `hasPassword` false: the user can only use a certificate. */
  users: z.array(z.object({ name: z.string(), hasPassword: z.boolean(), roles: z.array(z.string()) })),
  roles: z.array(z.object({ name: z.string(), permissions: z.array(storedPermissionSchema) })),
});
export type AccessState = z.infer<typeof accessStateSchema>;

const name = z.string().min(1, 'specify a name').max(1024);
export const accessChangeSchema = z.discriminatedUnion('kind', [
  /** If necessary, also adds the user root with the role root. `hasPassword`: that new user gets a password. */
  z.object({ kind: z.literal('authEnable'), hasPassword: z.boolean() }),
  z.object({ kind: z.literal('authDisable') }),
  z.object({ kind: z.literal('userAdd'), user: name, hasPassword: z.boolean(), roles: z.array(name).max(100) }),
  z.object({ kind: z.literal('userDelete'), user: name }),
  z.object({ kind: z.literal('userPassword'), user: name }),
  z.object({ kind: z.literal('userRoles'), user: name, grant: z.array(name).max(100), revoke: z.array(name).max(100) }),
  z.object({ kind: z.literal('roleAdd'), role: name, permissions: z.array(permissionSchema).max(100) }),
  z.object({ kind: z.literal('roleDelete'), role: name }),
  z.object({ kind: z.literal('roleGrant'), role: name, permission: permissionSchema }),
  z.object({ kind: z.literal('roleRevoke'), role: name, scope: keyScopeSchema }),
]);
export type AccessChange = z.infer<typeof accessChangeSchema>;

const callerSchema = z.object({
  client: clientSchema,
  calls: z.number(),
  /** `limited`: the client has permissions for some keys, and all its recorded calls were within them. */
  verdict: z.enum(['refused', 'partlyRefused', 'limited', 'admitted']),
  reason: z.string(),
});
export type AffectedCaller = z.infer<typeof callerSchema>;

export const accessPreviewSchema = changePreviewSchema.extend({
  /** The affected clients that called in the last hour. Clients that would be refused come first. */
  callers: z.array(callerSchema),
});
export type AccessPreview = z.infer<typeof accessPreviewSchema>;

/** The length is limited because bcrypt ignores further bytes. */
const passwordSchema = z
  .string()
  .min(1, 'specify a password')
  .refine((text) => new TextEncoder().encode(text).length <= 72, 'a password can be at most 72 bytes long');
export const passwordProblem = (text: string): string | null =>
  passwordSchema.safeParse(text).error?.issues[0]?.message ?? null;

export function needsPassword(change: AccessChange): boolean {
  return change.kind === 'userPassword' || ('hasPassword' in change && change.hasPassword);
}

export const accessChangeRequestSchema = z.object({
  clusterId: clusterIdSchema,
  change: accessChangeSchema,
  /** A run needs it if the change sets a password. It is not part of the change, which is shown and recorded. */
  password: passwordSchema.optional(),
});
export type AccessChangeRequest = z.infer<typeof accessChangeRequestSchema>;

const certificateSchema = z.object({
  /** `peer` and `server`: a node's certificates for peers and for clients. `operator`: for clients without a user. */
  kind: z.enum(['authority', 'peer', 'server', 'operator', 'user']),
  /** The node's or user's name, or the beginning of an authority's fingerprint. */
  name: z.string(),
  /** On the engine's computer. */
  path: z.string(),
  /** null: the file is damaged. */
  validity: z.object({ fromUnixMs: z.number(), untilUnixMs: z.number() }).nullable(),
  state: z.enum(['valid', 'endsSoon', 'expired', 'notYetValid', 'untrusted', 'damaged']),
});
export type ListedCertificate = z.infer<typeof certificateSchema>;

export const userCalls = {
  get: call({ role: 'operator', ...fromHosts })
    .input(kvReadRequestSchema.omit({ revision: true }))
    .output(accessStateSchema),
  /** Lists the certificate files on the engine's computer. Contacts no node. */
  certificates: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'refused' })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(z.array(certificateSchema)),
};
