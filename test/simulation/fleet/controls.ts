/**
 * The guards that keep commands from losing writes or stopping a cluster, each switched off. The simulator must find the
 * harm of each by itself. Where several guards cover one another, a control switches all of them off.
 *
 * A negative control replaces a safeguard's function while a seed runs, so shipped code needs no switch to disable
 * safeguards. A control counts as detected if a seed fails a check only when the safeguard is disabled. A crash does
 * not count. `known-seeds.ts` lists such a seed for each control, and a test runs these seeds. If a code change
 * invalidates a seed, find a replacement with `--controls --control NAME`.
 */

import { isMajority } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import { quorumOf } from '../../../cluster-node/shared/judgement/quorum.ts';
import { ClientPort } from '../../../cluster-node/server/clients/client-port.ts';
import { FormerQuorum } from '../../../cluster-node/server/members/former-quorum.ts';
import { checkSupersededMarker } from '../../../cluster-node/storage/superseded.ts';
import { syncClusterRecord } from '../../../electron/engine/changes/adoption/follow-record.ts';
import { fenceData } from '../../../electron/engine/changes/generations/fence.ts';
import { settingRefusals } from '../../../electron/engine/changes/install/cluster/new-settings.ts';
import { destroyClusterChange } from '../../../electron/engine/changes/install/cluster/removal.ts';
import type { ProvisioningParts } from '../../../electron/engine/changes/install/cluster/rollout.ts';
import { wipedMembers } from '../../../electron/engine/changes/install/plan/wiped-hosts.ts';
import { dataLossReportOf } from '../../../electron/engine/changes/recover/account.ts';
import { findNodeDisks } from '../../../electron/engine/changes/recover/find-disks.ts';
import { refuseIfMajorityReturned } from '../../../electron/engine/changes/recover/majority-lost.ts';
import { findSurvivingData } from '../../../electron/engine/changes/recover/remains.ts';
import { unfinishedOrderRefusals } from '../../../electron/engine/changes/recover/unfinished.ts';
import { judgeRestoreCommand, pendingUndoGeneration } from '../../../electron/engine/changes/restore/consent.ts';
import { isConflict } from '../../../electron/engine/changes/runner/conflicts.ts';
import { refuseOutdatedConsent } from '../../../electron/engine/changes/runner/consent.ts';
import { beginChange } from '../../../electron/engine/changes/runner/runner.ts';
import { obstacleToStop } from '../../../electron/engine/changes/runner/stop-obstacles.ts';
import { checkStop, type StopRequest, stopVoter } from '../../../electron/engine/changes/runner/stop-voter.ts';
import { ProgressMonitor } from '../../../electron/engine/changes/runner/progress-monitor.ts';
import { newestServedGeneration } from '../../../electron/engine/monitoring/status/generations.ts';
import { blockingOrderAdvice } from '../../../electron/engine/monitoring/status/unfinished.ts';
import { unfinishedReseed } from '../../../electron/engine/monitoring/status/unfinished-order.ts';
import { exclusive } from './host/script-run.ts';
import { simulatedScripts } from './host/scripts.ts';
import { swap, swapProperty } from './virtual/swap.ts';

type Port = Parameters<typeof stopVoter>[0];

const stopAtOnce = <T>(_port: Port, _stop: StopRequest, work: () => Promise<T>) => work();
const stopWithoutTurn = <T>(port: Port, stop: StopRequest, work: () => Promise<T>) => checkStop(port, stop).then(work);
const onlyStop = exclusive(fenceData, ({ stopNode }, { node }) => stopNode(node.member.nodeId).then(() => true));

/** Each returns the functions that switch the guards on again. */
export const FLEET_CONTROLS: Readonly<Record<string, () => (() => void)[]>> = {
  consentUnchecked: () => [
    swap(refuseOutdatedConsent, () => () => undefined),
    swap(obstacleToStop, () => () => null),
    swap<typeof stopVoter>(stopVoter, () => stopAtOnce),
  ],
  stopsWithoutTurn: () => [swap<typeof stopVoter>(stopVoter, () => stopWithoutTurn)],
  outageCalledUnknown: () => [
    swap(quorumOf, (real) => (known) => {
      const found = real(known);
      return { ...found, hasQuorum: found.hasQuorum || null };
    }),
  ],
  conflictsIgnored: () => [swap(isConflict, () => () => false)],
  returnedMajorityIgnored: () => [
    swap(refuseIfMajorityReturned, () => async () => undefined),
    swap(unfinishedOrderRefusals, () => () => []),
    swapProperty(FormerQuorum.prototype, 'isBack', () => false),
  ],
  supersededDataStarts: () => [
    swap(checkSupersededMarker, () => () => undefined),
    swapProperty(simulatedScripts, 'fenceData', onlyStop),
  ],
  unservedSupersedes: () => [
    swap(newestServedGeneration, () => (cluster) => cluster.beginnings?.at(-1)?.generation ?? 1),
  ],
  servedRestoreBeginsAnew: () => [
    swap(judgeRestoreCommand, (real) => (cluster, command) => {
      const judged = real(cluster, command);
      return { ...judged, continues: judged.continues && unfinishedReseed(cluster)?.stage !== 'served' };
    }),
  ],
  emptiedHostsSeededAgain: () => [swap<typeof wipedMembers>(wipedMembers, () => () => [])],
  undoChoosesAnew: () => [swap(pendingUndoGeneration, () => () => null)],
  authorityWithoutMajority: () => [swap(isMajority, () => (some) => some > 0)],
  applyFinishesDestruction: () => [
    swap<typeof beginChange>(beginChange, (real) => (parts, change, request) => {
      const half = parts.store.listClusters().find(({ lifecycle }) => lifecycle === 'destroying');
      if (change.name !== 'apply' || half === undefined) return real(parts, change, request);
      return real(parts as unknown as ProvisioningParts, destroyClusterChange, { order: half, confirmName: half.name });
    }),
    swap(blockingOrderAdvice, () => () => null),
  ],
  lossDatedTooLate: () => [
    swap(dataLossReportOf, (real) => (facts) => ({ ...real(facts), knownUntilUnixMs: facts.status.nowUnixMs })),
  ],
  disksOverlooked: () => [
    swap(findNodeDisks, (real) => async (parts, member, search) => ({
      ...(await real(parts, member, search)),
      disks: [],
    })),
    swap(findSurvivingData, (real) => (parts, cluster, look) => real(parts, cluster, { ...look, isStopped: true })),
  ],
  recordsNotFollowed: () => [swap(syncClusterRecord, () => async () => undefined)],
  settingsUnchecked: () => [swap(settingRefusals, () => () => [])],
  progressIgnored: () => [swapProperty(ProgressMonitor.prototype, 'hasProgressed', () => false)],
  leasesOutliveRestore: () => [swapProperty(ClientPort.prototype, 'takenBackTo', 0)],
};
