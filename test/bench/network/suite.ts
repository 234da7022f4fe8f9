/**
 * `npm run bench -- network`: the latency of single requests in Synod and etcd, with a delay between the nodes. Both run on
 * the same hosts, which are network namespaces whose packets another process delays. etcd's Go client reaches each node
 * without delay. Prints a table for each layout, unless a delay was wrong before or after the measurements. It needs root,
 * and about a minute for each layout, half of it for Synod's warm-up.
 * A row that fails is shown as unknown, and the exit code is 1.
 *
 *   --etcd PATH        the etcd to compare with
 *   --beside OTHER     also the nodes of a release, such as 0.8.0, or of another built checkout; may be repeated
 *   --alone            without etcd
 *   --layouts NAMES    separated by commas: 3x20ms, 3x2ms, 5x20ms and 5x2ms (voters and round trip), and far
 *   --only ROWS        names from the table, separated by commas
 *   --requests N       for each row and round (21)
 *   --rounds N         on the same clusters (1); five give the ratios an interval
 */
import { parseArgs } from 'node:util';
import { leaveMachineNetwork, type Mesh, startMesh } from '../../lab/mesh.ts';
import { type Contestant, contestantsOf } from '../etcd/contestants.ts';
import { InterruptibleRound } from '../etcd/interruptible-round.ts';
import { describeMachine, markdownOf, type Measurement, progressOf, type Results } from '../etcd/results.ts';
import { measureLoad } from '../load/measure.ts';
import { buildLoad } from '../load/program.ts';
import { type BenchCluster, leaderOf, warmedUp } from '../node/clusters.ts';
import { parseCount, selectRows } from '../options.ts';
import { rotated } from '../paired.ts';
import { type Layout, layouts, oneWayMs, wrongDelays } from './layouts.ts';
import { rows } from './rows.ts';

type Options = ReturnType<typeof parseOptions>;

export async function benchNetwork(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  await leaveMachineNetwork();
  await buildLoad();
  for (const layout of options.layouts) {
    using mesh = await startMesh(layout.roundTripsMs.length, (from, to) => oneWayMs(layout, from, to));
    const before = await verifyDelays(mesh, layout);
    const results = await compare(contestantsOf(options, mesh.hosts), options);
    const extraMs = Math.max(before, await verifyDelays(mesh, layout));
    const check = `Measured in each direction, a packet took up to ${extraMs.toFixed(2)} ms longer.`;
    process.stdout.write(`\`${layout.name}\`: ${layout.description}. ${check}\n\n${markdownOf(results, rows)}\n`);
    if (results.measurements.some(({ error }) => error !== undefined)) process.exitCode = 1;
  }
}

/** Returns the most that a direction adds to the layout's delay. */
async function verifyDelays(mesh: Mesh, layout: Layout): Promise<number> {
  const { hosts } = mesh;
  const delays = await mesh.measureDelays();
  const measured = delays.map(({ from, to, ms }) => ({ from: hosts.indexOf(from), to: hosts.indexOf(to), ms }));
  const wrong = wrongDelays(layout, measured);
  if (wrong.length > 0)
    throw new Error(
      `${layout.name} has no results, because its delays are wrong. Use an idle machine.\n${wrong.join('\n')}`,
    );
  return Math.max(...measured.map(({ from, to, ms }) => ms - oneWayMs(layout, from, to)));
}

async function compare(contestants: readonly [Contestant, ...Contestant[]], options: Options): Promise<Results> {
  await using running = new InterruptibleRound();
  const entrants: { title: string; cluster: BenchCluster }[] = [];
  for (const { title, start } of contestants) {
    const starting = start();
    running.cleanup.defer(() => starting.then((cluster) => cluster.close()).catch(() => {}));
    const cluster = await starting;
    entrants.push({ title, cluster });
    // One after the other, because a node warms up only while its host is idle.
    await warmedUp(cluster);
  }
  const measurements: Measurement[] = [];
  for (let round = 1; round <= options.rounds; round++)
    for (const [at, { name }] of options.rows.entries())
      for (const { title, cluster } of rotated(entrants, round + at)) {
        const measurement = { contestant: title, round, ...(await measure(cluster, name, options.requests)) };
        await running.exit;
        measurements.push(measurement);
        process.stderr.write(progressOf(measurement));
      }
  const [own, ...others] = contestants;
  const titles: Results['contestants'] = [own.title, ...others.map(({ title }) => title)];
  return { machine: describeMachine(), scale: 1, contestants: titles, measurements };
}

async function measure(cluster: BenchCluster, row: string, requests: number) {
  const beganMs = performance.now();
  const result = await ensureLastFollows(cluster)
    .then(async () => ({ figures: await measureLoad(cluster, row, requests) }))
    .catch((error: Error) => ({ figures: {}, error: error.message }));
  return { rows: [row], seconds: (performance.now() - beganMs) / 1000, ...result };
}

async function ensureLastFollows(cluster: BenchCluster): Promise<void> {
  const isLeading = async () => (await leaderOf(cluster)) === cluster.nodes.at(-1);
  if (!(await isLeading())) return;
  await measureLoad(cluster, 'hand-over', 0);
  if (await isLeading()) throw new Error('the last node still leads after a hand-over');
}

function parseOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      beside: { type: 'string', multiple: true },
      alone: { type: 'boolean' },
      layouts: { type: 'string' },
      only: { type: 'string' },
      requests: { type: 'string', default: '21' },
      rounds: { type: 'string', default: '1' },
    },
  });
  return {
    ...values,
    layouts: selectRows(layouts, values.layouts, 'layouts'),
    rows: selectRows(rows, values.only),
    requests: parseCount('requests', values.requests),
    rounds: parseCount('rounds', values.rounds),
  };
}
