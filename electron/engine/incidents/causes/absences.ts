/** Finds the periods in which a node was not running, or was frozen. */
import type { NodeRunEnd } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { itemsDuring, periodEndingAt, periodMs } from '../../../shared/periods.ts';

/** A period in which the node had no process that served requests. `paused`: it was frozen until its run ended. */
export interface NodeAbsence
  extends Period,
    Pick<NodeRunEnd, 'text' | 'exitReason' | 'systemError' | 'lastError' | 'isUnclean'> {
  readonly way: NodeRunEnd['way'] | 'paused';
  readonly isOver: boolean;
  readonly endsFreeze?: true;
}

/** A process that outlived its last sign of life by this much was frozen. */
const MIN_FROZEN_MS = 5000;

/** For how long a run was frozen before it ended. */
export const frozenMsOf = ({ agoMs, existedMsAgo = agoMs }: Pick<NodeRunEnd, 'agoMs' | 'existedMsAgo'>) =>
  agoMs - existedMsAgo >= MIN_FROZEN_MS ? agoMs - existedMsAgo : 0;

/** A sample reaches the disk within a second after its end. */
export const SAMPLE_PERSIST_LAG_MS = 2000;
/** The longest run that can count as a failed start. A longer run may have served outside the period that was read. */
const MAX_TRY_MS = 20_000;

/** Oldest first. */
export function nodeAbsencesOf({ events, samples, lastRun: last, readAtUnixMs }: NodeRecording): NodeAbsence[] {
  const starts = events.filter(({ kind }) => kind === 'runBegan' || kind === 'started');
  const past = starts.flatMap(({ lastRun, atUnixMs }, at) => {
    const next = starts[at + 1];
    const toUnixMs = next?.kind === 'started' ? next.atUnixMs : atUnixMs;
    if (!lastRun) return [];
    // A host that was suspended as a whole runs its watchdog only when it resumes.
    const frozen = lastRun.exitReason === 'watchdog' ? samples.findLast((one) => one.atUnixMs < atUnixMs) : undefined;
    // If `frozen` is the last sample that was read, its run may have had later samples.
    const isOfThatRun =
      frozen !== undefined && frozen !== samples.at(-1) && frozen.atUnixMs > (starts[at - 1]?.atUnixMs ?? 0);
    const agoMs = Math.max(lastRun.agoMs, isOfThatRun ? atUnixMs - frozen.atUnixMs : 0);
    return partsOf({ ...lastRun, agoMs }, atUnixMs, { toUnixMs, isOver: true });
  });
  const all = last ? [...past, ...partsOf(last, readAtUnixMs, { toUnixMs: readAtUnixMs, isOver: false })] : past;
  const signsOfLife = [...starts.filter(({ kind }) => kind === 'started'), ...samples];
  return withoutFailedTries(
    all,
    signsOfLife.map(({ atUnixMs }) => periodEndingAt(atUnixMs, 0)).sort((a, b) => a.toUnixMs - b.toUnixMs),
  );
}

/** A run that failed before it had started does not end an absence. So a crash loop is one absence. */
function withoutFailedTries(all: readonly NodeAbsence[], signsOfLife: readonly Period[]): NodeAbsence[] {
  const joined: NodeAbsence[] = [];
  for (const one of all) {
    const before = joined.at(-1);
    const run = { fromUnixMs: before?.toUnixMs ?? 0, toUnixMs: one.fromUnixMs };
    if (
      before === undefined ||
      one.way !== 'failed' ||
      periodMs(run) > MAX_TRY_MS ||
      itemsDuring(signsOfLife, run).length > 0
    )
      joined.push(one);
    else if (before.exitReason === one.exitReason && before.systemError?.code === one.systemError?.code)
      joined.splice(-1, 1, { ...one, fromUnixMs: before.fromUnixMs });
    else joined.push({ ...one, fromUnixMs: before.toUnixMs });
  }
  return joined;
}

/** Splits an absence after a freeze and at the first failed start, because the node is then down for another reason. */
function partsOf(
  { agoMs, existedMsAgo, failedStart, ...how }: NodeRunEnd,
  atUnixMs: number,
  end: Pick<NodeAbsence, 'toUnixMs' | 'isOver'>,
): NodeAbsence[] {
  const whole = { ...how, fromUnixMs: atUnixMs - agoMs, ...end };
  const frozenMs = frozenMsOf({ agoMs, existedMsAgo });
  if (frozenMs > 0) {
    const freeze = { fromUnixMs: whole.fromUnixMs, toUnixMs: whole.fromUnixMs + frozenMs };
    const rest = partsOf({ ...how, failedStart, agoMs: agoMs - frozenMs }, atUnixMs, end);
    return [
      { way: 'paused', text: 'was frozen', ...freeze, isOver: true },
      ...rest.map((one, at) => (at === 0 ? Object.assign(one, { endsFreeze: true } as const) : one)),
    ];
  }
  if (failedStart === undefined) return [whole];
  const fromUnixMs = Math.max(whole.fromUnixMs, atUnixMs - failedStart.agoMs);
  return [
    { ...whole, toUnixMs: fromUnixMs, isOver: true },
    {
      way: 'failed',
      text: 'could not start',
      exitReason: failedStart.exitReason,
      systemError: failedStart.systemError,
      lastError: failedStart.lastError,
      fromUnixMs,
      ...end,
    },
  ];
}

/**
 * The period since the node's last sample, if its process exists but is frozen: it does not answer the console, or no
 * peer hears it. `reports`: the peers' measurements of the node.
 */
export function frozenPeriodOf(
  { samples, problem, lastRun, readAtUnixMs, present, events }: NodeRecording,
  reports: readonly (Period & { readonly heartbeats: number | null })[],
): Period | null {
  const last = samples.at(-1);
  if (last === undefined || problem !== null || lastRun !== null || present?.isSilent === false) return null;
  const period = periodEndingAt(readAtUnixMs, readAtUnixMs - last.atUnixMs);
  const isNewRun = events.some(({ kind, atUnixMs }) => kind === 'runBegan' && atUnixMs > last.atUnixMs);
  if (periodMs(period) < SAMPLE_PERSIST_LAG_MS || isNewRun) return null;
  // The process may have run for a second after its last sample.
  const since = reports.filter(
    ({ fromUnixMs, toUnixMs }) => fromUnixMs > last.atUnixMs + 1000 && toUnixMs <= readAtUnixMs,
  );
  if (since.some(({ heartbeats }) => heartbeats)) return null;
  return since.length > 0 || present?.isSilent ? period : null;
}
