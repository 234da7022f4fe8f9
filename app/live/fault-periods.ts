/**
 * When faults were active, for shading charts. The fleet's snapshot has the recent ones, the history the earlier ones.
 */
import { useMemo } from 'react';
import type { FaultSpan, FaultSpansQuestion } from '../../electron/contract/history.ts';
import type { FaultView } from '../../electron/contract/model.ts';
import { engine } from '../state/connection.ts';
import { useStore } from '../state/store.ts';
import { fleet } from './fleet.ts';
import { useAnswer } from './use-answer.ts';

/** The fleet's snapshot contains ended faults for an hour. */
const TOLD_MS = 3_600_000;
const none: readonly never[] = [];

const askRecorded = (question: FaultSpansQuestion) => engine().history.faults(question);

/** `clusterId` null: no faults. `stretch` null: the time range is not known yet. */
export function useFaultSpans(
  clusterId: string | null,
  stretch: { readonly fromUnixMs: number; readonly toUnixMs: number } | null,
): readonly FaultSpan[] {
  const told = useStore(
    fleet,
    (value) => value?.clusters.find((cluster) => cluster.clusterId === clusterId)?.faults ?? none,
  );
  const isTold = useStore(fleet, (value) => stretch === null || stretch.fromUnixMs > (value?.atUnixMs ?? 0) - TOLD_MS);
  const question =
    clusterId === null || stretch === null || isTold
      ? null
      : { clusterId, fromUnixMs: stretch.fromUnixMs, toUnixMs: stretch.toUnixMs };
  const answered = useAnswer(question, askRecorded).last ?? none;
  const recorded = question === null ? none : answered;
  return useMemo(() => spansOf(told, recorded), [told, recorded]);
}

/** Merges both lists. For faults in both, the fleet's snapshot wins. */
export function spansOf(told: readonly FaultView[], recorded: readonly FaultSpan[]): readonly FaultSpan[] {
  const current = told
    .filter((fault) => fault.state !== 'notInjected')
    .map(({ faultId, title, injectedAtUnixMs, endedAtUnixMs }) => ({
      faultId,
      title,
      fromUnixMs: injectedAtUnixMs,
      toUnixMs: endedAtUnixMs,
    }));
  const names = new Set(current.map((span) => span.faultId));
  return [...recorded.filter((span) => !names.has(span.faultId)), ...current];
}
