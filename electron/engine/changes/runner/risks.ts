/** Compares a change's risks with those that the operator has accepted. Pure. */
import { compareReleases } from '../../../contract/changes/downgrade.ts';
import type { Accepted, Risk } from '../../../contract/changes/risks.ts';
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import { FailureError, type FailureFacts } from '../../state/failures/failure.ts';

export type AcceptedRisks = Readonly<Accepted['risks']>;

/** `ifRefused` replaces parts of the usual failure. */
export type PlannedRisk = Risk & { readonly ifRefused?: Partial<FailureFacts> };

const refusals: Record<Risk['kind'], (subject?: string) => [FailureKind, nextStep: string]> = {
  interruption: () => ['notAgreed', 'Accept that writes may stop.'],
  consequence: () => ['notAgreed', 'Accept this consequence.'],
  deletion: (name) => ['notConfirmed', `Type ${name} to confirm.`],
  outage: () => ['notAgreed', 'Accept the outage, or first make sure that the quorum can spare a node.'],
  lockout: () => ['notAgreed', 'Prepare the clients, then accept that the others are refused.'],
  exposure: () => ['notAgreed', 'Accept that authentication is turned off, or choose later data.'],
  loss: () => ['lossNotAccepted', 'Accept the loss.'],
  downgrade: (from) => ['downgradeNotAccepted', `Upgrade this console to ${from}, or confirm the downgrade.`],
};

export function isRiskAccepted({ kind, subject }: Pick<Risk, 'kind' | 'subject'>, accepted: AcceptedRisks): boolean {
  // A preview also asks the hosts for their release, which may be later than the stored release.
  const isLarger = (from = '') => kind === 'downgrade' && compareReleases(from, subject ?? '') > 0;
  return accepted.some((one) => one.kind === kind && (one.subject === subject || isLarger(one.subject)));
}

/** Throws FailureError for the first risk that is certain and was not accepted. Call it before any host is changed. */
export function refuseUnacceptedRisks(risks: readonly PlannedRisk[], accepted: AcceptedRisks): void {
  const risk = risks.find((one) => !one.isPossible && !isRiskAccepted(one, accepted));
  if (risk === undefined) return;
  const [kind, nextStep] = refusals[risk.kind](risk.subject);
  throw new FailureError({ kind, message: `${risk.text} Nothing was changed.`, nextStep, ...risk.ifRefused });
}
