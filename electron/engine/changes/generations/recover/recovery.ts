/** Recovers a cluster from a lost majority, with the nodes and disks that are left. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { RecoveryRequest, RecoveryPreview } from '../../../../contract/changes/recovery.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import { installRuntime } from '../data-folders/install-runtime.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { listDataFolders } from '../data-folders/salvage-scripts.ts';
import { reseedPlanDefaults } from '../steps/stored-order.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { startNodes } from '../../install/cluster/phases.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from '../../install/cluster/rollout.ts';
import { staleClusterRecordAdvice } from '../../sharing/record/shared-record.ts';
import { planChange, previewOfPlan, refusalError } from '../../runner/admission.ts';
import type { Change } from '../../runner/change.ts';
import { dataLossReportOf } from './account.ts';
import { recoveryConsentOf } from './consent.ts';
import { describeDropped } from './dropped.ts';
import { findRecoveryFacts, type RecoveryFacts, refuseWithoutCaKey } from './facts.ts';
import { refuseIfMajorityReturned } from './majority-lost.ts';
import { memoryLossRisk, recoverySteps } from './recovery-steps.ts';
import { recoveryCandidatesOf } from './remains.ts';
import { unseenCommitRisks } from './unfinished.ts';
import { type RecoveryVerdict, recoveryVerdictOf } from './verdict.ts';
import type { ChangeCalls } from '../../runner/change-calls.ts';
import { refuseIfConflicting } from '../../runner/conflicts.ts';
import type { PlannedRisk } from '../../runner/risks.ts';
import { beginChange } from '../../runner/runner.ts';

/** Only a preview omits `survivors`. */
interface Order extends RecoveryRequest {
  /** Ends the reading for a preview. */
  readonly signal?: AbortSignal | undefined;
}

export const recoveryChange: Change<Order, RecoveryFacts, ProvisioningDeps> = {
  name: 'recover',
  planLater: {
    outline: ({ store }, { clusterId, survivors = [] }) => ({
      ...headOf(store.cluster(clusterId), survivors),
      // These steps precede the reading of the disks, which is slow.
      steps: [
        { id: 'checkCaKey', title: 'Check that this console has the CA key', effect: 'none', run: refuseWithoutCaKey },
        installMissingRuntimes(survivors),
      ],
    }),
    row: {
      step: 'Read the disks',
      detail({ nodes }) {
        const read = nodes.filter(({ disks }) => disks.length > 0).map(({ member }) => member.name);
        return read.length === 0 ? 'no disk has data' : `read from ${formatList(read)}`;
      },
    },
  },
  async observe(deps, { clusterId, without, survivors, signal = new AbortController().signal }, work) {
    // The preview already waited for the other hosts. Any host that has returned since is connected by now.
    const asks = ({ nodeId, hostId }: StoredMember) =>
      survivors === undefined || survivors.includes(nodeId) || deps.hosts.isReachable(hostId);
    const scan = { signal: work?.run.signal ?? signal, log: work?.log, asks, without };
    const facts = await findRecoveryFacts(deps, deps.store.cluster(clusterId), scan);
    if (survivors !== undefined) return facts;
    // Check for a newer record. If another console has moved or replaced the data, the disks would seem to have lost it.
    const nodeIds = recoveryVerdictOf(facts).nodes.flatMap(({ nodeId, survives }) => (survives ? nodeId : []));
    return { ...facts, behind: await staleClusterRecordAdvice(deps, facts.cluster, { signal, nodeIds }) };
  },
  plan({ survivors: agreed }, facts) {
    const verdict = recoveryVerdictOf(facts);
    const { continues, refusals, warnings } = verdict;
    const survivors = facts.nodes.filter((_, at) => verdict.nodes[at]?.survives);
    const lost = facts.nodes.filter(({ trouble }) => trouble?.kind === 'away').map(({ member }) => member);
    const { steps, outcome } = recoverySteps(facts, survivors, continues);
    const checkConsent = (work: ClusterStepContext) => refuseIfMajorityReturned(work, lost);
    const command = { kind: 'recover' as const, without: [...facts.without] };
    const obstacle = facts.missingKey ?? (agreed && refusals.length === 0 && whatIsNotAgreed(facts, verdict, agreed));
    const nodeIds = survivors.map(({ member }) => member.nodeId);
    const head = headOf(facts.cluster, nodeIds);
    const ofMemory = continues || facts.toRescue === null ? [] : [memoryLossRisk(facts.toRescue)];
    return {
      ...head,
      ...(continues && { title: `Finish the recovery of ${facts.cluster.name}` }),
      refusals: [...refusals, ...(obstacle ? [obstacle] : [])],
      warnings: facts.missingKey ? [] : warnings,
      resume: { order: { kind: 'continueChange', cluster: facts.cluster.name, command } },
      consent: recoveryConsentOf(facts, continues),
      risks:
        refusals.length > 0
          ? []
          : [...lossRisks(facts, verdict), ...unseenCommitRisks(facts), ...ofMemory, ...head.risks],
      steps: steps.map((step) => (!continues && needsLostMajority(step) ? { ...step, checkConsent } : step)),
      outcome,
      onFailure: reseedPlanDefaults.onFailure,
    };
  },
};

export const recoveryCalls: ChangeCalls<RecoveryRequest, ProvisioningDeps, RecoveryPreview> = {
  async preview(deps, { clusterId, without }, signal) {
    refuseIfConflicting(deps.operations, { cluster: deps.store.cluster(clusterId) });
    return recoveryPreviewOf((await planChange(deps, recoveryChange, { order: { clusterId, without, signal } })).facts);
  },
  async begin(deps, request) {
    if (request.order.survivors?.length) return beginChange(deps, recoveryChange, request);
    throw refusalError({ refusals: ['A recovery needs the surviving nodes that its preview has named.'] });
  },
};

export function recoveryPreviewOf(facts: RecoveryFacts): RecoveryPreview {
  const { continues, nodes, refusals, losesAll } = recoveryVerdictOf(facts);
  const order = { clusterId: facts.cluster.clusterId, without: [...facts.without] };
  return {
    ...previewOfPlan(recoveryChange.plan(order, facts)),
    nodes,
    account: continues || refusals.length > 0 ? null : dataLossReportOf(facts),
    losesAll,
  };
}

/** Starting the recovered nodes loses no write, because they wait for the test write. Each check takes seconds. */
function needsLostMajority({ id, effect }: ClusterStep): boolean {
  return id !== startNodes.id && (effect === 'stopsVoter' || effect === 'touchesData');
}

function headOf(cluster: StoredCluster, survivors: readonly string[]) {
  const { name } = cluster;
  return {
    kind: 'clusterRecover',
    title: `Recover ${name}`,
    cluster,
    risks: [{ kind: 'deletion', subject: name, text: `Recovering ${name} may lose acknowledged writes.` }],
    lock: { nodeIds: survivors },
    unfinished: reseedPlanDefaults.unfinished,
    touches: reseedPlanDefaults.touches,
  } as const;
}

/** Returns a refusal unless this is the recovery that the operator has accepted. */
function whatIsNotAgreed(
  facts: RecoveryFacts,
  { nodes }: RecoveryVerdict,
  survivors: readonly string[],
): FailureError | null {
  const cluster = facts.cluster.name;
  const now = nodes.filter(({ survives }) => survives);
  if (now.length !== new Set(survivors).size || now.some(({ nodeId }) => !survivors.includes(nodeId)))
    return new FailureError({
      kind: 'stale',
      message: `The nodes that can be recovered are now ${formatList(now.map(({ name }) => name))}, which differs from the preview. Nothing was changed.`,
      nextStep: 'Review the data loss report again.',
      remedies: [{ kind: 'recoverCluster', cluster }],
    });
  const unread = facts.nodes.filter((node) => node.unread).map(({ host }) => host);
  if (unread.length > 0)
    return new FailureError({
      kind: 'stale',
      message: `The data on ${formatList(unread)} could not be read, because there is no runtime. No data was changed.`,
      nextStep: 'Run this again, which installs the runtime.',
      remedies: [{ kind: 'recoverCluster', cluster }],
    });
  return null;
}

function lossRisks({ cluster }: RecoveryFacts, { losesAll, dropped }: RecoveryVerdict): PlannedRisk[] {
  if (!losesAll && dropped.length === 0) return [];
  const ofAll = losesAll ? [`Nothing is left of the current data of ${cluster.name}.`] : [];
  const nextStep =
    losesAll || dropped.some(({ why }) => why === 'behindGap' || why === 'onNoSource')
      ? `Bring back a disk that has the missing data, or accept the loss${losesAll ? ' and restore a backup afterwards' : ''}.`
      : "Accept the loss. The nodes' old data stays on their hosts.";
  return [{ kind: 'loss', text: [...ofAll, ...describeDropped(dropped)].join(' '), ifRefused: { nextStep } }];
}

/**
 * A preview changes no host, so it cannot read the data on a reinstalled host, which has no runtime. The recovery
 * therefore installs missing runtimes first. `survivors`: the surviving nodes' ids, as in the preview.
 */
const installMissingRuntimes = (survivors: readonly string[]): ClusterStep => ({
  id: 'installRuntimes',
  title: 'Install the runtime where it is needed to read data',
  // The step takes the lock itself, because most recoveries change nothing here.
  effect: 'none',
  async run(work) {
    const { deps, cluster, claim } = work;
    const { members } = deps.nodes.status(cluster.clusterId);
    const reporting = new Set(members.flatMap(({ fresh, nodeId }) => (fresh ? nodeId : [])));
    const reached = recoveryCandidatesOf(deps, cluster).filter(
      ({ nodeId, hostId }) => !reporting.has(nodeId) && (survivors.includes(nodeId) || deps.hosts.isReachable(hostId)),
    );
    const needs = await Promise.all(reached.map((member) => needsRuntime(work, member)));
    const waiting = reached.filter((_, at) => needs[at]);
    if (waiting.length === 0) return;
    await claim.take();
    await mapHostsInParallel(waiting, async (member) => void (await installRuntime(work, member)));
  },
});

/** A failure is reported when the disks are read. */
async function needsRuntime(
  { deps, cluster, run: { signal } }: ClusterStepContext,
  member: StoredMember,
): Promise<boolean> {
  try {
    const { place, dataDir, login } = await connectToNodeHost(deps, { cluster, member }, signal);
    const input = { place, nodeId: member.nodeId, dataDir, generation: generationOf(cluster), withSetAside: true };
    const { paths, withoutRuntime } = await deps.port.read(listDataFolders, input, { login, signal });
    return paths.length > 0 && withoutRuntime !== null;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
