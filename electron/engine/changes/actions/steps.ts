/** Returns an action's steps in one form, however its kind defines them. */
import type { Action } from '../../../contract/changes/actions.ts';
import type { Consent } from '../../../contract/changes/consent.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { ChangeOutcome } from '../runner/change.ts';
import { joinChangeOutcomes } from '../runner/outcomes.ts';
import { stopVoter } from '../runner/stop-voter.ts';
import type { ActionDeps, ActionStep } from './action-kind.ts';
import { actionKindOf } from './registry.ts';

/** Empty if another change does the work. */
export function actionStepsOf(status: ClusterStatus, action: Action): readonly ActionStep[] {
  const kind = actionKindOf(action);
  if ('steps' in kind) return kind.steps(status, action);
  return 'run' in kind ? [{ title: action.kind, says: [], run: (port, run) => kind.run(port, run, action) }] : [];
}

/** Runs an action as a step of a drill. The drill has its own admission checks and audit entry. */
export async function runActionInDrill(
  port: ActionDeps,
  run: OperationRun,
  { action, consent }: { readonly action: Action; readonly consent: Consent },
): Promise<ChangeOutcome> {
  const { nodes } = port;
  const outcomes: ChangeOutcome[] = [];
  for (const step of actionStepsOf(nodes.status(action.clusterId), action)) {
    const work = () => step.run(port, run);
    outcomes.push(await (step.stops ? stopVoter(nodes, { ...step.stops, consent, signal: run.signal }, work) : work()));
  }
  return joinChangeOutcomes(outcomes);
}
