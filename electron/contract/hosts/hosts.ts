/** Calls that add, change, check and remove hosts. */
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { hostRemovalPreviewSchema, hostRemovalSchema } from './host-removal.ts';
import { labelsChangeSchema } from '../model/labels.ts';
import { sshConfigHostSchema, jumpHostsInputSchema, sshTransportSchema } from '../model/login.ts';
import { failureSchema, hostInputSchema, hostIdSchema, hostViewSchema } from '../model/model.ts';

export const hostCalls = {
  /** Adds the host and connects to it. If its host key is unknown, it stays `hostKeyUnknown` until `trustKey`. */
  add: call({ role: 'admin', ...ownData })
    .input(hostInputSchema)
    .output(hostViewSchema),
  /** `fingerprint` must equal the one that the host offered. */
  trustKey: call({ role: 'admin', ...ownData })
    .input(z.object({ hostId: hostIdSchema, fingerprint: z.string() }))
    .output(hostViewSchema),
  /** Reconnects with the new settings; omitted ones stay. `via` null: the jump hosts in the SSH configuration. */
  setConnection: call({ role: 'admin', ...ownData })
    .input(
      z.object({
        hostId: hostIdSchema,
        transport: sshTransportSchema.optional(),
        via: jumpHostsInputSchema.nullable().optional(),
      }),
    )
    .output(hostViewSchema),
  /** Contacts no host. A node whose site has changed learns of it with its cluster's next apply. */
  label: call({ role: 'admin', ...ownData })
    .input(z.object({ hostId: hostIdSchema, labels: labelsChangeSchema }))
    .output(hostViewSchema),
  /** Password or passphrase. The engine keeps it in memory only. */
  provideSecret: call({ role: 'admin', ...ownData })
    .input(
      z.object({
        hostId: hostIdSchema,
        secret: z.string().min(1),
        purpose: z.enum(['login', 'sudo']).default('login'),
        /** For `sudo`: does not connect to the host, and keeps the password until it is needed. */
        isOnDemand: z.boolean().optional(),
      }),
    )
    .output(hostViewSchema),
  /** The SSH configuration's settings for this name. A name that is not in it counts as an address. */
  resolve: call({ role: 'admin', ...ownData })
    .input(z.object({ alias: z.string().min(1).max(253) }))
    .output(sshConfigHostSchema),
  /** The hosts in the SSH configuration, without patterns. */
  listConfigured: call({ role: 'admin', ...ownData }).output(z.array(sshConfigHostSchema)),
  /** The hosts that `listConfigured` leaves out, because their entry cannot be used. */
  listUnreadable: call({ role: 'admin', ...ownData }).output(
    z.array(z.object({ alias: z.string(), failure: failureSchema })),
  ),
  /** Asks the host for its nodes. Changes nothing. */
  previewRemoval: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'allHosts' })
    .input(z.object({ hostId: hostIdSchema }))
    .output(hostRemovalPreviewSchema),
  /** Refused while the host carries a cluster's node, unless the host is gone for good. */
  remove: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'allHosts' })
    .input(hostRemovalSchema)
    .output(z.object({ removed: z.boolean() })),
};
