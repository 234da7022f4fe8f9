/** Checks whether a node answers on its admin socket. The check is the same under a supervisor and under systemd. */
import { adminCalls } from '../../shared/contract/calls/admin.ts';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { CallFailedError, callSocket } from '../supervisor/socket-call.ts';
import { agentTimeoutsMs } from './limits.ts';

export const STILL_LOADING_MESSAGE = 'it is running but still reading its log, and will respond when it has finished';

export function unknownServiceState(nodeId: string, reason: string): ServiceState {
  return { nodeId, state: 'unknown', pid: null, restarts: 0, reason };
}

/** Whether the node answers calls or, if it is still starting, what it says it is doing; null: no answer. */
export async function probeAdminSocket(folder: {
  readonly adminSocket: string;
}): Promise<{ readonly starting: string | null } | null> {
  try {
    // Not `sample`: that would begin a new interval of the node's percentiles.
    const { result } = adminCalls.listFaults;
    const socketPath = folder.adminSocket;
    await callSocket({ socketPath, call: 'listFaults', params: {}, result, timeoutMs: agentTimeoutsMs.answerInSample });
    return { starting: null };
  } catch (error) {
    const isStarting = error instanceof CallFailedError && error.callError.kind === 'starting';
    return isStarting ? { starting: error.message } : null;
  }
}
