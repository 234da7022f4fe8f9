/** Selects the period of the charts: the latest minutes to a year, or a paused period with its age. */

import { ChevronLeft, ChevronRight, Pause, Play, ZoomIn, ZoomOut } from 'lucide-react';
import { memo, type RefObject, useContext, useEffect } from 'react';
import type { Period } from '../../electron/contract/basics/period.ts';
import {
  defaultPeriodChoice,
  fixedPeriodChoice,
  type PeriodChoice,
  periodChoiceAround,
  periodChoiceNotice,
  periodQueryParams,
  recentPeriodPresets,
  resolvePeriod,
  shiftPeriod,
  zoomPeriod,
} from '../live/period-choice.ts';
import type { ChartRecording } from '../live/recording.ts';
import { goToQuery, useLinkKeepingPeriod, useRouteQuery } from '../route/router.ts';
import { engineNow, useNow } from '../state/clock.ts';
import { createStore } from '../state/store.ts';
import { BusyIndicator } from '../ui/busy.tsx';
import { Button } from '../ui/button.tsx';
import { cn } from '../ui/class-names.ts';
import { IconActionButton } from '../ui/icon-action.tsx';
import { Link } from '../ui/link.tsx';
import { SegmentedControl } from '../ui/segmented.tsx';
import { formatAge, formatClock, formatDate, formatDay } from '../words/format.ts';
import { hoveredTime, IncidentOverlayContext } from './chart-context.ts';
import { GoToTimeField } from './go-to-time.tsx';

/** A date older than this is shown with its year. */
const HALF_YEAR_MS = 183 * 86_400_000;

/** The period that "Resume" returns to. */
const lastLatest = createStore<PeriodChoice>(defaultPeriodChoice);

export const PeriodToolbar = memo(function TimeBar(props: {
  choice: PeriodChoice;
  /** The cluster for which a fixed period can be explained. null: none. */
  clusterId: string | null;
  isLoading: boolean;
  /** The shown recording. A ref, so that new data does not render the bar again. */
  latest: RefObject<ChartRecording | null>;
}) {
  const { choice, clusterId, isLoading, latest } = props;
  const overlay = useContext(IncidentOverlayContext);
  const linkTo = useLinkKeepingPeriod();
  const now = () => overlay?.bundle?.toUnixMs ?? engineNow();
  useEffect(() => {
    if (choice.kind === 'latest') lastLatest.set(choice);
  }, [choice]);
  const go = (next: PeriodChoice) => goToQuery(periodQueryParams(next));
  // The Incidents page gets a fixed period, because it shows its table if the address has no period.
  const showLatest = (lengthMs: number) =>
    go(
      overlay === null
        ? { kind: 'latest', lengthMs }
        : fixedPeriodChoice({ fromUnixMs: now() - lengthMs, toUnixMs: now() }),
    );
  // There is no recording until the charts have loaded.
  const move = (to: (shown: Period) => PeriodChoice) => () => go(to(latest.current ?? resolvePeriod(choice, now())));
  const zoom = (factor: number) =>
    move((shown) => zoomPeriod(shown, { factor, nowUnixMs: now(), around: hoveredTime.get() }));
  return (
    <>
      <h2 className="sr-only">Over time</h2>
      {!overlay?.bundle && (
        <SegmentedControl
          label="Latest"
          value={choice.kind === 'latest' ? choice.lengthMs : 0}
          options={recentPeriodPresets}
          onChange={showLatest}
        />
      )}
      <span className="-mx-1 flex">
        <IconActionButton icon={ZoomIn} label="Zoom in" onClick={zoom(0.5)} />
        <IconActionButton icon={ZoomOut} label="Zoom out" onClick={zoom(2)} />
        <IconActionButton
          icon={ChevronLeft}
          label="Earlier"
          onClick={move((shown) => shiftPeriod(shown, -0.5, now()))}
        />
        {choice.kind === 'fixed' && (
          <IconActionButton
            icon={ChevronRight}
            label="Later"
            onClick={move((shown) => shiftPeriod(shown, 0.5, now()))}
          />
        )}
      </span>
      <GoToTimeField
        label="Go to time"
        now={now}
        onTime={(at) => goToQuery(periodQueryParams(periodChoiceAround(at, now()), at))}
      />
      {choice.kind === 'latest' ? (
        <Button size="sm" disabled={isLoading} onClick={move(fixedPeriodChoice)} data-testid="charts-pause">
          <Pause aria-hidden className="size-3.5" /> Pause
        </Button>
      ) : (
        <PausedPeriod choice={choice} onResume={overlay === null ? () => go(lastLatest.get()) : null} />
      )}
      {choice.kind === 'fixed' && clusterId !== null && overlay === null && (
        <Link className="text-xs" href={linkTo({ screen: 'incidents', clusterId })}>
          Explain this period
        </Link>
      )}
      {isLoading && <BusyIndicator className="text-xs">Loading…</BusyIndicator>}
    </>
  );
});

function PausedPeriod({
  choice,
  onResume,
}: {
  choice: PeriodChoice & { kind: 'fixed' };
  onResume: (() => void) | null;
}) {
  const now = useNow();
  const { fromUnixMs, toUnixMs } = choice;
  const query = useRouteQuery();
  // A bundle's data never expires, so it needs no notice.
  const notice = useContext(IncidentOverlayContext)?.bundle ? null : periodChoiceNotice(query, now);
  const isToday = formatDate(fromUnixMs) === formatDate(now);
  const dayOf = now - fromUnixMs > HALF_YEAR_MS ? formatDate : formatDay;
  // An incident's page states its own time, and needs the room for the legend.
  const note = notice ?? (onResume && `${formatAge(now - toUnixMs)} ago`);
  return (
    <>
      {onResume !== null && (
        <Button size="sm" variant="primary" onClick={onResume} data-testid="charts-resume">
          <Play aria-hidden className="size-3.5" /> Resume
        </Button>
      )}
      <span className={cn('text-xs text-dim', !note && 'whole-or-hidden h-4 flex-1')} data-testid="charts-behind">
        <span>
          {isToday ? '' : `${dayOf(fromUnixMs)} `}
          {formatClock(fromUnixMs)} to {dayOf(toUnixMs) === dayOf(fromUnixMs) ? '' : `${dayOf(toUnixMs)} `}
          {formatClock(toUnixMs)}
          {note && <span className="font-medium text-text"> · {note}</span>}
        </span>
      </span>
    </>
  );
}
