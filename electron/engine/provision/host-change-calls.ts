import { implement } from '@orpc/server';
import { hostChangeCalls } from '../../contract/host-change.ts';
import type { HostView } from '../../contract/model.ts';
import { remediesOf, textOf } from '../status/advice.ts';
import { type HostChangeParts, HostChanges } from './host-change.ts';

const os = implement(hostChangeCalls);

export interface HostChangeCallParts extends HostChangeParts {
  readonly hostView: (hostId: string) => HostView;
}

export function hostChangeHandlers(parts: HostChangeCallParts) {
  const changes = new HostChanges(parts);
  return os.router({
    previewChange: os.previewChange.handler(({ input }) => changes.preview(input)),
    change: os.change.handler(async ({ input }) => {
      const { operations, waiting } = await changes.begin(input);
      return {
        host: parts.hostView(input.hostId),
        operationIds: operations.map(({ operationId }) => operationId),
        waiting: waiting.map(textOf),
        ...remediesOf(waiting),
      };
    }),
  });
}
