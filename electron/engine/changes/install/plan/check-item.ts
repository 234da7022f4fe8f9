/** Creates the results of checking a host. */
import type { HostCheckFix, HostCheckResult } from '../../../../contract/changes/checks.ts';
import type { Failure } from '../../../../contract/model/model.ts';

export interface HostCheckFinding extends HostCheckResult {
  /** The node cannot be installed as requested. `found` says why. */
  readonly refusal?: Failure['kind'];
}

export function blockingFinding(refusal: Failure['kind'], item: HostCheckResult): HostCheckFinding {
  return { ...item, refusal };
}

export function passedCheck(check: string, found: string): HostCheckResult {
  return { check, verdict: 'pass', found, nextStep: null, fix: null };
}

/** A finding that allows a node to run, but may cause problems. */
export function warningCheck(
  check: string,
  found: string,
  nextStep: string,
  fix: HostCheckFix | null = null,
): HostCheckResult {
  return { check, verdict: 'warn', found, nextStep, fix };
}

/** A finding that makes the host unfit to run a node. */
export function failedCheck(
  check: string,
  found: string,
  nextStep: string,
  fix: HostCheckFix | null = null,
): HostCheckResult {
  return { check, verdict: 'fail', found, nextStep, fix };
}

/** The host gave no answer, or could not be asked. */
export function unknownCheck(check: string, found: string, nextStep: string | null): HostCheckResult {
  return { check, verdict: 'unknown', found, nextStep, fix: null };
}
