/** The steps of a recovery. Until its test write commits it, running it again begins anew (see `attempt.ts`). */
import { join } from 'node:path';
import { generationIdOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { SalvagedSnapshot } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { pluralize, formatBytes, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { DEFAULT_REVISION_BUMP } from '../../../../contract/changes/backup.ts';
import { describeRivalGeneration } from '../../../monitoring/status/generations.ts';
import { splitPemCertificates } from '../../../state/certificates/certificates.ts';
import type { NodeTlsKeys } from '../../../state/certificates/node-keys.ts';
import { isSignedBy } from '../../../state/certificates/validity.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import { sourceOf } from '../../../state/store/pure/pairs.ts';
import { generationOf, type StoredMember } from '../../../state/store/records.ts';
import { takeBackup } from '../../../backups/take-backup.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { type InputFiles, type SurveyedDisk, withInputFiles, writeSalvagedSnapshot } from '../data-folders/salvage.ts';
import { stageInputs } from '../data-folders/staged-inputs.ts';
import { describeSkippedRolloutHosts } from '../steps/left-out.ts';
import { generationsOn } from '../steps/attempt.ts';
import * as phases from '../steps/phases.ts';
import { bumpSeedRevision } from '../steps/revision.ts';
import { fenceOutdatedNode } from '../steps/fence-outdated.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { awaitFirstBackupStep } from '../../install/cluster/first-backup.ts';
import {
  awaitQuorum,
  issueCertificates,
  startNodes,
  testWriteStep,
  verifyHosts,
} from '../../install/cluster/phases.ts';
import { withThisBuildVersions } from '../../install/cluster/planning.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  createRolloutSteps,
  type ProvisioningDeps,
  type Rollout,
  type RolloutStep,
  CLUSTER_WIDE_STEP,
} from '../../install/cluster/rollout.ts';
import { stepNameOnHost } from '../../install/host/host-apply.ts';
import { LEASES_END_WARNING } from '../steps/lease-words.ts';
import type { ChangePlan } from '../../runner/change.ts';
import { dataChangeSinceConsent, outdatedPreviewError } from '../../runner/data-consent.ts';
import { dataLossReportOf, summarizeDataLoss } from './account.ts';
import { recoveryConsentOf } from './consent.ts';
import type { RecoveryFacts } from './facts.ts';
import { partsNotHeld, valuesOfSurvey } from './pure/held-values.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
import { findSurvivingData, memoryOf, type SurvivingData } from './remains.ts';
import { commitSeenByRecovery } from './unfinished.ts';
import { isRiskAccepted, type PlannedRisk } from '../../runner/risks.ts';

const READ_AGAIN = { ...CLUSTER_WIDE_STEP, step: 'Read the disks again' };
const BUILD = { ...CLUSTER_WIDE_STEP, step: 'Build the snapshot' };

type Steps = Pick<ChangePlan<ProvisioningDeps>, 'steps' | 'outcome'>;

interface Recovery extends phases.Attempt {
  /** As found while the nodes still ran, and then as found after their stop. */
  remains: SurvivingData;
  isAllSaved: boolean;
  /** A sentence for the outcome. */
  kept: string;
}

export function memoryLossRisk({ name }: StoredMember): PlannedRisk {
  const text = `If the data in the memory of ${name} cannot be saved, it is lost. Unless you accept that, the recovery stops instead.`;
  return { kind: 'loss', subject: 'memory', isPossible: true, text };
}

export function recoverySteps(facts: RecoveryFacts, survivors: readonly SurveyedNode[], continues: boolean): Steps {
  const names = formatList(survivors.map(({ member }) => member.name));
  const recovery = recoveryOf(facts, survivors);
  const all: RolloutStep[] = [
    phases.aimStep(recovery),
    phases.checkStep(recovery, 'all'),
    phases.uploadStep(recovery),
    ...(facts.toRescue === null ? [] : [saveMemoryStep(recovery, facts.toRescue)]),
    {
      ...phases.fenceStep(recovery),
      says: `Stop ${names}, read the disks again, and build one snapshot from them on this computer.`,
    },
    readAgainStep(recovery, facts),
    buildSeedStep(recovery, facts),
    phases.beginStep(recovery, facts.cluster),
    phases.planAgainStep,
    issueCertificates,
    { ...phases.setAsideStep, says: 'Set the current data aside on the hosts. Nothing is deleted.' },
    { ...startNodes, says: `Start ${names} as the whole cluster, with the same endpoints and certificates.` },
    verifyHosts,
    awaitQuorum,
    // The commit point.
    {
      ...testWriteStep,
      says: `The revision increases by at least ${DEFAULT_REVISION_BUMP.toLocaleString('en-US')}, so that watchers resynchronize. ${describeLeases(facts)}`,
    },
    phases.recordCommitStep,
    { id: 'stopFormerMembers', title: 'Stop the former members whose hosts respond', run: stopFormer },
    awaitFirstBackupStep,
    phases.setClusterLifecycleStep('provisioned'),
  ];
  const says = 'Start the recovered nodes that do not run. All writes since the recovery are kept.';
  const nodes = continues ? facts.nodes.filter(({ member }) => !member.isLeaving) : survivors;
  const { steps, rollout } = createRolloutSteps(continues ? phases.continuing(all, says) : all, (work) => ({
    cluster: withThisBuildVersions(work.deps, work.cluster),
    members: nodes.map(({ member }) => member),
  }));
  return { steps, outcome: () => outcomeOf(rollout(), recovery.kept) };
}

function recoveryOf(facts: RecoveryFacts, survivors: readonly SurveyedNode[]): Recovery {
  const { nodes } = facts;
  const others = nodes.filter((node) => !survivors.includes(node));
  return {
    command: { kind: 'recover', without: [...facts.without] },
    seen: commitSeenByRecovery(facts, others),
    above: Math.max(1, ...generationsOn(nodes).map(({ number }) => number)),
    hosts: survivors.map(({ member, host }) => ({ hostId: member.hostId, name: host })),
    nodeIds: survivors.map(({ member }) => member.nodeId),
    leftOut: others.filter(mayRun).map(({ member }) => member),
    remains: facts,
    isAllSaved: true,
    kept: '',
  };
}

const saveMemoryStep = (recovery: Recovery, member: StoredMember): ClusterStep => ({
  id: 'saveMemory',
  title: 'Save the data that exists only in memory',
  says: `Save the state of ${member.name}, which has data in memory that is not on any disk.`,
  async run(work) {
    const { deps, cluster, run, log } = work;
    const name = stepNameOnHost(deps.hosts.get(member.hostId), 'Save the state in memory');
    const at = { folder: join(deps.seeds.downloadsDir, cluster.clusterId), signal: run.signal, log };
    const { state } = await run.step(name, (report) =>
      withInputFiles(deps, { ...at, report }, (files) => rescueMemory(work, { recovery, member }, files)),
    );
    return (recovery.isAllSaved = state === 'succeeded');
  },
});

const readAgainStep = (recovery: Recovery, before: RecoveryFacts): ClusterStep => ({
  id: 'readDisksAgain',
  title: 'Read the disks again',
  rows: [READ_AGAIN],
  effect: 'none',
  run: async (work) => (recovery.remains = await readAgain(work, before, recovery.isAllSaved)),
});

const buildSeedStep = (recovery: Recovery, before: RecoveryFacts): ClusterStep => ({
  id: 'createInitialSnapshot',
  title: 'Create the initial snapshot from the disks',
  rows: [BUILD],
  async run(work) {
    const { plan, origin } = recovery.remains;
    const salvaged = await buildSeed(work, recovery);
    const { seed, revision } = recoverySeedOf(salvaged, before);
    // Slots and ballots cannot tell the sides of divergent logs apart.
    recovery.next = { seed, revision, isComplete: plan.isComplete, ...(!plan.isOneSide && { origin }) };
    recovery.kept = ` It has ${pluralize(salvaged.keys, 'key')} as of revision ${salvaged.revision}, and continues from revision ${revision}.`;
  },
});

function describeLeases({ plan, nodes }: RecoveryFacts): string {
  if (plan.isComplete) return 'Lease TTLs restart.';
  const doubt = nodes.some(({ unread }) => unread) ? 'If the disks form a quorum, lease TTLs restart. Otherwise: ' : '';
  return `${doubt}${LEASES_END_WARNING}`;
}

/** True if the node's host answers and the node may still run in this cluster. */
function mayRun({ member: { former }, trouble }: SurveyedNode): boolean {
  return trouble?.kind !== 'away' && !former?.hasStoodDown && !former?.isRival;
}

/** Skipped if the node does not give its state and that loss is accepted. */
async function rescueMemory(
  work: ClusterStepContext,
  { recovery, member }: { recovery: Recovery; member: StoredMember },
  files: InputFiles,
): Promise<OperationStepResult> {
  const { deps, run, accepted } = work;
  const { cluster } = recovery.remains;
  const request = { cluster, path: join(files.folder, 'memory.backup'), force: true, isKnownOnly: true };
  let slot: number;
  try {
    const routes = await deps.routes.asConsole(cluster, [member]);
    ({ slot } = await takeBackup(
      { ...request, routes, nowUnixMs: deps.clock() },
      { signal: run.signal, report: files.report },
    ));
  } catch (cause) {
    run.signal.throwIfAborted();
    const { message } = failureOf(cause);
    if (isRiskAccepted(memoryLossRisk(member), accepted)) return { state: 'skipped', detail: message };
    throw new FailureError(
      {
        kind: 'lossNotAccepted',
        message: `${member.name} has writes in its memory that no disk has, and they could not be saved, so it was not stopped. ${message}`,
        nextStep: `Fix the problem, or copy the keys from ${member.name} with serializable reads. Or accept the loss, and continue with only the data on disk.`,
      },
      { cause },
    );
  }
  const base = memoryOf(recovery.remains, { nodeId: member.nodeId, slot, backup: request.path });
  await stage(work, { recovery, plan: { base, takes: new Map([[base, []]]) } }, files);
  // The record lists the values together with the attempt, before the node stops.
  const { copiedValues = [], ...stored } = deps.store.cluster(cluster.clusterId);
  const copy = { generationId: generationIdOf(cluster), values: valuesOfSurvey(base.survey) };
  deps.store.putCluster({ ...stored, copiedValues: [...copiedValues, copy] });
  return { state: 'succeeded', detail: `up to slot ${slot}` };
}

/** Afterwards each survivor's host has every value of the plan, so that losing the others or the console loses none. */
async function stage(
  work: ClusterStepContext,
  { recovery, plan }: { recovery: Recovery; plan: Pick<SurvivingData['plan'], 'base' | 'takes'> },
  files: InputFiles,
): Promise<void> {
  const { deps, cluster, run } = work;
  const survivors = recovery.remains.nodes.filter(({ member }) => recovery.nodeIds?.includes(member.nodeId));
  // A log that differs holds none of the plan's values.
  const isUsed = (disk: SurveyedDisk) => recovery.remains.plan.takes.has(disk);
  await mapHostsInParallel(survivors, async ({ member, disks, copies = [] }) => {
    const parts = partsNotHeld(plan, [...disks, ...copies].filter(isUsed));
    if (parts.length === 0) return;
    const on = await connectToNodeHost(deps, { cluster, member }, run.signal);
    await stageInputs(work, { on, parts }, files);
  });
}

/** The stopped nodes accept nothing more, so this reading is final. */
async function readAgain(
  { deps, run, log }: ClusterStepContext,
  before: RecoveryFacts,
  isAllSaved: boolean,
): Promise<SurvivingData> {
  const { without } = before;
  const sources = before.nodes.filter(({ trouble, copies }) => trouble === null || copies?.length);
  const read = new Set(sources.map(({ member }) => member.nodeId));
  const scan = { signal: run.signal, log, isStopped: true, asks: ({ nodeId }: StoredMember) => read.has(nodeId) };
  const { remains } = await run.step(READ_AGAIN, async () => {
    const found = await findSurvivingData(deps, before.cluster, { ...scan, without });
    // Stopping the nodes has overwritten their earlier fence files, and the nodes that were not read were not asked again.
    const nodes = found.nodes.map((node, at) => {
      const { supersededBy, trouble = null } = before.nodes[at] ?? {};
      return { ...node, supersededBy, trouble: trouble ?? node.trouble };
    });
    const now = { ...found, nodes };
    const [accepted, left] = [recoveryConsentOf(before, false), recoveryConsentOf(now, false)];
    // A host that has failed since matters only for what is kept.
    const change = dataChangeSinceConsent(accepted, { ...left, data: { ...left.data, away: accepted.data.away } });
    if (isAllSaved && change !== null) throw outdatedPreviewError('recovery', before.cluster.name, change);
    return { state: 'succeeded', detail: summarizeDataLoss(dataLossReportOf(now)), remains: now };
  });
  return remains;
}

async function buildSeed(work: ClusterStepContext, recovery: Recovery): Promise<SalvagedSnapshot> {
  const { deps, cluster, run, log } = work;
  const { plan } = recovery.remains;
  const to = deps.seeds.pathOf(cluster.clusterId, phases.orderOf(recovery, work).generation.number);
  const copies = [...plan.takes.keys()].flatMap(({ source }) =>
    'copy' in source ? `${source.copy.path} on ${source.copy.on?.host.name ?? 'this computer'}` : [],
  );
  const { salvaged } = await run.step(BUILD, async (report) => {
    const made = await writeSalvagedSnapshot(
      deps,
      { plan, to, useInputs: (files) => stage(work, { recovery, plan }, files) },
      { signal: run.signal, log, report },
    ).catch((cause: unknown) => {
      const failure = failureOf(cause);
      if (failure.kind !== 'notSalvaged' || copies.length === 0) throw cause;
      const nextStep = `If a file in ${formatList([...new Set(copies)], 'or')} is damaged, move that directory away and run this again. ${failure.nextStep}`;
      throw new FailureError({ ...failure, nextStep }, { cause });
    });
    return { state: 'succeeded', detail: `up to slot ${made.slot}, ${formatBytes(made.bytes)}`, salvaged: made };
  });
  return salvaged;
}

/** Starts above the highest revision that clients are known to have seen. The bump covers unknown revisions. */
export function recoverySeedOf(
  { slot, sha256, bytes, revision }: Pick<SalvagedSnapshot, 'slot' | 'sha256' | 'bytes' | 'revision'>,
  { cluster, status }: SurvivingData,
): Pick<phases.NextGeneration, 'seed' | 'revision'> {
  const seen = status.members.map(({ observation }) => observation?.sample?.revision ?? 0);
  const highest = Math.max(cluster.beginnings?.at(-1)?.revision ?? 0, ...seen);
  return bumpSeedRevision(
    { seed: { slot, sha256, bytes, isPlanted: false }, revision },
    { highest, bump: DEFAULT_REVISION_BUMP },
  );
}

/**
 * Stops the former members once the new generation has served. If a stop fails, the survivors reject that node and
 * `FormerMemberMonitor` retries.
 */
async function stopFormer({ deps, run, log, cluster: { clusterId } }: ClusterStepContext): Promise<void> {
  const cluster = deps.store.cluster(clusterId);
  const reached = deps.store
    .listLeaving(clusterId)
    .filter(({ former, hostId }) => former && deps.hosts.isReachable(hostId));
  const stop = (member: StoredMember) =>
    run.step(stepNameOnHost(deps.hosts.get(member.hostId), 'Stop former member'), () =>
      fenceOutdatedNode(deps, { cluster, member, generation: generationOf(cluster) }, { signal: run.signal, log }).then(
        (done): OperationStepResult =>
          done === 'stopped'
            ? { state: 'succeeded', detail: `${member.name} is permanently stopped` }
            : { state: 'skipped', detail: `${member.name} ${describeRivalGeneration(cluster.name)}` },
        (error: unknown): OperationStepResult => ({ state: 'skipped', detail: failureOf(error).message }),
      ),
    );
  await Promise.all(reached.map(stop));
}

function outcomeOf(rollout: Rollout, kept: string): string {
  const {
    deps: { store },
    cluster: { name, clusterId },
    hosts,
    run,
  } = rollout;
  const isSmall = store.listMembers(clusterId).length < 3;
  const unreached = store.listLeaving(clusterId).filter(({ former }) => former?.hasStoodDown === false);
  const former =
    unreached.length === 0
      ? ''
      : ` ${formatList(unreached.map((member) => member.name))} could not be stopped: block client access there until the status shows "permanently stopped".`;
  if (isSmall) run.recommend([{ kind: 'addNode', cluster: name }]);
  const margin = isSmall ? ' It tolerates no failure until you add nodes.' : '';
  const nodes = formatList(hosts.map(({ desired }) => desired.member.name));
  const state = sourceOf(store.cluster(clusterId)) ? 'is still a standby, and has a quorum again' : 'is serving again';
  return `${name} ${state} on ${nodes}, ${describeAccessAfterRecovery(hosts.map(({ desired }) => desired))}${kept}${margin}${former}${describeSkippedRolloutHosts(rollout)}`;
}

interface Recovered {
  readonly member: { readonly name: string };
  readonly keys: Pick<NodeTlsKeys, 'authority' | 'client'> | null;
}

/**
 * Returns the end of a sentence that says whether clients can keep their certificates after a recovery. If the CA key
 * was lost, a node on a wiped host gets certificates from the new CA. Pure.
 */
export function describeAccessAfterRecovery(nodes: readonly Recovered[]): string {
  const names = nodes.filter(isUnderNewAuthority).map(({ member }) => member.name);
  if (names.length === 0) return 'with the same endpoints and certificates.';
  return `with the same endpoints. The certificates of ${formatList(names)} are from the new CA: clients need their new files to connect there.`;
}

function isUnderNewAuthority({ keys }: Recovered): boolean {
  if (keys === null) return false;
  const [, ...later] = splitPemCertificates(keys.authority);
  return later.some((authority) => isSignedBy(keys.client.certificate, authority));
}
