/** The oldest release whose nodes this console works with, and what it says about clusters that run an earlier one. */
import { compareReleases } from '../../contract/changes/downgrade.ts';
import type { Failure } from '../../contract/model/model.ts';

export const MINIMUM_RELEASE = '0.8.0';

/** Each upgrades the release before it without an outage. The first one does that for all earlier releases. */
const BRIDGE_RELEASES = ['0.7.0', MINIMUM_RELEASE];

/** Why a cluster can only be upgraded or destroyed. */
export interface UpgradeNeed extends Pick<Failure, 'message' | 'nextStep' | 'remedies'> {
  readonly kind: 'upgradeNeeded';
  /** The release of the cluster's nodes, without its build. */
  readonly release: string;
  /** This console cannot upgrade the cluster either. */
  readonly isBlocked: boolean;
}

/** `release` names a build, such as 0.6.0-1f3a5c7e9b2d. */
export const isUnsupportedRelease = (release: string): boolean => compareReleases(release, MINIMUM_RELEASE) < 0;

/** Earlier nodes do not learn at their start that their cluster was replaced. */
export const canStartFrozen = (release: string): boolean => compareReleases(release, '0.9.0') >= 0;

/** The consoles that take a cluster to the minimum release, in order. Only the first one works with its nodes. */
const bridgesFrom = (release: string) => BRIDGE_RELEASES.filter((bridge) => compareReleases(bridge, release) > 0);

const adviceAgainstOutage = (release: string) =>
  `To avoid the outage, first upgrade the cluster with Synod ${bridgesFrom(release).join(', and then with ')}.`;

/** `unfinished`: a change that only a console that works with these nodes can finish, such as "a restore". */
export function upgradeNeedFor(cluster: string, build: string, unfinished: string | null = null): UpgradeNeed {
  const release = build.replace(/-.*/, '');
  const message = `${cluster} runs Synod ${release}, and this console can monitor and change only clusters that run ${MINIMUM_RELEASE} or later.`;
  const need = { kind: 'upgradeNeeded', release, message, isBlocked: unfinished !== null } as const;
  if (unfinished !== null)
    return {
      ...need,
      nextStep: `This console cannot upgrade it, because ${unfinished} did not finish. Finish that change and upgrade the cluster with Synod ${bridgesFrom(release)[0]}, or destroy the cluster.`,
      remedies: [{ kind: 'destroyCluster', cluster }],
    };
  return {
    ...need,
    nextStep: `Upgrade the cluster. Writes stop during the upgrade, because all nodes are stopped together. ${adviceAgainstOutage(release)}`,
    remedies: [{ kind: 'upgradeCluster', cluster }],
  };
}

export const describeUpgradeOutage = ({ release }: UpgradeNeed): string =>
  `The upgrade from Synod ${release} stops all nodes together, so writes and reads stop until they have started again. ${adviceAgainstOutage(release)}`;

/** Follows the refusals of an upgrade, whose own advice may need a change that is refused until then. */
export const repairBeforeUpgradeAdvice = ({ release }: UpgradeNeed): string =>
  `The upgrade needs all hosts. If a node must be replaced or the cluster recovered, do that with Synod ${bridgesFrom(release)[0]}.`;

/** The schema of the fleet file that the minimum release writes. Releases since 0.2.0 all have it. */
const MINIMUM_FLEET_SCHEMA = 6;

/** A state directory does not name the release that last used it, so its schema and its clusters decide. */
export function isUnsupportedState(fleet: { schema: number; releases: readonly string[] }): boolean {
  return fleet.schema < MINIMUM_FLEET_SCHEMA || fleet.releases.some(isUnsupportedRelease);
}

export const describeStateCopy = (copy: string): string =>
  `This state directory, or a cluster in it, is from a release before Synod ${MINIMUM_RELEASE}. Before the directory is converted, a copy is saved in ${copy}. This console upgrades such clusters only with an outage. The status of each cluster says how to avoid it.`;
