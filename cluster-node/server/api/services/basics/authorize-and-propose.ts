/**
 * Keeps a change out of the log if its user may not make it, or if it would take too long. The machine checks the
 * permissions again when the change is decided.
 */
import type { KvOperation } from '../../../../kv/command.ts';
import type { EtcdError } from '../../../../kv/errors.ts';
import type { KvOperationResult } from '../../../../kv/execute.ts';
import { isConditionalPut } from '../../../../kv/transaction.ts';
import type { ApiCaller } from '../../identity/caller.ts';
import { runStepsDeferred } from '../../limits/step-scheduler.ts';
import type { ClientCall, ClientApiBackend } from '../../backend/backend.ts';

interface ProposingCall {
  readonly caller: Pick<ApiCaller, 'user' | 'author' | 'isPatient' | 'isConsole'>;
  readonly timeoutMs: number;
  /** See `Requester.call`. */
  readonly counted: ClientCall | undefined;
}

/** Like `ClientApiBackend.propose`. Throws GrpcError for an invalid token. */
export function authorizeAndPropose(
  backend: ClientApiBackend,
  operation: KvOperation,
  { caller, timeoutMs, counted }: ProposingCall,
): Promise<KvOperationResult> {
  const propose = (user: string | undefined): Promise<KvOperationResult> => {
    const { isPatient, isConsole } = caller;
    const by = { user, author: caller.author(), isPatient, isConsole, call: counted };
    if (operation.kind !== 'txn' || isConditionalPut(operation.request))
      return backend.propose(operation, timeoutMs, by);
    const afterCheck = (refusal: EtcdError | null): Promise<KvOperationResult> =>
      refusal ? Promise.resolve({ kind: 'error', error: refusal }) : backend.propose(operation, timeoutMs, by);
    const checked = runStepsDeferred(backend.machine.checkWork(operation.request));
    return checked instanceof Promise ? checked.then(afterCheck) : afterCheck(checked);
  };
  const user = caller.user();
  // A compaction without a user is treated as the leader's own, so first use a read barrier to confirm that no users exist.
  const isDoubtful = user === undefined ? operation.kind === 'compact' : denialOf(backend, operation, user) !== null;
  if (!isDoubtful) return propose(user);
  return backend.readBarrier(timeoutMs, caller).then(() => {
    const known = caller.user();
    const error = denialOf(backend, operation, known ?? '');
    return error ? { kind: 'error', error } : propose(known);
  });
}

function denialOf({ machine }: ClientApiBackend, operation: KvOperation, user: string) {
  return machine.admin.denial(user, (rights) => rights.mayExecute(operation));
}
