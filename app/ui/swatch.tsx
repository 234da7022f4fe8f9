import { cn } from './class-names.ts';
import { nodeColour } from './node-colour.ts';

/** A small square in the node's colour. Always show the node's name beside it. */
export function NodeColourSwatch({ memberSlot, className }: { memberSlot: number; className?: string }) {
  return (
    <span
      aria-hidden
      className={cn('inline-block size-2.5 shrink-0 rounded-[3px]', className)}
      style={{ background: nodeColour(memberSlot) }}
    />
  );
}
