/** The programs that share the engine: what happens when one arrives, and to its operations when it leaves. */

import type { PromptQueue } from './hosts/registry/prompts.ts';
import type { LiveFleet } from './live-fleet.ts';
import { type EngineCaller, currentCaller, onBehalfOf, connectedCallers } from './state/computer/caller.ts';
import type { OperationManager } from './state/operations/operations.ts';

interface EngineCallersDeps {
  readonly operations: OperationManager;
  readonly prompts: PromptQueue;
  readonly fleet: Pick<LiveFleet, 'logInAgain' | 'monitorAll'>;
}

export class EngineCallers {
  readonly #deps: EngineCallersDeps;
  /** Who began each running operation. null: the engine's own process. */
  readonly #beginners = new Map<string, EngineCaller | null>();

  constructor(deps: EngineCallersDeps) {
    this.#deps = deps;
    deps.operations.onChange(({ operationId, endedAtUnixMs }) => {
      if (endedAtUnixMs !== null) this.#beginners.delete(operationId);
      else if (!this.#beginners.has(operationId)) this.#beginners.set(operationId, currentCaller());
    });
  }

  /** Retries refused logins if the new caller can prompt the user or has a different SSH agent. */
  admit(caller: EngineCaller): void {
    connectedCallers.add(caller);
    if (!caller.isOnDemand) this.#deps.fleet.monitorAll();
    const agent = caller.environment['SSH_AUTH_SOCK'];
    if (caller.canAnswer || (agent && agent !== process.env['SSH_AUTH_SOCK']))
      onBehalfOf(caller, () => this.#deps.fleet.logInAgain());
  }

  dismiss(caller: EngineCaller): void {
    connectedCallers.delete(caller);
    this.#deps.prompts.dismiss(caller);
  }

  /** Stops the operations that this caller began, and waits until they have ended. */
  async stopOperationsOf(caller: EngineCaller | null): Promise<void> {
    await Promise.all(this.#operationsOf(caller).map((operationId) => this.#deps.operations.stop(operationId)));
  }

  /** Waits until the operations that this caller began have ended. */
  async operationsEnded(caller: EngineCaller): Promise<void> {
    await Promise.all(this.#operationsOf(caller).map((operationId) => this.#deps.operations.settled(operationId)));
  }

  #operationsOf(caller: EngineCaller | null): string[] {
    return [...this.#beginners].flatMap(([operationId, beginner]) => (beginner === caller ? operationId : []));
  }
}
