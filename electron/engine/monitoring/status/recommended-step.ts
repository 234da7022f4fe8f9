/** The first step to take. Without a quorum, it is the least disruptive action that restores the quorum. Pure. */
import { documentedKindsOf } from '../../../../cluster-node/shared/judgement/documented-kinds.ts';
import { mainCauseOf } from '../../../../cluster-node/shared/judgement/headline.ts';
import { healthConditions } from '../../../../cluster-node/shared/judgement/judge.ts';
import type { Diagnosis } from '../../../contract/model/diagnoses.ts';
import type { ClusterView } from '../../../contract/model/model.ts';
import { type Advice, joinAdvice, nextStepOf, remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, isFrozenByStandby } from './cluster-status.ts';
import { CutLinks, membersReachingQuorum } from './links.ts';
import { type MemberStatus, isVotingMember } from './member-status.ts';
import { adviceForCause, adviceForFinding, causeOfCure } from './next-steps.ts';
import { possiblyActiveFaults } from './observed-cluster.ts';
import { managedChangeOf } from './own-change.ts';
import { awaitsCommit } from './unfinished-order.ts';
import { healthVerdictOf } from './verdict.ts';
import { adviceIfSiteLost } from './site-lost.ts';
import { adviceIfReplaced } from './pair-status.ts';

type Cure = keyof typeof causeOfCure;

/** The least disruptive first. */
const COMBINATIONS: readonly (readonly Cure[])[] = [
  [],
  ['healFaults'],
  ['startNode'],
  ['startNode', 'healFaults'],
  ['restartNode'],
  ['restartNode', 'healFaults'],
  ['startNode', 'restartNode'],
  ['startNode', 'restartNode', 'healFaults'],
];

/** undefined: there is nothing to do. */
export function recommendedStepOf(status: ClusterStatus, diagnoses: readonly Diagnosis[]): ClusterView['wayOut'] {
  const change = managedChangeOf(status);
  // A node that was still joining must be started by its membership change.
  const isJoining = (id: string) =>
    status.members.some(({ nodeId, standing }) => nodeId === id && standing !== 'voter');
  const isOnlyJoiners = diagnoses.every(({ nodeIds }) => nodeIds.length > 0 && nodeIds.every(isJoining));
  const goesFirst =
    // The diagnoses may be about members that the cluster no longer has.
    status.behind !== undefined ||
    (change?.state === 'interrupted' &&
      isOnlyJoiners &&
      healthVerdictOf(status).level !== 'bad' &&
      diagnoses.length > 0) ||
    change?.state === 'blocking' ||
    (change?.state === 'running' &&
      (diagnoses.length === 0 || healthVerdictOf(status).level !== 'bad' || awaitsCommit(status)));
  const repair = goesFirst ? null : firstRepair(status, diagnoses);
  const all = [repair ?? change?.advice, adviceIfSiteLost(status)].flatMap((one) => one ?? []);
  const next = all.length > 1 ? joinAdvice(all) : all[0];
  return next === undefined
    ? undefined
    : { nextStep: adviceText(next), ...remediesOf([next]), isOfChange: repair === null };
}

function firstRepair(status: ClusterStatus, diagnoses: readonly Diagnosis[]): Advice | null {
  const verdict = healthVerdictOf(status);
  // No repair makes a replaced cluster useful again. Once it is frozen, its own condition says more.
  const replaced =
    isFrozenByStandby(status) && verdict.situation.quorum.hasQuorum ? null : adviceIfReplaced(status.cluster);
  if (replaced !== null) return replaced;
  const back = verdict.situation.quorum.hasQuorum === false ? remedyToQuorum(status, diagnoses) : null;
  if (back !== null) return back;
  const cause = mainCauseOf(verdict);
  const isOfCause = ({ kind, nodeIds }: Diagnosis) =>
    cause &&
    kind === documentedKindsOf(cause.condition).diagnosis?.[0] &&
    (!cause.node || nodeIds.includes(cause.node.nodeId));
  const ofClients = verdict.situation.quorum.hasQuorum ? diagnosisForClients(status, diagnoses) : undefined;
  const first = diagnoses.find(isOfCause) ?? ofClients ?? diagnoses[0];
  if (first !== undefined) return nextStepOf(first);
  const advised = verdict.findings.find(
    ({ condition, health, node }) =>
      health !== 'note' && !node && condition !== 'noMargin' && healthConditions[condition].advice,
  );
  return advised ? adviceForFinding(advised, [], status) : null;
}

const UNRESPONSIVE: ReadonlySet<Diagnosis['kind']> = new Set(['cutOff', 'frozen', 'notReporting']);

/** If requests go unanswered only at unresponsive nodes, those nodes need the repair and the clients do not. */
function diagnosisForClients(status: ClusterStatus, diagnoses: readonly Diagnosis[]): Diagnosis | undefined {
  const ofClients = diagnoses.find(({ kind }) => kind === 'clientsFail');
  const { findings } = healthVerdictOf(status).situation.clients;
  if (!ofClients || findings.some(({ kind }) => kind !== 'unanswered' && kind !== 'timedOut')) return ofClients;
  const affected = status.members.filter(({ memberSlot }) =>
    findings.some(({ memberSlots }) => memberSlots.includes(memberSlot)),
  );
  return (
    diagnoses.find(
      ({ kind, nodeIds }) => UNRESPONSIVE.has(kind) && affected.every(({ nodeId }) => nodeIds.includes(nodeId)),
    ) ?? ofClients
  );
}

/** null: enough nodes run already, or nothing that the console can do is enough. */
function remedyToQuorum(status: ClusterStatus, diagnoses: readonly Diagnosis[]): Advice | null {
  const voters = status.members.filter(({ standing }) => standing === 'voter');
  // A start does not help a node whose data are refused or half restored. Its diagnosis then advises something else.
  const advised = diagnoses.flatMap(({ remedies = [] }) => remedies);
  const isCuredBy = (cure: Cure, { name, fresh, pausedBy, disabledBy }: MemberStatus) =>
    cure === 'healFaults'
      ? fresh && (pausedBy !== null || disabledBy.length > 0)
      : advised.some(({ kind, node }) => kind === cure && node === name);
  const cuts = possiblyActiveFaults(status.faults).flatMap(({ links, impairs }) => impairs?.links ?? links);
  const enough = COMBINATIONS.find((cures) => {
    const back = voters.filter((member) => isVotingMember(member) || cures.some((cure) => isCuredBy(cure, member)));
    const cut = new CutLinks(cures.includes('healFaults') ? [] : cuts);
    return (
      membersReachingQuorum(
        back.map(({ memberSlot }) => memberSlot),
        cut,
        status.quorumSize,
      ).length > 0
    );
  });
  if (!enough?.length) return null;
  const curedBy = (cure: Cure) => voters.filter((member) => isCuredBy(cure, member));
  return joinAdvice(enough.map((cure) => adviceForCause(causeOfCure[cure], curedBy(cure), status)));
}
