/** State that the charts of a panel share: the recording, its period, and the time under the pointer. */
import { createContext, type ReactNode, useContext } from 'react';
import type { IncidentBundle } from '../../electron/contract/incidents/bundle.ts';
import type { ChartMark, MembershipPeriod } from '../../electron/contract/monitoring/history.ts';
import type { PeriodActivity, Incident } from '../../electron/contract/incidents/incidents.ts';
import type { Period } from '../../electron/contract/basics/period.ts';
import type { ChartRecording } from '../live/recording.ts';
import { createStore } from '../state/store.ts';

const nothing: ChartRecording = { rows: [], fromUnixMs: 0, toUnixMs: 1, notice: null };

/** All charts read this one recording, so they change together. null: not loaded yet. */
export const ChartRecordingContext = createContext<ChartRecording | null>(null);

export function useShownRecording(): ChartRecording {
  return useContext(ChartRecordingContext) ?? nothing;
}

/** An earlier period of the same length, shifted to line up with the one shown. null: no comparison. */
export const ComparisonPeriodContext = createContext<ChartRecording | null>(null);

/** What the Incidents page adds to a panel. */
export interface IncidentOverlay {
  /** The figures come from this bundle. null: from the engine. */
  readonly bundle: IncidentBundle | null;
  /** How much earlier the compared period is. 0: no comparison. */
  readonly earlierByMs: number;
  readonly activity: PeriodActivity;
  /** Evidence charts, shown above the panel's own charts. `series` lists the series that they need. */
  readonly proof: ReactNode;
  readonly series: readonly string[];
  /** Called for a click on the charts. */
  readonly onPick: (atUnixMs: number) => void;
}

export const IncidentOverlayContext = createContext<IncidentOverlay | null>(null);

interface About {
  /** Name of the cluster or host, for saved files. */
  readonly subject: string;
  readonly clusterId: string | null;
  readonly faults: readonly ChartMark[];
  readonly marks: readonly ChartMark[];
  readonly incidents: readonly Incident[];
  /** The nodes of the period, which the panel's legend names. */
  readonly members: readonly MembershipPeriod[];
  /** Periods whose data is still loading, so their gaps may yet be filled. */
  readonly loading: readonly Period[];
}

export const noSubject: About = {
  subject: '',
  clusterId: null,
  faults: [],
  marks: [],
  incidents: [],
  members: [],
  loading: [],
};

export const ChartSubjectContext = createContext(noSubject);

/** The panel's controls and lanes. A chart that is opened large shows them too. */
export const ChartControlsContext = createContext<ReactNode>(null);

/** The time under the pointer, on the engine's clock. null: none, so charts show their latest values. */
export const hoveredTime = createStore<number | null>(null);

/** The margins of the panel's time axis. The left one holds the names of lanes. */
export const timeAxisMargins = 'mr-4 ml-24';
