/** Plans of clusters, and the calls that configure and share clusters on this console. */
import * as z from 'zod';
import { paxosTimingBounds, boundedIntSchema } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import {
  adoptionRequestSchema,
  clusterAdoptionSchema,
  passphraseSchema,
  encryptedCaKeySchema,
  clusterRecordStatusSchema,
} from './adoption.ts';
import { call, optionalWhySchema, ownData } from '../model/call.ts';
import { certificateFilesSchema } from './cas.ts';
import { hostNetworkSchema } from '../model/host-network.ts';
import { clusterIdSchema, folderSchema, hostIdSchema, nameSchema, installModeSchema } from '../model/model.ts';
import { hostPlanSchema } from './plan.ts';
import { changePreviewSchema } from './preview.ts';
import { settingsChangeSchema, configuredSettingsSchema } from '../model/settings.ts';
import { domainToleranceSchema } from '../model/survival.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const clusterPlanSchema = changePreviewSchema.extend({
  name: nameSchema,
  members: z.array(
    z.object({
      hostId: hostIdSchema,
      host: stringOf('name'),
      nodeName: stringOf('name'),
      address: stringOf('address'),
      ...hostNetworkSchema.omit({ peerAddress: true }).shape,
      peerPort: z.number().int(),
      clientPort: z.number().int(),
    }),
  ),
  /** What will be installed on the hosts, one line each. */
  puts: z.array(stringOf('text')),
  /** Fault tolerance with all nodes working. Its risks also appear in `warnings`. Missing: the hosts have no labels. */
  survival: z.array(domainToleranceSchema).optional(),
  /** Identifies the plan: a hash of the hosts' observed and desired state. null when there are refusals. */
  hash: stringOf('safe').nullable(),
  /** Empty when there are refusals. Hosts are changed in parallel, but running nodes are restarted one at a time. */
  hosts: z.array(hostPlanSchema),
  /** Writes stop, or may. */
  stopsWrites: z.boolean().optional(),
  /** The plan stops all nodes together, to upgrade them from this release. */
  upgradesFrom: stringOf('safe').optional(),
  /** One line for each setting that changes. Missing for a new cluster. */
  settingChanges: z.array(stringOf('text')).optional(),
  /** Number of steps on all hosts. 0: nothing to do. */
  changes: z.number().int(),
});
export type ClusterPlan = z.infer<typeof clusterPlanSchema>;

const portSchema = z.number().int().min(1).max(65535).nullable();

export const clusterTimeoutsSchema = z
  .object({
    heartbeatMs: boundedIntSchema(paxosTimingBounds.heartbeatMs),
    electionTimeoutMs: boundedIntSchema(paxosTimingBounds.electionTimeoutMs),
  })
  .refine((wanted) => wanted.electionTimeoutMs >= 3 * wanted.heartbeatMs, {
    message: 'the election timeout must be at least three heartbeats',
  });

export const newClusterRequestSchema = z.object({
  name: nameSchema,
  hostIds: z.array(hostIdSchema).min(1).max(31),
  /** null: 2380 and 2379, or free ports on lab hosts. */
  peerPort: portSchema,
  clientPort: portSchema,
  /** Missing: `home`, but hosts on which a node would stay down after a reboot are refused. */
  place: installModeSchema.optional(),
  /** Accepts a data folder in memory or on the network. */
  allowUnsafeDisk: z.boolean().optional(),
  /** Data folder for each host that should not use the default one. */
  dataFolders: z.record(hostIdSchema, folderSchema).default({}),
  /** Ports for each host that should not use those above. */
  ports: z.record(hostIdSchema, z.object({ peerPort: portSchema, clientPort: portSchema })).optional(),
  timeouts: clusterTimeoutsSchema.optional(),
  /** Changes to `newClusterSettings`. */
  settings: settingsChangeSchema.optional(),
  /** The name of an intermediate that this console keeps. It signs the certificates that nodes show to clients. */
  ca: nameSchema.optional(),
  /** Files with further authorities, whose clients are admitted. */
  clientCas: certificateFilesSchema.optional(),
});

/** The input type: fields with a default are optional. */
export type NewClusterRequest = z.input<typeof newClusterRequestSchema>;

export const wantedSettingsSchema = clusterTimeoutsSchema.extend({ settings: settingsChangeSchema.optional() });
export type WantedSettings = z.infer<typeof wantedSettingsSchema>;

const configureRequestSchema = wantedSettingsSchema.extend({ clusterId: clusterIdSchema, why: optionalWhySchema });
export type ConfigureClusterRequest = z.infer<typeof configureRequestSchema>;

/** The user name is also used in file names. It cannot be the console's name, which contains a colon. */
export const certificateUserSchema = z
  .string()
  .regex(/^\w[\w.@-]{0,63}$/, 'use up to 64 letters, digits and _ . @ -, starting with a letter or digit');

export const applyRequestSchema = z.object({
  /** The cluster's id or name. A name may also be that of a new cluster whose creation was previewed. */
  cluster: z.string().max(100),
  /**
   * The hash of a preview. The run is refused if the hosts or the desired state have changed since. null: whatever needs
   * doing now.
   */
  plan: z
    .string()
    .regex(/^[0-9a-f]{4,64}$/, 'specify the hash of the plan, or at least its first 4 characters')
    .nullable()
    .default(null),
  /** Previews the apply as if these values were saved. A run is refused until they are. */
  configure: wantedSettingsSchema.optional(),
});

export const clusterCalls = {
  /** Sets the desired timeouts and settings. They take effect with the next apply. */
  configure: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(configureRequestSchema)
    .output(configuredSettingsSchema),
  /** Endpoints and certificate files for etcd clients. The files are on the engine's computer. With `user`, issues a certificate in that name. */
  access: call({ role: 'admin', whenBehind: 'refused', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(z.object({ clusterId: clusterIdSchema, user: certificateUserSchema.optional() }))
    .output(
      z.object({
        endpoints: z.array(z.string()),
        tls: z.object({ ca: z.string(), cert: z.string(), key: z.string() }).nullable(),
      }),
    ),
  /** Who is changing the cluster now, and whether this console knows the last change. Changes nothing. */
  shared: call({ role: 'viewer', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'allHosts' })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(clusterRecordStatusSchema),
  /** Shows what `adopt` would take over. Changes nothing in this console or on the hosts. */
  previewAdoption: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'allHosts' })
    .input(adoptionRequestSchema)
    .output(clusterAdoptionSchema),
  /**
   * Adds the cluster and its hosts to this fleet. `digest` identifies the record that was shown, and the call is
   * refused if that record has changed. Changes nothing on any host.
   */
  adopt: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'allHosts' })
    .input(adoptionRequestSchema.extend({ digest: z.string() }))
    .output(clusterAdoptionSchema),
  /** The authority's private key for another console, encrypted with the passphrase. */
  exportKeys: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'allHosts' })
    .input(z.object({ clusterId: clusterIdSchema, passphrase: passphraseSchema }))
    .output(z.object({ sealed: encryptedCaKeySchema, authority: z.string() })),
  /** The result of `exportKeys` is in a file now, so this computer no longer has the only copy of that key. */
  noteKeysSaved: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'allHosts' })
    .input(z.object({ clusterId: clusterIdSchema, authority: z.string().max(200) }))
    .output(z.void()),
  /** Works before and after adopting the cluster. */
  importKeys: call({ role: 'admin', ...ownData })
    .input(z.object({ sealed: encryptedCaKeySchema, passphrase: z.string().max(1000) }))
    .output(z.object({ clusterId: clusterIdSchema, name: nameSchema, authority: z.string() })),
};
