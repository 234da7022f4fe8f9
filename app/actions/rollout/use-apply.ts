/**
 * Requests a plan, applies exactly that plan by its hash, and follows the operation. If hosts have changed since, the
 * engine refuses, and a new plan is needed.
 */
import { useState } from 'react';
import type { ClusterPlan, ClusterRequest } from '../../../electron/contract/clusters.ts';
import { type Answer, useAnswer } from '../../live/use-answer.ts';
import { engine } from '../../state/connection.ts';
import { type Start, useStart } from '../use-start.ts';

type PlanRequest = ClusterRequest | { readonly clusterId: string };

export interface Apply {
  readonly planned: Answer<ClusterPlan>;
  readonly started: Start;
  readonly why: string;
  readonly setWhy: (why: string) => void;
  /** The plan has no refusals and was not started yet. */
  readonly mayApply: boolean;
  /** Applies exactly the plan that is shown. */
  readonly apply: () => Promise<void>;
  /** The operation failed, or its result is unknown. `startOver` plans the remaining steps. */
  readonly hasFailed: boolean;
  readonly startOver: () => void;
}

interface ApplyOptions {
  /** See `useAnswer`. */
  readonly occasion?: string;
  /** Called with the cluster's id. A new cluster gets its id only then. */
  readonly onApplied?: (clusterId: string) => void;
}

export function useApply(request: PlanRequest | null, options: ApplyOptions = {}): Apply {
  const started = useStart();
  // No planning while the operation runs.
  const planned = useAnswer(started.operationId === null ? request : null, planOf, options.occasion);
  const [why, setWhy] = useState('');
  const plan = planned.value;
  const { operation, operationId } = started;
  const apply = async () => {
    if (plan?.hash == null) return;
    const { name, hash } = plan;
    await started.start(async () => {
      const begun = await engine().clusters.apply({ name, plan: hash, why: why.trim() === '' ? null : why.trim() });
      options.onApplied?.(begun.clusterId);
      return begun;
    });
  };
  return {
    planned,
    started,
    why,
    setWhy,
    apply,
    mayApply: plan?.hash != null && plan.refusals.length === 0 && operationId === null && !started.isAsked,
    hasFailed: operation !== null && (operation.state === 'failed' || operation.state === 'unknown'),
    startOver: () => {
      started.reset();
      planned.again();
    },
  };
}

/** Examines the hosts without changing them. */
function planOf(request: PlanRequest): Promise<ClusterPlan> {
  return engine().clusters.plan(request);
}
