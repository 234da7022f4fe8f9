import { implement } from '@orpc/server';
import { hostChangeCalls } from '../../contract/host-change.ts';
import { remediesOf, textOf } from '../status/advice.ts';
import { beginHostChange, type HostChangeParts, observeHostChange } from './host-change.ts';
import { previewHostChange } from './host-change-plan.ts';

const os = implement(hostChangeCalls);

export function hostChangeHandlers(parts: HostChangeParts) {
  return os.router({
    previewChange: os.previewChange.handler(async ({ input }) =>
      previewHostChange(await observeHostChange(parts, input)),
    ),
    change: os.change.handler(async ({ input }) => {
      const { operations, waiting } = await beginHostChange(parts, input);
      return {
        host: parts.hostView(input.hostId),
        operationIds: operations.map(({ operationId }) => operationId),
        waiting: waiting.map(textOf),
        ...remediesOf(waiting),
      };
    }),
  });
}
