/**
 * Every change to a cluster or a host, and the two calls that preview and run it. `engine/change-kinds.ts` implements
 * each kind.
 */
import * as z from 'zod';
import { type FaultKindName, faultKinds } from '../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { type Action, type actionPreviewSchema, actionSchema, actionWordsSchema } from './changes/actions.ts';
import { alertChangeSchema } from './changes/alerts.ts';
import { type RestoredCluster, restoreRequestSchema } from './changes/backup.ts';
import { trustChangeRequestSchema } from './changes/cas.ts';
import { applyClusterFileRequestSchema, type clusterFilePlanSchema } from './changes/cluster-files.ts';
import { applyRequestSchema, type clusterPlanSchema, newClusterRequestSchema } from './changes/clusters.ts';
import { type hostChangePreviewSchema, type hostChangeResultSchema, hostChangeSchema } from './changes/host-change.ts';
import { enterMaintenanceSchema, exitMaintenanceSchema, rebootRequestSchema } from './changes/maintenance.ts';
import { membershipChangeSchema, type membershipPreviewSchema } from './changes/members.ts';
import { hostFixRequestSchema } from './changes/preflight.ts';
import { type ChangePreview, changePreviewSchema } from './changes/preview.ts';
import { type recoveryPreviewSchema, recoveryRequestSchema } from './changes/recovery.ts';
import { deleteSetAsideSchema, restoreInPlaceSchema, type restorePreviewSchema } from './changes/restore.ts';
import { acceptedSchema, roleForRisks } from './changes/risks.ts';
import { standbyRequestSchema } from './changes/standby.ts';
import { accessChangeRequestSchema, type accessPreviewSchema } from './keys/users.ts';
import { call, type CallRules, optionalWhySchema, rulesFor } from './model/call.ts';
import { certificateRotationRequestSchema } from './model/certificates.ts';
import { clusterIdSchema, hostIdSchema } from './model/model.ts';
import { backupSettingsChangeSchema } from './model/scheduled-backups.ts';
import type { operationStartedSchema } from './state/operations.ts';

const ofCluster = z.object({ clusterId: clusterIdSchema });
const request = <Kind extends string, Shape extends z.ZodRawShape>(kind: Kind, fields: z.ZodObject<Shape>) =>
  z.object({ ...fields.shape, kind: z.literal(kind) });

/** Repeating the request of an interrupted change resumes it. */
export const changeRequestSchema = z.discriminatedUnion('kind', [
  ...actionSchema.options,
  request('clusterCreate', newClusterRequestSchema),
  request('clusterApply', applyRequestSchema),
  request('clusterFileApply', applyClusterFileRequestSchema),
  request('clusterRestart', ofCluster),
  request('clusterDestroy', ofCluster),
  request('membersChange', z.object({ change: membershipChangeSchema })),
  request('clusterRestore', restoreInPlaceSchema),
  request('clusterRestoreAsNew', restoreRequestSchema),
  request('clusterRecover', recoveryRequestSchema),
  request('clusterKeep', ofCluster.extend({ hostId: hostIdSchema.optional() })),
  request('standbyCreate', standbyRequestSchema),
  request('standbyPromote', ofCluster),
  request('standbyDetach', ofCluster),
  request('setAsideDelete', deleteSetAsideSchema),
  request('certificatesRotate', certificateRotationRequestSchema.extend(ofCluster.shape)),
  request('trustChange', trustChangeRequestSchema),
  request('usersChange', accessChangeRequestSchema),
  request('backupSettings', backupSettingsChangeSchema.extend(ofCluster.shape)),
  request('alertSettings', ofCluster.extend({ changes: z.array(alertChangeSchema).min(1).max(64) })),
  request('hostChange', hostChangeSchema),
  request('hostFix', hostFixRequestSchema),
  request('hostReboot', rebootRequestSchema),
  request('maintenanceEnter', enterMaintenanceSchema),
  request('maintenanceExit', exitMaintenanceSchema),
]);
export type ChangeRequest = z.input<typeof changeRequestSchema>;
export type ParsedChangeRequest = z.output<typeof changeRequestSchema>;
export type ChangeKind = ChangeRequest['kind'];
export type ChangeRequestOf<Kind extends ChangeKind> = Extract<ChangeRequest, { kind: Kind }>;

type ChangeRules<Kind extends ChangeKind> = Omit<CallRules, 'forInput'> & {
  readonly forInput?: (request: ChangeRequestOf<Kind>) => Pick<CallRules, 'role'>;
};

/** The runner itself refuses a change while the console is behind. */
const byOperator = { role: 'operator', whenBehind: 'answered', beforeUpgrade: 'refused' } as const;
const byAdmin = { ...byOperator, role: 'admin' } as const;
const adminIf = (isDangerous: boolean) => ({ role: isDangerous ? 'admin' : 'operator' }) as const;

/** What the gate requires of each kind, for its preview and its run alike. */
export const changeRules: { readonly [Kind in ChangeKind]: ChangeRules<Kind> } = {
  ...(Object.fromEntries(faultKinds.map((kind) => [kind, byOperator])) as Record<FaultKindName, typeof byOperator>),
  heal: byOperator,
  healAll: byOperator,
  failover: byOperator,
  nodeStart: byOperator,
  nodesStart: byOperator,
  nodeRestart: byOperator,
  clusterRestart: byOperator,
  clientLimit: byOperator,
  clientUnlimit: byOperator,
  alertSettings: { ...byOperator, forInput: ({ changes }) => adminIf(changes.some(({ kind }) => kind !== 'silence')) },
  hostReboot: {
    ...byOperator,
    beforeUpgrade: 'refusedOnItsHosts',
    forInput: ({ command = null, allowsDegraded = false }) => adminIf(command !== null || allowsDegraded),
  },
  maintenanceEnter: { ...byOperator, beforeUpgrade: 'refusedOnItsHosts' },
  maintenanceExit: { ...byOperator, beforeUpgrade: 'allowed', forInput: ({ isForced = false }) => adminIf(isForced) },
  // Unlike a fault, a stop does not end by itself.
  nodeStop: byAdmin,
  nodeKill: byAdmin,
  alarmsDisarm: byAdmin,
  abandon: byAdmin,
  clusterCreate: byAdmin,
  // An apply upgrades the cluster. Its preview examines the hosts, which must be compared with the current record.
  clusterApply: { ...byAdmin, beforeUpgrade: 'allowed', rereads: 'allHosts' },
  clusterFileApply: byAdmin,
  clusterDestroy: { ...byAdmin, beforeUpgrade: 'allowed' },
  membersChange: byAdmin,
  clusterRestore: byAdmin,
  clusterRestoreAsNew: byAdmin,
  clusterRecover: byAdmin,
  clusterKeep: byAdmin,
  standbyCreate: byAdmin,
  standbyPromote: byAdmin,
  standbyDetach: byAdmin,
  setAsideDelete: byAdmin,
  certificatesRotate: byAdmin,
  trustChange: byAdmin,
  usersChange: { ...byAdmin, whenBehind: 'independent' },
  backupSettings: byAdmin,
  hostChange: { ...byAdmin, beforeUpgrade: 'allowed', rereads: 'allHosts' },
  hostFix: { ...byAdmin, whenBehind: 'independent', beforeUpgrade: 'allowed' },
};

/** Throws for an unknown kind. */
export function rulesOfChange(asked: ChangeRequest): CallRules {
  if (!Object.hasOwn(changeRules, asked.kind)) throw new TypeError('unknown kind of change');
  return rulesFor(changeRules[asked.kind], asked);
}

function rulesOfRun({ request: asked, accepted }: ChangeRun): CallRules {
  const rules = rulesOfChange(asked);
  return roleForRisks(accepted?.risks) === 'admin' ? { ...rules, role: 'admin' } : rules;
}

/** The previews that have facts of their own. */
interface Previews extends Record<Action['kind'], z.infer<typeof actionPreviewSchema>> {
  clusterCreate: z.infer<typeof clusterPlanSchema>;
  clusterApply: z.infer<typeof clusterPlanSchema>;
  clusterRestoreAsNew: z.infer<typeof clusterPlanSchema>;
  clusterFileApply: z.infer<typeof clusterFilePlanSchema>;
  membersChange: z.infer<typeof membershipPreviewSchema>;
  clusterRestore: z.infer<typeof restorePreviewSchema>;
  clusterRecover: z.infer<typeof recoveryPreviewSchema>;
  usersChange: z.infer<typeof accessPreviewSchema>;
  hostChange: z.infer<typeof hostChangePreviewSchema>;
}
export type PreviewOf<Kind extends ChangeKind> = Kind extends keyof Previews ? Previews[Kind] : ChangePreview;

type Started = z.infer<typeof operationStartedSchema>;

/** The results that are more, or less, than a started operation. */
interface Results {
  clusterCreate: Started & { clusterId: string };
  clusterApply: Started & { clusterId: string };
  clusterRestoreAsNew: Started & RestoredCluster & { clusterId: string };
  usersChange: { outcome: string };
  hostChange: z.infer<typeof hostChangeResultSchema>;
}
export type ResultOf<Kind extends ChangeKind> = Kind extends keyof Results ? Results[Kind] : Started;

/** A change that makes sense in a cluster's present state. `alias`: synonyms, for the search in the command palette. */
const changeOfferSchema = actionWordsSchema.extend({ request: changeRequestSchema, alias: z.string() });
export type ChangeOffer = z.infer<typeof changeOfferSchema>;

const runSchema = z.object({
  request: changeRequestSchema,
  accepted: acceptedSchema.prefault({}),
  why: optionalWhySchema,
});
export type ChangeRun = z.input<typeof runSchema>;

export const changeCalls = {
  /** For menus and the command palette. */
  offers: call({ role: 'viewer', whenBehind: 'answered', beforeUpgrade: 'allowed', rereads: 'hostsWithNews' })
    .input(ofCluster)
    .output(z.array(changeOfferSchema)),
  /** The steps, refusals and risks of a request. Changes nothing. */
  preview: call({
    role: 'operator',
    whenBehind: 'answered',
    beforeUpgrade: 'refused',
    rereads: 'hostsWithNews',
    isPreview: true,
    forInput: rulesOfChange,
  })
    .input(changeRequestSchema)
    .output(changePreviewSchema.loose()),
  /** Plans the change again, and begins it unless it is refused or has a risk that was not accepted. */
  run: call({
    role: 'operator',
    whenBehind: 'answered',
    beforeUpgrade: 'refused',
    rereads: 'allHosts',
    forInput: rulesOfRun,
  })
    .input(runSchema)
    .output(z.looseObject({})),
};

interface ChangeClient {
  readonly changes: {
    preview(request: ChangeRequest, options?: { signal?: AbortSignal }): Promise<ChangePreview>;
    run(run: ChangeRun): Promise<object>;
  };
}

/** `changes.preview`, with the type of the request's own preview. */
export function previewChange<Request extends ChangeRequest>(
  { changes }: { readonly changes: Pick<ChangeClient['changes'], 'preview'> },
  asked: Request,
  options?: { signal?: AbortSignal },
) {
  return changes.preview(asked, options) as Promise<PreviewOf<Request['kind']>>;
}

/** `changes.run`, with the type of the request's own result. */
export function runChange<Request extends ChangeRequest>(
  { changes }: ChangeClient,
  asked: Request,
  given: Omit<ChangeRun, 'request'> = {},
) {
  return changes.run({ ...given, request: asked }) as Promise<ResultOf<Request['kind']>>;
}
