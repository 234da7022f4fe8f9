/**
 * A node's configuration file, `config.json` in the node's folder: written by the engine at provisioning, read once at start.
 */
import * as z from 'zod';
import { clusterSettingsSchema } from './cluster-settings.ts';
import { generationSchema, seedRoleSchema } from './generation.ts';
import { nodeLayout } from '../host/host-layout.ts';
import { stringOf } from '../common/string-kinds.ts';

export const paxosTimingBounds = { heartbeatMs: { min: 5, max: 10_000 }, electionTimeoutMs: { min: 20, max: 60_000 } };
export const boundedIntSchema = ({ min, max }: { min: number; max: number }) => z.number().int().min(min).max(max);

const port = z.number().int().min(1).max(65535);
/** A path to one of the node's files: absolute, or relative to the folder of the configuration file. */
const filePath = stringOf('name').min(1);

/** A host name or an IP address to connect to. It is validated because a decided configuration passes it to every node. */
export const hostAddressSchema = stringOf('address').regex(/^[A-Za-z0-9._:%-]{1,253}$/);

export const memberAddressSchema = z.object({
  memberSlot: z.number().int().min(1).max(1023),
  /** Never reused: "n-" and 8 letters or digits. */
  nodeId: stringOf('safe').regex(/^n-[a-z0-9]{8}$/),
  /** For people, unique in the cluster: "node-1". */
  name: stringOf('name').regex(/^[a-z0-9][a-z0-9-]{0,31}$/),
  /** Where peers reach the node. */
  address: hostAddressSchema,
  peerPort: port,
  clientPort: port,
  /** Where clients reach the node. Absent: at `address`. */
  clientAddress: hostAddressSchema.optional(),
});
export type MemberAddress = z.infer<typeof memberAddressSchema>;

/** What a node binds its ports to, if not to the addresses at which others reach it. See `listenAddressesOf`. */
export const listenAddressesSchema = z.object({
  listenPeer: hostAddressSchema.optional(),
  listenClient: hostAddressSchema.optional(),
});

export const nodeConfigSchema = z
  .object({
    formatVersion: z.literal(1),
    /** "c-" and 8 letters or digits. */
    clusterId: stringOf('safe').regex(/^c-[a-z0-9]{8}$/),
    clusterName: stringOf('name').regex(/^[a-z0-9][a-z0-9-]{0,31}$/),
    /** Absent: the cluster was never recovered or restored in place. Otherwise its founders have a `seed`. */
    generation: generationSchema.optional(),
    nodeId: stringOf('safe').regex(/^n-[a-z0-9]{8}$/),
    /** The voters of the generation's first configuration, by member slot: equal on all nodes, and never changed afterwards. */
    members: z.array(memberAddressSchema).min(1).max(31),
    /** This node's entry in the cluster's configuration, if it joined later and so is not among `members`. */
    joining: memberAddressSchema.nullable().default(null),
    /**
     * Members to contact at startup in addition to `members`, some of which may be gone by now. The list also has the
     * current addresses of members that moved after joining, including this node. An address here overrides `members`
     * and the log.
     */
    contacts: z.array(memberAddressSchema).max(63).default([]),
    ...listenAddressesSchema.shape,
    /** The log and everything that must survive. */
    dataDir: filePath,
    /** Written outside `dataDir` at the node's first start. After that, an empty data folder means lost data. */
    birthFile: filePath.default(nodeLayout.birth),
    /** The unix socket of the admin API; at most 100 bytes when resolved. */
    adminSocket: filePath,
    /**
     * For a cluster restored from a backup: the snapshot file of that slot, which must be present with this SHA-256
     * (hex) at the first start. All founding members have the same file. It may be etcd's database instead.
     */
    seed: z
      .object({
        file: filePath,
        slot: z.number().int().min(0),
        sha256: stringOf('safe').regex(/^[0-9a-f]{64}$/),
        /** Raises the seed's revision by this much and marks all earlier ones as compacted. */
        revisionBump: z.number().int().min(0).default(0),
        /** The seed is a snapshot of the source that the cluster follows. */
        isStandby: z.literal(true).optional(),
        role: seedRoleSchema.optional(),
      })
      .optional(),
    /** PEM files, read again while the node runs. The peer certificate is for mutual TLS between nodes, the client one for the client API. */
    tls: z.object({
      ca: filePath,
      peerCert: filePath,
      peerKey: filePath,
      /** null: clients speak plain HTTP/2. Otherwise clients must show a certificate of `ca`. */
      client: z.object({ ca: filePath, cert: filePath, key: filePath }).nullable(),
    }),
    heartbeatMs: boundedIntSchema(paxosTimingBounds.heartbeatMs),
    electionTimeoutMs: boundedIntSchema(paxosTimingBounds.electionTimeoutMs),
    /** When a snapshot is due, as kv/snapshot-schedule.ts counts it; null: by its defaults. The same on all members. */
    snapshotRule: z
      .object({
        slotInterval: z.number().int().min(1024).multipleOf(1024),
        minBytes: z.number().int().min(0),
        maxSlots: z.number().int().min(1024),
      })
      .nullable()
      .default(null),
    // `tlsSans` is stored only in the certificates, so changing it restarts no node.
    ...clusterSettingsSchema.omit({ tlsSans: true }).shape,
    /** This node's host is in `leaderSite`. The others learn that from this node, so their files do not depend on it. */
    isInLeaderSite: z.boolean().optional(),
  })
  .refine((config) => [...config.members, config.joining].some((member) => member?.nodeId === config.nodeId), {
    message: 'nodeId is neither among the members nor joining',
  })
  .refine((config) => new Set(config.members.map((member) => member.memberSlot)).size === config.members.length, {
    message: 'a member slot is used twice',
  })
  .refine((config) => new Set(config.members.map((member) => member.nodeId)).size === config.members.length, {
    message: 'a node id is used twice',
  })
  .refine((config) => config.electionTimeoutMs >= 3 * config.heartbeatMs, {
    message: 'electionTimeoutMs must be at least three heartbeats',
  });
export type NodeConfig = z.infer<typeof nodeConfigSchema>;

/** All members that the file names, some twice. A node's first entry has its current address. */
export function membersInConfig({ contacts, members, joining }: NodeConfig): MemberAddress[] {
  return [...contacts, ...members, ...(joining ? [joining] : [])];
}

export const DEFAULT_HEARTBEAT_MS = 50;
export const DEFAULT_ELECTION_TIMEOUT_MS = 300;
