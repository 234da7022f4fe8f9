import type { ReactNode } from 'react';
import { wasMemberDuring, type MemberTenure } from '../../electron/contract/monitoring/history.ts';
import { periodMs } from '../../electron/shared/periods.ts';
import type { ValuePeriod } from '../live/rows.ts';
import { textColourOn } from '../ui/node-colour.ts';
import { useShownRecording } from './chart-context.ts';
import { Crosshair } from './crosshair.tsx';
import { DataGapMarks, useDataGapLabel } from './gap-marks.tsx';
import { periodValueAt } from './gaps.ts';
import { TimelineLane } from './lane.tsx';
import { positionOnAxis } from './time-axis.ts';

/** No label fits in a smaller share of the axis. */
const MIN_LABELLED_RATIO = 0.025;

/** `colour` and `ink` are CSS colours. */
export interface StateRibbonStyle {
  readonly text: string;
  /** Follows the text in the tooltip. */
  readonly detail?: string;
  readonly colour: string;
  readonly ink?: string;
  /** A problem state is drawn on top and has a minimum width, so that it is visible on an axis of any length. */
  readonly severity?: number;
}

/** A lane that shows a state over time. Hatched: unknown. */
export function StateRibbon<T>(props: {
  name: string;
  about: string;
  states: readonly ValuePeriod<T>[];
  styleFor: (state: T) => StateRibbonStyle;
  tenure?: MemberTenure;
  children?: ReactNode;
}) {
  const { name, about, states, styleFor, tenure = {} } = props;
  const [axis, gapText] = [useShownRecording(), useDataGapLabel()];
  const textAt = (atUnixMs: number | null) => {
    const state = periodValueAt(states, axis, atUnixMs);
    const instant = { fromUnixMs: atUnixMs ?? axis.toUnixMs, toUnixMs: atUnixMs ?? axis.toUnixMs };
    const missing = wasMemberDuring(tenure, instant) ? gapText(instant) : 'not a member';
    const { text = missing, detail = '' } = state === null ? {} : styleFor(state);
    return `${about}: ${text}${detail}`;
  };
  const starts = [...states.map(({ fromUnixMs }) => fromUnixMs), tenure.leftAtUnixMs ?? axis.toUnixMs];
  const gaps = starts
    .map((toUnixMs, at) => ({
      fromUnixMs: states[at - 1]?.toUnixMs ?? tenure.joinedAtUnixMs ?? axis.fromUnixMs,
      toUnixMs,
    }))
    .filter(({ fromUnixMs, toUnixMs }) => fromUnixMs < toUnixMs);
  return (
    <TimelineLane name={name} about={textAt(null)}>
      <div aria-hidden className="relative isolate h-5">
        <DataGapMarks gaps={gaps} hasLabels={false} />
        {states.map(({ value, ...period }) => {
          const { text, colour, ink = textColourOn(colour), severity } = styleFor(value);
          return (
            <span
              key={period.fromUnixMs}
              className="whole-or-hidden name absolute inset-y-0 rounded-xs text-2xs/5 font-medium"
              style={{
                ...positionOnAxis(period, axis),
                background: colour,
                color: ink,
                zIndex: severity,
                minWidth: severity ? 4 : 1,
              }}
            >
              {periodMs(period) >= periodMs(axis) * MIN_LABELLED_RATIO && <span className="px-1.5">{text}</span>}
            </span>
          );
        })}
      </div>
      {axis.rows.length > 0 && <Crosshair renderValues={textAt} />}
      {props.children}
    </TimelineLane>
  );
}
