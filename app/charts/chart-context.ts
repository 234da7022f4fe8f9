/** State that the charts of a panel share: the recording, its period, and the moment under the pointer. */
import { createContext, type ReactNode, useContext } from 'react';
import type { Bundle } from '../../electron/contract/bundle.ts';
import type { FaultPeriod, Mark } from '../../electron/contract/history.ts';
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
  /** Shown above the panel's own lanes and below them, with the series that they need. */
  readonly proof: ReactNode;
  readonly lanes: ReactNode;
  readonly series: readonly string[];
  /** Called for a click on the charts. */
  readonly onPick: (atUnixMs: number) => void;
}

export const InquiryContext = createContext<Inquiry | null>(null);

interface About {
  /** Name of the cluster or host, for saved files. */
  readonly subject: string;
  readonly clusterId: string | null;
  readonly faults: readonly FaultPeriod[];
  readonly marks: readonly Mark[];
}

export const AboutContext = createContext<About>({ subject: '', clusterId: null, faults: [], marks: [] });

/** The panel's controls of the period. A chart that is opened large shows them too. */
export const ControlsContext = createContext<ReactNode>(null);

/** The time under the pointer, on the engine's clock. null: none, so charts show their latest values. */
export const pointedAt = createStore<number | null>(null);

/** The margins of everything that lies on a time axis. The left one holds the value axis. */
export const onAxis = 'mr-3.5 ml-15';
