import { Hourglass, OctagonAlert, TriangleAlert } from 'lucide-react';
import { cn } from '../ui/class-names.ts';
import { NodeCondition } from '../ui/condition.tsx';
import type { NodeDisplayState } from './node-state.ts';

/** A node's state in one word. A faulty node is highlighted, and a node that only lacks its peers is grey. */
export function NodeStateMark({ state: { condition, trouble, isWaiting } }: { state: NodeDisplayState }) {
  if (isWaiting)
    return (
      <span className="inline-flex items-center gap-1.5 align-middle text-dim">
        <Hourglass aria-hidden className="size-3.5" /> waiting for a quorum
      </span>
    );
  if (trouble === null) return <NodeCondition condition={condition} />;
  const Icon = trouble.level === 'bad' ? OctagonAlert : TriangleAlert;
  return (
    <b
      className={cn(
        'inline-flex items-center gap-1.5 rounded-md px-2 py-0.5 align-middle font-semibold text-onaccent',
        trouble.level === 'bad' ? 'bg-bad' : 'bg-warn',
      )}
    >
      <Icon aria-hidden className="size-3.5" strokeWidth={2.4} />
      {trouble.word}
    </b>
  );
}
