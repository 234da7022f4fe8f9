import { useContext } from 'react';
import type { Held } from '../live/rows.ts';
import { cn } from '../ui/class-names.ts';
import { inkOn } from '../ui/node-colour.ts';
import { RecordingContext, useShownRecording } from './chart-context.ts';
import { Crosshair } from './crosshair.tsx';
import { stateAt } from './gaps.ts';
import { Lane } from './lane.tsx';
import { placeOf } from './time-axis.ts';

/** `colour` and `ink` are CSS colours. */
export interface StateLook {
  readonly text: string;
  readonly colour: string;
  readonly ink?: string;
}

/** A lane that shows a state over time. Hatched: unknown. */
export function Ribbon<T>(props: {
  name: string;
  about: string;
  states: readonly Held<T>[];
  lookOf: (state: T) => StateLook;
}) {
  const { name, about, states, lookOf } = props;
  const axis = useShownRecording();
  const isLoading = useContext(RecordingContext) === null;
  const textAt = (atUnixMs: number | null) => {
    const state = stateAt(states, axis, atUnixMs);
    return `${about}: ${state === null ? 'unknown' : lookOf(state).text}`;
  };
  return (
    <Lane name={name} about={isLoading ? about : textAt(null)}>
      <div aria-hidden className={cn('relative h-4 overflow-hidden rounded-sm bg-raise', !isLoading && 'hatched')}>
        {states.map(({ value, ...period }) => {
          const { text, colour, ink = inkOn(colour) } = lookOf(value);
          return (
            <span
              key={period.fromUnixMs}
              className="whole-or-hidden name absolute inset-y-0 min-w-px text-2xs/4 font-semibold"
              style={{ ...placeOf(period, axis), background: colour, color: ink }}
            >
              <span className="px-1.5">{text}</span>
            </span>
          );
        })}
      </div>
      {!isLoading && <Crosshair renderValues={textAt} />}
    </Lane>
  );
}
