/** What the contract's `changes.preview` and `changes.run` do for one kind of change. */
import type { ChangePreview } from '../../../contract/changes/preview.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { type ChangeCall, planChange, previewOfPlan } from './admission.ts';
import type { Change, ChangeRunnerContext } from './change.ts';
import { beginChange } from './runner.ts';

export interface ChangeCalls<Order, Context, Preview = ChangePreview, Result = Operation>
  extends Pick<Change<never, never, never>, 'offers'> {
  readonly preview: (deps: Context, order: Order, signal?: AbortSignal) => Promise<Preview>;
  readonly begin: (deps: Context, request: ChangeCall<Order>) => Promise<Result>;
}

/** For a change whose preview is its plan. */
export function callsOf<Order, Facts, Context extends ChangeRunnerContext, Cluster extends StoredCluster | null>(
  change: Change<Order, Facts, Context, Cluster>,
): ChangeCalls<Order, Context> {
  return {
    offers: change.offers,
    async preview(deps, order) {
      return previewOfPlan((await planChange(deps, change, { order: { ...order, isPreview: true } })).plan);
    },
    begin: (deps, request) => beginChange(deps, change, request),
  };
}
