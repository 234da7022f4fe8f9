/** Runs etcd's Go client (bench/load/writers.go) against a cluster, and keeps the record of its calls. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import type { Period } from '../../../../electron/contract/basics/period.ts';
import { until } from '../../../fixtures/until.ts';
import { type ClientFiles, LOAD_PROGRAM, loadArguments } from '../../../bench/load/program.ts';

const callSchema = z.object({
  /** Position in the list of endpoints. */
  endpoint: z.number(),
  method: z.enum(['put', 'get']),
  fromUnixMs: z.number(),
  toUnixMs: z.number(),
  /** Missing: it succeeded. */
  error: z.string().optional(),
});
export type Call = z.infer<typeof callSchema>;

export class Witness {
  readonly #calls: Call[] = [];
  readonly #endpoints: readonly string[];
  readonly #process;

  constructor(endpoints: readonly string[], tls: ClientFiles) {
    this.#endpoints = endpoints;
    this.#process = spawn(LOAD_PROGRAM, loadArguments({ endpoints, tls }, 'witness'), {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    createInterface(this.#process.stdout).on('line', (line) => this.#calls.push(callSchema.parse(JSON.parse(line))));
  }

  /** Those that began in the period and have ended, in the order of their beginnings. */
  calls({ fromUnixMs, toUnixMs }: Period): Call[] {
    return this.#calls
      .filter((call) => call.fromUnixMs >= fromUnixMs && call.fromUnixMs <= toUnixMs)
      .sort((a, b) => a.fromUnixMs - b.fromUnixMs);
  }

  /** Waits until a new put through each endpoint has succeeded. */
  async served(): Promise<void> {
    const since = { fromUnixMs: Date.now(), toUnixMs: Number.POSITIVE_INFINITY };
    const isServed = (endpoint: number) =>
      this.calls(since).some((call) => call.endpoint === endpoint && call.method === 'put' && !call.error);
    await until('the client is served by every node', () => [...this.#endpoints.keys()].every(isServed), 60_000);
  }

  stop(): void {
    this.#process.stdin.end();
  }
}
