/** What affected a drill's measurement besides its own faults: real failures, and stalls of the console. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { DrillOutcome, DrillReport } from '../../../contract/drills/drills.ts';
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import { findRealFailures } from '../../incidents/causes/explain.ts';

type RealIncidents = NonNullable<DrillReport['incidents']>;

/** A shorter stall is within the noise of a busy computer. */
const MIN_STALL_MS = 1000;
/** A node may exit this long before or after the step that stops it. */
const STEP_DOUBT_MS = 2000;

/** `facts` cover the drill. `actions`: the steps in which the drill itself acted on the cluster. */
export function realIncidentsIn(facts: IncidentFacts, actions: DrillOutcome['steps']): RealIncidents {
  const sinceStart = ({ fromUnixMs, toUnixMs }: Period) => ({
    fromMs: fromUnixMs - facts.fromUnixMs,
    toMs: Math.min(toUnixMs, facts.toUnixMs) - facts.fromUnixMs,
  });
  const isInAction = (atMs: number) =>
    actions.some(
      ({ startedAtMs, endedAtMs }) => atMs >= startedAtMs - STEP_DOUBT_MS && atMs <= endedAtMs + STEP_DOUBT_MS,
    );
  return findRealFailures(facts)
    .map((one) => ({
      cause: one.name,
      title: one.cause.title,
      text: [one.subject?.name, one.text].filter(Boolean).join(' '),
      ...sinceStart(one),
    }))
    .filter(({ cause, fromMs }) => cause !== 'stopped' || !isInAction(fromMs))
    .sort((a, b) => a.fromMs - b.fromMs);
}

/** A clause that says why the figures are not those of the drill alone. null: nothing disturbed it. */
export function describeDisturbance({
  incidents = [],
  stallMs,
  writeGapMs,
}: {
  readonly incidents: RealIncidents | undefined;
  /** The longest time in which the console did not run. */
  readonly stallMs: number;
  readonly writeGapMs: number;
}): string | null {
  const texts = [...new Set(incidents.map(({ text }) => text))];
  if (texts.length > 0) return `a real incident affected the measurement: ${texts.join('; ')}`;
  if (stallMs < Math.max(MIN_STALL_MS, writeGapMs / 2)) return null;
  return `the console's computer affected the measurement: it stalled for ${formatDuration(Math.round(stallMs / 100) * 100)}`;
}
