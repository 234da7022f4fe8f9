/**
 * Checks what the clients of a simulated cluster saw, with a checker that knows nothing of the protocol
 * (electron/engine/drills/checker): each key is a register, and every write writes another value. The outcome of a request
 * whose node died, whose client gave up or that is still in progress is unknown.
 */
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import type { SimulatedClientOperation } from '../../cluster-node/programs/simulator/world.ts';
import type { HistoryOperation } from '../engine/drills/checker/history.ts';
import type { RegisterInput, RegisterOutput } from '../engine/drills/checker/register.ts';
import { checkUniqueWriteHistory } from '../engine/drills/checker/unique-writes.ts';

/** Throws Violation unless the history is linearizable. */
export function assertLinearizableHistory(history: readonly SimulatedClientOperation[]): void {
  for (const [key, operations] of Map.groupBy(history, (operation) => operation.key)) {
    const window = checkUniqueWriteHistory(operations.filter(({ isRefused }) => !isRefused).map(toOperation));
    if (window !== null) throw new Violation('linearizable history', `key ${key}: ${window.join('; ')}`);
  }
}

function toOperation(operation: SimulatedClientOperation): HistoryOperation<RegisterInput, RegisterOutput> {
  const { client, writes, calledAtMs: calledAt, returned } = operation;
  const input: RegisterInput = writes === null ? { kind: 'read' } : { kind: 'write', value: String(writes) };
  if (returned === null) return { client, input, calledAt, returned };
  const output = writes !== null || returned.value === 0 ? null : String(returned.value);
  return { client, input, calledAt, returned: { at: returned.atMs, output } };
}
