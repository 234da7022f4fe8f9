/**
 * Views of hosts, clusters, nodes, faults and operations, as the engine last observed them. null means unknown: never
 * observed, or too long ago.
 */
import * as z from 'zod';
import {
  hostSampleSchema,
  nodeSampleSchema,
  serviceStateSchema,
} from '../../../cluster-node/shared/contract/calls/sample.ts';
import { clientServiceViewSchema } from '../../../cluster-node/shared/contract/clients/client-service.ts';
import { standbyReportSchema } from '../../../cluster-node/shared/contract/clients/standby.ts';
import { exitReasonSchema } from '../../../cluster-node/shared/contract/common/exit-codes.ts';
import { faultKindSchema, linkSchema } from '../../../cluster-node/shared/contract/faults/fault.ts';
import { faultLayerSchema } from '../../../cluster-node/shared/contract/faults/fault-traffic.ts';
import { addressSchema, addressInputSchema } from '../basics/address.ts';
import { alertViewFields } from './alert-view.ts';
import { pairViewSchema } from './pair-view.ts';
import { nodeStopSchema } from './authors.ts';
import { clusterKeysViewSchema } from './certificates.ts';
import {
  healthCautionSchema,
  diagnosisSchema,
  healthSchema,
  managedChangeStatusSchema,
  recommendedStepSchema,
} from './diagnoses.ts';
import { roleSchema } from './person.ts';
import type { FailureKind } from './failure-kinds.ts';
import { hostFactsSchema } from './host-facts.ts';
import { hostNetworkInputSchema, hostNetworkSchema } from './host-network.ts';
import { labelsSchema } from './labels.ts';
import { jumpHostsInputSchema, hostAuthSchema, jumpHostsSchema, sshTransportSchema } from './login.ts';
import { remediesSchema } from './remedies.ts';
import { backupsViewSchema } from './scheduled-backups.ts';
import { configuredSettingsSchema } from './settings.ts';
import { leaderSiteViewSchema, domainToleranceSchema } from './survival.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export type { NodeSample } from '../../../cluster-node/shared/contract/calls/sample.ts';
export { formatBallot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
export type { Link } from '../../../cluster-node/shared/contract/faults/fault.ts';

export const hostIdSchema = stringOf('safe').regex(
  /^h-[a-z0-9]{8}$/,
  'a host ID is "h-" followed by 8 letters or digits',
);
export const clusterIdSchema = stringOf('safe').regex(
  /^c-[a-z0-9]{8}$/,
  'a cluster ID is "c-" followed by 8 letters or digits',
);
export const nodeIdSchema = stringOf('safe').regex(
  /^n-[a-z0-9]{8}$/,
  'a node ID is "n-" followed by 8 letters or digits',
);
export const operationIdSchema = stringOf('safe').regex(
  /^o-[a-z0-9]{8}$/,
  'an operation ID is "o-" followed by 8 letters or digits',
);
export const faultIdSchema = stringOf('safe').regex(
  /^f-[a-z0-9]{8}$/,
  'a fault ID is "f-" followed by 8 letters or digits',
);
export const nameSchema = stringOf('name').regex(
  /^[a-z0-9][a-z0-9-]{0,31}$/,
  'use up to 32 lower-case letters, digits and hyphens',
);

/** Where Synod installs on a host: `home`, below the login's home; `system`, in system folders, which needs root. */
export const installModeSchema = z.enum(['home', 'system']);
const HIDDEN_FOLDER = 'no path component may start with "." or "-", so a hidden directory cannot be used';
/** An absolute path of plain names without a final slash. */
export const folderSchema = stringOf('name')
  .max(200)
  .refine((path) => !/^\/(.*\/)?[.-]/.test(path), { error: HIDDEN_FOLDER, abort: true })
  .regex(
    /^(\/[A-Za-z0-9_][A-Za-z0-9._-]*)+$/,
    'specify an absolute path that contains only letters, digits, ".", "_" and "-"',
  );

/** A failure with everything the operator needs: host, command, output and next step. */
export const failureSchema = z.object({
  /** An unknown kind from another release is kept unchanged, and matches no known kind. */
  kind: stringOf('safe') as z.ZodType<FailureKind, FailureKind>,
  message: stringOf('text'),
  /** The part of the message that lists each node's error. The short form at a terminal omits it. */
  nodeErrors: z.string().optional(),
  /** The operator has stopped the operation, although `kind` says what that has left behind. */
  isCancelled: z.literal(true).optional(),
  host: z.string().nullable(),
  step: z.string().nullable(),
  command: z.string().nullable(),
  exitCode: z.number().int().nullable(),
  /** At most 4 KiB. */
  stderr: z.string().nullable(),
  nextStep: z.string(),
  remedies: remediesSchema,
  /** The exit reason of a node that failed to start. */
  exitReason: exitReasonSchema.optional(),
  /** The line of a given file that is wrong, counted from 1. */
  line: z.number().int().optional(),
  /** Set with `roleNeeded`. */
  neededRole: roleSchema.optional(),
});
export type Failure = z.infer<typeof failureSchema>;

export const hostAddressSchema = z.object({
  name: nameSchema,
  address: addressSchema,
  port: z.number().int().min(1).max(65535),
  user: z.string().min(1).max(64),
  auth: hostAuthSchema,
  /** The host's name in the SSH configuration of the engine's computer. null: look up the address. */
  alias: z.string().min(1).max(253).nullable().default(null),
  /**
   * Jump hosts, instead of those in the SSH configuration. `none`: connect directly. null: use the SSH configuration.
   */
  via: jumpHostsSchema.nullable().default(null),
  transport: sshTransportSchema.default('builtin'),
  /** Such as its rack and site. Missing: none. */
  labels: labelsSchema.optional(),
  ...hostNetworkSchema.shape,
});
export const hostInputSchema = hostAddressSchema.extend({
  address: addressInputSchema,
  via: jumpHostsInputSchema.nullable().default(null),
  ...hostNetworkInputSchema.shape,
});
/** The input type: fields with a default are optional. */
export type NewHost = z.input<typeof hostAddressSchema>;
export type HostAddress = z.infer<typeof hostAddressSchema>;

export const reachabilitySchema = z.object({
  state: z.enum([
    'unknown',
    'connecting',
    'reachable',
    'unreachable',
    'hostKeyUnknown',
    'hostKeyChanged',
    'authFailed',
  ]),
  sinceUnixMs: z.number(),
  /** The key that the host offered, set with `hostKeyUnknown`, for the operator to compare. */
  offeredKey: z
    .object({
      keyType: z.string(),
      fingerprint: z.string(),
      /** Set if the key belongs to this jump host. */
      jumpHost: z.string().optional(),
    })
    .nullable(),
  failure: failureSchema.nullable(),
});

export const hostViewSchema = hostAddressSchema.extend({
  hostId: hostIdSchema,
  /** `lab`: a host on this computer that Synod created. */
  origin: z.enum(['operator', 'lab']),
  reachability: reachabilitySchema,
  facts: hostFactsSchema.nullable(),
  sample: hostSampleSchema.nullable(),
  /** Time on the engine's clock. null if `sample` is null. */
  sampledAtUnixMs: z.number().nullable(),
  /** The last sample, once it is too old for `sample`. null while there is a `sample`, and if there never was one. */
  lastKnown: z.object({ sample: hostSampleSchema, atUnixMs: z.number() }).nullable().default(null),
  /** Host clock minus engine clock. */
  clockOffsetMs: z.number().nullable(),
  nodeIds: z.array(nodeIdSchema),
});
export type HostView = z.infer<typeof hostViewSchema>;

export const nodeViewSchema = z.object({
  nodeId: nodeIdSchema,
  memberSlot: z.number().int(),
  name: nameSchema,
  /** The node's role in the newest configuration that any node reports. `outside`: not yet a member, or no longer. */
  standing: z.enum(['voter', 'learner', 'outside']),
  hostId: hostIdSchema,
  /** Where peers reach the node. The next three are as in `NodeAddresses`. */
  address: z.string(),
  ...hostNetworkSchema.omit({ peerAddress: true }).shape,
  peerPort: z.number().int(),
  clientPort: z.number().int(),
  /** Missing: the standard folder. */
  dataFolder: z.string().optional(),
  /** The labels of the node's host. Missing: none. */
  labels: labelsSchema.optional(),
  /** State reported by the host's service manager. null: unknown. */
  service: serviceStateSchema.nullable(),
  /** The node's own report. null: it has not answered. */
  sample: nodeSampleSchema.nullable(),
  /** When `service` and `sample` were observed, by the engine's clock. */
  observedAtUnixMs: z.number().nullable(),
  /**
   * The last observation, made at `observedAtUnixMs`, once it is too old for `service` and `sample`. null until then.
   */
  lastKnown: z
    .object({
      service: serviceStateSchema,
      sample: nodeSampleSchema.nullable(),
      writesPerSecond: z.number().nullable(),
    })
    .nullable()
    .default(null),
  /** The engine's summary of service state, report and age. */
  condition: z.enum([
    'leader',
    'follower',
    'candidate',
    'minority',
    'paused',
    'stopped',
    'failed',
    'starting',
    'unknown',
  ]),
  /** The node's host does not report, but its peers know that it works. `quorum` counts it. */
  isVouchedFor: z.boolean().optional(),
  /** Only while the node is stopped. Missing: no console has recorded that stop. */
  stoppedBy: nodeStopSchema.optional(),
  /** How many decided slots the node is behind the most advanced node. null: unknown. */
  behindSlots: z.number().int().nullable(),
  /** The node's last slot when the leader was sampled, and its lag excluding slots in flight. Missing: unknown. */
  position: z.object({ slot: z.number().int(), lagSlots: z.number().int() }).optional(),
  /** Member slots of the peers that the node heard at `observedAtUnixMs`. */
  hears: z.array(z.number().int()).optional(),
  writesPerSecond: z.number().nullable(),
});
export type NodeView = z.infer<typeof nodeViewSchema>;

export const faultViewSchema = z.object({
  faultId: faultIdSchema,
  clusterId: clusterIdSchema,
  kind: z.enum([...faultKindSchema.options, 'command']),
  /** Set if the fault is an operator's command on a host. Such a fault ends only when its undo command succeeds. */
  command: z
    .object({
      hostId: hostIdSchema,
      host: z.string(),
      undo: z.string(),
      /** This console started the command. */
      isOwn: z.boolean(),
      /** Why the undo has failed, or the host cannot be asked. */
      failure: failureSchema.nullable(),
    })
    .optional(),
  /** The links that the fault cuts. */
  links: z.array(linkSchema),
  /** The affected nodes are paused and answer nothing until the fault ends. */
  pausesNodes: z.boolean().default(false),
  /** The affected nodes do not count towards a quorum. `process`: they are down or may go down. `votes`: they cannot write. */
  disables: z.enum(['process', 'votes']).optional(),
  /** The links that the fault makes slow or lossy. `delayMs` is the longest delay. */
  impairs: z.object({ links: z.array(linkSchema), delayMs: z.number(), lossRatio: z.number() }).optional(),
  /** Only for faults of packets and of clients. */
  actsIn: faultLayerSchema.optional(),
  /** The affected nodes may serve no client at all. */
  shutsOutClients: z.boolean().optional(),
  /** Such as "node-3 cut off from node-1 and node-2", or the list of links. */
  title: z.string(),
  /** The operation that injected the fault. Missing for a command, and for a fault from another console. */
  operationId: operationIdSchema.optional(),
  injectedAtUnixMs: z.number(),
  /** When the nodes end the fault by themselves. */
  healsAtUnixMs: z.number(),
  /** When the last link was restored, as far as known. null while the fault may be active. */
  endedAtUnixMs: z.number().nullable().default(null),
  /** `notInjected`: it never took effect. `unknown`: at least one node does not answer. */
  state: z.enum(['injecting', 'active', 'healing', 'healed', 'expired', 'notInjected', 'unknown']),
  nodes: z.array(
    z.object({
      nodeId: nodeIdSchema,
      state: z.enum(['active', 'healed', 'unknown', 'failed']),
      droppedMessages: z.number().int().nullable(),
      failure: failureSchema.nullable(),
    }),
  ),
});
export type FaultView = z.infer<typeof faultViewSchema>;

/** Whether a fault may still have an effect. An unknown state counts as yes. */
export function mayBeActiveFault(fault: FaultView): boolean {
  return (
    fault.state === 'injecting' || fault.state === 'active' || fault.state === 'healing' || fault.state === 'unknown'
  );
}

export const clusterViewSchema = z.object({
  clusterId: clusterIdSchema,
  name: nameSchema,
  origin: z.enum(['operator', 'lab']),
  createdAtUnixMs: z.number(),
  /** Rises with each recovery and restore in place. */
  generationNumber: z.number().int(),
  /** State of provisioning, not of health. */
  lifecycle: z.enum(['provisioning', 'provisioned', 'incomplete', 'destroying']),
  place: installModeSchema,
  /** Desired timeouts and settings. A change takes effect with the next apply. */
  ...configuredSettingsSchema.shape,
  /** The last applied settings. Present only while the desired settings await an apply. */
  lastApplied: configuredSettingsSchema.required().optional(),
  /** The nodes run a release that this console can only upgrade or destroy. `isBlocked`: it can only destroy them. */
  needsUpgrade: z.object({ release: z.string(), isBlocked: z.boolean() }).optional(),
  health: healthSchema,
  /** Missing: the cluster was never a standby, or no node reports. */
  standby: standbyReportSchema.optional(),
  /** Missing: the cluster is in no pair. */
  pair: pairViewSchema.optional(),
  /** The keys of the incident symptoms that the health headline describes. */
  symptomKeys: z.array(z.string()).optional(),
  /** Whether clients are served. `health` includes it. */
  clients: clientServiceViewSchema,
  /** The most serious first. */
  diagnoses: z.array(diagnosisSchema),
  /** Missing: there is nothing to do. */
  wayOut: recommendedStepSchema.optional(),
  change: managedChangeStatusSchema.optional(),
  quorum: z.object({
    voters: z.number().int(),
    size: z.number().int(),
    /** Voters that lead or follow, and that vote, by their own recent reports or by those of their peers. */
    working: z.number().int(),
    /** How many more may fail before writes stop. Negative: they have stopped. null: unknown. */
    tolerates: z.number().int().nullable(),
  }),
  /**
   * The leader with the highest ballot that a quorum follows, or else the highest that any node reports. null: no node
   * reports one.
   */
  leader: z
    .object({
      memberSlot: z.number().int(),
      nodeId: nodeIdSchema,
      ballot: z.number().int(),
      believedBy: z.number().int(),
      asked: z.number().int(),
      sinceUnixMs: z.number().nullable(),
    })
    .nullable(),
  writesPerSecond: z.number().nullable(),
  /** The highest among the nodes. */
  commitP99Ms: z.number().nullable(),
  decidedUpTo: z.number().int().nullable(),
  nodes: z.array(nodeViewSchema),
  faults: z.array(faultViewSchema),
  /** When the first certificate expires. null: unknown. */
  certificatesExpireAtUnixMs: z.number().nullable(),
  /** Missing: unknown. */
  keys: clusterKeysViewSchema.optional(),
  /** Missing: alerts were never configured. */
  ...alertViewFields,
  backups: backupsViewSchema,
  /** What will hurt later: nodes that a logout or a reboot would leave down, alerts that would not arrive. */
  cautions: z.array(healthCautionSchema).optional(),
  /** Fault tolerance with the nodes that work now. It does not affect the health. Missing: no labels or no quorum. */
  survival: z.array(domainToleranceSchema).optional(),
  /** Missing: no site is preferred. */
  leaderSite: leaderSiteViewSchema.optional(),
  /** The node whose host may go down. Missing: none is known. */
  maintenance: z.object({ nodeId: nodeIdSchema, hostId: hostIdSchema, untilUnixMs: z.number() }).optional(),
  /** Unfinished changes, one sentence each. */
  unfinished: z.array(z.string()),
  /** Remedies for the changes in `unfinished`. */
  remedies: remediesSchema,
  /** Members were changed elsewhere, so an apply must update the record even if its plan is empty. */
  hasUnrecordedMembers: z.boolean().optional(),
  /** This console cannot import the hosts' record, so its members and settings may be outdated. `unfinished` says why. */
  isBehind: z.boolean().optional(),
  /** All hosts answer, and none has the cluster's record. Another console may have destroyed the cluster. */
  hasNoRecord: z.boolean().optional(),
  /** Too many nodes are unreachable or cannot start. If that is for good, the cluster can be recovered. */
  hasLostMajority: z.boolean().optional(),
  /** Nodes that the cluster has removed, but that are still on their hosts. */
  leaving: z.array(z.object({ nodeId: nodeIdSchema, name: nameSchema, hostId: hostIdSchema })),
});
export type ClusterView = z.infer<typeof clusterViewSchema>;

export const stepStateSchema = z.enum(['pending', 'running', 'succeeded', 'unchanged', 'failed', 'unknown', 'skipped']);
export const operationStepSchema = z.object({
  /** null: the step belongs to no single host. */
  hostId: hostIdSchema.nullable(),
  host: z.string().nullable(),
  step: z.string(),
  /** What the step does, such as "restart". Only steps of drills, and steps that start or stop a node, have it. */
  verb: z.string().optional(),
  state: stepStateSchema,
  detail: z.string().nullable(),
  /** From 0 to 1 while running, if known. */
  progressRatio: z.number().nullable(),
  startedAtUnixMs: z.number().nullable(),
  endedAtUnixMs: z.number().nullable(),
  failure: failureSchema.nullable(),
});
export type OperationStep = z.infer<typeof operationStepSchema>;

/** A request, followed to its end. */
export const operationSchema = z.object({
  operationId: operationIdSchema,
  kind: z.enum([
    'labUp',
    'labDown',
    'clusterCreate',
    'clusterDestroy',
    'clusterRestart',
    'certificatesRotate',
    'dutiesChange',
    'membersChange',
    'clusterBackup',
    'clusterRestore',
    'setAsideDelete',
    'clusterRecover',
    'standbyPromote',
    'nodeStart',
    'nodeStop',
    'nodeRestart',
    'nodeKill',
    'failover',
    'faultInject',
    'faultHeal',
    'alarmsDisarm',
    'clientLimit',
    'hostFix',
    'hostMaintenance',
    'hostReboot',
    'drillRun',
  ]),
  title: z.string(),
  clusterId: clusterIdSchema.nullable(),
  nodeId: nodeIdSchema.nullable(),
  state: z.enum(['pending', 'running', 'succeeded', 'failed', 'unknown']),
  startedAtUnixMs: z.number(),
  endedAtUnixMs: z.number().nullable(),
  steps: z.array(operationStepSchema),
  /** It was asked to stop, and has not ended yet. */
  isStopping: z.boolean().optional(),
  /** The result in one sentence. null while it runs. */
  outcome: z.string().nullable(),
  /** Next steps for `outcome`, if something is left to do after a success. */
  remedies: remediesSchema,
  failure: failureSchema.nullable(),
});
export type Operation = z.infer<typeof operationSchema>;
