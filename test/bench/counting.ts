/**
 * `npm run bench -- counting`: what counting calls costs. Three nodes of today, and three of the same build that count
 * nothing, take the same puts. They do so at the same time, because a machine's speed changes by far more than 3 % from one
 * second to the next. It exits with 1 if today's nodes take 3 % fewer.
 *
 *   --before COMMIT   compare with the nodes of that release instead
 *   --callers LIST    levels of concurrent callers (64,256)
 *   --pairs N         pairs of new clusters, since one start of a program can be luckier than another (4)
 *   --rounds N, --seconds N     how often each pair is measured (4), and how long each time (2)
 *   --json            for machines
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { nodeBundle } from '../fixtures/built.ts';
import { releasedBundle } from '../fixtures/released-bundle.ts';
import { type BenchCluster, startSynodCluster } from './node/clusters.ts';
import { median, type Sample } from './node/figures.ts';
import { LoadClient } from './node/load-client.ts';
import { measureOnce, type Scenario, type ThroughputOptions, warmUp } from './node/throughput.ts';

const MOST_PERCENT = 3;
const PUTS = 'operations a second';
/** Every call is treated as a probe, which is not counted, and no prefix is looked for. */
const WITHOUT_COUNTING = [
  [/new CountedCall\(isProbe \? null : \w+,/, 'new CountedCall(null,'],
  [/counted\.prefix = prefixOfKey\(\w+\)/g, 'counted.prefix = null'],
] as const;

export async function benchCounting(args: readonly string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      before: { type: 'string' },
      callers: text('64,256'),
      pairs: text('4'),
      rounds: text('4'),
      seconds: text('2'),
      json: { type: 'boolean' },
    },
  });
  const scenarios = values.callers
    .split(',')
    .map((callers) => ({ kind: 'put', callers: Number(callers), target: 'leader' }) as const);
  const options = { rounds: Number(values.rounds), seconds: Number(values.seconds), valueBytes: 256, keys: 10_000 };
  const folder = mkdtempSync(join(tmpdir(), 'synod-counting-'));
  const clusters: BenchCluster[] = [];
  const closeClusters = () => Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
  const close = async () => {
    await closeClusters();
    rmSync(folder, { recursive: true, force: true });
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void close().then(() => process.exit(130)));
  const samples: Sample[] = [];
  try {
    const bundle = values.before ? releasedBundle(values.before) : bundleWithoutCounting(folder);
    for (let pair = 0; pair < Number(values.pairs); pair++) {
      clusters.push({ ...(await startSynodCluster(3, { bundle })), name: 'before' });
      clusters.push({ ...(await startSynodCluster()), name: 'today' });
      if (pair % 2 === 1) clusters.reverse();
      samples.push(...(await measureTogether(clusters, scenarios, options)));
      await closeClusters();
    }
  } finally {
    await close();
  }
  report(samples, values.json === true);
}

function bundleWithoutCounting(folder: string): string {
  let text = readFileSync(nodeBundle, 'utf8');
  for (const [counting, without] of WITHOUT_COUNTING) {
    if (text.search(counting) < 0) throw new Error(`${nodeBundle} no longer contains ${counting}`);
    text = text.replace(counting, without);
  }
  const path = join(folder, 'without-counting.cjs');
  writeFileSync(path, text);
  return path;
}

async function measureTogether(
  clusters: readonly BenchCluster[],
  scenarios: readonly Scenario[],
  options: ThroughputOptions,
): Promise<Sample[]> {
  const progress = (line: string) => process.stderr.write(`${line}\n`);
  const sides = clusters.map((cluster) => ({ cluster, bench: { clusters, client: new LoadClient(), progress } }));
  const samples: Sample[] = [];
  try {
    await Promise.all(sides.map(({ bench, cluster }) => warmUp(bench, cluster, options)));
    for (let round = 0; round < options.rounds; round++)
      for (const scenario of scenarios) {
        const measured = sides.map(({ bench, cluster }) =>
          measureOnce(bench, cluster, { ...options, scenario, round }),
        );
        samples.push(...(await Promise.all(measured)).flat());
      }
  } finally {
    for (const { bench } of sides) bench.client.close();
  }
  return samples;
}

/** Each measurement is compared with the one beside it. */
function compared(samples: readonly Sample[], figure: string) {
  const of = (cluster: string) =>
    samples.filter((one) => one.figure === figure && one.cluster === cluster).map(({ value }) => value);
  const [before, today] = [of('before'), of('today')];
  const changes = today.map((value, at) => 100 * (value / (before[at] ?? Number.NaN) - 1)).sort((a, b) => a - b);
  const rounded = (value = Number.NaN) => Number(value.toFixed(1));
  const quarter = changes.length >> 2;
  return {
    before: rounded(median(before)),
    today: rounded(median(today)),
    changePercent: rounded(median(changes)),
    quartiles: [rounded(changes[quarter]), rounded(changes.at(-1 - quarter))],
  };
}

function report(samples: readonly Sample[], isJson: boolean): void {
  const rows = [...Map.groupBy(samples, ({ scenario }) => scenario)].map(([scenario, own]) => ({
    scenario,
    putsPerSecond: compared(own, PUTS),
    leaderMicroseconds: compared(own, 'leader CPU µs/op'),
    allMicroseconds: compared(own, 'all nodes CPU µs/op'),
  }));
  const costPercent = -compared(samples, PUTS).changePercent;
  const told = ({ before, today, changePercent, quartiles }: ReturnType<typeof compared>) =>
    `${before} before, ${today} today: ${changePercent} % (half of the rounds between ${quartiles.join(' and ')})`;
  const lines = rows.flatMap(({ scenario, putsPerSecond, leaderMicroseconds, allMicroseconds }) => [
    scenario,
    `  puts a second          ${told(putsPerSecond)}`,
    `  leader's CPU, µs/put   ${told(leaderMicroseconds)}`,
    `  all nodes' CPU, µs/put ${told(allMicroseconds)}`,
  ]);
  const verdict = `Today's nodes take ${costPercent} % fewer puts; the limit is ${MOST_PERCENT} %.`;
  process.stdout.write(`${isJson ? JSON.stringify({ costPercent, rows }) : [...lines, verdict].join('\n')}\n`);
  if (!(costPercent < MOST_PERCENT)) process.exitCode = 1;
}
