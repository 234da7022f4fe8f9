import { useEffect } from 'react';
import { highlightedGroup } from '../highlight.ts';
import { useStore } from '../../state/store.ts';
import { cn } from '../../ui/class-names.ts';
import { Swatch } from '../../ui/swatch.tsx';
import type { ChartedMember } from './chart-lines.ts';

/** Highlights the lines of one node in all charts, so that they can be told apart without colour. */
export function NodeHighlight({ members }: { members: readonly ChartedMember[] }) {
  const chosen = useStore(highlightedGroup);
  // Other screens have no legend that would end it.
  useEffect(() => () => highlightedGroup.set(null), []);
  return (
    <fieldset aria-label="Highlight one node" className="flex flex-wrap gap-1">
      {members.map((node) => {
        const on = chosen === node.memberSlot;
        return (
          <button
            key={node.nodeId}
            type="button"
            aria-pressed={on}
            onClick={() => highlightedGroup.set(on ? null : node.memberSlot)}
            className={cn(
              'flex items-center gap-1.5 rounded-md border border-transparent px-1.5 py-0.5 text-xs text-dim hover:border-line hover:text-text',
              on && 'border-edge bg-raise font-medium text-text',
            )}
          >
            <Swatch memberSlot={node.memberSlot} />
            {node.name}
          </button>
        );
      })}
    </fieldset>
  );
}
