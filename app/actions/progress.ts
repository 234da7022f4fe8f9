/**
 * How far the bar of an operation is filled. An operation learns its steps as it goes, so the share of finished steps can
 * fall. The bar must not: each finished step fills its share of what is still empty.
 */
import type { Operation, OperationStep } from '../../electron/contract/model.ts';

const ended = new Set<OperationStep['state']>(['succeeded', 'unchanged', 'skipped', 'failed', 'unknown']);

/** These examine the hosts first, and only then know most of their steps. */
const USUAL_STEPS: Partial<Record<Operation['kind'], number>> = { labUp: 30, clusterCreate: 30, clusterRestore: 30 };

/** Keyed by operation id, so that the dialog and the tray agree. */
const shown = new Map<string, { done: number; ratio: number }>();

export function filledRatio({ operationId, kind, state, steps }: Operation): number {
  if (state !== 'pending' && state !== 'running') {
    shown.delete(operationId);
    return 1;
  }
  const before = shown.get(operationId) ?? { done: 0, ratio: 0 };
  const done = steps.reduce((sum, step) => sum + (ended.has(step.state) ? 1 : (step.progressRatio ?? 0)), 0);
  if (done <= before.done) return before.ratio;
  // Half a step stays empty while it runs, because more may follow.
  const left = Math.max(steps.length + 0.5, USUAL_STEPS[kind] ?? 0) - before.done;
  const ratio = before.ratio + ((1 - before.ratio) * (done - before.done)) / left;
  shown.set(operationId, { done, ratio });
  return ratio;
}
