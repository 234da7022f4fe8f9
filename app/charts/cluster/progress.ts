/** The progress of each node's log. Nodes are sampled at different times, which must not appear as a lag. */
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../../electron/contract/basics/period.ts';
import type { ChartRecording } from '../../live/recording.ts';
import { columnsToSampleRows, groupIntoValuePeriods, type SampleRow, seriesValueAt } from '../../live/rows.ts';
import { type ChartLine, lineExistsAt } from '../chart-line.ts';
import { findDataGaps, MAX_JOINED_SAMPLE_GAP_MS } from '../gaps.ts';
import type { TimelineSpan } from '../spans.tsx';

const DECIDED = '/decidedUpTo';
/** The samples of one row were taken within this time. */
const SKEW_MS = 2000;
/** A tighter bound on the skew of a row's samples. Sampling alone does not exceed it for many consecutive rows. */
const DEFAULT_SKEW_MS = 1500;
const STEADY_ROWS = 5;

/** The series of the slot that all nodes without a lag have reached. */
export const REACHED_SLOT_SERIES = 'log/reached';

export const lagSeriesKey = (decided: string) => decided.replace(DECIDED, '/lag');

/**
 * Adds a series with each node's lag. A node lags if it lacks slots that another node had `SKEW_MS` earlier, or if it
 * stays more than `DEFAULT_SKEW_MS` behind. The other nodes are drawn at the slot that they have all reached.
 */
export function withLagSeries(rows: readonly SampleRow[]): readonly SampleRow[] {
  const keys = Object.keys(rows.at(-1)?.columns ?? {}).filter((key) => key.endsWith(DECIDED));
  const slots = rows.map((row) => keys.map((key) => seriesValueAt(row, key)));
  // A row may lack the samples of the nodes that are ahead. Their last slots then still count.
  const latest = keys.map(() => ({ t: -Infinity, slot: 0 }));
  const heads = rows.map(({ t }, at) => {
    for (const [node, slot] of (slots[at] ?? []).entries()) if (slot !== null) latest[node] = { t, slot };
    return Math.max(...latest.map((one) => (t - one.t < MAX_JOINED_SAMPLE_GAP_MS ? one.slot : 0)));
  });
  const isSteadilyBehind = (at: number, node: number) => {
    const from = at - STEADY_ROWS;
    const perMs = ((heads[at] ?? 0) - (heads[from] ?? 0)) / ((rows[at]?.t ?? 0) - (rows[from]?.t ?? 0));
    const isBehind = (head: number, row: number) =>
      head - (slots[from + row]?.[node] ?? head) > perMs * DEFAULT_SKEW_MS;
    return from >= 0 && perMs >= 0 && heads.slice(from, at + 1).every(isBehind);
  };
  let earlier = -1;
  const lagging = rows.map(({ t }, at) => {
    // Go back at least two rows: in a long period, adjacent rows may hold one interval's end and the next one's start.
    while (earlier < at - 2 && (rows[earlier + 1]?.t ?? t) <= t - SKEW_MS) earlier += 1;
    // After a restore the log begins anew, at a lower slot.
    const due = (heads[earlier] ?? 0) > (heads[at] ?? 0) ? 0 : (heads[earlier] ?? 0);
    return (slots[at] ?? []).map(
      (slot, node) => slot !== null && slot !== heads[at] && (slot < due || isSteadilyBehind(at, node)),
    );
  });
  // The lag began when the node stopped making progress.
  for (let at = rows.length - 2; at >= 0; at--)
    lagging[at] = (slots[at] ?? []).map((slot, node) => {
      const isStuck = lagging[at + 1]?.[node] && slot === slots[at + 1]?.[node] && slot !== heads[at];
      return Boolean(lagging[at]?.[node] || isStuck);
    });
  const reached = slots.map((all, at) =>
    Math.min(...all.flatMap((slot, node) => (lagging[at]?.[node] ? [] : (slot ?? [])))),
  );
  const series = keys.flatMap((key, node) => {
    const column = (figure: (own: number, all: number) => number) =>
      reached.map((all, at) => {
        const own = slots[at]?.[node] ?? null;
        return own === null || !Number.isFinite(all) ? null : figure(own, all);
      });
    return [
      [key, column(Math.min)],
      [lagSeriesKey(key), column((own, all) => Math.max(0, all - own))],
    ];
  });
  series.push([REACHED_SLOT_SERIES, reached.map((slot) => (Number.isFinite(slot) ? slot : null))]);
  return columnsToSampleRows({ atUnixMs: rows.map(({ t }) => t), series: Object.fromEntries(series) });
}

/** Describes a lag by its peak if it has ended (last value 0), and with "at least" if it is still growing. */
function lagText(slots: readonly number[]): string {
  const [before = 0, last = 0] = slots.slice(-2);
  if (last === 0) return `up to ${pluralizeWithCommas(Math.max(...slots), 'slot')}`;
  return `${last > before ? 'at least ' : ''}${pluralizeWithCommas(last, 'slot')}`;
}

/** Labels each lag, even one too small to see in the curve, and each period in which some but not all nodes sent no samples. */
export function lagSpans(recording: ChartRecording, lines: readonly ChartLine[]): TimelineSpan[] {
  const { rows, fromUnixMs } = recording;
  const ofAll = findDataGaps(recording, (row) => lines.some(({ series }) => seriesValueAt(row, series) !== null));
  const nodes = lines.filter(({ series }) => series !== REACHED_SLOT_SERIES);
  const lags = nodes.flatMap(({ series, name, colour }) => {
    const key = lagSeriesKey(series);
    const lagAt = (row: SampleRow) => seriesValueAt(row, key) ?? 0;
    const known = rows.filter((row) => seriesValueAt(row, key) !== null);
    return groupIntoValuePeriods(known, (row) => lagAt(row) > 0)
      .filter((period) => period.value && period.toUnixMs - period.fromUnixMs > SKEW_MS)
      .map((period) => {
        const slots = known.filter(({ t }) => t >= period.fromUnixMs && t <= period.toUnixMs).map(lagAt);
        return { ...period, colour, text: `${name}: ${lagText(slots)} behind` };
      });
  });
  const silences = nodes.flatMap((line) =>
    findDataGaps(recording, (row) => seriesValueAt(row, line.series) !== null || !lineExistsAt(line, row))
      .filter((gap) => gap.fromUnixMs > Math.max(fromUnixMs, line.joinedAtUnixMs ?? 0))
      .filter(
        (gap) =>
          !ofAll.some((all) => all.fromUnixMs - gap.fromUnixMs <= SKEW_MS && gap.toUnixMs - all.toUnixMs <= SKEW_MS),
      )
      .map((gap) => ({ ...gap, line })),
  );
  return [...lags, ...silenceSpans(silences)];
}

/** One span for each period in which the same nodes are silent. Spans of single nodes would hide each other. */
function silenceSpans(silences: readonly (Period & { line: ChartLine })[]): TimelineSpan[] {
  const edges = silences.flatMap(({ fromUnixMs, toUnixMs }) => [fromUnixMs, toUnixMs]).sort((a, b) => a - b);
  return edges.flatMap((fromUnixMs, at) => {
    const toUnixMs = edges[at + 1] ?? fromUnixMs;
    const silent = silences.filter((one) => one.fromUnixMs <= fromUnixMs && toUnixMs <= one.toUnixMs);
    if (silent[0] === undefined || toUnixMs - fromUnixMs <= SKEW_MS) return [];
    const subject = silent.map(({ line }) => line.name).join(', ');
    const colour = silent.length > 1 ? 'var(--color-dim)' : silent[0].line.colour;
    return { fromUnixMs, toUnixMs, text: `${subject}: no samples`, colour, priority: silent.length - 1 };
  });
}
