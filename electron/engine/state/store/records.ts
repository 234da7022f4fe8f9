/** Records of the store: the fleet's desired state. Uses the contract's schemas where they fit. */
import * as z from 'zod';
import { clusterSettingsSchema } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { generationSchema, seedRoleSchema } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  clientAddressOf,
  clientEndpointOf,
  type NodeAddresses,
} from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import {
  listenAddressesSchema,
  type MemberAddress,
  memberAddressSchema,
} from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { stringOf } from '../../../../cluster-node/shared/contract/common/string-kinds.ts';
import { nodeDutiesSchema } from '../../../../cluster-node/shared/contract/services/duties.ts';
import { certificateRevocationSchema } from '../../../contract/changes/cas.ts';
import { consentSchema } from '../../../contract/changes/consent.ts';
import { hostFactsSchema } from '../../../contract/model/host-facts.ts';
import {
  clusterIdSchema,
  folderSchema,
  hostAddressSchema,
  hostIdSchema,
  installModeSchema,
  nameSchema,
} from '../../../contract/model/model.ts';
import { remedySchema } from '../../../contract/model/remedies.ts';
import { reseedCommandSchema } from '../../../contract/model/reseed-command.ts';
import { migrateReseedOrder } from '../../migrations/reseed-order.ts';
import { pairStages } from './pure/pair-stages.ts';

export const hostOriginSchema = z.enum(['operator', 'lab']);

export const storedHostSchema = hostAddressSchema.extend({
  hostId: hostIdSchema,
  origin: hostOriginSchema,
  addedAtUnixMs: z.number(),
  /** The last known facts. null: never gathered. */
  facts: hostFactsSchema.nullable(),
  /**
   * Identifies the place that a login reaches: machine id, boot id, and device and inode of the home folder. Two hosts
   * with the same place are the same machine and login. null: never gathered.
   */
  place: z
    .object({
      machineId: z.string().nullable(),
      bootId: z.string().nullable(),
      homeDevice: z.string(),
      homeInode: z.string(),
    })
    .nullable(),
});
export type StoredHost = z.infer<typeof storedHostSchema>;

/** The snapshot that the first members begin with. */
export const seedSnapshotSchema = z.object({
  slot: z.number().int(),
  sha256: stringOf('safe'),
  bytes: z.number().int(),
  /** The nodes raise the revision by this amount. */
  revisionBump: z.number().int().default(0),
  /** The seed is a snapshot of the source that the cluster follows. */
  isStandby: z.literal(true).optional(),
  /** See `SeedReading`. */
  role: seedRoleSchema.optional(),
  /** All first members have started with this seed. */
  isPlanted: z.boolean(),
});

/** What a recovery built its seed from. With it, any console can tell whether a disk that returns has more. */
const seedOriginSchema = z.object({
  generationId: stringOf('safe'),
  /** The slots that have a value, and the ballots of these values. A chosen value has the highest possible ballot. */
  values: z.array(z.object({ from: z.number(), upTo: z.number(), ballot: z.number() })),
});
export type SeedOrigin = z.infer<typeof seedOriginSchema>;

/** How a generation after the first began. */
const generationStartSchema = z.object({
  generation: z.number().int(),
  /** With the number, it identifies the generation. If it is missing, `lineageOf` looks elsewhere. */
  startedAtUnixMs: z.number().int().optional(),
  kind: z.enum(['restore', 'undoRestore', 'recover']),
  beganAtUnixMs: z.number(),
  seed: seedSnapshotSchema,
  /** The revision that the generation begins with. */
  revision: z.number().int(),
  /** How many members the previous generation had at its end. */
  membersBefore: z.number().int(),
  /** The generation is known to have accepted a write. Until then it supersedes nothing and is not an undo target. */
  hasServed: z.boolean(),
  /** The cluster had lost all its hosts, so the generation's nodes are installed as for a new cluster. */
  isOnNewHosts: z.literal(true).optional(),
  /** Only for a recovery, until it or a later generation has served. */
  origin: seedOriginSchema.optional(),
});
export type GenerationStart = z.infer<typeof generationStartSchema>;

export const storedMemberSchema = memberAddressSchema.extend({
  ...listenAddressesSchema.shape,
  clusterId: clusterIdSchema,
  hostId: hostIdSchema,
  /** Absolute path of the node's chosen data folder. null: the installation mode's default folder. */
  dataFolder: folderSchema.nullable().default(null),
  /** For a node that was added later: the members that it contacts first. null: a founder. */
  joined: z
    .object({ contacts: z.array(memberAddressSchema) })
    .nullable()
    .default(null),
  /** The member's address in the cluster's log, if the host has a different address now. null: the same. */
  loggedAddress: memberAddressSchema.shape.address.nullable().default(null),
  /** The member's `clientAddress` in the log, if it has changed since. null: the log has none. Absent: unchanged. */
  loggedClientAddress: memberAddressSchema.shape.address.nullish(),
  /**
   * Where clients reached the node before its last move. Its certificate still names these, because a node loads the
   * new certificate before it moves.
   */
  formerAddresses: z.array(memberAddressSchema.shape.address).optional(),
  /** The cluster has removed the member, but its files are still on the host. */
  isLeaving: z.boolean().default(false),
  /**
   * Only for a leaving member that a recovery has left behind. `hasStoodDown`: it can never start again. `isRival`:
   * another console has given it a generation that is not this cluster's. It is stopped unless that has committed.
   */
  former: z.object({ hasStoodDown: z.boolean(), isRival: z.boolean().optional() }).optional(),
  /** With `isLeaving`: the node was abandoned while joining, and the next apply removes it. */
  isAbandoned: z.boolean().optional(),
  /**
   * The node's data is being moved from one folder to another; both as in `dataFolder`. `isCopied`: the new folder is
   * complete and in use.
   */
  moving: z
    .object({ from: folderSchema.nullable(), to: folderSchema.nullable(), isCopied: z.boolean() })
    .nullable()
    .default(null),
});
export type StoredMember = z.infer<typeof storedMemberSchema>;

const lifecycleSchema = z.enum(['provisioning', 'provisioned', 'incomplete', 'destroying']);

/** An attempt at a restore or recovery, from before it stops the first node until it has finished or is abandoned. */
const reseedOrderSchema = z.object({
  command: reseedCommandSchema,
  /** The generation that the attempt begins. */
  generation: generationSchema,
  /** The generation ids of the interrupted attempts that this one has replaced, oldest first. */
  earlierIds: z.array(stringOf('safe')).optional(),
  /** One of those attempts may have committed, so this one cannot be abandoned. */
  cannotBeAbandoned: z.literal(true).optional(),
  /** The nodes that the attempts have stopped and fenced, or were about to. */
  fenced: z.array(z.object({ nodeId: stringOf('safe'), didRun: z.boolean() })),
  /** The fields that beginning a generation changes, as they were before the first of the attempts. */
  before: z.object({
    lifecycle: lifecycleSchema,
    runtimeVersion: stringOf('safe'),
    releaseVersion: stringOf('safe'),
    founders: z.array(memberAddressSchema),
    generation: generationSchema.optional(),
    unmanaged: z.array(memberAddressSchema).optional(),
    nodes: z.array(storedMemberSchema.omit({ clusterId: true, hostId: true })),
  }),
  /** `abandoned`: the old data is back, except on the `fenced` nodes, whose hosts did not answer. */
  abandon: z.enum(['abandoning', 'abandoned']).optional(),
});
export type StoredReseedRequest = z.infer<typeof reseedOrderSchema>;

/** One side of a pair. etcd has only its `etcdClusterId`. */
const pairSideSchema = z.object({
  name: z.string(),
  clusterId: stringOf('safe').optional(),
  etcdClusterId: stringOf('safe').optional(),
});
export type PairSide = z.infer<typeof pairSideSchema>;

const pairSchema = z.object({
  source: pairSideSchema,
  standby: z.object({ name: stringOf('name'), clusterId: stringOf('safe') }),
  /** When the standby got the source's data. Together with the standby's id, it identifies the pair. */
  sinceUnixMs: z.number(),
  stage: z.enum(pairStages),
  /** The successor never was a standby: it was restored from a backup, because the source was lost. */
  isRestored: z.literal(true).optional(),
});
export type Pair = z.infer<typeof pairSchema>;

/** A node of a cluster that was given up. `isAdded`: only that cluster had it, so it is no stored member. */
const unsavedNodeSchema = memberAddressSchema
  .pick({ nodeId: true, name: true })
  .extend({ host: stringOf('name'), isAdded: z.boolean() });
export type UnsavedNode = z.infer<typeof unsavedNodeSchema>;

const generationNameSchema = generationSchema.pick({ number: true, startedAtUnixMs: true });

export const storedClusterSchema = z.object({
  clusterId: clusterIdSchema,
  name: nameSchema,
  origin: hostOriginSchema,
  createdAtUnixMs: z.number(),
  lifecycle: lifecycleSchema,
  /** Versions that the nodes run. They are also names of folders on the hosts. */
  runtimeVersion: stringOf('safe'),
  releaseVersion: stringOf('safe'),
  heartbeatMs: z.number().int(),
  electionTimeoutMs: z.number().int(),
  /** Absent: the cluster has no settings, and keeps its whole history. */
  settings: clusterSettingsSchema.optional(),
  /** The nodes' alerts and backups. Each host keeps a copy beside its node, so the cluster record omits them. */
  duties: nodeDutiesSchema.optional(),
  /** Timeouts and settings as they were before a change that no apply has finished yet. */
  lastApplied: z
    .object({ heartbeatMs: z.number().int(), electionTimeoutMs: z.number().int(), settings: clusterSettingsSchema })
    .optional(),
  /** Only with `lastApplied`: how other consoles' changes relate to the pending settings. */
  pendingSettings: z
    .object({
      /** Names of the settings whose waiting values came from the record. */
      shared: z.array(stringOf('safe')),
      /** Names of the settings that were saved here, and that another console has changed since. */
      conflicts: z.array(stringOf('safe')),
    })
    .optional(),
  /** The installation mode, which determines the folders on each host: see `hostPaths`. */
  place: installModeSchema.default('home'),
  /**
   * The cluster's first voters, which every node's configuration file names. Empty: the members have not changed since.
   */
  founders: z.array(memberAddressSchema).default([]),
  /** Absent if the cluster was never recovered or restored in place. Otherwise `founders` belong to this generation. */
  generation: generationSchema.optional(),
  /** Members that an etcd client has added and that no console has installed. */
  unmanaged: z.array(memberAddressSchema).optional(),
  /** Further authorities for clients, as PEM, and the revoked certificates. Absent: it never had any. */
  trust: z.object({ clientCas: z.array(z.string()), revoked: z.array(certificateRevocationSchema) }).optional(),
  /** One for each generation after the first, in order. */
  beginnings: z.array(generationStartSchema).optional(),
  /** The generations of a second cluster that an operator has given up for this one. */
  givenUp: z.array(generationNameSchema).optional(),
  /** The nodes of those generations that may still run, or whose writes no backup has. */
  unsavedNodes: z.array(unsavedNodeSchema).optional(),
  /** The generations of abandoned attempts. Their disks have proved that they never committed. */
  abandoned: z.array(generationNameSchema).optional(),
  /**
   * What attempts have saved from a node's memory, and the origins of abandoned attempts. The hosts that have
   * them may be lost, so they are listed until a new generation has served.
   */
  copiedValues: z.array(seedOriginSchema).optional(),
  order: z.preprocess(migrateReseedOrder, reseedOrderSchema).optional(),
  /** All pairs of the cluster's service, also those between other clusters. Read them with `pure/pairs.ts`. */
  pairs: z.array(pairSchema).optional(),
  /** The lifecycle to return to if the destruction is abandoned. Set only while the destruction has deleted nothing. */
  beforeDestroy: lifecycleSchema.optional(),
  /** Distinguishes an unfinished creation, whose hosts may still be empty, from any later unfinished change. */
  wasProvisioned: z.boolean().optional(),
});
export type StoredCluster = z.infer<typeof storedClusterSchema>;

/** A change that has begun and not succeeded. */
export const unfinishedChangeSchema = z.object({
  kind: z.string().optional(),
  title: z.string(),
  /** The command that resumes the change. */
  order: remedySchema.optional(),
  consent: consentSchema.optional(),
  /** The change's steps cannot detect whether they were done, so the runner skips those in `done`. */
  skipsDone: z.boolean(),
  done: z.array(z.string()),
  /** The title of the last finished step that its preview has shown. */
  reached: z.string().optional(),
  /** The hosts that a reboot has prepared, by id. `bootId` is from before the reboot. */
  progress: z.record(z.string(), z.object({ bootId: z.string(), isDone: z.boolean() })).optional(),
  atUnixMs: z.number(),
});
export type UnfinishedChange = z.infer<typeof unfinishedChangeSchema>;

/** The number of the cluster's present generation. */
export function generationOf({ generation }: Pick<StoredCluster, 'generation'>): number {
  return generation?.number ?? 1;
}

/** All chosen data folders, including both folders of an unfinished move. */
export function dataFoldersOf({ dataFolder, moving }: Pick<StoredMember, 'dataFolder' | 'moving'>): string[] {
  const folders = [dataFolder, moving?.from ?? null, moving?.to ?? null];
  return [...new Set(folders.filter((folder) => folder !== null))];
}

/** Values of a member that the cluster started with. */
export const foundingMemberFields = {
  joined: null,
  loggedAddress: null,
  loggedClientAddress: undefined,
  isLeaving: false,
  moving: null,
} as const;

export function memberAddressOf(member: MemberAddress): MemberAddress {
  const { memberSlot, nodeId, name, address, peerPort, clientPort, clientAddress } = member;
  return { memberSlot, nodeId, name, address, peerPort, clientPort, ...(clientAddress && { clientAddress }) };
}

/** The member as it is in the cluster's log. */
export function loggedAddressOf(member: StoredMember): MemberAddress {
  const { loggedAddress, loggedClientAddress = member.clientAddress } = member;
  const clientAddress = loggedClientAddress ?? undefined;
  return memberAddressOf({ ...member, address: loggedAddress ?? member.address, clientAddress });
}

/** True if the member's current addresses differ from its addresses in the log. */
export function hasAddressChanged({ loggedAddress, loggedClientAddress }: StoredMember): boolean {
  return loggedAddress !== null || loggedClientAddress !== undefined;
}

/** Returns the member with new addresses. `isSettled`: its node is known to use the addresses on record. */
export function withNewAddresses(member: StoredMember, wanted: NodeAddresses, isSettled: boolean): StoredMember {
  const { address, clientAddress, listenPeer, listenClient } = wanted;
  const logged = loggedAddressOf(member);
  const [was, is] = [clientAddressOf(member), clientAddressOf(wanted)];
  const earlier = isSettled && was !== is ? [] : (member.formerAddresses ?? []);
  const former = [...new Set([was, ...earlier])].filter((one) => one !== is);
  return {
    ...member,
    address,
    clientAddress,
    listenPeer,
    listenClient,
    loggedAddress: logged.address === address ? null : logged.address,
    loggedClientAddress: logged.clientAddress === clientAddress ? undefined : (logged.clientAddress ?? null),
    formerAddresses: former.length === 0 ? undefined : former,
  };
}

/** All ports on which the member's node listens. */
export function portsOf({ peerPort, clientPort }: MemberAddress, { settings }: StoredCluster): number[] {
  return [peerPort, clientPort, ...(settings?.listenMetrics ? [settings.listenMetrics.port] : [])];
}

/** Address for clients. */
export function endpointOf(member: NodeAddresses & { clientPort: number }): string {
  return `https://${clientEndpointOf(member)}`;
}

export function sharesPort(
  one: Pick<StoredMember, 'hostId' | 'peerPort' | 'clientPort'>,
  other: StoredMember,
): boolean {
  const ports = new Set([one.peerPort, one.clientPort]);
  return one.hostId === other.hostId && (ports.has(other.peerPort) || ports.has(other.clientPort));
}
