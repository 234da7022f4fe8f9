/** Figures and their age. Old figures are grey, with the age shown once per row. Unknown figures are hatched. */
import type { ReactNode } from 'react';
import { useDerivedFromNow, useNow } from '../state/clock.ts';
import { useEngineConnected } from '../state/connection.ts';
import { formatAge, formatCountdown } from '../words/format.ts';
import { cn } from './class-names.ts';

/** When something was observed, and whether the engine counts that as current. */
export interface ObservationTime {
  readonly atUnixMs: number | null;
  readonly isCurrent: boolean;
}

/** Nothing is current while the engine does not answer. */
const useIsCurrent = ({ isCurrent }: ObservationTime) => useEngineConnected() && isCurrent;

export function AgeLabel({ at }: { at: number | null }) {
  const age = useDerivedFromNow((now) => (at === null ? null : formatAge(now - at)));
  return age === null ? null : <span className="ml-1.5 text-xs whitespace-nowrap text-faint">{age} ago</span>;
}

/** "read 5 s ago". `at` null: nothing was read. */
export function ReadAgo({ at }: { at: number | null }) {
  return (
    at !== null && (
      <>
        read <AgeLabel at={at} />
      </>
    )
  );
}

export function AgeLabelIfStale({ seen }: { seen: ObservationTime }) {
  return useIsCurrent(seen) ? null : <AgeLabel at={seen.atUnixMs} />;
}

/** An age within a sentence: "52 s ago". */
export function TimeAgo({ at }: { at: number }) {
  return useDerivedFromNow((now) => `${formatAge(now - at)} ago`);
}

export function UnknownValue({ at = null, className }: { at?: number | null; className?: string }) {
  return (
    <span className={cn('hatched inline-block rounded-sm px-1.5 text-unknown', className)}>
      unknown
      <AgeLabel at={at} />
    </span>
  );
}

/** `value` null: unknown. An old value is grey. Its age is shown once per row, not here. */
export function MetricValue(props: { value: ReactNode; seen: ObservationTime; unit?: string | undefined }) {
  const { value, seen, unit } = props;
  const isFresh = useIsCurrent(seen);
  if (value === null || seen.atUnixMs === null) return <UnknownValue />;
  return (
    <span className={cn('whitespace-nowrap', !isFresh && 'text-faint **:text-faint')}>
      {value}
      {unit !== undefined && <span className="ml-0.5 text-faint">{unit}</span>}
    </span>
  );
}

export function Countdown({ to, className }: { to: number; className?: string }) {
  const now = useNow();
  return <span className={cn('font-mono', className)}>{formatCountdown(to - now)}</span>;
}

/** A track that is filled to `ratio`. `className` sets its size. */
export function Bar({ ratio, className, fill = 'bg-accent' }: { ratio: number; className: string; fill?: string }) {
  return (
    <span aria-hidden className={cn('h-1.5 shrink-0 overflow-hidden rounded-full bg-line', className)}>
      <span
        className={cn('block h-full rounded-full', fill)}
        style={{ width: `${Math.round(Math.min(1, ratio) * 100)}%` }}
      />
    </span>
  );
}

/** A percentage with a bar. `isHigh`: it is highlighted. */
export function PercentBar({
  ratio,
  seen,
  isHigh = false,
}: {
  ratio: number | null;
  seen: ObservationTime;
  isHigh?: boolean;
}) {
  const isFresh = useIsCurrent(seen);
  if (ratio === null || seen.atUnixMs === null) return <UnknownValue />;
  const high = isFresh && isHigh;
  return (
    <span className={cn('inline-flex items-center gap-2 whitespace-nowrap', !isFresh && 'text-faint')}>
      <Bar ratio={ratio} className="w-10 bg-raise max-[1199px]:hidden" fill={high ? 'bg-warn' : 'bg-edge'} />
      <span className={cn(high && 'font-medium text-warn')}>
        {Math.round(ratio * 100)} %{high ? ' ↑' : ''}
      </span>
    </span>
  );
}
