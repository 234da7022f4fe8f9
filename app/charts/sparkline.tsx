import { memo } from 'react';
import { cn } from '../ui/class-names.ts';

const [width, height] = [220, 34];
const pen = { fill: 'none', vectorEffect: 'non-scaling-stroke' } as const;

/** A small line chart without axes. `values`: oldest first, null is a gap. */
export const Sparkline = memo(function Sparkline(props: {
  values: readonly (number | null)[];
  /** Drawn as a dashed line on the same scale. */
  comparison?: readonly (number | null)[];
  label: string;

  className?: string;
}) {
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
        <path d={`M0 ${height - 0.5}H${width}`} stroke="var(--color-line)" {...pen} />
        <path d={pathOf(comparison)} stroke="var(--color-dim)" strokeDasharray="3 3" {...pen} />
        <path d={pathOf(values)} stroke="var(--color-accent)" strokeWidth="1.5" {...pen} />
      </svg>
    </figure>
  );
});
