/** Actions on a cluster: their input, their names on the screen and the consequences computed before they run. */
import * as z from 'zod';
import {
  clientLimitRateSchema,
  clientSelectorSchema,
  MAX_CLIENT_LIMIT_TTL_MS,
  MIN_CLIENT_LIMIT_TTL_MS,
} from '../../../cluster-node/shared/contract/clients/client-limits.ts';
import {
  faultSchemas,
  faultSettingSchema,
  linkSchema,
  linksSchema,
} from '../../../cluster-node/shared/contract/faults/fault.ts';
import { faultKinds, faultTtlSetting } from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { faultClientsSchema, faultLayerSchema } from '../../../cluster-node/shared/contract/faults/fault-traffic.ts';
import { clusterIdSchema, faultIdSchema, nodeIdSchema } from '../model/model.ts';
import { consentSchema } from './consent.ts';
import { changePreviewSchema } from './preview.ts';

const lease = { clusterId: clusterIdSchema, ttlMs: faultSettingSchema(faultTtlSetting) };
const nodeIds = z.array(nodeIdSchema).min(1).max(31);

/** The changes of one step that need only the cluster's status and its hosts' agents. */
export const actionSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('nodeStart'), clusterId: clusterIdSchema, nodeId: nodeIdSchema }),
  /** Starts the nodes together: after a lost quorum no node can catch up alone. */
  z.object({ kind: z.literal('nodesStart'), clusterId: clusterIdSchema, nodeIds }),
  z.object({ kind: z.literal('nodeStop'), clusterId: clusterIdSchema, nodeId: nodeIdSchema }),
  z.object({ kind: z.literal('nodeRestart'), clusterId: clusterIdSchema, nodeId: nodeIdSchema }),
  z.object({ kind: z.literal('nodeKill'), clusterId: clusterIdSchema, nodeId: nodeIdSchema }),
  z.object({ kind: z.literal('failover'), clusterId: clusterIdSchema, target: nodeIdSchema }),
  ...faultSchemas(faultKinds, {
    links: { ...lease, links: linksSchema },
    node: { ...lease, nodeId: nodeIdSchema },
    nodes: { ...lease, nodeIds },
    cluster: lease,
    /** If `actsIn` is missing, the fault acts in the kernel, provided that its kind and the cluster allow that. */
    clients: { ...lease, nodeIds, clients: faultClientsSchema.optional(), actsIn: faultLayerSchema.optional() },
  }),
  z.object({ kind: z.literal('heal'), clusterId: clusterIdSchema, faultId: faultIdSchema }),
  z.object({ kind: z.literal('healAll'), clusterId: clusterIdSchema }),
  /** Ends the alarms that clients have activated. */
  z.object({ kind: z.literal('alarmsDisarm'), clusterId: clusterIdSchema }),
  z.object({
    kind: z.literal('clientLimit'),
    clusterId: clusterIdSchema,
    client: clientSelectorSchema,
    rate: clientLimitRateSchema,
    durationMs: z.number().int().min(MIN_CLIENT_LIMIT_TTL_MS).max(MAX_CLIENT_LIMIT_TTL_MS),
  }),
  z.object({ kind: z.literal('clientUnlimit'), clusterId: clusterIdSchema, client: clientSelectorSchema }),
  /** Gives up the change that did not finish. The next apply changes the hosts. */
  z.object({ kind: z.literal('abandon'), clusterId: clusterIdSchema }),
]);
export type Action = z.infer<typeof actionSchema>;

/** Names of a change in dialogs and lists. */
export const actionWordsSchema = z.object({
  title: z.string(),
  /** Button label: verb and object. */
  run: z.string(),
  /** Id of the node, fault or cluster that the action acts on. */
  targetId: z.string(),
  /** `fault`: injects a fault. `danger`: deletes data. */
  tone: z.enum(['plain', 'fault', 'danger']),
});

const quorumFiguresSchema = z.object({
  working: z.number().int(),
  size: z.number().int(),
  voters: z.number().int(),
  tolerates: z.number().int(),
  /** null: unknown. */
  writable: z.boolean().nullable(),
});

/** What an action would do, computed from the latest observations, and again when the action runs. */
export const actionPreviewSchema = changePreviewSchema.extend({
  words: actionWordsSchema,
  /** What the action repairs, in one sentence. */
  result: z.string().optional(),
  /** The action's goal is already reached. */
  isNoOp: z.boolean().optional(),
  /** The cluster is a standby or is frozen, so it takes no writes with a quorum either. */
  isClosed: z.boolean().optional(),
  /** What will run on which host. */
  runsOnHosts: z.array(z.object({ host: z.string(), what: z.string() })),
  before: quorumFiguresSchema,
  after: quorumFiguresSchema,
  /** Node that is expected to lead afterwards. null: none, or unknown. */
  predictedLeader: nodeIdSchema.nullable(),
  /** How long writes are expected to stop. 0: they continue. null: until the operator does something about it. */
  expectedUnavailabilityMs: z.number().nullable(),
  /**
   * How to undo it, one sentence. null: it cannot be undone, or it ends by itself (then `expectedUnavailabilityMs` is
   * set).
   */
  undo: z.string().nullable(),
  /** Links that the action cuts, for the diagram. */
  cutLinks: z.array(linkSchema),
  consent: consentSchema,
});
export type ActionConsequence = z.infer<typeof actionPreviewSchema>;
