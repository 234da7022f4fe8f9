/** Runs etcd's Go client (load/writers.go), keeps the record of its acknowledged writes, and looks for them with `etcdctl`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { until } from '../../fixtures/until.ts';
import { run } from '../../lab/command.ts';
import type { LabHost } from '../../lab/host.ts';
import { type Access, LOAD_PROGRAM, loadArguments } from '../load/program.ts';

const DEADLINE_MS = 180_000;
/** A node counts as serving after this many new writes. */
const STEADY_WRITES = 10;

export const accessSchema = z.object({
  endpoints: z.array(z.string()),
  tls: z.object({ ca: z.string(), cert: z.string(), key: z.string() }),
});

const writeSchema = z.object({
  key: z.string(),
  endpoint: z.string(),
  revision: z.number(),
  sentUnixMs: z.number(),
  acknowledgedUnixMs: z.number(),
});
export type Write = z.infer<typeof writeSchema>;

export class Ledger implements Disposable {
  readonly #writes: Write[] = [];
  /** Writes that an earlier check has found missing. They are not counted again. */
  readonly #gone = new Set<Write>();
  readonly #access: Access;
  readonly #process;
  readonly #within: readonly string[];

  /** `within`: a command that runs the clients in another network. */
  constructor(access: Access, within: readonly string[] = []) {
    this.#within = within;
    this.#access = access;
    this.#process = spawn('env', [...within, LOAD_PROGRAM, ...loadArguments(access, 'ledger')], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    createInterface(this.#process.stdout).on('line', (line) => this.#writes.push(writeSchema.parse(JSON.parse(line))));
  }

  get highestRevision(): number {
    return this.#writes.reduce((highest, { revision }) => Math.max(highest, revision), 0);
  }

  /** Waits until the node on each of these hosts has acknowledged new writes. */
  async served(hosts: readonly LabHost[]): Promise<void> {
    const sinceUnixMs = Date.now();
    for (const host of hosts) {
      const endpoint = this.#endpointOf(host);
      const isNew = (write: Write) => write.endpoint === endpoint && write.sentUnixMs > sinceUnixMs;
      await until(`${host.name} takes writes`, () => this.#writes.filter(isNew).length >= STEADY_WRITES, DEADLINE_MS);
    }
  }

  /** Looks for every write so far. It is missing if the node on one of these hosts lacks it. */
  async check(hosts: readonly LabHost[]): Promise<{ acknowledged: number; missing: Write[] }> {
    await this.served(hosts);
    const writes = [...this.#writes];
    const stored = await Promise.all(hosts.map((host) => until('a read', () => this.#read(host), DEADLINE_MS)));
    const missing = writes.filter((write) => !this.#gone.has(write) && !stored.every((one) => one.has(write.key)));
    for (const write of missing) this.#gone.add(write);
    return { acknowledged: writes.length, missing };
  }

  /** The next check looks for these missing writes again. */
  expectBack(writes: readonly Write[]): void {
    for (const write of writes) this.#gone.delete(write);
  }

  [Symbol.dispose](): void {
    this.#process.stdin.end();
  }

  async #read(host: LabHost): Promise<Set<string>> {
    const { ca, cert, key } = this.#access.tls;
    const login = ['--endpoints', this.#endpointOf(host), '--cacert', ca, '--cert', cert, '--key', key];
    const get = ['get', '--prefix', 'writer/', '--print-value-only', '--command-timeout', '30s'];
    return new Set((await run(['env', 'ETCDCTL_API=3', ...this.#within, 'etcdctl', ...login, ...get])).split('\n'));
  }

  #endpointOf({ address, name }: LabHost): string {
    const endpoint = this.#access.endpoints.find((one) => one.includes(`${address}:`));
    assert(endpoint, `${name} has no endpoint`);
    return endpoint;
  }
}
