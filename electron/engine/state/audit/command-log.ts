/** The commands that an operation ran on hosts, for the audit log. Standard input is never recorded. */
import * as z from 'zod';
import { failureOf } from '../failures/failure.ts';

export const loggedCommandSchema = z.object({
  host: z.string(),
  /** The command, or a description if it was a script. */
  command: z.string(),
  /** null: the end was not seen. */
  exitCode: z.number().int().nullable(),
  startedAtUnixMs: z.number(),
  tookMs: z.number(),
});
export type LoggedCommand = z.infer<typeof loggedCommandSchema>;

export class CommandLog {
  readonly commands: LoggedCommand[] = [];
  readonly #clock: () => number;
  readonly #onChange: () => void;

  constructor(options: { clock: () => number; onChange: () => void }) {
    this.#clock = options.clock;
    this.#onChange = options.onChange;
  }

  /** Runs `work` on a host and records it as `command`. */
  async record<T>(host: string, command: string, work: () => Promise<T>): Promise<T> {
    const startedAtUnixMs = this.#clock();
    let exitCode: number | null = null;
    try {
      const result = await work();
      exitCode = exitCodeIn(result);
      return result;
    } catch (error) {
      exitCode = failureOf(error).exitCode;
      throw error;
    } finally {
      this.commands.push({ host, command, exitCode, startedAtUnixMs, tookMs: this.#clock() - startedAtUnixMs });
      this.#onChange();
    }
  }
}

function exitCodeIn(result: unknown): number {
  const code = (result as { exitCode?: unknown } | null)?.exitCode;
  return typeof code === 'number' ? code : 0;
}
