/** The names of faults and changes, at their times. */
import { type ReactNode, useContext } from 'react';
import { AboutContext, useShownRecording } from './chart-context.ts';
import { Lane } from './lane.tsx';
import { type Span, Spans } from './spans.tsx';

export function useEventSpans(): (Span & { readonly isFault: boolean })[] {
  const { faults, marks } = useContext(AboutContext);
  const axis = useShownRecording();
  return [
    ...marks.map((mark) => ({ ...mark, text: mark.title, colour: 'var(--color-accent)', isFault: false })),
    ...faults.map((fault) => ({
      ...fault,
      text: `Fault: ${fault.title}`,
      colour: 'var(--color-fault)',
      isFault: true,
    })),
  ]
    .map((event) => ({ ...event, toUnixMs: event.toUnixMs ?? axis.toUnixMs }))
    .filter(({ fromUnixMs, toUnixMs }) => fromUnixMs <= axis.toUnixMs && toUnixMs >= axis.fromUnixMs);
}

/** Takes no room in a period without any. */
export function EventLane({ children }: { children?: ReactNode }) {
  const [spans, axis] = [useEventSpans(), useShownRecording()];
  if (spans.length === 0) return null;
  return (
    <Lane name="Events" about="Faults and changes" testId="event-lane">
      <Spans spans={spans} axis={axis} />
      {children}
    </Lane>
  );
}
