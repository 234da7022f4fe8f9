/** The programs that share the engine: what happens when one arrives, and to its operations when it leaves. */

import type { Prompts } from './hosts/registry/prompts.ts';
import type { LiveFleet } from './live-fleet.ts';
import { type Caller, currentCaller, onBehalfOf, presentCallers } from './state/computer/caller.ts';
import type { Operations } from './state/operations/operations.ts';

interface CallersParts {
  readonly operations: Operations;
  readonly prompts: Prompts;
  readonly fleet: Pick<LiveFleet, 'logInAgain' | 'monitorAll'>;
}

export class Callers {
  readonly #parts: CallersParts;
  /** Who began each running operation. null: the engine's own process. */
  readonly #beginners = new Map<string, Caller | null>();

  constructor(parts: CallersParts) {
    this.#parts = parts;
    parts.operations.onChange(({ operationId, endedAtUnixMs }) => {
      if (endedAtUnixMs !== null) this.#beginners.delete(operationId);
      else if (!this.#beginners.has(operationId)) this.#beginners.set(operationId, currentCaller());
    });
  }

  /** Logins that were refused are tried again if the caller brings a person or another SSH agent. */
  admit(caller: Caller): void {
    presentCallers.add(caller);
    if (!caller.isOnDemand) this.#parts.fleet.monitorAll();
    const agent = caller.environment['SSH_AUTH_SOCK'];
    if (caller.canAnswer || (agent && agent !== process.env['SSH_AUTH_SOCK']))
      onBehalfOf(caller, () => this.#parts.fleet.logInAgain());
  }

  dismiss(caller: Caller): void {
    presentCallers.delete(caller);
    this.#parts.prompts.dismiss(caller);
  }

  /** Stops the operations that this caller began, and waits until they have ended. */
  async stopOperationsOf(caller: Caller | null): Promise<void> {
    await Promise.all(this.#operationsOf(caller).map((operationId) => this.#parts.operations.stop(operationId)));
  }

  /** Waits until the operations that this caller began have ended. */
  async operationsEnded(caller: Caller): Promise<void> {
    await Promise.all(this.#operationsOf(caller).map((operationId) => this.#parts.operations.settled(operationId)));
  }

  #operationsOf(caller: Caller | null): string[] {
    return [...this.#beginners].flatMap(([operationId, beginner]) => (beginner === caller ? operationId : []));
  }
}
