/** Joins the handlers of all folders into the whole contract. */
import { implement, type Router } from '@orpc/server';
import { type Contract, contract } from '../contract/contract.ts';
import { answerFailures } from './state/failures/failed-calls.ts';

export type EngineRouter = ReturnType<typeof createRouter>;

export function createRouter(handlers: Router<Contract, object>) {
  return implement(contract).use(answerFailures).router(handlers);
}
