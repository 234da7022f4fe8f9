/**
 * Messages between the shell and the engine's process that are not part of the contract. Each side parses what it
 * receives.
 */
import * as z from 'zod';

export const toEngineMessageSchema = z.discriminatedUnion('kind', [
  /** Carries a MessagePort for the contract. */
  z.object({ kind: z.literal('connect') }),
  z.object({ kind: z.literal('stop') }),
  z.object({ kind: z.literal('secretReply'), id: z.number().int(), secret: z.string().nullable() }),
  z.object({ kind: z.literal('secretFailed'), id: z.number().int(), message: z.string() }),
]);
export type ToEngineMessage = z.infer<typeof toEngineMessageSchema>;

export const toShellMessageSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('secretGet'), id: z.number().int(), hostId: z.string() }),
  z.object({ kind: z.literal('secretSet'), id: z.number().int(), hostId: z.string(), secret: z.string() }),
  z.object({ kind: z.literal('secretDelete'), id: z.number().int(), hostId: z.string() }),
  /** The engine is ready. `isJoined`: it belongs to another program. */
  z.object({ kind: z.literal('serving'), isJoined: z.boolean() }),
  /** The engine could not start. The process does nothing more. */
  z.object({ kind: z.literal('failed'), message: z.string(), nextStep: z.string() }),
]);
export type ToShellMessage = z.infer<typeof toShellMessageSchema>;
