/** Checks whether a host's clock is right, and whether a time service keeps it right. */
import { formatDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { CheckItem } from '../../../../contract/checks.ts';
import { median } from '../../../../shared/statistics.ts';
import { fail, pass, unknown, warn } from '../../install/plan/check-item.ts';
import { WRONG_OFFSET_MS } from '../../install/plan/fitness.ts';
import type { HostProbe } from '../probes/probe.ts';
import { startClockService } from './fixes.ts';

/** Certificates, leases and timelines work with offsets up to this. */
const SMALL_OFFSET_MS = 250;

export interface ClockReading {
  /** Host clock minus this computer's clock, in milliseconds. null: unknown. */
  readonly offsetMs: number | null;
  /**
   * Median offset of all hosts in this check, including this one. 0, this computer's clock, if there are fewer than
   * three.
   */
  readonly medianOffsetMs: number;
  readonly comparedHosts: number;
}

export function clockItems(reading: ClockReading, { clock }: HostProbe): CheckItem[] {
  return [offsetItem(reading), disciplineItem(clock)];
}

function offsetItem({ offsetMs, medianOffsetMs, comparedHosts }: ClockReading): CheckItem {
  if (offsetMs === null) return unknown('clock', 'not reported', 'See `date` on the host.');
  const fromMedian = offsetMs - medianOffsetMs;
  const reference = comparedHosts >= 3 ? `the median of ${comparedHosts} hosts` : "this computer's";
  const found = `${sayOffset(fromMedian)} from ${reference}`;
  const size = Math.abs(fromMedian);
  if (size >= WRONG_OFFSET_MS)
    return fail('clock', found, 'Set the clock and enable time synchronisation, then check again.');
  if (size >= SMALL_OFFSET_MS) return warn('clock', found, 'Set up time synchronisation (chrony, systemd-timesyncd).');
  return pass('clock', found);
}

function disciplineItem(clock: HostProbe['clock']): CheckItem {
  const check = 'clock service';
  if (clock.service === null) {
    const fix = clock.installed === null ? null : startClockService(clock.installed);
    const nextStep = fix ? `Start ${clock.installed}.` : 'Install chrony, or let the hypervisor synchronise the clock.';
    return warn(check, 'no known time service is running', nextStep, fix);
  }
  if (clock.isSynchronised === null)
    return unknown(check, `${clock.service} is running, but does not report whether it is synchronised`, null);
  return clock.isSynchronised
    ? pass(check, `${clock.service}, synchronised`)
    : warn(check, `${clock.service} is running, not synchronised yet`, 'Check that it can reach its time servers.');
}

function sayOffset(milliseconds: number): string {
  return `${milliseconds < 0 ? '-' : '+'}${formatDuration(Math.abs(milliseconds))}`;
}

/**
 * Median of the known offsets. 0, this computer's clock, if there are fewer than three: of two clocks, nobody knows
 * which one is right.
 */
export function medianOffset(offsets: readonly (number | null)[]): { medianOffsetMs: number; comparedHosts: number } {
  const known = offsets.filter((offset) => offset !== null);
  if (known.length < 3) return { medianOffsetMs: 0, comparedHosts: known.length };
  return { medianOffsetMs: median(known, (ms) => ms) ?? 0, comparedHosts: known.length };
}
