import { implement } from '@orpc/server';
import { hostChangeCalls } from '../../../contract/host-change.ts';
import { remediesOf, textOf } from '../../state/failures/pure/advice.ts';
import { beginHostChange, type HostChangeParts, previewHostChange } from './host-change.ts';

const os = implement(hostChangeCalls);

export function hostChangeHandlers(parts: HostChangeParts) {
  return os.router({
    previewChange: os.previewChange.handler(({ input }) => previewHostChange(parts, input)),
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
