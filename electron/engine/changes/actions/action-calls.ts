import { implement } from '@orpc/server';
import { actionCalls } from '../../../contract/actions.ts';
import { type ActionContext, beginAction, previewAction } from './actions.ts';
import { offersOf } from './offers.ts';

const os = implement(actionCalls);

export function actionHandlers(parts: ActionContext) {
  return os.router({
    offers: os.offers.handler(({ input }) => offersOf(parts.nodes.status(input.clusterId))),
    preview: os.preview.handler(({ input }) => previewAction(parts, input)),
    run: os.run.handler(({ input: { why, consent, ...order } }) => beginAction(parts, { order, consent, why })),
  });
}
