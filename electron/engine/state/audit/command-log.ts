/** The commands that an operation ran on hosts, for the audit log. Standard input is never recorded. */
import type { AuditEntry } from '../../../contract/state/audit.ts';
import { failureOf } from '../failures/failure.ts';

export class CommandLog {
  readonly commands: AuditEntry['commands'] = [];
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
