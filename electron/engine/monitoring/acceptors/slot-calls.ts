import { implement } from '@orpc/server';
import { slotCalls } from '../../../contract/slots.ts';
import type { LiveContext } from '../live/context.ts';
import { answerHistory } from '../telemetry/history-answers.ts';
import { type AcceptorsParts, askSlotDetail, askSlotRows } from './acceptors.ts';

const os = implement(slotCalls);

export function slotHandlers(parts: LiveContext) {
  const acceptors: AcceptorsParts = { ...parts, history: { query: (question) => answerHistory(parts, question) } };
  const refuseUnknown = (clusterId: string) => parts.store.cluster(clusterId);
  return os.router({
    window: os.window.handler(({ input }) => {
      refuseUnknown(input.clusterId);
      return askSlotRows(acceptors, input);
    }),
    get: os.get.handler(({ input }) => {
      refuseUnknown(input.clusterId);
      return askSlotDetail(acceptors, input);
    }),
  });
}
