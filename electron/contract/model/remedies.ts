/**
 * A remedy is a step that one of the engine's texts recommends, as data. The texts name no commands or buttons. The
 * command line turns each remedy into a command, and the window says where to find it.
 */
import * as z from 'zod';
import { capacitySettingsSchema } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { runbookSchema } from '../../../cluster-node/shared/contract/common/runbooks.ts';
import { reseedCommandSchema } from './reseed-command.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

/** A name is missing if the operator chooses it, or if the engine does not know it at that point. */
export const remedySchema = z.object({
  kind: z.enum([
    'showStatus',
    'showAccess',
    'showClients',
    'showChanges',
    'showLog',
    'showPlan',
    'showHost',
    'showDrillReport',
    'readRunbook',
    'planNewCluster',
    'allowStayingDown',
    'allowUnsafeDisk',
    'applyPlan',
    'upgradeCluster',
    'continueChange',
    'abandonChange',
    'raiseQuota',
    'raiseSetting',
    'revokeLeases',
    'limitClient',
    'unlimitClient',
    'recordChanges',
    'disarmAlarms',
    'destroyCluster',
    'backUpFromNode',
    'scheduleBackups',
    'giveS3Ca',
    'giveS3Login',
    'setProxy',
    'setProxyPassword',
    'addReceiver',
    'restoreBackup',
    'restoreInPlace',
    'restoreRevision',
    'undoRestore',
    'undoDeletion',
    'showSetAside',
    'recoverCluster',
    'keepCluster',
    'keepClusterOnHost',
    'createStandby',
    'promoteStandby',
    'promoteOutdatedStandby',
    'chooseCompaction',
    'keepHistory',
    'detachSource',
    'exportWrites',
    'importWrites',
    'thawCluster',
    'adoptCluster',
    'exportKeys',
    'importKeys',
    'saveKeys',
    'rotateCertificates',
    'replaceAuthority',
    'replaceLostAuthority',
    'continueAuthority',
    'finishAuthority',
    'importCa',
    'useCa',
    'useOwnCa',
    'replaceRoot',
    'addNode',
    'removeNode',
    'removeNodeWithLoss',
    'replaceNode',
    'replaceWithOtherPorts',
    'moveNode',
    'startNode',
    'restartNode',
    'restartCluster',
    'healFaults',
    'unwatchPorts',
    'testAlerts',
    'checkHosts',
    'endMaintenance',
    'removeHost',
    'forgetHost',
    'changeKeyFile',
    'changeUser',
    'useOpenSsh',
    'trustHostKey',
    'removeLab',
    'setPrometheus',
  ]),
  cluster: stringOf('name').optional(),
  node: stringOf('name').optional(),
  host: stringOf('name').optional(),
  client: stringOf('client').optional(),
  /** The cluster that a standby is to follow. Missing: its present source. */
  source: stringOf('name').optional(),
  hosts: z.array(stringOf('name')).readonly().optional(),
  /** This console does not have the cluster, so the remedy needs another one. */
  isElsewhere: z.boolean().optional(),
  /** The endpoints of an etcd whose keys are to be exported. */
  endpoints: z.array(stringOf('address')).readonly().optional(),
  /** Fingerprint of a certificate authority. */
  authority: stringOf('safe').optional(),
  /** The name of an intermediate. */
  ca: stringOf('name').optional(),
  /** The node is no longer a member, and only its files are left. */
  isRemoved: z.boolean().optional(),
  /** A node's data folder. */
  folder: stringOf('name').optional(),
  /** A generation that is set aside. */
  generation: z.number().int().optional(),
  /** A revision that can be restored or undone, or after which writes are to be copied. */
  revision: z.number().int().optional(),
  /** The deletions to undo, if they span several revisions. `client` is their author. */
  prefix: stringOf('key').optional(),
  sinceUnixMs: z.number().optional(),
  untilRevision: z.number().int().optional(),
  /** The advised limit, in requests per second. */
  rate: z.number().int().optional(),
  /** The setting to raise, and its advised value. */
  setting: capacitySettingsSchema.keyof().optional(),
  value: z.number().optional(),
  receiver: z
    .object({ name: stringOf('name'), kind: z.enum(['alertmanager', 'webhook', 'heartbeat', 'mail']) })
    .optional(),
  operationId: stringOf('safe').optional(),
  runbook: runbookSchema.optional(),
  /** The restore or recovery that is to be continued. */
  command: reseedCommandSchema.optional(),
});
export type Remedy = z.infer<typeof remedySchema>;

/** Omits the remedies that start nodes or heal faults. A status offers those separately, if writes have stopped. */
export function withoutStartOrHealRemedies(remedies: readonly Remedy[] = []): Remedy[] {
  return remedies.filter(({ kind }) => kind !== 'startNode' && kind !== 'healFaults');
}

/**
 * In the order of the texts that they accompany. Missing if there are none. A list with an unknown kind is dropped, so
 * that a stored failure or operation still parses after a downgrade.
 */
export const remediesSchema = z.array(remedySchema).readonly().optional().catch(undefined);
