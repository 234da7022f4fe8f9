/**
 * The program on whose behalf the engine works. Several commands and consoles share one engine, and each has its own
 * environment and terminal. The caller follows the work across `await`, timers and sockets.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import * as z from 'zod';
import { personSchema } from '../../../contract/model/person.ts';

export const engineCallerSchema = z.object({
  /** A console sees the questions of all callers, a command only its own. */
  isConsole: z.boolean(),
  /** A person is there to answer questions. */
  canAnswer: z.boolean(),
  /** The caller needs only the clusters that its calls name. Otherwise the engine monitors the whole fleet. */
  isOnDemand: z.boolean().optional(),
  /** A command's reason, for the audit entries of its calls that give none themselves. */
  why: z.string().optional(),
  /** Who started a command that has become the engine's user, for the audit log. */
  user: z.string().optional(),
  /** A console relays this person's browser. Missing: the caller is the state folder's owner. */
  person: personSchema.optional(),
  environment: z.record(z.string(), z.string().optional()).readonly(),
});
export type EngineCaller = z.infer<typeof engineCallerSchema>;

const current = new AsyncLocalStorage<EngineCaller>();
/** In the order of their arrival. */
export const connectedCallers = new Set<EngineCaller>();

export function onBehalfOf<T>(caller: EngineCaller, work: () => T): T {
  return current.run(caller, work);
}

/** null: the engine works for itself, or the caller has left. */
export function currentCaller(): EngineCaller | null {
  const caller = current.getStore();
  return caller !== undefined && connectedCallers.has(caller) ? caller : null;
}

/**
 * Use it instead of `process.env`. Work without a caller, such as connecting again, gets the first environment that has
 * an SSH agent.
 */
export function callerEnvironment(): EngineCaller['environment'] {
  const caller = currentCaller();
  if (caller !== null) return caller.environment;
  const all = [process.env, ...[...connectedCallers].map(({ environment }) => environment)];
  return all.find((environment) => environment['SSH_AUTH_SOCK']) ?? process.env;
}

/**
 * The environment of the caller that began this work, even if it has left. The work's commands must use only this
 * environment.
 */
export function originalCallerEnvironment(): EngineCaller['environment'] {
  return current.getStore()?.environment ?? process.env;
}
