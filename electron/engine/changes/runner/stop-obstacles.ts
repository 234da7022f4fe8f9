/** Finds obstacles to a planned node stop in the engine's own observations. Pure. */
import type { Consent } from '../../../contract/changes/consent.ts';
import { lostHostAdvice } from '../../hosts/registry/host-in-use.ts';
import { type ClusterStatus, hostNameOf, isServing, memberById } from '../../monitoring/status/cluster-status.ts';
import { maintenanceOf } from '../../monitoring/status/maintenance.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { isCutByFault, describeFailedMembers } from '../../monitoring/status/node-words.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice, asNextStep, remediesOf } from '../../state/failures/pure/advice.ts';
import { changesSinceConsent, consentOutdatedError, clusterIdentityChanges, currentConsent } from './consent.ts';
import { memberOf } from './follow.ts';

export interface PlannedNodeStop {
  readonly nodeId: string;
  readonly verb: 'stop' | 'restart' | 'kill';
  readonly consent: Consent;
  /** Member slots of the nodes whose hosts were found not to answer. */
  readonly away?: readonly number[] | undefined;
}

/** True if the other voters are seen to be a quorum. */
export function canSpareNode(status: ClusterStatus, nodeId: string): boolean {
  const { memberSlot } = memberOf(status, nodeId);
  return status.working.filter((slot) => slot !== memberSlot).length >= status.quorumSize;
}

/** True if clients cannot write anyway, so that the stop costs them nothing. */
export function isClusterAlreadyDown(status: ClusterStatus): boolean {
  return status.leader === null || isServing(status) === false;
}

/** null: nothing prevents the stop. */
export function obstacleToStop(stop: PlannedNodeStop, status: ClusterStatus): FailureError | null {
  const { nodeId, consent } = stop;
  const other = clusterIdentityChanges(consent, status);
  if (other.length > 0) return consentOutdatedError(status, other, 'No further node was stopped.');
  const { name, standing } = memberOf(status, nodeId);
  if (consent.outage || standing !== 'voter') return null;
  const outage = !canSpareNode(status, nodeId) && !isClusterAlreadyDown(status);
  const changes = changesSinceConsent(consent, { ...currentConsent(status), outage }, status);
  if (changes.length === 0) return maintenanceConflict(stop, status, maintenanceOf(status)?.nodeId);
  if (consent.serving.length === 0) return wouldLoseQuorum(stop, status);
  return consentOutdatedError(status, changes, `${name} was not stopped.`);
}

/** True if waiting for more samples would not change the verdict. */
export function isStopVerdictFinal(stop: PlannedNodeStop, status: ClusterStatus): boolean {
  const { nodeId, consent, away } = stop;
  if (consent.outage || clusterIdentityChanges(consent, status).length > 0) return true;
  const { memberSlot, standing } = memberOf(status, nodeId);
  if (standing !== 'voter') return true;
  const lost = status.members.filter(
    (one) => consent.serving.includes(one.nodeId) && !status.working.includes(one.memberSlot),
  );
  if (lost.length > 0) return lost.some((one) => one.fresh && staysOut(one));
  return (
    canSpareNode(status, nodeId) || status.leader === null || staysWithoutQuorum(status, { away, without: memberSlot })
  );
}

/** True if waiting cannot produce a quorum: too few voters, excluding `without`, run or will start automatically. */
export function staysWithoutQuorum(
  { members, voters, quorumSize }: ClusterStatus,
  { away = [], without }: Pick<PlannedNodeStop, 'away'> & { without?: number } = {},
): boolean {
  // Wait until all reachable hosts have reported, because the caller's error explains why each node is missing.
  if (members.some(({ fresh, memberSlot }) => !fresh && !away.includes(memberSlot))) return false;
  const out = new Set([without, ...members.filter(staysOut).map(({ memberSlot }) => memberSlot)]);
  return voters.filter((slot) => !out.has(slot)).length < quorumSize;
}

function staysOut({ service }: MemberStatus): boolean {
  return service === null || ['stopped', 'failed'].includes(service.state);
}

/** A node in maintenance may go down at any moment, so the quorum must not need it, unless the preview warned of it. */
export function maintenanceConflict(
  { nodeId, verb, consent }: PlannedNodeStop,
  status: ClusterStatus,
  holderId: string | undefined,
): FailureError | null {
  const holder = memberById(status, holderId);
  if (holder === undefined || holderId === consent.maintenance || !canSpareNode(status, nodeId)) return null;
  const member = memberOf(status, nodeId);
  const staying = status.working.filter((slot) => slot !== member.memberSlot && slot !== holder.memberSlot);
  if (!status.working.includes(member.memberSlot) || staying.length >= status.quorumSize) return null;
  const host = hostNameOf(status, holder);
  return new FailureError({
    kind: 'wouldLoseQuorum',
    host: hostNameOf(status, member),
    message: `Cannot ${verb} ${member.name} now: that could stop writes. ${host} is in maintenance, and may go down at any moment.`,
    nextStep: 'End the maintenance, then run this again.',
    remedies: [{ kind: 'endMaintenance', host }],
  });
}

function wouldLoseQuorum({ nodeId, verb }: PlannedNodeStop, status: ClusterStatus): FailureError {
  const member = memberOf(status, nodeId);
  const out = status.members.filter((one) => !status.working.includes(one.memberSlot));
  const isByFault = out.some((one) => one.pausedBy !== null || one.disabledBy.length > 0 || isCutByFault(one, status));
  return new FailureError({
    kind: 'wouldLoseQuorum',
    host: hostNameOf(status, member),
    message: `Cannot ${verb} ${member.name} now: that would leave fewer than ${status.quorumSize} nodes working. ${describeFailedMembers(status).join(' ')}`,
    ...(isByFault
      ? asNextStep(healFirstAdvice(status))
      : asNextStep(
          {
            text: 'Bring back the nodes that are not working, then run this again.',
            ...remediesOf(nextStepsOf(status)),
          },
          ...remediesWithout(status, out),
        )),
  });
}

export function healFirstAdvice({ cluster }: ClusterStatus): Advice {
  return advice('Heal the fault, then run this again.', { kind: 'healFaults', cluster: cluster.name });
}

/** Advice for hosts that do not answer and may never return. */
function remediesWithout(status: ClusterStatus, out: readonly MemberStatus[]): Advice[] {
  return out
    .filter(({ alive }) => alive === null)
    .map((one) => lostHostAdvice({ cluster: status.cluster.name, node: one.name, host: hostNameOf(status, one) }));
}
