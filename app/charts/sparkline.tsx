import { memo } from 'react';
import { cn } from '../ui/class-names.ts';

/** A small line chart without axes. `values`: oldest first, null is a gap. */
export const Sparkline = memo(function Sparkline(props: {
  values: readonly (number | null)[];
  /** Drawn as a dashed line on the same scale. */
  comparison?: readonly (number | null)[];
  label: string;
  width?: number;
  height?: number;
  className?: string;
}) {
  const { width = 220, height = 34 } = props;
  const { values, comparison = [] } = props;
  const high = Math.max(...[...values, ...comparison].filter((value) => value !== null), 1) * 1.08;
  const step = width / Math.max(1, values.length - 1);
  const pathOf = (points: typeof values) =>
    points
      .map((value, index) => {
        if (value === null) return '';
        const command = (points[index - 1] ?? null) === null ? 'M' : 'L';
        return `${command}${(index * step).toFixed(1)} ${(height - 1 - (value / high) * (height - 3)).toFixed(1)}`;
      })
      .join('');
  return (
    <figure aria-label={props.label}>
      <svg
        aria-hidden
        viewBox={`0 0 ${width} ${height}`}
        preserveAspectRatio="none"
        className={cn('h-9 w-full', props.className)}
      >
        <path d={`M0 ${height - 0.5}H${width}`} stroke="var(--color-line)" vectorEffect="non-scaling-stroke" />
        {comparison.length > 0 && (
          <path
            d={pathOf(comparison)}
            fill="none"
            stroke="var(--color-dim)"
            strokeDasharray="3 3"
            vectorEffect="non-scaling-stroke"
          />
        )}
        <path
          d={pathOf(values)}
          fill="none"
          stroke="var(--color-accent)"
          strokeWidth="1.5"
          vectorEffect="non-scaling-stroke"
        />
      </svg>
    </figure>
  );
});
