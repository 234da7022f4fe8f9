import { useContext } from 'react';
import type { Period } from '../../electron/contract/basics/period.ts';
import { cn } from '../ui/class-names.ts';
import { ChartSubjectContext, ChartRecordingContext, useShownRecording } from './chart-context.ts';
import { MAX_JOINED_SAMPLE_GAP_MS } from './gaps.ts';
import { positionOnAxis } from './time-axis.ts';

/** Returns the function that says why a period has no data. */
export function useDataGapLabel(): (gap: Period) => 'loading…' | 'unknown' | '–' {
  const [recording, { loading }] = [useContext(ChartRecordingContext), useContext(ChartSubjectContext)];
  return (gap) => {
    if (recording === null) return 'loading…';
    if (loading.some((one) => one.fromUnixMs <= gap.toUnixMs && one.toUnixMs >= gap.fromUnixMs)) return 'loading…';
    return gap.toUnixMs < (recording.startedAtUnixMs ?? 0) ? '–' : 'unknown';
  };
}

/** Hatches the unknown periods of a plot or lane, and greys those that are loading. */
export function DataGapMarks({ gaps, hasLabels = true }: { gaps: readonly Period[]; hasLabels?: boolean }) {
  const [axis, gapText] = [useShownRecording(), useDataGapLabel()];
  const { startedAtUnixMs = -Infinity } = axis;
  return gaps.map(({ fromUnixMs, toUnixMs }) => {
    // Ignore a gap right after the cluster's start, because the nodes' first samples arrive at different times.
    if (toUnixMs <= startedAtUnixMs + MAX_JOINED_SAMPLE_GAP_MS) return null;
    const gap = { fromUnixMs: Math.max(fromUnixMs, startedAtUnixMs), toUnixMs };
    const isUnknown = gapText(gap) === 'unknown';
    return (
      <span
        key={gap.toUnixMs}
        data-testid={isUnknown ? 'unknown-period' : 'loading-period'}
        className={cn(
          'whole-or-hidden absolute inset-y-0 justify-center text-2xs text-dim',
          isUnknown ? 'hatched' : 'bg-raise',
        )}
        style={positionOnAxis(gap, axis)}
      >
        {hasLabels && <span className={cn('px-1', isUnknown && 'bg-panel')}>{gapText(gap)}</span>}
      </span>
    );
  });
}
