/** State that the charts of a panel share: the recording, its period, and the moment under the pointer. */
import { createContext, type ReactNode, useContext } from 'react';
import type { Bundle } from '../../electron/contract/bundle.ts';
import type { FaultPeriod } from '../../electron/contract/history.ts';
import type { Recording } from '../live/recording.ts';
import { createStore } from '../state/store.ts';

const nothing: Recording = { rows: [], fromUnixMs: 0, toUnixMs: 1, notice: null };

/** All charts read this one recording, so they change together. null: not loaded yet. */
export const RecordingContext = createContext<Recording | null>(null);

export function useShownRecording(): Recording {
  return useContext(RecordingContext) ?? nothing;
}

/** An earlier period of the same length, shifted to line up with the one shown. null: no comparison. */
export const EarlierContext = createContext<Recording | null>(null);

/** What the Incidents page adds to a panel. */
export interface Inquiry {
  /** The figures come from this bundle. null: from the engine. */
  readonly bundle: Bundle | null;
  /** How much earlier the compared period is. 0: no comparison. */
  readonly earlierByMs: number;
  /** Shown below the time axis. */
  readonly scrubber: ReactNode;
  /** Shown above the charts, with the series that they need. */
  readonly lanes: ReactNode;
  readonly series: readonly string[];
  /** Called for a click on the charts. */
  readonly onPick: (atUnixMs: number) => void;
}

export const InquiryContext = createContext<Inquiry | null>(null);

/** `subject`: the cluster or host; used in names of saved files. `faults`: shown as shaded areas. */
export const AboutContext = createContext<{ readonly subject: string; readonly faults: readonly FaultPeriod[] }>({
  subject: '',
  faults: [],
});

/** The time under the pointer, on the engine's clock. null: none, so charts show their latest values. */
export const pointedAt = createStore<number | null>(null);

/** The columns of a panel: title and values, plot, value axis. */
export const panelColumns = 'grid grid-cols-[200px_minmax(0,1fr)_58px]';
/** Position of an element that covers the plots of all charts. */
export const overPlots = 'absolute inset-y-0 right-[58px] left-[200px]';
