/** Creates the results of checking a host. */
import type { CheckFix, CheckItem } from '../../../../contract/checks.ts';
import type { Failure } from '../../../../contract/model.ts';

export interface CheckFinding extends CheckItem {
  /** The node cannot be installed as requested. `found` says why. */
  readonly refusal?: Failure['kind'];
}

export function blockingFinding(refusal: Failure['kind'], item: CheckItem): CheckFinding {
  return { ...item, refusal };
}

export function passedCheck(check: string, found: string): CheckItem {
  return { check, verdict: 'pass', found, nextStep: null, fix: null };
}

/** A finding that allows a node to run, but may cause problems. */
export function warningCheck(check: string, found: string, nextStep: string, fix: CheckFix | null = null): CheckItem {
  return { check, verdict: 'warn', found, nextStep, fix };
}

/** A finding that makes the host unfit to run a node. */
export function failedCheck(check: string, found: string, nextStep: string, fix: CheckFix | null = null): CheckItem {
  return { check, verdict: 'fail', found, nextStep, fix };
}

/** The host gave no answer, or could not be asked. */
export function unknownCheck(check: string, found: string, nextStep: string | null): CheckItem {
  return { check, verdict: 'unknown', found, nextStep, fix: null };
}
