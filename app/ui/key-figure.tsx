/** The most important figures of a screen, large and side by side. */
import type { ReactNode } from 'react';
import { cn } from './class-names.ts';
import { TimeAgo, UnknownValue } from './figures.tsx';

/** `isCurrent` false: the figures are the last known ones, from `knownAtUnixMs` if given. */
export function HeadlineMetricRow(props: {
  label?: string;
  isCurrent: boolean;
  hasNotesBelow?: boolean;
  knownAtUnixMs?: number | null;
  children: ReactNode;
}) {
  const { label = 'Metrics', isCurrent, knownAtUnixMs = null, children } = props;
  const figures = (
    <dl
      aria-label={isCurrent ? label : `${label}, last known`}
      className={cn(
        'flex flex-wrap gap-px overflow-hidden rounded-lg border border-line bg-line',
        !isCurrent && 'text-faint',
        props.hasNotesBelow && 'min-[1200px]:flex-nowrap [&_dd]:flex-col [&_dd>span]:whitespace-normal',
      )}
    >
      {children}
    </dl>
  );
  if (isCurrent || knownAtUnixMs === null) return figures;
  return (
    <div>
      <p className="mb-1 text-xs font-medium text-dim">
        Last known <TimeAgo at={knownAtUnixMs} />
      </p>
      {figures}
    </div>
  );
}

/** `children` null: unknown. */
export function HeadlineMetric(props: {
  term: string;
  note?: string;
  /** The figure indicates a problem. */
  tone?: 'warn' | 'bad' | undefined;
  /** The page that says more. */
  href?: string | undefined;
  children: ReactNode;
}) {
  const { term, note = '', tone, href, children } = props;
  return (
    <div
      className={cn(
        'relative bg-panel px-3.5 py-2',
        href === undefined ? 'flex-auto' : 'min-w-max flex-1 hover:bg-raise',
      )}
    >
      <dt className="text-xs whitespace-nowrap text-faint">
        {href === undefined ? (
          term
        ) : (
          <a href={href} className="after:absolute after:inset-0">
            {term}
          </a>
        )}
      </dt>
      <dd className="mt-0.5 flex flex-wrap items-baseline gap-x-1.5">
        {children === null ? (
          <UnknownValue />
        ) : (
          <>
            <strong
              className={cn(
                'text-[19px] leading-tight font-semibold tracking-tight whitespace-nowrap',
                tone === 'bad' && 'text-bad',
                tone === 'warn' && 'text-warn',
              )}
            >
              {children}
            </strong>
            <span className="name text-xs whitespace-nowrap text-faint">{note}</span>
          </>
        )}
      </dd>
    </div>
  );
}
