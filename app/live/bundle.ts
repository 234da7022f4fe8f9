/** The bundle that this window has opened. It is read in the renderer's sandbox and never reaches the engine. */
import { type IncidentBundle, queryBundleHistory, readBundle } from '../../electron/contract/incidents/bundle.ts';
import type { Period } from '../../electron/contract/basics/period.ts';
import { formatRoute } from '../route/route.ts';
import { createStore } from '../state/store.ts';
import type { ChartRecording } from './recording.ts';
import { MAX_CHART_POINTS, columnsToSampleRows } from './rows.ts';

export type OpenedBundle =
  | { readonly kind: 'none' | 'reading' }
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'open'; readonly bundle: IncidentBundle };

export const openedBundle = createStore<OpenedBundle>({ kind: 'none' });

export async function openBundle(file: Blob | Promise<Blob>): Promise<void> {
  const reading = { kind: 'reading' } as const;
  openedBundle.set(reading);
  const end = (result: OpenedBundle) => openedBundle.get() === reading && openedBundle.set(result);
  try {
    end({ kind: 'open', bundle: await readBundle(await file) });
  } catch (error) {
    end({ kind: 'refused', why: error instanceof Error ? error.message : String(error) });
  }
}

/** Opens the file and goes to its screen. */
export function navigateToBundle(file: File | undefined): void {
  if (file === undefined) return;
  void openBundle(file);
  location.hash = formatRoute({ screen: 'bundle' });
}

/** Opens files that are dropped on the window, except on a dialog or a field for files. Called once. */
export function handleDroppedBundles(): void {
  const take = (event: DragEvent) => {
    const isForOther = event.target instanceof Element && event.target.closest('[role=dialog], [type=file]') !== null;
    if (isForOther || event.dataTransfer?.types.includes('Files') !== true) return;
    event.preventDefault();
    if (event.type === 'drop') navigateToBundle(event.dataTransfer.files[0]);
  };
  window.addEventListener('dragover', take);
  window.addEventListener('drop', take);
}

export const periodDistanceMs = (a: Period, b: Period) =>
  Math.abs(a.fromUnixMs - b.fromUnixMs) + Math.abs(a.toUnixMs - b.toUnixMs);

/** The explanation whose period is nearest to this one. */
export function nearestExplanation({ explanations }: IncidentBundle, period: Period) {
  return explanations.toSorted((a, b) => periodDistanceMs(a, period) - periodDistanceMs(b, period))[0] ?? null;
}

export function recordingInBundle(
  bundle: IncidentBundle,
  keys: readonly string[],
  { fromUnixMs, toUnixMs }: Period,
): ChartRecording {
  const rows = columnsToSampleRows(
    queryBundleHistory(bundle, { keys, fromUnixMs, toUnixMs, maxPoints: MAX_CHART_POINTS }),
  );
  return {
    rows,
    fromUnixMs,
    toUnixMs,
    notice: rows.length === 0 ? 'This incident file has no metrics for this period.' : null,
  };
}
