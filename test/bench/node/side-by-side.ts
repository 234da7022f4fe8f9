/**
 * Two clusters take the same puts at the same time, because a machine's speed changes by far more than a few percent from one
 * second to the next. The process exits with 1 if today's nodes take too few.
 */
import type { BenchCluster } from './clusters.ts';
import { median, type Sample } from './figures.ts';
import { LoadClient } from './load-client.ts';
import { measureOnce, type Scenario, type ThroughputOptions, warmUp } from './throughput.ts';

const PUTS = 'operations a second';

interface Comparison {
  readonly before: () => Promise<BenchCluster>;
  readonly today: () => Promise<BenchCluster>;
  readonly mostPercent: number;
}
type Given = Record<'callers' | 'pairs' | 'rounds' | 'seconds', string> & { readonly json?: boolean | undefined };

export async function comparePuts({ before, today, mostPercent }: Comparison, given: Given): Promise<void> {
  const scenarios = given.callers
    .split(',')
    .map((callers) => ({ kind: 'put', callers: Number(callers), target: 'leader' }) as const);
  const options = { rounds: Number(given.rounds), seconds: Number(given.seconds), valueBytes: 256, keys: 10_000 };
  const clusters: BenchCluster[] = [];
  const closeClusters = () => Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void closeClusters().then(() => process.exit(130)));
  const samples: Sample[] = [];
  try {
    for (let pair = 0; pair < Number(given.pairs); pair++) {
      clusters.push({ ...(await before()), name: 'before' });
      clusters.push({ ...(await today()), name: 'today' });
      if (pair % 2 === 1) clusters.reverse();
      samples.push(...(await measureTogether(clusters, scenarios, options)));
      await closeClusters();
    }
  } finally {
    await closeClusters();
  }
  report(samples, { isJson: given.json === true, mostPercent });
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

function report(samples: readonly Sample[], { isJson, mostPercent }: { isJson: boolean; mostPercent: number }): void {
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
  const verdict = `Today's nodes take ${Math.abs(costPercent)} % ${costPercent < 0 ? 'more' : 'fewer'} puts; the limit is ${mostPercent} % fewer.`;
  process.stdout.write(`${isJson ? JSON.stringify({ costPercent, rows }) : [...lines, verdict].join('\n')}\n`);
  if (!(costPercent < mostPercent)) process.exitCode = 1;
}
