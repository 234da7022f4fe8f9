/** Checks whether a host's clock is right, and whether a time service keeps it right. */
import { formatDuration } from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostCheckResult } from '../../../../../contract/changes/checks.ts';
import { median } from '../../../../../shared/statistics.ts';
import { failedCheck, passedCheck, unknownCheck, warningCheck } from '../../../install/plan/check-item.ts';
import { MAX_CLOCK_OFFSET_MS } from '../../../install/plan/fitness.ts';
import type { HostProbeResult } from '../probes/probe.ts';
import { startClockServiceFix } from './fixes.ts';

/** Certificates, leases and timelines work with offsets up to this. */
const SMALL_OFFSET_MS = 250;

export interface ClockReading {
  /** Host clock minus this computer's clock, in milliseconds. null: unknown. */
  readonly offsetMs: number | null;
  /**
   * Median offset of all hosts in this check, including this one. With fewer than three hosts it is 0, so this
   * computer's clock is the reference.
   */
  readonly medianOffsetMs: number;
  readonly comparedHosts: number;
}

export function hostClockChecks(reading: ClockReading, { clock }: HostProbeResult): HostCheckResult[] {
  return [offsetItem(reading), disciplineItem(clock)];
}

function offsetItem({ offsetMs, medianOffsetMs, comparedHosts }: ClockReading): HostCheckResult {
  if (offsetMs === null) return unknownCheck('clock', 'not reported', 'See `date` on the host.');
  const fromMedian = offsetMs - medianOffsetMs;
  const reference = comparedHosts >= 3 ? `the median of ${comparedHosts} hosts` : "this computer's";
  const found = `${describeOffset(fromMedian)} from ${reference}`;
  const size = Math.abs(fromMedian);
  if (size >= MAX_CLOCK_OFFSET_MS)
    return failedCheck('clock', found, 'Set the clock and enable time synchronisation, then check again.');
  if (size >= SMALL_OFFSET_MS)
    return warningCheck('clock', found, 'Set up time synchronisation (chrony, systemd-timesyncd).');
  return passedCheck('clock', found);
}

function disciplineItem(clock: HostProbeResult['clock']): HostCheckResult {
  const check = 'clock service';
  if (clock.service === null) {
    const fix = clock.installed === null ? null : startClockServiceFix(clock.installed);
    const nextStep = fix ? `Start ${clock.installed}.` : 'Install chrony, or let the hypervisor synchronise the clock.';
    return warningCheck(check, 'no known time service is running', nextStep, fix);
  }
  if (clock.isSynchronised === null)
    return unknownCheck(check, `${clock.service} is running, but does not report whether it is synchronised`, null);
  return clock.isSynchronised
    ? passedCheck(check, `${clock.service}, synchronised`)
    : warningCheck(
        check,
        `${clock.service} is running, not synchronised yet`,
        'Check that it can reach its time servers.',
      );
}

function describeOffset(milliseconds: number): string {
  return `${milliseconds < 0 ? '-' : '+'}${formatDuration(Math.abs(milliseconds))}`;
}

/**
 * Median of the known offsets. With fewer than three, returns 0 and so trusts this computer's clock, because two clocks
 * cannot show which of them is wrong.
 */
export function medianClockOffset(offsets: readonly (number | null)[]): {
  medianOffsetMs: number;
  comparedHosts: number;
} {
  const known = offsets.filter((offset) => offset !== null);
  if (known.length < 3) return { medianOffsetMs: 0, comparedHosts: known.length };
  return { medianOffsetMs: median(known, (ms) => ms) ?? 0, comparedHosts: known.length };
}
