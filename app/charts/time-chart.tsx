/** One chart of a panel: title, plot and legend. It can be opened large. */
import { Maximize2 } from 'lucide-react';
import { memo, type ReactNode, useCallback, useContext, useMemo, useState } from 'react';
import { createStore, useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { Dialog } from '../ui/dialog.tsx';
import { observeNearness } from '../ui/use-is-near.ts';
import { ChartControlsContext, timeAxisMargins, ChartRecordingContext } from './chart-context.ts';
import { formatNearestValue, chartLineName } from './chart-line.ts';
import { Crosshair } from './crosshair.tsx';
import { ChartExportButtons } from './export/export-buttons.tsx';
import { ChartLegend, ChartLineToggles, ChartValuesTooltip } from './legend.tsx';
import { Plot } from './plot.tsx';
import { TimelineSpans } from './spans.tsx';
import { TimeAxis } from './time-axis-row.tsx';
import { type Chart, type ChartSpec, isolatedLineGroup, useChart } from './use-chart.ts';

/** `spec` must be the same object on each render. `isAligned`: the plot lines up with the panel's lanes. */
export const TimeChart = memo(function TimeChart(props: { spec: ChartSpec; isLarge?: boolean; isAligned?: boolean }) {
  const { spec, isLarge = false, isAligned = isLarge } = props;
  const { title, unit, lines } = spec;
  const chart = useChart(spec);
  const isLoading = useContext(ChartRecordingContext) === null;
  const notes = chart.annotate?.(chart.recording, chart.lines) ?? [];
  const margins = isAligned ? timeAxisMargins : 'mr-4 ml-16';
  return (
    <figure
      aria-label={isLoading ? `${title}, ${unit}. Loading.` : summary(chart)}
      className="@container flex min-w-0 flex-col py-1.5"
    >
      <div className={cn('flex items-center gap-x-1.5 px-4 whitespace-nowrap text-faint', isLarge && 'flex-wrap')}>
        {isLarge ? <ChartLineToggles lines={lines} /> : <Title spec={spec} />}
        <span className="mr-auto truncate">
          {!spec.saysUnit && unit}
          {lines.some(({ isMinor }) => isMinor) && ', p99, median'}
        </span>
        {chart.spike && <span className="text-dim">↑ peak {chart.format(chart.spike.value)}</span>}
        {isLarge && <ChartExportButtons chart={chart} />}
      </div>
      <div className="flex min-h-5 grow flex-wrap content-start gap-x-2 px-4">
        {!isLoading && <ChartLegend chart={chart} />}
      </div>
      {notes.length > 0 && (
        <div className={cn(margins, '-mb-1')}>
          <TimelineSpans spans={notes} axis={chart.recording} />
        </div>
      )}
      <InSight
        className={cn(
          'relative mt-3 mb-5',
          margins,
          isLarge ? 'h-[45vh]' : 'h-[var(--plot-height,clamp(124px,40vh-196px,200px))]',
        )}
      >
        {isLoading ? (
          <div className="absolute inset-0 grid place-items-center rounded bg-raise text-dim">Loading…</div>
        ) : (
          <>
            <Plot chart={chart} />
            <Crosshair notes={notes} renderValues={(at) => <ChartValuesTooltip chart={chart} at={at} />} />
            <TimeAxis className="absolute inset-x-0 top-full mt-1" />
          </>
        )}
      </InSight>
    </figure>
  );
});

/** A click opens the chart large. */
const Title = memo(function Title({ spec }: { spec: ChartSpec }) {
  const [isOpen, setIsOpen] = useState(false);
  const controls = useContext(ChartControlsContext);
  const close = () => {
    setIsOpen(false);
    isolatedLineGroup.set(null);
  };
  const whole = useMemo(() => ({ ...spec, showsSpikes: true }), [spec]);
  return (
    <h3>
      <button
        type="button"
        className="flex items-center gap-1.5 font-semibold text-text hover:text-accent"
        aria-label={`Enlarge ${spec.title}`}
        title="Enlarge or export"
        onClick={() => setIsOpen(true)}
      >
        {spec.title}
        <Maximize2 aria-hidden className="size-3 text-faint" />
      </button>
      <Dialog open={isOpen} onClose={close} size="full" title={spec.title}>
        <div className="-mx-4">
          {controls}
          <TimeChart spec={whole} isLarge />
        </div>
      </Dialog>
    </h3>
  );
});

/** Charts side by side, as many as have room. */
export function ChartGrid({ title, specs }: { title?: string; specs: readonly ChartSpec[] }) {
  return (
    <div className="@container border-t border-line">
      {title && <h2 className="eyebrow px-4 pt-3">{title}</h2>}
      <div
        className={cn(
          'grid @2xl:grid-cols-2',
          specs.length % 3 === 0 ? '@4xl:grid-cols-3' : specs.length > 3 && '@7xl:grid-cols-4',
        )}
      >
        {specs.map((spec) => (
          <TimeChart key={spec.title} spec={spec} />
        ))}
      </div>
    </div>
  );
}

function summary({ title, unit, lines, format, recording: { rows } }: Chart): string {
  const latest = lines.map((line) => `${chartLineName(line)} ${formatNearestValue(line, { rows, at: null }, format)}`);
  return `${title}, ${unit}. Latest: ${latest.join(', ')}.`;
}

/**
 * Renders its children only while it is visible or about to be scrolled into view. A store per element spreads the
 * work, so that no frame builds several charts.
 */
function InSight({ className, children }: { className: string; children: ReactNode }) {
  const [inSight] = useState(() => createStore(false));
  const watch = useCallback((element: HTMLDivElement) => observeNearness(element, inSight.set), [inSight]);
  return (
    <div ref={watch} aria-hidden className={className}>
      {useStore(inSight) && children}
    </div>
  );
}
