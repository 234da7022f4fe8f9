/**
 * What each change and each other write does in a cluster that is one side of a pair. A kind or a call without a row
 * does not compile. `pair-gate.ts` applies the table, and `rules.ts` has the cells that are more than a sentence.
 */

import { isDeepStrictEqual } from 'node:util';
import { type FaultKindName, faultKinds } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { settingOwners } from '../../../../cluster-node/shared/contract/services/service.ts';
import type { ChangeKind, ParsedChangeRequest } from '../../../contract/change-kinds.ts';
import type { WantedSettings } from '../../../contract/changes/clusters.ts';
import type { Contract } from '../../../contract/contract.ts';
import { applySettingsChange } from '../../../contract/model/settings.ts';
import type { DesiredCluster } from '../../monitoring/status/observed-cluster.ts';
import { endsWatchOfSource } from './former-source.ts';
import { onRecovery, onRestore } from './replaced-data.ts';
import * as rules from './rules.ts';
import { type Cell, type Row, unaffected } from './situation.ts';

/** It concerns only the cluster's own hosts, nodes or files. */
const placement: Row = { source: unaffected, standby: unaffected, successor: unaffected, frozen: unaffected };
const reads = placement;

/** Keys, leases and users. The nodes carry them to a standby, or catch up once it is back. */
const data: Row = { source: unaffected, standby: rules.refuseData, successor: unaffected, frozen: rules.refuseData };

/** What clients and operators rely on, whichever side serves. */
export const service: Row = {
  source: rules.standbysFollow,
  standby: rules.refuseService,
  successor: unaffected,
  frozen: rules.refuseService,
};

/** A frozen cluster still takes backups and sends alerts, which an operator may want to end. */
const duties: Row = { ...service, frozen: rules.successorDoesNotFollow };

const startsNodes: Row = { ...placement, frozen: rules.startsFrozen };
const startsInstalledNodes: Row = { ...placement, frozen: rules.startsFrozenOrNotAtAll };

const restores = (backupRevision: number | undefined): Row => ({
  source: onRestore(backupRevision),
  standby: rules.refuseRestore,
  successor: rules.staysSuccessor,
  frozen: rules.refuseRestore,
});

const promotesStandby: Cell = (situation) => {
  const { refusal, warnings = [] } = rules.refuseSecondSuccessor(situation);
  return { refusal, warnings: [...warnings, ...(endsWatchOfSource(situation).warnings ?? [])] };
};

const settingsRow = ({ settings }: DesiredCluster, wanted: WantedSettings | undefined): Row | undefined =>
  changesServiceSettings(settings, applySettingsChange(settings, wanted?.settings)) ? service : undefined;

export function changesServiceSettings(before: DesiredCluster['settings'], after: DesiredCluster['settings']): boolean {
  return (Object.keys(settingOwners) as (keyof typeof settingOwners)[]).some(
    (name) => settingOwners[name] === 'service' && !isDeepStrictEqual(before?.[name], after?.[name]),
  );
}

/** The facts of a preview that the warnings use. */
export interface PreviewFacts {
  readonly backup?: { readonly revision: number } | null | undefined;
  readonly account?: Parameters<typeof onRecovery>[0];
}

/** Without their preview's facts, the rows of these kinds name a risk that may not exist. */
export const kindsJudgedByPreview: ReadonlySet<string> = new Set<ChangeKind>(['clusterRecover']);

type RowOf<Request> = Row | ((request: Request, cluster: DesiredCluster, preview: PreviewFacts) => Row);

const faultRows = Object.fromEntries(faultKinds.map((kind) => [kind, placement])) as Record<FaultKindName, Row>;

export const changeRows: { readonly [Kind in ChangeKind]: RowOf<Extract<ParsedChangeRequest, { kind: Kind }>> } = {
  ...faultRows,
  heal: placement,
  healAll: placement,
  failover: placement,
  nodeStop: placement,
  nodeKill: placement,
  nodeStart: startsInstalledNodes,
  nodesStart: startsInstalledNodes,
  nodeRestart: startsInstalledNodes,
  clusterRestart: startsInstalledNodes,
  abandon: startsNodes,
  maintenanceExit: startsInstalledNodes,
  maintenanceEnter: placement,
  hostReboot: placement,
  hostFix: placement,
  hostChange: placement,
  setAsideDelete: placement,
  clusterKeep: placement,
  // It refuses a name that is taken.
  clusterCreate: placement,
  // Its plan applies `service` to the steps that change the service.
  clusterFileApply: startsNodes,
  // The action itself needs a loss to be accepted before it ends a freeze.
  alarmsDisarm: placement,
  membersChange: { ...startsNodes, source: rules.standbysGetEndpoints },
  clusterApply: ({ configure }, cluster) =>
    settingsRow(cluster, configure) ?? { ...startsNodes, ...(cluster.lastApplied && { source: service.source }) },
  certificatesRotate: ({ authority, finish, ca }) => (authority || finish || ca !== undefined ? service : startsNodes),
  trustChange: service,
  clientLimit: service,
  clientUnlimit: duties,
  backupSettings: duties,
  alertSettings: ({ changes }) =>
    changes.every(({ kind }) => kind === 'silence' || kind === 'proxy') ? placement : duties,
  usersChange: data,
  clusterRestore: (_, __, { backup }) => restores(backup?.revision),
  clusterRestoreAsNew: restores(undefined),
  clusterRecover: (_, __, { account }) => ({
    source: onRecovery(account),
    standby: rules.stopsFollowing,
    successor: rules.staysSuccessor,
    frozen: rules.mayServeAfterRecovery,
  }),
  clusterDestroy: {
    source: rules.destroysServingSide,
    standby: rules.leavesSource,
    successor: rules.destroysServingSide,
    frozen: rules.leavesSuccessor,
  },
  standbyCreate: ({ name }, cluster) =>
    name === cluster.name
      ? { ...placement, source: rules.strandsStandbys, successor: rules.endsGuard }
      : { ...placement, standby: rules.refuseAsSource, frozen: rules.refuseAsSource },
  // Its plan refuses a cluster that has no former source.
  standbyDetach: placement,
  standbyPromote: { ...placement, standby: promotesStandby, frozen: rules.refusePromotion },
};

type CallOf<Group extends keyof Contract> = `${Group}.${keyof Contract[Group] & string}`;
type OtherCall = CallOf<'keys'> | CallOf<'leases'> | CallOf<'drills'> | CallOf<'clusters'>;

/** A drill measures what clients see, and writes keys to do so. */
const drill: Row = { ...placement, standby: rules.refuseDrill, frozen: rules.refuseDrill };

/** The groups of calls that can write without a change. */
export const callRows: Readonly<Record<OtherCall, RowOf<WantedSettings>>> = {
  'keys.put': data,
  'keys.delete': data,
  'keys.restore': data,
  'keys.previewImport': data,
  'keys.import': data,
  'keys.previewUndo': data,
  'keys.undo': data,
  'leases.revoke': data,
  'leases.previewRevokeBy': data,
  'leases.revokeBy': data,
  'drills.check': drill,
  'drills.run': drill,
  'clusters.configure': (wanted, cluster) => settingsRow(cluster, wanted) ?? placement,
  'keys.list': reads,
  'keys.get': reads,
  'keys.versions': reads,
  'keys.diff': reads,
  'keys.find': reads,
  'keys.sizes': reads,
  'keys.export': reads,
  'keys.changes': reads,
  'keys.activity': reads,
  'keys.revisionAt': reads,
  'keys.archiveProgress': reads,
  'leases.list': reads,
  'leases.get': reads,
  'leases.locks': reads,
  'drills.list': reads,
  'drills.grammar': reads,
  'drills.findCommands': reads,
  'drills.simulate': reads,
  'drills.live': reads,
  'drills.reports': reads,
  'drills.report': reads,
  'drills.page': reads,
  'drills.imitate': reads,
  'drills.whatIf': reads,
  'clusters.shared': reads,
  'clusters.previewAdoption': reads,
  'drills.save': placement,
  'drills.delete': placement,
  'clusters.access': placement,
  'clusters.adopt': placement,
  'clusters.exportKeys': placement,
  'clusters.noteKeysSaved': placement,
  'clusters.importKeys': placement,
};

export const isUnaffected = (row: RowOf<never>) => row === placement;
