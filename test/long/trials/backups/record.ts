/** Runs etcd's Go client (bench/load/record.go), and works out from its own record which keys each revision had. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { type Access, LOAD_PROGRAM, loadArguments } from '../../../bench/load/program.ts';

export const accessSchema = z.object({
  endpoints: z.array(z.string()),
  tls: z.object({ ca: z.string(), cert: z.string(), key: z.string() }),
});

const changesSchema = z.array(z.object({ key: z.string(), value: z.string().optional() }));
const lineSchema = z.union([
  z.object({ revision: z.number(), changes: changesSchema }),
  z.object({ compacted: z.number() }),
]);
const pairSchema = z.object({
  key: z.string(),
  value: z.string(),
  created: z.number(),
  modified: z.number(),
  version: z.number(),
});
export type Pair = z.infer<typeof pairSchema>;

export class Recorder {
  readonly revisions = new Map<number, z.infer<typeof changesSchema>>();
  compactedAt: number | null = null;
  readonly #child;
  readonly #ended: Promise<unknown[]>;

  constructor(access: Access) {
    this.#child = spawn(LOAD_PROGRAM, loadArguments(access, 'record'), { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#ended = once(this.#child, 'close');
    createInterface(this.#child.stdout).on('line', (text) => {
      const line = lineSchema.parse(JSON.parse(text));
      if ('compacted' in line) this.compactedAt = line.compacted;
      else this.revisions.set(line.revision, line.changes);
    });
  }

  compact(): void {
    this.#child.stdin.write('compact\n');
  }

  /** Resolves when its last lease has expired. */
  async stop(): Promise<void> {
    this.#child.stdin.end();
    const [code] = await this.#ended;
    if (code !== 0) throw new Error(`the client ended with ${String(code)}`);
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }

  get ordered(): number[] {
    return [...this.revisions.keys()].sort((a, b) => a - b);
  }

  /** Sorted by key. */
  keysAt(last: number): Pair[] {
    const pairs = new Map<string, Pair>();
    for (const modified of this.ordered.filter((one) => one <= last))
      for (const { key, value } of this.revisions.get(modified) ?? []) {
        const { created = modified, version = 0 } = pairs.get(key) ?? {};
        if (value !== undefined) pairs.set(key, { key, value, created, modified, version: version + 1 });
        else for (const one of pairs.keys()) if (one.startsWith(key)) pairs.delete(one);
      }
    return [...pairs.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }
}

/** `revision` 0: the present. */
export function readKeys(access: Access, revision: number): Pair[] {
  const printed = execFileSync(LOAD_PROGRAM, loadArguments(access, 'dump'), {
    input: `${revision}\n`,
    encoding: 'utf8',
  });
  return printed.split('\n').flatMap((line) => (line === '' ? [] : pairSchema.parse(JSON.parse(line))));
}
