/**
 * Administrative changes in the log (everything besides keys), and their result as a snapshot stores it. Both are JSON:
 * these entries are rare. Neither contains a password or anything that a token can be made from.
 */
import * as z from 'zod';
import { memberAddressSchema } from '../../shared/contract/cluster/node-config.ts';
import { standbyEditSchema, standbyStateSchema } from './standby-state.ts';

const name = z.string();
/** A bcrypt hash in text form. Empty: no password matches. */
const passwordHash = z.string();
/** Keys have one character per byte, as in `KeyText`. */
const range = { key: z.string(), rangeEnd: z.string() };
/** What one node's tokens are verified with. See `signers.ts`. */
const signer = z.string();

/** `type` is etcd's number: read, write, or both. */
const storedPermissionSchema = z.object({ type: z.literal([0, 1, 2]), ...range });
export type StoredPermission = z.infer<typeof storedPermissionSchema>;

/** A user whose `passwordHash` is null logs in by certificate only, permanently. */
const userSchema = z.object({ name, passwordHash: passwordHash.nullable(), roles: z.array(name) });
export type AuthUser = z.infer<typeof userSchema>;

const roleSchema = z.object({ name, permissions: z.array(storedPermissionSchema) });
export type AuthRole = z.infer<typeof roleSchema>;

/** `type` is etcd's number: no space, or corrupt. */
const alarmSchema = z.object({ memberId: z.string().regex(/^\d{1,20}$/), type: z.literal([1, 2]) });
export type StoredAlarm = z.infer<typeof alarmSchema>;

/** The address of a member that is not running. */
const placeSchema = memberAddressSchema.pick({ nodeId: true, address: true, peerPort: true });
export type MemberEndpoint = z.infer<typeof placeSchema>;

const authChangeSchema = z.discriminatedUnion('verb', [
  z.object({ verb: z.literal('auth enable') }),
  z.object({ verb: z.literal('auth disable') }),
  z.object({ verb: z.literal('signer add'), signer }),
  z.object({ verb: z.literal('user add'), user: name, passwordHash: passwordHash.nullable() }),
  z.object({ verb: z.literal('user delete'), user: name }),
  z.object({ verb: z.literal('user passwd'), user: name, passwordHash }),
  z.object({ verb: z.literal('user grant-role'), user: name, role: name }),
  z.object({ verb: z.literal('user revoke-role'), user: name, role: name }),
  z.object({ verb: z.literal('role add'), role: name }),
  z.object({ verb: z.literal('role delete'), role: name }),
  z.object({ verb: z.literal('role grant-permission'), role: name, permission: storedPermissionSchema }),
  z.object({ verb: z.literal('role revoke-permission'), role: name, ...range }),
]);
export type AuthChange = z.infer<typeof authChangeSchema>;

export const adminChangeSchema = z.discriminatedUnion('verb', [
  ...authChangeSchema.options,
  z.object({ verb: z.literal('alarm activate'), alarm: alarmSchema }),
  z.object({ verb: z.literal('alarm disarm'), alarm: alarmSchema }),
  z.object({ verb: z.literal('member update'), place: placeSchema }),
]);
export type AdminChange = z.infer<typeof adminChangeSchema>;

const authContentSchema = z.object({
  isEnabled: z.boolean(),
  revision: z.number().int().min(1),
  users: z.array(userSchema),
  roles: z.array(roleSchema),
  signers: z.array(signer),
});
export type AuthStateData = z.infer<typeof authContentSchema>;

/** Users and roles as they move between clusters. */
export const authDataSchema = authContentSchema.omit({ signers: true });
export type AuthData = z.infer<typeof authDataSchema>;

export const standbyChangeSchema = standbyEditSchema.extend({ auth: authDataSchema.optional() });
export type StandbyChange = z.infer<typeof standbyChangeSchema>;

export const adminStateDataSchema = z.object({
  auth: authContentSchema,
  alarms: z.array(alarmSchema),
  places: z.array(placeSchema),
  /** Missing: the cluster was never a standby. */
  standby: standbyStateSchema.optional(),
});
export type AdminStateData = z.infer<typeof adminStateDataSchema>;
