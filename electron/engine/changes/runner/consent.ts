/** Builds the consent that goes with a preview, and explains why a consent no longer holds. Pure. */
import { describeClientLimit } from '../../../../cluster-node/shared/contract/clients/client-limits.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type Consent } from '../../../contract/changes/consent.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { dataChangeSinceConsent, outdatedPreviewError } from './data-consent.ts';

/** `serving`: member slots. */
export function consentOf(
  { cluster, members }: ClusterStatus,
  { outage, serving = [] }: { outage: boolean; serving?: readonly number[] },
): Consent {
  return {
    clusterId: cluster.clusterId,
    generation: cluster.generation?.number ?? 1,
    members: members.map(({ nodeId }) => nodeId),
    serving: members.filter(({ memberSlot }) => serving.includes(memberSlot)).map(({ nodeId }) => nodeId),
    outage,
  };
}

/** With one or two voters, stopping any voter stops writes. */
export function needsEveryVoter({ voters, quorumSize }: ClusterStatus): boolean {
  return voters.length - 1 < quorumSize;
}

/** What restarting the nodes one by one costs clients. A single voter cannot avoid it, so there it is no `outage`. */
export function restartRisks(status: ClusterStatus): Risk[] {
  if (!needsEveryVoter(status) || isServing(status) === false) return [];
  const text = `Writes to ${status.cluster.name} stop while its nodes restart, because its quorum needs all of them.`;
  return [{ kind: status.voters.length > 1 ? 'outage' : 'interruption', text }];
}

/** The consent that a preview would come with now, if it stopped no node. */
export function currentConsent(status: ClusterStatus): Consent {
  return consentOf(status, { outage: false, serving: status.working });
}

/** One sentence for each change to the cluster's identity since the preview. */
export function clusterIdentityChanges(given: Consent, status: ClusterStatus): string[] {
  const { generation, members } = currentConsent(status);
  const { name } = status.cluster;
  const come = members.filter((nodeId) => !given.members.includes(nodeId));
  const isSame = come.length === 0 && members.length === given.members.length;
  return [
    ...(generation === given.generation ? [] : [`${name} was restored or recovered.`]),
    ...(isSame ? [] : [`The members of ${name} have changed: now they are ${namesOf(status, members)}.`]),
  ];
}

/** One sentence for each way in which `now` is worse than what was accepted. Empty: the consent holds. */
export function changesSinceConsent(given: Consent, now: Consent, status: ClusterStatus): string[] {
  const other = clusterIdentityChanges(given, status);
  if (given.abandons !== undefined && now.abandons !== undefined && given.abandons !== now.abandons)
    other.push('Another change would be abandoned.');
  const [shown, current] = [given.replacesLimit, now.replacesLimit];
  if (shown !== undefined && current && (shown === null || shown.version !== current.version))
    other.push(`Another limit was set: ${describeClientLimit(current)}`);
  if (other.length > 0 || given.outage) return other;
  const lost = given.serving.filter((nodeId) => !now.serving.includes(nodeId));
  return [
    ...(lost.length === 0
      ? []
      : [`${namesOf(status, lost)} no longer ${lost.length === 1 ? 'serves' : 'serve'} clients.`]),
    ...(now.outage ? ['Writes would stop, and that was not accepted.'] : []),
  ];
}

/** `done`: says how far the command has got. */
export function consentOutdatedError(
  { cluster }: ClusterStatus,
  changes: readonly string[],
  done: string,
): FailureError {
  return new FailureError({
    kind: 'consentOutdated',
    message: `${cluster.name} has changed since the preview. ${changes.join(' ')} ${done}`,
    nextStep: 'Check the state of the cluster, then run this again for a new preview.',
    remedies: [{ kind: 'showStatus', cluster: cluster.name }],
  });
}

/** Before the first change. Without `now`, only generation and members count. Throws FailureError `consentOutdated`. */
export function refuseOutdatedConsent(given: Consent | undefined, status: ClusterStatus, now?: Consent): void {
  if (given === undefined) return;
  const nodes = [...status.members, ...status.leaving];
  const hostOf = (id: string) => status.hosts.get(nodes.find(({ nodeId }) => nodeId === id)?.hostId ?? '')?.name ?? id;
  const ofData = now && dataChangeSinceConsent(given, now, hostOf);
  if (ofData) throw outdatedPreviewError(given.data?.kept ? 'recovery' : 'restore', status.cluster.name, ofData);
  const changes = given.data
    ? []
    : now
      ? changesSinceConsent(given, now, status)
      : clusterIdentityChanges(given, status);
  if (changes.length > 0) throw consentOutdatedError(status, changes, 'Nothing was changed.');
}

function namesOf({ members }: ClusterStatus, nodeIds: readonly string[]): string {
  return formatList(members.filter(({ nodeId }) => nodeIds.includes(nodeId)).map(({ name }) => name));
}
