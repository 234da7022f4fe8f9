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
 *   --age MINUTES      leaves the nodes idle for this long before the first row; V8 compiles for about ten minutes
 *   --rounds N         (5)
 *   --scale FACTOR     multiplies sizes and durations (1); 0.02 shows quickly that every row runs
 *   --out FILE         receives all figures as JSON after each row (node_modules/.cache/bench-etcd.json)
 *   --continue         adds the rounds to those that the file has
 *   --show FILE        prints the table of such a file, and measures nothing
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../../fixtures/built.ts';
import { buildLoad } from '../load/program.ts';
import { parseCount, parsePositive, parseScale, selectRows } from '../options.ts';
import { contestantsOf } from './contestants.ts';
import { InterruptibleRound } from './interruptible-round.ts';
import { describeMachine, markdownOf, progressOf, type Results, resultsSchema } from './results.ts';
import { measureRound } from './round.ts';
import { rows as allRows } from './rows.ts';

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
    ageMs: options.ageMs,
    contestants: [own.title, ...others.map(({ title }) => title)],
    measurements: options.continue ? resultsSchema.parse(readJson(options.out)).measurements : [],
  };
  const done = Math.max(0, ...results.measurements.map(({ round }) => round));
  await buildLoad();
  for (let round = done + 1; round <= done + options.rounds; round++) {
    await using running = new InterruptibleRound(
      `To print the results so far: npm run bench -- etcd --show ${options.out}`,
    );
    for await (const measurement of measureRound(contestants, { ...options, round, cleanup: running.cleanup })) {
      await running.exit;
      results.measurements.push(measurement);
      writeFileSync(options.out, JSON.stringify(results));
      process.stderr.write(progressOf(measurement));
    }
  }
  return results;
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
      age: { type: 'string' },
      rounds: { type: 'string', default: '5' },
      scale: { type: 'string', default: '1' },
      out: { type: 'string', default: join(root, 'node_modules/.cache/bench-etcd.json') },
      show: { type: 'string' },
    },
  });
  const scale = parseScale(values.scale);
  const ageMs = values.age === undefined ? 0 : parsePositive('age', values.age) * 60_000;
  return {
    ...values,
    scale,
    ageMs,
    rows: selectRows(allRows, values.only),
    rounds: parseCount('rounds', values.rounds),
  };
}
