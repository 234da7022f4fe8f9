/**
 * The guards that keep commands from losing writes or stopping a cluster, each switched off. The simulator must find the
 * harm of each by itself. Where several guards cover one another, a control switches all of them off.
 *
 * A negative control replaces a safeguard's function while a seed runs, so shipped code needs no switch to disable
 * safeguards. A control counts as detected if a seed fails a check only when the safeguard is disabled. A crash does
 * not count. `known-seeds.ts` lists such a seed for each control, and a test runs these seeds. If a code change
 * invalidates a seed, find a replacement with `--controls --control NAME`.
 */

import { NodeClientApiBackend } from '../../../cluster-node/server/clients/client-port.ts';
import { FormerQuorumDetector } from '../../../cluster-node/server/members/former-quorum.ts';
import { SourceGuard } from '../../../cluster-node/services/standby/source-guard.ts';
import { isMajority } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import { quorumStatusOf } from '../../../cluster-node/shared/judgement/quorum.ts';
import { checkSupersededMarker } from '../../../cluster-node/storage/superseded.ts';
import type { SurveyedDisk } from '../../../electron/engine/changes/generations/data-folders/salvage.ts';
import { stageInputs } from '../../../electron/engine/changes/generations/data-folders/staged-inputs.ts';
import { dataLossReportOf } from '../../../electron/engine/changes/generations/recover/account.ts';
import { findNodeDisks } from '../../../electron/engine/changes/generations/data-folders/find-disks.ts';
import { refuseIfMajorityReturned } from '../../../electron/engine/changes/generations/recover/majority-lost.ts';
import { decideRecovery } from '../../../electron/engine/changes/generations/recover/pure/decision.ts';
import { findSurvivingData } from '../../../electron/engine/changes/generations/recover/remains.ts';
import { unfinishedReseedRefusals } from '../../../electron/engine/changes/generations/recover/unfinished.ts';
import { pendingUndoGeneration } from '../../../electron/engine/changes/generations/restore/facts.ts';
import { saveSalvagedBackup } from '../../../electron/engine/changes/generations/restore/save-set-aside.ts';
import { judgeRerun } from '../../../electron/engine/changes/generations/steps/attempt.ts';
import { fenceNodeData } from '../../../electron/engine/changes/generations/steps/fence.ts';
import { settingRefusals } from '../../../electron/engine/changes/install/cluster/new-settings.ts';
import { destroyClusterChange } from '../../../electron/engine/changes/install/cluster/removal.ts';
import type { ProvisioningDeps } from '../../../electron/engine/changes/install/cluster/rollout.ts';
import { findSettingLockouts } from '../../../electron/engine/changes/install/cluster/setting-lockouts.ts';
import { wipedMembers } from '../../../electron/engine/changes/install/plan/wiped-hosts.ts';
import { pairObjections } from '../../../electron/engine/changes/pairs/situation.ts';
import { conflictsWithOperation } from '../../../electron/engine/changes/runner/conflicts.ts';
import { refuseOutdatedConsent } from '../../../electron/engine/changes/runner/consent.ts';
import { NodeProgressMonitor } from '../../../electron/engine/changes/runner/progress-monitor.ts';
import { beginChange } from '../../../electron/engine/changes/runner/runner.ts';
import { obstacleToStop } from '../../../electron/engine/changes/runner/stop-obstacles.ts';
import {
  checkNodeCanStop,
  type NodeStopRequest,
  stopVoter,
} from '../../../electron/engine/changes/runner/stop-voter.ts';
import { syncClusterRecord } from '../../../electron/engine/changes/sharing/adoption/follow-record.ts';
import { monitorFormerSources } from '../../../electron/engine/changes/standby/former-source-monitor.ts';
import { lackedWritesWarnings } from '../../../electron/engine/changes/standby/lacked-writes.ts';
import { findServiceGap } from '../../../electron/engine/changes/standby/service-gap.ts';
import { committedGenerationOf } from '../../../electron/engine/state/store/pure/generation-order.ts';
import { blockingChangeAdvice } from '../../../electron/engine/monitoring/status/unfinished.ts';
import { seedRoleOf } from '../../../electron/engine/state/store/pure/pairs.ts';
import { unfinishedAttempt } from '../../../electron/engine/state/store/pure/reseed-states.ts';
import { yes } from './accepting.ts';
import { exclusive } from './host/script-run.ts';
import { simulatedScripts } from './host/scripts.ts';
import { swap, swapProperty } from './virtual/swap.ts';

type Port = Parameters<typeof stopVoter>[0];

const stopAtOnce = <T>(_port: Port, _stop: NodeStopRequest, work: () => Promise<T>) => work();
const stopWithoutTurn = <T>(port: Port, stop: NodeStopRequest, work: () => Promise<T>) =>
  checkNodeCanStop(port, stop).then(work);
const onlyStop = exclusive(fenceNodeData, ({ stopNode }, { node }) => stopNode(node.member.nodeId).then(() => true));
const decideWith = (replace: (real: typeof decideRecovery) => typeof decideRecovery) => swap(decideRecovery, replace);
const isOnHost = (disk: object) => 'on' in (disk as SurveyedDisk).source;

/** Each returns the functions that switch the guards on again. */
export const FLEET_CONTROLS: Readonly<Record<string, () => (() => void)[]>> = {
  consentUnchecked: () => [
    swap(refuseOutdatedConsent, () => () => undefined),
    swap(obstacleToStop, () => () => null),
    swap<typeof stopVoter>(stopVoter, () => stopAtOnce),
  ],
  stopsWithoutTurn: () => [swap<typeof stopVoter>(stopVoter, () => stopWithoutTurn)],
  outageCalledUnknown: () => [
    swap(quorumStatusOf, (real) => (known) => {
      const found = real(known);
      return { ...found, hasQuorum: found.hasQuorum || null };
    }),
  ],
  conflictsIgnored: () => [swap(conflictsWithOperation, () => () => false)],
  returnedMajorityIgnored: () => [
    swap(refuseIfMajorityReturned, () => async () => undefined),
    swap(unfinishedReseedRefusals, () => () => []),
    swapProperty(FormerQuorumDetector.prototype, 'hear', () => undefined),
  ],
  supersededDataStarts: () => [
    swap(checkSupersededMarker, () => () => undefined),
    swapProperty(simulatedScripts, 'fenceData', onlyStop),
  ],
  unservedSupersedes: () => [
    swap(committedGenerationOf, () => (cluster) => cluster.beginnings?.at(-1)?.generation ?? 1),
  ],
  servedRestoreBeginsAnew: () => [
    swap(judgeRerun, (real) => (cluster, request, evidence) => {
      const isRestore = request !== 'abandon' && request.kind !== 'recover';
      return isRestore && unfinishedAttempt(cluster)?.state === 'committed'
        ? 'begins'
        : real(cluster, request, evidence);
    }),
  ],
  emptiedHostsSeededAgain: () => [swap<typeof wipedMembers>(wipedMembers, () => () => [])],
  undoChoosesAnew: () => [swap(pendingUndoGeneration, () => () => null)],
  authorityWithoutMajority: () => [swap(isMajority, () => (some) => some > 0)],
  applyFinishesDestruction: () => [
    swap<typeof beginChange>(beginChange, (real) => (deps, change, request) => {
      const half = deps.store.listClusters().find(({ lifecycle }) => lifecycle === 'destroying');
      if (change.name !== 'apply' || half === undefined) return real(deps, change, request);
      return real(deps as unknown as ProvisioningDeps, destroyClusterChange, { order: half, risks: yes(half.name) });
    }),
    swap(blockingChangeAdvice, () => () => null),
  ],
  lossDatedTooLate: () => [
    swap(dataLossReportOf, (real) => (facts) => ({ ...real(facts), knownUntilUnixMs: facts.status.nowUnixMs })),
  ],
  disksOverlooked: () => [
    swap(findNodeDisks, (real) => async (deps, member, search) => ({
      ...(await real(deps, member, search)),
      disks: [],
    })),
    swap(findSurvivingData, (real) => (deps, cluster, look) => real(deps, cluster, { ...look, isStopped: true })),
  ],
  droppedWritesIgnored: () => [decideWith((real) => (question) => ({ ...real(question), dropped: [] }))],
  interruptedRecoveryForgotten: () => [
    decideWith((real) => (question) => real({ ...question, copied: [], sources: question.sources.filter(isOnHost) })),
  ],
  inputsNotStaged: () => [swap(stageInputs, () => async () => undefined)],
  everyRecoveryLoses: () => [decideWith((real) => (question) => ({ ...real(question), losesAll: true }))],
  givenUpWritesUnsaved: () => [
    swap(saveSalvagedBackup, (real) => (deps, file, at) => real(deps, { ...file, path: `${file.path}.lost` }, at)),
  ],
  recordsNotFollowed: () => [swap(syncClusterRecord, () => async () => undefined)],
  settingsUnchecked: () => [swap(settingRefusals, () => () => []), swap(findSettingLockouts, () => async () => [])],
  progressIgnored: () => [swapProperty(NodeProgressMonitor.prototype, 'hasProgressed', () => false)],
  leasesOutliveRestore: () => [swapProperty(NodeClientApiBackend.prototype, 'takenBackTo', 0)],
  serviceCopiedOnce: () => [swap<typeof findServiceGap>(findServiceGap, () => async () => null)],
  pairForgotten: () => [
    swap(pairObjections, () => () => ({ refusal: undefined, warnings: [] })),
    swap(seedRoleOf, () => () => ({})),
  ],
  formerSourceUnguarded: () => [
    swapProperty(SourceGuard.prototype, 'keepFrozen', async () => undefined),
    swap(monitorFormerSources, () => () => undefined),
  ],
  wayBackIgnoresWrites: () => [swap(lackedWritesWarnings, () => () => [])],
};
