import { cva, type VariantProps } from 'class-variance-authority';
import { type ComponentProps, use } from 'react';
import { useEngineConnected } from '../state/connection.ts';
import { isAllowed, type Need } from '../state/person.ts';
import { cn } from './class-names.ts';
import { type WriteKind, WriteObstacles } from './write-obstacles.ts';

const variants = cva(
  'inline-flex shrink-0 items-center justify-center gap-1.5 rounded-md border font-medium whitespace-nowrap transition-colors select-none disabled:cursor-not-allowed disabled:opacity-45',
  {
    variants: {
      variant: {
        plain: 'border-line bg-panel text-text hover:not-disabled:border-edge hover:not-disabled:bg-raise',
        primary: 'border-accent bg-accent text-onaccent hover:not-disabled:brightness-110',
        // Red only on hover, because a permanently red element would signal a problem.
        danger:
          'border-line bg-panel text-text hover:not-disabled:border-bad hover:not-disabled:bg-badwash hover:not-disabled:text-bad',
        dangerSolid: 'border-bad bg-bad text-onaccent hover:not-disabled:brightness-110',
        faultSolid: 'border-fault bg-fault text-onaccent hover:not-disabled:brightness-110',
        fault: 'border-fault bg-panel text-fault hover:not-disabled:bg-faultwash',
        ghost: 'border-transparent bg-transparent text-dim hover:not-disabled:bg-raise hover:not-disabled:text-text',
      },
      size: { md: 'h-8 px-3 text-sm', sm: 'h-7 px-2 text-xs', icon: 'size-7 p-0', lg: 'h-10 px-4 text-base' },
    },
    defaultVariants: { variant: 'plain', size: 'md' },
  },
);

/**
 * `needsEngine`: disabled while the engine does not answer. `obstacle`: disables the button, and says why.
 * `needs`: the call or change that it leads to. Implies `needsEngine`, and hides the button from a role that lacks it.
 * `writes`: disabled if the cluster on the screen takes no such writes.
 */
export function Button({
  variant,
  size,
  className,
  type = 'button',
  needs,
  needsEngine = needs !== undefined,
  obstacle,
  writes,
  disabled,
  ...rest
}: ComponentProps<'button'> &
  VariantProps<typeof variants> & {
    needs?: Need | undefined;
    needsEngine?: boolean;
    obstacle?: string | false | undefined;
    writes?: WriteKind | undefined;
  }) {
  const reached = useEngineConnected();
  const closed = use(WriteObstacles);
  if (!isAllowed(needs)) return null;
  const why =
    needsEngine && !reached
      ? "Unavailable because the console's engine does not respond."
      : (writes && closed[writes]) || obstacle;
  return (
    <button
      type={type}
      className={cn(variants({ variant, size }), className)}
      disabled={disabled === true || Boolean(why)}
      {...(why && { title: why })}
      {...rest}
    />
  );
}
