/** Says whether the leader is in the preferred site, and if not, why. Pure. */
import type { LeaderSiteObstacle } from '../../../../cluster-node/shared/contract/cluster/leader-site.ts';
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type Labelled, labelOf } from '../../../contract/model/labels.ts';
import type { LeaderSiteView } from '../../../contract/model/survival.ts';
import { type Advice, advice, remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, leaderMember } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';

export function isInLeaderSite({ cluster, hosts }: ClusterStatus, { hostId }: MemberStatus): boolean {
  const site = cluster.settings?.leaderSite;
  return site !== undefined && labelOf(hosts.get(hostId) ?? {}, 'site') === site;
}

/** A sentence if none of the hosts is in the site. */
export function emptyLeaderSiteWarning(site: string | undefined, hosts: readonly Labelled[]): string[] {
  if (site === undefined || hosts.some((host) => labelOf(host, 'site') === site)) return [];
  return [`The preferred leader site is ${site}, but no host of the cluster has the label site=${site}.`];
}

/** undefined: no site is preferred. */
export function leaderSiteOf(status: ClusterStatus): LeaderSiteView | undefined {
  const { cluster, members, hosts } = status;
  const site = cluster.settings?.leaderSite;
  if (site === undefined) return undefined;
  const leader = leaderMember(status);
  const isThere = leader === null ? null : isInLeaderSite(status, leader);
  const where = leader
    ? `${leader.name} is the leader, ${isThere ? 'in' : 'outside'} the preferred site ${site}.`
    : `Site ${site} is preferred, and no leader is known.`;
  const [reason] = [
    ...emptyLeaderSiteWarning(
      site,
      members.map(({ hostId }) => hosts.get(hostId) ?? {}),
    ),
    ...notApplied(status, site),
    ...(leader?.sample?.leaderSite?.obstacle ? [describeObstacle(leader.sample.leaderSite.obstacle)] : []),
  ];
  if (reason === undefined) return { site, isThere, text: where };
  return { site, isThere, text: `${where} ${adviceText(reason)}`, ...remediesOf([reason]) };
}

/** Nodes read the site and their own label from their configuration. */
function notApplied(status: ClusterStatus, site: string): Advice[] {
  const names = status.members
    .filter((member) => {
      const reported = member.sample?.leaderSite;
      return (
        member.sample !== null && (reported?.site !== site || reported.isInSite !== isInLeaderSite(status, member))
      );
    })
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const text = `The site or the labels have changed for ${formatList(names)}: apply the plan.`;
  return [advice(text, { kind: 'applyPlan', cluster: status.cluster.name })];
}

function describeObstacle(obstacle: LeaderSiteObstacle): string {
  if (obstacle.kind === 'unsteady')
    return `Leadership is transferred once all links have been stable for ${formatDuration(obstacle.needsCalmMs)}.`;
  return {
    chosen: 'An operator transferred leadership to this node, so it remains the leader until the next transfer.',
    held: 'Leadership is not transferred while an operation, a drill or an injected fault is in progress.',
    noCandidate: 'No node in that site can take over: each is unavailable, behind, slow or partly cut off.',
  }[obstacle.kind];
}
