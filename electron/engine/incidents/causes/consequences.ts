/** Distinguishes the consequences of an injected fault from real causes. */
import { isMildFault, isWithinReach } from '../../../../cluster-node/shared/judgement/causes/fault-reach.ts';
import { beginsWithEffect, FULL_COVERAGE_RATIO } from '../../../../cluster-node/shared/judgement/causes/ranking.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { overlapMs, periodContains, periodMs } from '../../../shared/periods.ts';
import type { NamedCause } from './cause.ts';
import { SAMPLE_SKEW_MS } from './facts.ts';

/** A node needs up to this long after a fault to start, connect and catch up. */
const AFTERMATH_MS = 15_000;
/** A busy host has shorter pauses and silences. */
const FAILURE_MS = 3000;

const beginsAtOnce = (one: Period, source: Period) => Math.abs(one.fromUnixMs - source.fromUnixMs) <= SAMPLE_SKEW_MS;
const isAftermath = ({ name }: NamedCause) => name === 'catchUp' || name === 'majorityGone';

/** Whether the cause took a node out of service. */
export const isNodeFailure = (one: NamedCause) =>
  one.strength?.isDown === true ||
  (periodMs(one) >= FAILURE_MS &&
    (one.affectsWrites === true || ['paused', 'linkCut', 'diskFull'].includes(one.name)) &&
    one.nodes.length > 0);

/** Whether `one` is within the reach of the fault `source`, and at the same time. */
function mayFollowFrom(one: NamedCause, source: NamedCause): boolean {
  const { fault, fromUnixMs, toUnixMs } = source;
  if (fault === undefined || one.fault !== undefined) return false;
  if (!periodContains({ fromUnixMs: fromUnixMs - SAMPLE_SKEW_MS, toUnixMs: toUnixMs + AFTERMATH_MS }, one))
    return false;
  if (
    !isWithinReach(
      fault,
      one.name,
      one.nodes.map(({ nodeId }) => nodeId),
    )
  )
    return false;
  // An injected delay can silence a link or cost the majority only when it begins.
  if (fault.kind === 'slowLinks' && one.name !== 'linkSlow') return beginsAtOnce(one, source);
  return isAftermath(one) || (one.fromUnixMs <= toUnixMs && (fault.kind !== 'command' || beginsAtOnce(one, source)));
}

/** Returns the fault of which each cause is a consequence. undefined: the cause is real, or is itself a fault. */
export function faultsBehind(all: readonly NamedCause[]): (one: NamedCause) => NamedCause | undefined {
  const faults = all.filter(({ fault }) => fault !== undefined);
  const reaching = (one: NamedCause) => faults.find((fault) => mayFollowFrom(one, fault));
  const real = faults.length === 0 ? [] : all.filter((one) => isNodeFailure(one) && !reaching(one));
  const followsRealFailure = (one: NamedCause) =>
    one.name === 'majorityGone' && real.some((failure) => overlapMs(failure, one) > periodMs(one) / 2);
  return (one) => (followsRealFailure(one) ? undefined : reaching(one));
}

/** An injected fault explains any effect that its consequences explain. If it spans the effect, brief causes are ignored. */
export function withFaults(all: readonly NamedCause[], matter: Period, couldExplain: (one: NamedCause) => boolean) {
  const faultOf = faultsBehind(all);
  // Links that slow down later may do so for another reason.
  const shows = (one: NamedCause, source: NamedCause) =>
    faultOf(one) !== undefined &&
    mayFollowFrom(one, source) &&
    (source.fault?.kind !== 'slowLinks' || beginsAtOnce(one, source));
  const biting = all.filter((source) => source.fault && all.some((one) => shows(one, source) && couldExplain(one)));
  const bites = (one: NamedCause) => biting.some(({ fault }) => fault === one.fault);
  const plain = all.filter((one) => couldExplain(one) && (one.strength?.isDown || one.harm || one.name === 'paused'));
  const real = all.filter(
    (one) => couldExplain(one) && isNodeFailure(one) && !faultOf(one) && overlapMs(one, matter) > periodMs(matter) / 2,
  );
  const isHarmless = (one: NamedCause) => one.fault && real.length > 0 && (!bites(one) || isMildFault(one.fault));
  const isCovered = biting.some(
    (fault) => beginsWithEffect(fault, matter) && overlapMs(fault, matter) > periodMs(matter) * FULL_COVERAGE_RATIO,
  );
  const isSlight = (one: NamedCause) =>
    isCovered && !one.strength?.isDown && overlapMs(one, matter) < periodMs(matter) / 2;
  return {
    faultOf,
    /** A fault that showed no consequence while something else did, or that the cluster tolerated until a real failure. */
    isWeak: (one: NamedCause) =>
      one.fault !== undefined &&
      (bites(one)
        ? real.some(({ fromUnixMs }) => fromUnixMs > one.fromUnixMs + SAMPLE_SKEW_MS)
        : biting.length + plain.length > 0),
    explains: (one: NamedCause) =>
      !isHarmless(one) && (bites(one) || (couldExplain(one) && !faultOf(one) && !isSlight(one))),
  };
}
