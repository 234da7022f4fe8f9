import type { Failure } from '../../electron/contract/model/model.ts';
import type { PlannedStepsRequest } from '../../electron/contract/changes/planned-steps.ts';
import { engineCalls } from '../state/calls.ts';
import { failureOf } from '../state/failure.ts';
import { Collapsible } from '../ui/collapsible.tsx';
import { MessageList } from '../ui/message-list.tsx';
import type { ChangePreviewConfig } from './change-dialog.tsx';
import { ChangeStepList } from './ordered-steps.tsx';

/** A preview that consists only of a list of steps. An incomplete request shows no steps; running it reports the error. */
export const stepsPreviewConfig: ChangePreviewConfig<
  PlannedStepsRequest,
  { runs: string[]; refusals?: string[] | undefined; warnings?: string[] | undefined; failure?: Failure }
> = {
  ask: (order, options) =>
    engineCalls.plans.steps.call(order, options).catch((error: unknown) => ({ runs: [], failure: failureOf(error) })),
  follows: 'typing',
  render: ({ runs, refusals = [], warnings = [], failure }) =>
    refusals.length > 0 ? (
      <MessageList tone="refusal" items={refusals} />
    ) : failure === undefined || failure.kind === 'badInput' ? (
      <>
        {runs.length > 0 && (
          <Collapsible title="Steps">
            <ChangeStepList runs={runs} />
          </Collapsible>
        )}
        <MessageList tone="warning" items={warnings} />
      </>
    ) : (
      <p className="text-dim">Could not preview the steps: {failure.message}</p>
    ),
};
