/** Keeps a change out of the log if its user may not make it. The machine checks the others again when they are decided. */
import type { Operation } from '../machine/command.ts';
import type { OperationResult } from '../machine/machine.ts';
import type { Caller } from './caller.ts';
import type { NodePort } from './port.ts';

/** Like `NodePort.propose`. Throws GrpcError for an invalid token. */
export function proposePermitted(
  port: NodePort,
  operation: Operation,
  { caller, timeoutMs }: { caller: Pick<Caller, 'user'>; timeoutMs: number },
): Promise<OperationResult> {
  const user = caller.user();
  // A compaction without a user passes as the leader's own, so this node must be sure that there are no users.
  const isDoubtful = user === undefined ? operation.kind === 'compact' : denialOf(port, operation, user) !== null;
  if (!isDoubtful) return port.propose(operation, timeoutMs, user);
  return port.readBarrier(timeoutMs).then(() => {
    const known = caller.user();
    const error = denialOf(port, operation, known ?? '');
    return error ? { kind: 'error', error } : port.propose(operation, timeoutMs, known);
  });
}

function denialOf({ machine }: NodePort, operation: Operation, user: string) {
  return machine.admin.denial(user, (rights) => rights.mayExecute(operation));
}
