/**
 * The phases of an apply and of a restart. All hosts are examined before the first change. An apply examines them again
 * at the end, and only that last look decides about success. Run again, it continues with what is missing.
 */
import type { CommandLog } from '../../audit/command-log.ts';
import { counted } from '../../status/wording.ts';
import type { StoredCluster } from '../../store/records.ts';
import { hostStepsOf, stepName } from '../apply/host-apply.ts';
import type { PlanRecord } from '../plan/plan-record.ts';
import type { Claim } from '../record/claim.ts';
import { checkHosts, hostsLeft, namesOf, notRestarted, reportHostsAway } from './hosts-away.ts';
import * as phase from './phases.ts';
import { noteServing } from './reseed.ts';
import {
  announceOnHosts,
  newRollout,
  type ProvisioningParts,
  type Rollout,
  type RolloutPhase,
  runPhases,
  WHOLE,
} from './rollout.ts';

/** What changes of members have left unfinished. `members/leftovers.ts` implements this. */
export interface Leftovers {
  readonly count: (rollout: Rollout) => number;
  readonly beforeStart: RolloutPhase['run'];
  readonly afterQuorum: RolloutPhase['run'];
}

/** `agreed`: apply exactly this plan. null: apply whatever is necessary. */
export interface ProvisionRequest {
  readonly cluster: StoredCluster;
  /** The cluster before this operation. */
  readonly before: StoredCluster;
  readonly agreed: PlanRecord | null;
  /**
   * Updates the cluster after a host has moved. Nodes that were stopped on purpose stay stopped, and hosts that do
   * not answer are left for later.
   */
  readonly follows: boolean;
  /** Taken before the first change. */
  readonly claim: Claim;
  readonly leftovers: Leftovers;
}

const applyPhases = ({ before, agreed, follows, leftovers }: ProvisionRequest): RolloutPhase[] => [
  phase.readRecord,
  checkHosts(follows ? 'majority' : 'allWhileServing'),
  phase.refuseEmptyMajority(before),
  phase.refuseStalePlan(agreed),
  { ...phase.leaveStopped, applies: () => follows },
  phase.countChanges,
  { title: 'Count the leftovers', run: (rollout) => (rollout.changes += leftovers.count(rollout)) },
  phase.captureHosts,
  phase.ensureAuthority,
  { ...phase.takeLock, applies: ({ changes, isRecorded }) => changes > 0 || !isRecorded },
  { title: 'Put half moved data back', run: leftovers.beforeStart },
  phase.issueCertificates,
  phase.installFiles,
  phase.startNodes,
  phase.awaitCertificates,
  phase.verifyHosts,
  phase.awaitQuorum,
  { title: 'Remove abandoned nodes and old copies', applies: phase.shouldServe, run: leftovers.afterQuorum },
  { ...noteServing, applies: ({ away }) => away.length > 0 },
  phase.testWrite,
  reportHostsAway(hostsLeft),
  phase.recordOtherMembers,
];

const restartPhases: RolloutPhase[] = [
  phase.readRecord,
  checkHosts('majority'),
  phase.refusePending(pendingAtRestart),
  phase.takeLock,
  phase.restartNodes,
  reportHostsAway(notRestarted),
];

/**
 * Returns the number of changes and the resulting state, such as "serves on 3 nodes". `note`: sentences to append,
 * or "". Throws FailureError `stalePlan`, obstacles on a host, and `hostsLeft` if everything was done except on
 * hosts that do not answer.
 */
export async function provisionHosts(
  parts: ProvisioningParts,
  request: ProvisionRequest,
  log: CommandLog,
): Promise<{ changes: number; state: string; note: string }> {
  const rollout = await newRollout(parts, request, log);
  const steps = hostStepsOf('present', request.cluster.place);
  rollout.run.announce([
    ...rollout.hosts.flatMap(({ wish }) => steps.map((step) => stepName(wish.host, step))),
    { ...WHOLE, step: 'Quorum' },
    { ...WHOLE, step: 'Write and read' },
  ]);
  await runPhases(rollout, applyPhases(request));
  const { changes, stopped, behind } = rollout;
  const serves = `serves on ${counted(phase.startedMembers(rollout).length, 'node')}`;
  const staying = stopped.length === 0 ? '' : ` (${namesOf(stopped)} stopped before, and left so)`;
  const note =
    behind.length === 0
      ? ''
      : ` ${namesOf(behind)} ${behind.length === 1 ? 'was' : 'were'} not seen to load the new certificates. Check the cluster's status.`;
  return { changes, note, state: `${phase.shouldServe(rollout) ? serves : 'is ready and has no quorum'}${staying}` };
}

/**
 * Restarts all nodes one by one. There must be no pending changes. Throws FailureError `pendingChanges`, the errors
 * of a restart, and `notAllRestarted` if hosts do not answer.
 */
export async function restartHosts(
  parts: ProvisioningParts,
  request: { cluster: StoredCluster; claim: Claim },
  log: CommandLog,
): Promise<void> {
  const rollout = await newRollout(parts, request, log);
  announceOnHosts(rollout, ['Connect', 'Check host', 'Restart node', 'Catch up']);
  await runPhases(rollout, restartPhases);
}

function pendingAtRestart(hosts: string): { message: string; nextStep: string } {
  return {
    message: `Changes are pending on ${hosts}: a restart would change what runs there. Nothing was restarted.`,
    nextStep: 'Review the plan and apply it. That restarts the nodes that need it.',
  };
}
