/**
 * Restores a cluster in place, from a backup or from data that was set aside. Everything that can fail without harm
 * comes before the nodes are stopped.
 */
import { pluralize } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { formatKeyCount } from '../../../../contract/keys/change-list.ts';
import { consentToDataLoss, type DataLossConsent } from '../../../../contract/changes/consent.ts';
import type { RestorePreview } from '../../../../contract/changes/restore.ts';
import { isAuthEnabledInSnapshot } from '../../../backups/backup-keys.ts';
import { generationOf, type StoredMember } from '../../../state/store/records.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { snapshotRevisions } from '../data-folders/salvage-scripts.ts';
import { judgeRerun } from '../steps/attempt.ts';
import { describeSkippedRolloutHosts } from '../steps/left-out.ts';
import * as phases from '../steps/phases.ts';
import { bumpSeedRevision } from '../steps/revision.ts';
import { reseedPlanDefaults } from '../steps/stored-order.ts';
import { awaitFirstBackupStep } from '../../install/cluster/first-backup.ts';
import {
  awaitQuorum,
  issueCertificates,
  readClusterRecordStep,
  startNodes,
  testWriteStep,
  verifyHosts,
} from '../../install/cluster/phases.ts';
import { withThisBuildVersions } from '../../install/cluster/planning.ts';
import {
  createRolloutSteps,
  type ProvisioningDeps,
  type Rollout,
  type RolloutStep,
  CLUSTER_WIDE_STEP,
} from '../../install/cluster/rollout.ts';
import { LEASES_END_WARNING } from '../steps/lease-words.ts';
import { previewOfPlan } from '../../runner/admission.ts';
import type { Change } from '../../runner/change.ts';
import { dataChangeSinceConsent, outdatedPreviewError } from '../../runner/data-consent.ts';
import { isRiskAccepted, refuseUnacceptedRisks } from '../../runner/risks.ts';
import { describeNodesKeepingOldData } from './consent.ts';
import { observeRestore, type RestoreFacts, type RestoreInput } from './facts.ts';
import { AUTH_OFF_RISK, restoreRefusals, restoreWarnings } from './objections.ts';
import { answeringNodes, isAuthMarkedOnHosts } from './present-data.ts';
import type { ResolvedRestoreSource } from './source.ts';

const READ = { ...CLUSTER_WIDE_STEP, step: 'Read the data to restore' };
const FIND_HIGHEST = { ...CLUSTER_WIDE_STEP, step: 'Find the highest revision' };
/** An upper bound on plausible revisions, because a damaged header may contain any value. */
const MAX_BELIEVED = 2 ** 51;

export const restoreChange: Change<RestoreInput, RestoreFacts, ProvisioningDeps> = {
  name: 'restore',
  observe: observeRestore,
  plan(order, facts) {
    const { cluster, source } = facts;
    const found = consentOf(order, facts);
    const change = dataChangeSinceConsent(found, { ...found, generation: generationOf(cluster) });
    const { steps, rollout } = restoreSteps(order, facts, found);
    return {
      kind: 'clusterRestore',
      title: source.title,
      cluster,
      refusals: [
        ...(facts.refusal ? [facts.refusal] : restoreRefusals(facts)),
        ...(change === null ? [] : [outdatedPreviewError('restore', cluster.name, change)]),
      ],
      warnings: restoreWarnings(facts),
      consent: found,
      risks: [{ kind: 'deletion', subject: cluster.name, text: `This replaces the data of ${cluster.name}.` }],
      lock: 'majority',
      ...reseedPlanDefaults,
      resume: { order: { kind: 'continueChange', cluster: cluster.name, command: source.command(order.revisionBump) } },
      steps,
      outcome: () => outcomeOf(rollout(), source),
    };
  },
};

export function restorePreviewOf(order: RestoreInput, facts: RestoreFacts): RestorePreview {
  const { source, keys } = facts;
  const { about, backup, ageMs } = source;
  const { title, ...planned } = previewOfPlan(restoreChange.plan(order, facts));
  const consent = consentOf(order, facts);
  const effects = [
    ...describeKeys(facts),
    'Users and roles are restored too. The name, endpoints, certificates and settings do not change.',
    LEASES_END_WARNING,
  ];
  const said = consent.data.continues
    ? {
        title: `Finish: ${title}`,
        facts: [
          about,
          'This restore was started earlier. Writes that the cluster has acknowledged since then are kept.',
        ],
      }
    : { title, facts: [about, ...effects] };
  return { ...said, ...planned, backup, ageMs, keys };
}

function consentOf(
  { revisionBump }: RestoreInput,
  { cluster, generation, source, members, away }: RestoreFacts,
): DataLossConsent {
  const command = source.command(revisionBump);
  const continues = judgeRerun(cluster, command) === 'continues';
  const data = {
    away: [...away],
    continues,
    source: command.kind === 'restore' ? command.sha256 : String(command.generation),
  };
  return consentToDataLoss({
    clusterId: cluster.clusterId,
    generation,
    members: members.map(({ nodeId }) => nodeId),
    data,
  });
}

function restoreSteps({ revisionBump }: RestoreInput, facts: RestoreFacts, accepted: DataLossConsent) {
  const { cluster, source, hosts, members, away } = facts;
  const nodes = pluralize(members.length - away.length, 'node');
  const { storeSource } = source;
  const attempt: phases.Attempt = { command: source.command(revisionBump), hosts };
  const all: RolloutStep[] = [
    readClusterRecordStep,
    {
      id: 'createInitialSnapshot',
      title: 'Create the initial snapshot',
      effect: 'none',
      rows: storeSource ? [READ] : [READ, FIND_HIGHEST],
      async run(rollout) {
        const generation = phases.orderOf(attempt, rollout).generation.number;
        attempt.next = await makeRestoreSeed(rollout, source, { generation, bump: revisionBump });
      },
    },
    phases.aimStep(attempt),
    phases.checkStep(attempt, 'majority'),
    {
      ...phases.uploadStep(attempt),
      says: `Send ${source.name} to the hosts, while ${cluster.name} is still running.`,
    },
    {
      ...phases.fenceStep(attempt),
      says: `Stop ${nodes}.${storeSource ? '' : ' Clients get no responses until step 4.'}`,
      // Check the consent here, because this step determines which nodes keep the old data.
      checkConsent: (rollout) => refuseOthersLeft(rollout, accepted),
    },
    ...(storeSource ? [{ id: 'storeSource', title: 'Store how to reach the source', run: storeSource }] : []),
    phases.beginStep(attempt, cluster),
    phases.planAgainStep,
    issueCertificates,
    {
      ...phases.setAsideStep,
      says: `Set the current data aside on each host. It is not deleted${storeSource ? '' : ', and you can roll back to it'}.`,
    },
    {
      ...startNodes,
      says: storeSource
        ? `Start ${nodes} as a standby.`
        : `Start ${nodes} at a revision ${revisionBump.toLocaleString('en-US')} above the highest so far, so that watchers resynchronize.`,
    },
    verifyHosts,
    awaitQuorum,
    // The commit point.
    testWriteStep,
    phases.recordCommitStep,
    awaitFirstBackupStep,
    phases.setClusterLifecycleStep('provisioned'),
  ];
  if (!accepted.data.continues) return createRolloutSteps(all);
  const says = `Set the old data aside and start ${nodes} with ${source.name}, on the hosts where this has not been done yet.`;
  return createRolloutSteps([readClusterRecordStep, ...phases.continuing(all, says)], (work) => ({
    cluster: withThisBuildVersions(work.deps, work.cluster),
  }));
}

export async function makeRestoreSeed(
  rollout: Rollout,
  source: ResolvedRestoreSource,
  { generation, bump }: { generation: number; bump: number },
): Promise<phases.NextGeneration> {
  const { run, log } = rollout;
  const made = await run.step(READ, async (report) => {
    const { seed, revision } = await source.makeSeed(rollout, { generation, log, report });
    return { state: 'succeeded', detail: `up to revision ${revision}`, seed, revision };
  });
  if (source.storeSource) return { seed: made.seed, revision: made.revision };
  await refuseTurningAuthOff(rollout, source, generation);
  const highest = await run.step(FIND_HIGHEST, async () => {
    const { revision, from } = await highestRevision(rollout);
    return { state: 'succeeded', detail: `${revision}, ${from}`, revision };
  });
  return bumpSeedRevision(made, { highest: highest.revision, bump });
}

/** Authentication may have been enabled since the preview, or there may have been no preview. */
async function refuseTurningAuthOff(
  { deps, cluster, accepted }: Rollout,
  { backup }: ResolvedRestoreSource,
  generation: number,
) {
  if (isRiskAccepted(AUTH_OFF_RISK, accepted) || !(await isAuthMarkedOnHosts(deps, cluster))) return;
  const ofEtcd = backup !== null && 'auth' in backup ? backup.auth?.isEnabled : undefined;
  const seedPath = deps.seeds.pathOf(cluster.clusterId, generation);
  if (!(ofEtcd ?? (await isAuthEnabledInSnapshot(seedPath)))) refuseUnacceptedRisks([AUTH_OFF_RISK], accepted);
}

function refuseOthersLeft({ deps, cluster, hosts, away }: Rollout, accepted: DataLossConsent): void {
  const { voters, quorumSize } = deps.nodes.status(cluster.clusterId);
  const stopped = hosts.map(({ desired }) => desired.member.memberSlot);
  const change = describeNodesKeepingOldData(accepted, {
    away: away.map(({ desired }) => desired.host.name),
    stopped,
    voters,
    quorumSize,
  });
  if (change !== null) throw outdatedPreviewError('restore', cluster.name, change);
}

/** Says nothing if the restore was refused before the keys were compared. */
function describeKeys({ keys, whyUncounted }: RestoreFacts): string[] {
  if (keys === null) return whyUncounted ? [`The number of keys that would change is unknown. ${whyUncounted}`] : [];
  const { added, changed, removed, unchanged } = keys;
  const figure = (count: number) => count.toLocaleString('en-US');
  return [
    `${formatKeyCount(added + changed + removed)} would change: ${figure(added)} added back, ${figure(changed)} with a different value, ${figure(removed)} removed; ${figure(unchanged)} unchanged.`,
  ];
}

function outcomeOf(rollout: Rollout, source: ResolvedRestoreSource): string {
  const { name, beginnings } = rollout.deps.store.cluster(rollout.cluster.clusterId);
  rollout.run.recommend([{ kind: 'undoRestore', cluster: name }]);
  const nodes = pluralize(rollout.hosts.length, 'node');
  return `${name} serves ${source.name} on ${nodes}, from revision ${beginnings?.at(-1)?.revision}. Clients keep their endpoints and certificates. The previous data is set aside on the hosts.${describeSkippedRolloutHosts(rollout)}`;
}

interface Found {
  readonly revision: number;
  /** The source from which the revision is known. */
  readonly from: string;
}

/**
 * The highest revision that clients can have seen, according to the running nodes and the other nodes' disks. The
 * revision bump covers what this misses: writes made before the nodes stop, and writes in a log after its last
 * snapshot.
 */
async function highestRevision(rollout: Rollout): Promise<Found> {
  const { deps, cluster } = rollout;
  const answering = await answeringNodes(deps, cluster);
  const silent = deps.store
    .listMembers(cluster.clusterId)
    .filter(({ nodeId }) => !answering.some(({ route }) => route.member.nodeId === nodeId));
  const disks = await Promise.all(silent.map((member) => onDisk(rollout, member).catch(() => [])));
  const observed = deps.nodes.status(cluster.clusterId).members.map((one) => one.observation?.sample?.revision ?? 0);
  const first = cluster.beginnings?.at(-1)?.revision ?? deps.seeds.of(cluster)?.revisionBump ?? 0;
  const all = [
    ...answering.map(({ route, revision }) => ({ revision, from: `reported by ${route.member.name}` })),
    ...disks.flat(),
    { revision: Math.max(first, ...observed), from: 'as far as this console knows' },
  ];
  return all.reduce((highest, one) => (one.revision > highest.revision ? one : highest));
}

async function onDisk({ deps, cluster, run }: Rollout, member: StoredMember): Promise<Found[]> {
  const { signal } = run;
  const { login, dataDir } = await connectToNodeHost(deps, { cluster, member }, signal);
  const revisions = await deps.port.read(snapshotRevisions, dataDir, { login, signal });
  return revisions
    .filter((revision) => revision <= MAX_BELIEVED)
    .map((revision) => ({ revision, from: `in a snapshot of ${member.name}` }));
}
