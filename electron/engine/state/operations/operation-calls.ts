import { implement } from '@orpc/server';
import { operationCalls } from '../../../contract/operations.ts';
import type { Operations } from './operations.ts';

const os = implement(operationCalls);

export function operationHandlers(operations: Operations) {
  return os.router({
    get: os.get.handler(({ input }) => operations.get(input.operationId)),
    watch: os.watch.handler(({ input, signal }) => {
      // Throws now for an unknown operation, not only when the first value is read.
      operations.get(input.operationId);
      return operations.watch(input.operationId, signal);
    }),
    stop: os.stop.handler(({ input }) => operations.stop(input.operationId)),
  });
}
