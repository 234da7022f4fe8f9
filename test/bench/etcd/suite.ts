/**
 * `npm run bench -- etcd`: three Synod nodes beside three of etcd, one cluster at a time, measured with etcd's Go client.
 * Prints the table of docs/reference/performance.md. A round takes about 2.5 minutes per cluster on two cores, and needs
 * 10 GB in TMPDIR. A row that fails is shown as unknown, and the exit code is 1.
 *
 *   --etcd PATH        the etcd to compare with
 *   --beside CHECKOUT  also the nodes of another built checkout
 *   --alone            without etcd
 *   --only ROWS        names from the table, separated by commas. Each row leaves data and compiled code for the
 *                      next, so leaving one out changes later figures
 *   --rounds N         (5)
 *   --scale FACTOR     multiplies sizes and durations (1); 0.02 shows quickly that every row runs
 *   --out FILE         receives all figures as JSON after each row (node_modules/.cache/bench-etcd.json)
 *   --show FILE        prints the table of such a file, and measures nothing. With --without-beside, it omits that checkout
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { basename, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { nodeBundle, root } from '../../fixtures/built.ts';
import { buildLoad } from '../load/program.ts';
import { type BenchCluster, startEtcdCluster, startSynodCluster } from '../node/clusters.ts';
import { short } from '../node/figures.ts';
import { parseCount, selectRows } from '../options.ts';
import { peerName } from '../peer-etcd.ts';
import { type Contestant, markdownOf, type Measurement, type Results, resultsSchema } from './results.ts';
import { measureRows, type Outcome, prepare } from './round.ts';
import { rows as allRows } from './rows.ts';

type Options = ReturnType<typeof parseOptions>;
type StartCluster = () => Promise<BenchCluster>;

export async function benchEtcd(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  const results = options.show ? resultsSchema.parse(readJson(options.show)) : await compare(options);
  if (options['without-beside']) {
    delete results.titles.beside;
    results.measurements = results.measurements.filter(({ contestant }) => contestant !== 'beside');
  }
  process.stdout.write(markdownOf(results, options.rows));
  if (results.measurements.some(({ error }) => error !== undefined)) process.exitCode = 1;
}

async function compare(options: Options): Promise<Results> {
  const contestants = contestantsOf(options);
  const results = emptyResults(options);
  await buildLoad();
  for (let round = 1; round <= options.rounds; round++)
    // Alternating the order cancels a drift in the machine's speed.
    for (const [contestant, start] of round % 2 === 1 ? contestants : contestants.toReversed()) {
      const beganMs = performance.now();
      for await (const outcome of runRound(start, options)) {
        const measurement = { contestant, round, ...outcome };
        results.measurements.push(measurement);
        writeFileSync(options.out, JSON.stringify(results));
        process.stderr.write(progressOf(measurement));
      }
      process.stderr.write(`round ${round}, ${contestant}: took ${short((performance.now() - beganMs) / 1000)} s\n`);
    }
  return results;
}

async function* runRound(start: StartCluster, { rows, scale, out }: Options): AsyncGenerator<Outcome> {
  await using cleanup = new AsyncDisposableStack();
  const starting = start();
  const interruption = new AbortController();
  const interrupt = () => {
    interruption.abort();
    process.stderr.write(`Interrupted. To print the results so far: npm run bench -- etcd --show ${out}\n`);
    void starting.then((cluster) => cluster.close()).finally(() => process.exit(130));
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, interrupt);
    cleanup.defer(() => void process.off(signal, interrupt));
  }
  try {
    const cluster = cleanup.adopt(await starting, (one) => one.close());
    await prepare(cluster, scale);
    for await (const outcome of measureRows(cluster, rows, scale)) {
      if (interruption.signal.aborted) return;
      yield outcome;
    }
  } catch (error) {
    yield { rows: rows.map(({ name }) => name), seconds: 0, figures: {}, error: (error as Error).message };
  }
}

function contestantsOf({ alone, beside }: Options): [Contestant, StartCluster][] {
  const synodIn = (checkout: string): StartCluster => {
    const bundle = resolve(checkout, relative(root, nodeBundle));
    if (!existsSync(bundle)) throw new Error(`${bundle} is missing. Run "npm run build" in ${checkout}.`);
    return () => startSynodCluster(3, { hasClientTls: true, isRecording: true, bundle });
  };
  const contestants: [Contestant, StartCluster][] = [['synod', synodIn(root)]];
  if (!alone) contestants.push(['etcd', () => startEtcdCluster(3, { hasClientTls: true })]);
  if (beside) contestants.push(['beside', synodIn(beside)]);
  return contestants;
}

function emptyResults({ alone, beside, scale }: Options): Results {
  const { version } = z.object({ version: z.string() }).parse(readJson(join(root, 'package.json')));
  const hardware = `${cpus().length} cores (${cpus()[0]?.model}), ${Math.round(totalmem() / 2 ** 30)} GiB`;
  return {
    machine: `${hardware}, Linux ${release()}, Node.js ${process.versions.node}`,
    scale,
    titles: { synod: `Synod ${version}`, etcd: alone ? undefined : peerName(), beside: beside && basename(beside) },
    measurements: [],
  };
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
      beside: { type: 'string' },
      alone: { type: 'boolean' },
      only: { type: 'string' },
      rounds: { type: 'string', default: '5' },
      scale: { type: 'string', default: '1' },
      out: { type: 'string', default: join(root, 'node_modules/.cache/bench-etcd.json') },
      show: { type: 'string' },
      'without-beside': { type: 'boolean' },
    },
  });
  const scale = Number(values.scale);
  if (!(scale > 0)) throw new Error(`--scale ${values.scale}: a number above zero is expected`);
  return { ...values, scale, rows: selectRows(allRows, values.only), rounds: parseCount('rounds', values.rounds) };
}
