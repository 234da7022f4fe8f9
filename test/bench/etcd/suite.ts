/**
 * `npm run bench -- etcd`: three Synod nodes beside three of etcd, measured with etcd's Go client. Each row is measured on
 * one cluster after the other, and the ratios of these pairs are summarised over the rounds. Prints the table of
 * docs/reference/performance.md. A round takes about three minutes per cluster on two cores, and needs 10 GB per cluster in
 * TMPDIR. A row that fails is shown as unknown, and the exit code is 1.
 *
 *   --etcd PATH        the etcd to compare with
 *   --beside OTHER     also the nodes of a release, such as 0.6.0, or of another built checkout; may be repeated
 *   --alone            without etcd
 *   --only ROWS        names from the table, separated by commas. Each row leaves data and compiled code for the
 *                      next, so leaving one out changes later figures
 *   --rounds N         (5)
 *   --scale FACTOR     multiplies sizes and durations (1); 0.02 shows quickly that every row runs
 *   --out FILE         receives all figures as JSON after each row (node_modules/.cache/bench-etcd.json)
 *   --continue         adds the rounds to those that the file has
 *   --show FILE        prints the table of such a file, and measures nothing
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { basename, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { HOST_RUNTIME_VERSION } from '../../../electron/engine/state/computer/host-runtime.ts';
import { nodeBundle, root } from '../../fixtures/built.ts';
import { COMMIT_OF, releasedCommand } from '../../fixtures/released-bundle.ts';
import { buildLoad } from '../load/program.ts';
import { startEtcdCluster, startSynodCluster } from '../node/clusters.ts';
import { short } from '../node/figures.ts';
import { parseCount, parseScale, selectRows } from '../options.ts';
import { peerName } from '../peer-etcd.ts';
import { markdownOf, type Measurement, type Results, resultsSchema } from './results.ts';
import { type Contestant, measureRound } from './round.ts';
import { rows as allRows } from './rows.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
const CLUSTER = { hasClientTls: true, hasOwnSessions: true };

type Options = ReturnType<typeof parseOptions>;

export async function benchEtcd(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  const results = options.show ? resultsSchema.parse(readJson(options.show)) : await compareClusters(options);
  process.stdout.write(markdownOf(results, options.rows));
  if (results.measurements.some(({ error }) => error !== undefined)) process.exitCode = 1;
}

export async function compareClusters(options: Options): Promise<Results> {
  const contestants = contestantsOf(options);
  const [own, ...others] = contestants;
  const results: Results = {
    machine: describeMachine(),
    scale: options.scale,
    contestants: [own.title, ...others.map(({ title }) => title)],
    measurements: options.continue ? resultsSchema.parse(readJson(options.out)).measurements : [],
  };
  const done = Math.max(0, ...results.measurements.map(({ round }) => round));
  await buildLoad();
  for (let round = done + 1; round <= done + options.rounds; round++) {
    await using running = new InterruptibleRound(options.out);
    for await (const measurement of measureRound(contestants, { ...options, round, cleanup: running.cleanup })) {
      await running.exit;
      results.measurements.push(measurement);
      writeFileSync(options.out, JSON.stringify(results));
      process.stderr.write(progressOf(measurement));
    }
  }
  return results;
}

/** Closes a round's clusters at its end or after a signal, even if the signal arrives while they are being closed. */
class InterruptibleRound {
  readonly cleanup = new AsyncDisposableStack();
  /** After a signal, this ends the process. */
  exit: Promise<void> | undefined;
  readonly #interrupt: () => void;
  #closing: Promise<void> | undefined;

  constructor(out: string) {
    this.#interrupt = () => {
      process.stderr.write(`Interrupted. To print the results so far: npm run bench -- etcd --show ${out}\n`);
      this.exit ??= this.#close().finally(() => process.exit(130));
    };
    for (const signal of SIGNALS) process.on(signal, this.#interrupt);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#close();
    await this.exit;
    for (const signal of SIGNALS) process.off(signal, this.#interrupt);
  }

  #close(): Promise<void> {
    return (this.#closing ??= this.cleanup.disposeAsync());
  }
}

function contestantsOf({ alone, beside = [] }: Options): [Contestant, ...Contestant[]] {
  const { version } = z.object({ version: z.string() }).parse(readJson(join(root, 'package.json')));
  const etcd = () => ({ title: peerName(), start: () => startEtcdCluster(3, CLUSTER) });
  const others = beside.map((other) => {
    const commit = new Map(Object.entries(COMMIT_OF)).get(other);
    if (commit === undefined) return synodIn(other, basename(resolve(other)));
    return synodIn(join(releasedCommand(commit), '../../..'), `Synod ${other}`);
  });
  return [synodIn(root, `Synod ${version}`), ...(alone ? [] : [etcd()]), ...others];
}

function synodIn(checkout: string, title: string): Contestant {
  const bundle = resolve(checkout, relative(root, nodeBundle));
  if (!existsSync(bundle)) throw new Error(`${bundle} is missing. Run "npm run build" in ${checkout}.`);
  return { title, start: () => startSynodCluster(3, { ...CLUSTER, isRecording: true, bundle }) };
}

function describeMachine(): string {
  const hardware = `${cpus().length} cores (${cpus()[0]?.model}), ${Math.round(totalmem() / 2 ** 30)} GiB`;
  return `${hardware}, Linux ${release()}, Node.js ${HOST_RUNTIME_VERSION}`;
}

function progressOf({ round, contestant, rows, seconds, figures, error }: Measurement): string {
  const values = Object.entries(figures).map(([name, value]) => `${name} ${short(value)}`);
  const result = error === undefined ? values.join(', ') : `failed: ${error}`;
  return `round ${round}, ${contestant}, ${rows[0]} (${short(seconds)} s): ${result}\n`;
}

function readJson(path: string): unknown {
  return JSON.parse(readFileSync(path, 'utf8'));
}

function parseOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      beside: { type: 'string', multiple: true },
      alone: { type: 'boolean' },
      continue: { type: 'boolean' },
      only: { type: 'string' },
      rounds: { type: 'string', default: '5' },
      scale: { type: 'string', default: '1' },
      out: { type: 'string', default: join(root, 'node_modules/.cache/bench-etcd.json') },
      show: { type: 'string' },
    },
  });
  const scale = parseScale(values.scale);
  return { ...values, scale, rows: selectRows(allRows, values.only), rounds: parseCount('rounds', values.rounds) };
}
