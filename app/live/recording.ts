/**
 * The recorded samples of a period, updated while a screen shows them. A period within the latest hour is updated
 * every second. A longer one is requested from the history again and again, and a fixed one only once.
 */
import { startTransition, useEffect, useMemo, useState } from 'react';
import type { Period } from '../../electron/contract/basics/period.ts';
import { windowActivity, whileVisible } from '../state/attention.ts';
import { engineNow } from '../state/clock.ts';
import type { EngineClient } from '../state/connection.ts';
import { failureOf } from '../state/failure.ts';
import { fleetStore } from './fleet.ts';
import { followStream } from './follow.ts';
import { abortableDelay } from './pause.ts';
import { type PeriodChoice, resolvePeriod } from './period-choice.ts';
import { applySeriesBatch, type SampleRow, columnsToSampleRows } from './rows.ts';

export interface ChartRecording extends Period {
  /** The cluster did not exist before this time, so nothing before it is unknown. */
  readonly startedAtUnixMs?: number;
  readonly rows: readonly SampleRow[];
  /** Says what is missing and why. null: nothing. */
  readonly notice: string | null;
  /** Interval between the stored samples. Missing: a second. */
  readonly resolutionMs?: number;
  /** The data belongs to the previous period, because the requested period is still loading. */
  readonly isOutdated?: boolean;
  /** The period is fixed, so it cannot be zoomed. */
  readonly isWhole?: true;
}

/** The longest period that the subscription covers. */
const MAX_FOLLOWED_MS = 3_600_000;
/** The number of requests during one length of the period: a 24 h period is requested every 30 s. */
const ASKED_PER_PERIOD = 2880;
/** The first requests follow each other sooner, because a console that was just opened is still filling its gaps. */
const FIRST_PAUSE_MS = 4000;
/** While the window is idle and all clusters are healthy, live charts update only this often. */
const IDLE_STEP_MS = 5000;

/**
 * The latest recordings, by request. They are shown at once when a screen is opened again, also while the engine does
 * not answer.
 */
const kept = new Map<string, ChartRecording>();
const MAX_KEPT = 16;

function keep(question: string, recording: ChartRecording): void {
  kept.delete(question);
  kept.set(question, recording);
  const [oldest] = kept.keys();
  if (kept.size > MAX_KEPT && oldest !== undefined) kept.delete(oldest);
}

/**
 * null: not loaded yet, or no `choice`. After a change of period, the previous recording stays until the new one is
 * loaded. React renders a recording in a transition, so all charts switch to new data together, even on a busy
 * computer. The history is read again whenever `revision` changes.
 */
export function useChartRecording(
  keys: readonly string[],
  choice: PeriodChoice | null,
  revision = '',
): ChartRecording | null {
  const question = JSON.stringify([keys, choice]);
  const request = useMemo(() => ({ question, revision }), [question, revision]);
  const [answer, setAnswer] = useState<{ question: string; keys: readonly string[]; recording: ChartRecording } | null>(
    null,
  );
  useEffect(() => {
    const asked = request.question;
    const [wanted, period] = JSON.parse(asked) as [string[], PeriodChoice | null];
    if (period === null) return;
    const show = (next: ChartRecording) => {
      keep(asked, next);
      startTransition(() => setAnswer({ question: asked, keys: wanted, recording: next }));
    };
    const fail = (error: unknown) => {
      const { message: notice } = failureOf(error);
      const known = kept.get(asked) ?? { rows: [], ...resolvePeriod(period, engineNow()) };
      startTransition(() => setAnswer({ question: asked, keys: wanted, recording: { ...known, notice } }));
    };
    const before = kept.get(asked);
    if (before !== undefined) show(before);
    return whileVisible(() =>
      period.kind === 'latest' && period.lengthMs <= MAX_FOLLOWED_MS
        ? followLatest(wanted, period.lengthMs, { show, fail })
        : followHistory(wanted, period, { show, fail }),
    );
  }, [request]);
  const isUsable =
    choice !== null && (answer?.question === question || keys.every((key) => answer?.keys.includes(key)));
  return useMemo(() => {
    if (answer === null || !isUsable) return null;
    return answer.question === question ? answer.recording : { ...answer.recording, isOutdated: true };
  }, [answer, isUsable, question]);
}

interface Reader {
  readonly show: (recording: ChartRecording) => void;
  readonly fail: (error: unknown) => void;
}

function followLatest(keys: string[], windowMs: number, { show, fail }: Reader): () => void {
  let rows: readonly SampleRow[] = [];
  let notice: string | null = null;
  let shownUpTo = 0;
  return followStream({
    open: (client, signal) => client.history.live({ keys, windowMs }, { signal }),
    onValue: (batch) => {
      rows = applySeriesBatch(rows, batch, windowMs);
      if (batch.reset) notice = batch.notice;
      const toUnixMs = rows.at(-1)?.t;
      // An engine that has just started has not recorded a second yet.
      if (toUnixMs === undefined) return;
      const isCalm =
        windowActivity.get() === 'idle' && fleetStore.get()?.clusters.every(({ health }) => health.level === 'ok');
      if (isCalm && !batch.reset && toUnixMs - shownUpTo < IDLE_STEP_MS) return;
      shownUpTo = toUnixMs;
      show({ rows, fromUnixMs: toUnixMs - windowMs, toUnixMs, notice });
    },
    onError: fail,
    whenItEnds: 'reopen',
  });
}

function followHistory(keys: string[], choice: PeriodChoice, { show, fail }: Reader): () => void {
  return followStream({
    open: async (client, signal) => answers(client, { keys, choice }, signal),
    onValue: show,
    onError: fail,
    whenItEnds: 'stop',
  });
}

async function* answers(
  client: EngineClient,
  { keys, choice }: { keys: string[]; choice: PeriodChoice },
  signal: AbortSignal,
): AsyncGenerator<ChartRecording, void, void> {
  for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; pauseMs *= 1.5) {
    const { fromUnixMs, toUnixMs } = resolvePeriod(choice, Math.floor(engineNow() / 1000) * 1000);
    const answer = await client.history.query({ keys, fromUnixMs, toUnixMs }, { signal });
    yield {
      fromUnixMs,
      toUnixMs,
      rows: columnsToSampleRows(answer),
      notice: answer.notice,
      resolutionMs: answer.resolutionMs,
    };
    if (choice.kind === 'fixed') return;
    await abortableDelay(Math.min(pauseMs, choice.lengthMs / ASKED_PER_PERIOD), signal);
  }
}
