/** One chart of a panel: title, plot and legend. It can be opened large. */
import { Maximize2 } from 'lucide-react';
import { memo, type ReactNode, useCallback, useContext, useEffect, useMemo, useRef, useState } from 'react';
import { createStore, useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { cn } from '../ui/class-names.ts';
import { Dialog } from '../ui/dialog.tsx';
import { ControlsContext, onAxis, RecordingContext } from './chart-context.ts';
import { figureNear, lineName } from './chart-line.ts';
import { Crosshair } from './crosshair.tsx';
import { EventLane } from './event-lane.tsx';
import { ChartMenu } from './export/chart-menu.tsx';
import { Legend, Values } from './legend.tsx';
import { Plot } from './plot.tsx';
import { TimeAxis } from './time-axis-row.tsx';
import { type Chart, type ChartSpec, useChart } from './use-chart.ts';

/** A `strip` shares the panel's time axis and height. Its latest values stand in a table beside it. */
const plotHeights = { tile: 'h-40', strip: 'min-h-18 grow', large: 'h-[50vh]' };

interface TimeChartProps {
  /** Must be the same object on each render. */
  readonly spec: ChartSpec;
  readonly shape?: keyof typeof plotHeights;
}

export const TimeChart = memo(function TimeChart({ spec, shape = 'tile' }: TimeChartProps) {
  const { title, unit, lines } = spec;
  const chart = useChart(spec);
  const isLoading = useContext(RecordingContext) === null;
  const latest = useRef(chart);
  useEffect(() => {
    latest.current = chart;
  });
  const isStrip = shape === 'strip';
  return (
    <figure
      aria-label={isLoading ? `${title}, ${unit}. Loading.` : summary(chart)}
      className={cn('flex min-w-0 flex-col', isStrip ? 'grow pb-1.5' : 'pt-1 pb-2.5')}
    >
      <div className={cn('flex items-center gap-1.5 pr-2', isStrip ? 'mb-0.5 pl-15' : 'mb-2 pl-3.5')}>
        {shape !== 'large' && <h3 className="text-xs font-semibold whitespace-nowrap">{title}</h3>}
        {spec.saysUnit !== true && (
          <span className="text-2xs truncate text-faint">{spec.remark ? `${unit}, ${spec.remark}` : unit}</span>
        )}
        {chart.drawn !== chart.recording && <span className="text-2xs text-faint">(peaks)</span>}
        {isStrip && <Legend chart={chart} lines={lines} hasValues={false} className="ml-2" />}
        <span className="ml-auto flex">
          {shape !== 'large' && <Enlarge spec={spec} />}
          <ChartMenu title={title} latest={latest} />
        </span>
      </div>
      <InSight className={cn('relative', onAxis, plotHeights[shape])}>
        {isLoading ? (
          <div className="absolute inset-0 grid place-items-center rounded bg-raise text-2xs text-dim">Loading…</div>
        ) : (
          <>
            <Plot chart={chart} />
            <Crosshair renderValues={(at) => <Values chart={chart} at={at} />} />
            {!isStrip && <TimeAxis className="absolute inset-x-0 top-full mt-1" />}
          </>
        )}
      </InSight>
      {!isStrip && <Legend chart={chart} lines={lines} hasValues={!isLoading} className="mt-6 px-3.5" />}
    </figure>
  );
});

const Enlarge = memo(function Enlarge({ spec }: { spec: ChartSpec }) {
  const [isOpen, setIsOpen] = useState(false);
  const controls = useContext(ControlsContext);
  const whole = useMemo(() => ({ ...spec, showsSpikes: true }), [spec]);
  const label = `Enlarge ${spec.title}`;
  return (
    <>
      <Button
        look="ghost"
        size="icon"
        className="-my-1 size-6 text-faint"
        aria-label={label}
        title={label}
        onClick={() => setIsOpen(true)}
      >
        <Maximize2 aria-hidden className="size-3" />
      </Button>
      <Dialog open={isOpen} onClose={() => setIsOpen(false)} size="full" title={spec.title}>
        <div className="-mx-3.5">
          {controls}
          <EventLane />
          <TimeChart spec={whole} shape="large" />
        </div>
      </Dialog>
    </>
  );
});

/** Charts side by side, as many as have room. */
export function ChartGrid({ title, specs }: { title?: string; specs: readonly ChartSpec[] }) {
  return (
    <div className="@container border-t border-line pt-1.5">
      {title && <h2 className="eyebrow px-3.5 pt-1">{title}</h2>}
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
  const latest = lines.map((line) => `${lineName(line)} ${figureNear(line, { rows, at: null }, format)}`);
  return `${title}, ${unit}. Latest: ${latest.join(', ')}.`;
}

/**
 * Renders its children only while it is visible or about to be scrolled into view. A store per element spreads the
 * work, so that no frame builds several charts.
 */
function InSight({ className, children }: { className: string; children: ReactNode }) {
  const [inSight] = useState(() => createStore(false));
  const watch = useCallback(
    (element: Element | null) => {
      if (element === null) return;
      const observer = new IntersectionObserver((entries) => inSight.set(entries.at(-1)?.isIntersecting === true), {
        scrollMargin: '200px',
      });
      observer.observe(element);
      return () => observer.disconnect();
    },
    [inSight],
  );
  return (
    <div ref={watch} aria-hidden className={className}>
      {useStore(inSight) && children}
    </div>
  );
}
