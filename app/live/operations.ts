/** Follows an operation to its end: through its own stream, or through the fleet's snapshot if the stream fails. */
import { useEffect, useState } from 'react';
import type { Operation } from '../../electron/contract/model/model.ts';
import { useStore } from '../state/store.ts';
import { fleetStore } from './fleet.ts';
import { followStream } from './follow.ts';

const none: readonly Operation[] = [];

export function useOperations(): readonly Operation[] {
  return useStore(fleetStore, (value) => value?.operations ?? none);
}

export function useOperation(operationId: string | null): Operation | null {
  const [followed, setFollowed] = useState<Operation | null>(null);
  const listed = useOperations().find((operation) => operation.operationId === operationId) ?? null;
  useEffect(() => {
    if (operationId === null) return;
    return followStream({
      open: (client, signal) => client.operations.watch({ operationId }, { signal }),
      onValue: setFollowed,
      whenItEnds: 'stop',
    });
  }, [operationId]);
  if (followed?.operationId !== operationId) return listed;
  return listed?.endedAtUnixMs != null && followed?.endedAtUnixMs == null ? listed : followed;
}

/** Resolves when the operation has ended, whichever screen is shown then. */
export function waitForOperation(operationId: string): Promise<Operation> {
  return new Promise((resolve, reject) => {
    const stop = followStream({
      open: (client, signal) => client.operations.watch({ operationId }, { signal }),
      onValue: (operation) => !isOperationRunning(operation) && resolve(operation),
      onError: (error) => {
        stop();
        reject(error);
      },
      whenItEnds: 'stop',
    });
  });
}

export function isOperationRunning(operation: Operation): boolean {
  return operation.state === 'pending' || operation.state === 'running';
}
