/** The running engine: its version, its state folder and how it was started. */
import * as z from 'zod';
import { call, ownData } from './model/call.ts';
import { personSchema } from './model/person.ts';

export const consoleInfoSchema = z.object({
  engineVersion: z.string(),
  /** Absolute path on the engine's computer. */
  stateFolder: z.string(),
  /** The command that started the engine, or "the desktop application". */
  startedAs: z.string(),
  startedAtUnixMs: z.number(),
  /** The engine exists only for a trial cluster, which the console then opens. */
  isDemo: z.boolean().optional(),
});
export type ConsoleInfo = z.infer<typeof consoleInfoSchema>;

/** `isOwner`: the owner of the state directory, who is on no list of people. */
const signedInPersonSchema = personSchema.unwrap().extend({ isOwner: z.literal(true).optional() });
export type SignedInPerson = z.infer<typeof signedInPersonSchema>;

export const consoleCalls = {
  about: call({ role: 'viewer', ...ownData }).output(consoleInfoSchema),
  /** Who makes this call. */
  me: call({ role: 'viewer', ...ownData }).output(signedInPersonSchema),
};
