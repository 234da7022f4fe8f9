/**
 * `npm run bench -- provisioned`: a cluster as users run it, beside etcd without TLS between peers. The engine installs it
 * with default settings and stays attached. Every round starts new clusters and runs the rows in order, without a warm-up.
 * Only one cluster runs at a time, because an idle Synod cluster and its console would take CPU time from etcd.
 *
 *   --etcd PATH      the etcd to compare with
 *   --only ROWS      create, first-list, fan-out, puts-256, puts-64, puts-16, single, sparse, sparse-watch, stale-reads or
 *                    create-more, separated by commas. Each row warms the nodes for the next, so leaving one out
 *                    changes later figures
 *   --rounds N       how often each row is measured (3); the table has the medians
 *   --beside COMMIT  also the nodes of this commit, in the same rounds
 *   --json           for machines
 */
import { parseArgs } from 'node:util';
import { ETCD } from '../../fixtures/etcd/real-etcd.ts';
import { releasedBundle } from '../../fixtures/released-bundle.ts';
import { installEtcd } from '../../run/setup/etcd.ts';
import { buildLoad, measureLoad } from '../clients/go-load.ts';
import { resultOf, resultTable } from '../clients/results.ts';
import { goObstacle } from '../go-program.ts';
import { type BenchCluster, startEtcdCluster } from '../node/clusters.ts';
import { rowsOf, type Sample, tableOf } from '../node/figures.ts';
import { parseCount } from '../node/suite.ts';
import { peerEtcd, peerName } from '../peer-etcd.ts';
import { startProvisionedCluster } from './cluster.ts';

const OBJECTS = 10_000;
const RATE = 'a second';
const sparse = { load: 'sparse', count: 60, unit: 'ms', wanted: 1 };

/** `load` is a work of the Go client, and `count` its argument. Rows with the same load share one measurement. */
const ROWS = [
  { name: 'create', work: 'create objects of 4 kB, 64 callers', count: OBJECTS, unit: RATE, wanted: 1.3 },
  { name: 'first-list', work: 'list 10,000 such objects in pages of 500', count: OBJECTS, unit: 'ms', wanted: 1.2 },
  { name: 'fan-out', work: 'events for 1,000 watchers of one prefix', count: 1000, unit: RATE, wanted: 1.2 },
  { name: 'puts-256', work: 'small puts of 256 callers', count: 8000, unit: RATE, wanted: 2.3 },
  { name: 'puts-64', work: 'small puts of 64 callers', count: 5000, unit: RATE, wanted: 2.1 },
  { name: 'puts-16', work: 'small puts of 16 callers', count: 3000, unit: RATE, wanted: 1.8 },
  { name: 'single', work: 'small puts of a single caller', count: 600, unit: RATE, wanted: 1.3 },
  { ...sparse, name: 'sparse', work: 'ten puts a second, at each node in turn: median latency' },
  { ...sparse, name: 'sparse-watch', work: 'until watchers on all nodes have the event', figure: 'watchers median ms' },
  { name: 'stale-reads', work: 'serializable reads that miss the last put', count: 300, unit: 'of 300', wanted: 1 },
  { name: 'create-more', work: 'create further objects, on the warm nodes', count: OBJECTS, unit: RATE, wanted: 1.3 },
].map((row) => ({
  ...row,
  load: 'load' in row ? row.load : row.name,
  figure: 'figure' in row ? row.figure : 'figure',
}));

export async function benchProvisioned(args: readonly string[]): Promise<void> {
  const { rows, rounds, beside, json } = parseOptions(args);
  const obstacle = goObstacle();
  if (obstacle !== null) throw new Error(`${obstacle}; as root, "npm run test:setup" installs them`);
  await Promise.all([buildLoad(), peerEtcd() !== ETCD || installEtcd()]);
  const starts = [
    () => startEtcdCluster(3, { hasClientTls: true, hasPeerTls: false }),
    () => startProvisionedCluster('synod'),
    ...(beside === undefined ? [] : [() => startProvisionedCluster(beside, releasedBundle(beside))]),
  ];
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interruption.abort());
  const progress = (line: string) => process.stderr.write(`${line}\n`);
  const samples: Sample[] = [];
  const runs = Array.from({ length: rounds }, (_, round) => (round % 2 === 0 ? starts : starts.toReversed())).flat();
  for (const start of runs) {
    await using cleanup = new AsyncDisposableStack();
    const clusters: BenchCluster[] = [cleanup.adopt(await start(), (cluster) => cluster.close())];
    for (const [work, count] of new Map(rows.map((row) => [row.load, row.count]))) {
      interruption.signal.throwIfAborted();
      samples.push(...(await measureLoad({ clusters, progress }, { work, count, rounds: 1 })));
    }
  }
  const byLoad = Map.groupBy(samples, ({ scenario }) => scenario);
  const results = rows.map((row) => resultOf(row, byLoad.get(row.load) ?? []));
  const peer = peerName();
  const lines = [
    tableOf(rowsOf(samples)),
    resultTable(results, peer),
    `Medians of ${rounds}. Above 1, Synod is better.`,
  ];
  process.stdout.write(`${json ? JSON.stringify({ peer, rounds, rows: results }) : lines.join('\n')}\n`);
}

function parseOptions(args: readonly string[]) {
  const names = ROWS.map(({ name }) => name);
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', default: names.join(',') },
      rounds: { type: 'string', default: '3' },
      beside: { type: 'string' },
      json: { type: 'boolean', default: false },
    },
  });
  const only = values.only.split(',');
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`--only ${unknown}: the rows are ${names.join(', ')}`);
  return {
    ...values,
    rows: ROWS.filter(({ name }) => only.includes(name)),
    rounds: parseCount('rounds', values.rounds),
  };
}
