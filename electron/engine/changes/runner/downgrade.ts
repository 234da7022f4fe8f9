/** A console can install only its own release. These checks handle a cluster that runs a later release. Pure. */
import { type Downgrade, describeDowngrade, downgradeTo } from '../../../contract/changes/downgrade.ts';
import { FailureError, type FailureFacts } from '../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';

type Released = Pick<StoredCluster, 'name' | 'releaseVersion'>;

/** Throws FailureError `downgradeNotAccepted`, unless this downgrade or a larger one was accepted. */
export function refuseDowngrade(cluster: string | undefined, planned?: Downgrade, accepted?: Downgrade): void {
  if (planned === undefined) return;
  if (accepted?.to === planned.to && downgradeTo(accepted.from, [planned.from]) === undefined) return;
  throw new FailureError({
    kind: 'downgradeNotAccepted',
    message: `${describeDowngrade(planned)} The downgrade was not confirmed, so no node was changed.`,
    nextStep: `Upgrade this console to ${planned.from}, or review the plan and confirm the downgrade.`,
    remedies: [{ kind: 'showPlan', cluster }],
  });
}

/**
 * Refuses a console that is older than the cluster, for changes that keep the cluster's release and so cannot downgrade
 * it. null: `release` is the same or later.
 */
export function oldConsoleFailure({ name, releaseVersion }: Released, release: string): FailureFacts | null {
  const downgrade = downgradeTo(release, [releaseVersion]);
  if (downgrade === undefined) return null;
  const { from, to } = downgrade;
  return {
    kind: 'consoleTooOld',
    message: `${name} runs Synod ${from}, and this console can only install ${to}, which would be a downgrade.`,
    nextStep: `Upgrade this console to ${from}. To downgrade the whole cluster instead, apply its plan first.`,
    remedies: [{ kind: 'showPlan', cluster: name }],
  };
}

/** `consoleTooOld` as the refusals of a preview. */
export function oldConsoleRefusals(cluster: Released, release: string): Advice[] {
  const failure = oldConsoleFailure(cluster, release);
  return failure === null ? [] : [failureAsAdvice(failure)];
}

/** The warning of a restore or recovery, which also installs `release`. */
export function releaseChangeWarnings({ releaseVersion }: Released, release: string): string[] {
  const downgrade = downgradeTo(release, [releaseVersion]);
  if (downgrade) return [describeDowngrade(downgrade)];
  return releaseVersion === release ? [] : [`The nodes are also upgraded, from ${releaseVersion} to ${release}.`];
}
