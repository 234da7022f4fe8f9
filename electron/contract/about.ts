/** The running engine: its version, its state folder and how it was started. */
import * as z from 'zod';
import { baseCall } from './model/call.ts';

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

export const consoleCalls = {
  about: baseCall.output(consoleInfoSchema),
};
