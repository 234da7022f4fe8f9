/** A console can install only its own release. These checks handle a cluster that runs a later release. Pure. */
import { downgradeRisks } from '../../../contract/changes/downgrade.ts';
import type { FailureFacts } from '../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';

type Released = Pick<StoredCluster, 'name' | 'releaseVersion'>;

/**
 * Refuses a console that is older than the cluster, for changes that keep the cluster's release and so cannot downgrade
 * it. null: `release` is the same or later.
 */
export function oldConsoleFailure({ name, releaseVersion }: Released, release: string): FailureFacts | null {
  const from = downgradeRisks(release, [releaseVersion])[0]?.subject;
  if (from === undefined) return null;
  return {
    kind: 'consoleTooOld',
    message: `${name} runs Synod ${from}, and this console can only install ${release.replace(/\+.*/, '')}, which would be a downgrade.`,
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
export function releaseChangeWarnings({ releaseVersion }: Released, release: string): Advice[] {
  const risks = downgradeRisks(release, [releaseVersion]);
  if (risks.length > 0) return risks;
  return releaseVersion === release ? [] : [`The nodes are also upgraded, from ${releaseVersion} to ${release}.`];
}
