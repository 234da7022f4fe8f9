/**
 * Finds out when a slot was decided. The log contains no times, but the history of samples says how far each node was.
 * The slot was decided between the last sample in which no node had it and the first in which one had. The search
 * begins with few points over the whole history and narrows down.
 */
import type { HistoryBatch, HistoryQuestion } from '../../../contract/history.ts';
import type { Period } from '../../../contract/period.ts';
import { seriesKey } from '../../../contract/series.ts';
import type { SlotDetail } from '../../../contract/slots.ts';

/** Most requested slots are recent, and the last hour is stored second by second. */
const LOOKED_BACK_MS = [3600 * 1000, 14 * 24 * 3600 * 1000];
const POINTS = 600;
const SAMPLE_MS = 1000;

export interface HistorySource {
  readonly query: (question: HistoryQuestion) => Promise<HistoryBatch>;
}

export type DecidedBetween = NonNullable<SlotDetail['decidedBetween']>;

/** The highest decided slot of all nodes at each point in time. -1: no sample. */
type HowFar = (period: Period) => Promise<readonly { readonly atUnixMs: number; readonly decidedUpTo: number }[]>;

/** For a slot that is already decided. null: there are no samples of these nodes. */
export async function decidedWhen(
  history: HistorySource,
  about: { readonly slot: number; readonly nodeIds: readonly string[]; readonly nowUnixMs: number },
): Promise<DecidedBetween | null> {
  const { slot, nodeIds, nowUnixMs } = about;
  const keys = nodeIds.map((nodeId) => seriesKey(nodeId, 'decidedUpTo'));
  const howFar: HowFar = async (period) => {
    const question = { keys, ...period, maxPoints: POINTS, mean: false, source: 'own' } as const;
    const { atUnixMs, series } = await history.query(question);
    return atUnixMs.map((each, at) => ({
      atUnixMs: each,
      decidedUpTo: Math.max(...keys.map((key) => series[key]?.[at] ?? -1)),
    }));
  };
  let found: DecidedBetween | null = null;
  for (const backMs of LOOKED_BACK_MS) {
    found = await closeIn(howFar, slot, { fromUnixMs: nowUnixMs - backMs, toUnixMs: nowUnixMs });
    if (found === null || found.afterUnixMs !== null) return found;
  }
  return found;
}

async function closeIn(howFar: HowFar, slot: number, whole: Period): Promise<DecidedBetween | null> {
  let found: DecidedBetween | null = null;
  for (let period = whole; ; ) {
    const rows = await howFar(period);
    const at = rows.findIndex(({ decidedUpTo }) => decidedUpTo >= slot);
    const reached = rows[at];
    const before = rows.findLast(({ decidedUpTo }, index) => (at < 0 || index < at) && decidedUpTo >= 0);
    if (reached === undefined && before === undefined) return found;
    const next = (reached && rows[at + 1]?.atUnixMs) ?? period.toUnixMs;
    // A row that combines several samples has their highest value, which may be from any time before the next row. If
    // no row has the slot, it was decided after the last one.
    const byUnixMs = reached === undefined || next - reached.atUnixMs > SAMPLE_MS ? next : reached.atUnixMs;
    found = { afterUnixMs: before?.atUnixMs ?? null, byUnixMs };
    const closer = { fromUnixMs: (before ?? rows[at - 1])?.atUnixMs ?? period.fromUnixMs, toUnixMs: byUnixMs };
    const lengthMs = closer.toUnixMs - closer.fromUnixMs;
    if (lengthMs <= SAMPLE_MS || lengthMs >= period.toUnixMs - period.fromUnixMs) return found;
    period = closer;
  }
}
