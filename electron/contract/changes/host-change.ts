/** Changing a host's name, address or login, and the effect on the clusters whose nodes it carries. */
import * as z from 'zod';
import { addressInputSchema } from '../basics/address.ts';
import { consentSchema } from './consent.ts';
import { hostNetworkChangeSchema } from '../model/host-network.ts';
import { jumpHostsInputSchema, hostAuthSchema, sshTransportSchema } from '../model/login.ts';
import { hostAddressSchema, hostIdSchema, hostViewSchema, operationIdSchema } from '../model/model.ts';
import { changePreviewSchema } from './preview.ts';
import { remediesSchema } from '../model/remedies.ts';

const fields = hostAddressSchema.shape;

/** The change is refused unless the new settings lead to the same machine. */
export const hostChangeSchema = z.object({
  hostId: hostIdSchema,
  /** Omitted fields stay as they are. */
  name: fields.name.optional(),
  address: addressInputSchema.optional(),
  port: fields.port.optional(),
  user: fields.user.optional(),
  auth: hostAuthSchema.optional(),
  alias: z.string().min(1).max(253).nullable().optional(),
  via: jumpHostsInputSchema.nullable().optional(),
  transport: sshTransportSchema.optional(),
  ...hostNetworkChangeSchema.shape,
  /** Password or passphrase for the new login. The engine keeps it in memory only. */
  secret: z.string().min(1).optional(),
  /** Expected host key, when none is known yet. A key that differs from a known one is refused anyway. */
  fingerprint: z.string().optional(),
  /** The consents that the preview returned. */
  consents: z.array(consentSchema).max(1000).optional(),
});
export type HostChange = z.infer<typeof hostChangeSchema>;

export const hostChangePreviewSchema = changePreviewSchema.extend({
  /** Writes stop while the change is made. */
  stopsWrites: z.boolean(),
  restartsNodes: z.boolean(),
  /** One for each cluster whose nodes restart, to pass back with the request. */
  consents: z.array(consentSchema),
});
export type HostChangePreview = z.infer<typeof hostChangePreviewSchema>;

export const hostChangeResultSchema = z.object({
  host: hostViewSchema,
  /** One operation for each cluster that is updated. */
  operationIds: z.array(operationIdSchema),
  /** Clusters that cannot be updated yet: the reason and what to do. */
  waiting: z.array(z.string()),
  remedies: remediesSchema,
});
export type HostChangeResult = z.infer<typeof hostChangeResultSchema>;
