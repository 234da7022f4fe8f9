/**
 * `npm run bench -- clients`: three Synod nodes and three of etcd on this machine, at what Kubernetes, Patroni and
 * service discovery do. etcd's Go client drives them over TLS, turn about. All rows together write over 10 GB.
 *
 *   --etcd PATH    the etcd to compare with; by default ~/.cache/synod-test/etcd-3.6/etcd if that exists, else etcd 3.5
 *   --only ROWS    names from rows.ts and sized-rows.ts, with commas between them; all by default
 *   --rounds N     how often each row is measured (3); the table has the medians
 *   --megabytes N  the size of the store in the sized rows (30)
 *   --short        a fifth of the work: shows that a row runs, but its figures are not those of the manual
 *   --beside COMMIT  also the nodes of this commit, in the same rounds
 *   --together     loads the clusters at the same moment, so the machine's changing speed is the same for all. Compare CPU times
 *   --alone        without etcd
 *   --json         for machines
 */
import { cpus, loadavg } from 'node:os';
import { inspect, parseArgs } from 'node:util';
import { releasedBundle } from '../../fixtures/released-bundle.ts';
import { installEtcd } from '../../run/setup/etcd.ts';
import { ETCD } from '../../fixtures/etcd/real-etcd.ts';
import { goObstacle } from '../go-program.ts';
import { type BenchCluster, startEtcdCluster, startSynodCluster } from '../node/clusters.ts';
import { type Sample, tableOf } from '../node/figures.ts';
import { LoadClient } from '../node/load-client.ts';
import { parseCount } from '../node/suite.ts';
import { peerEtcd, peerName } from '../peer-etcd.ts';
import { buildLoad, measureLoad } from './go-load.ts';
import { type Result, resultOf, resultTable } from './results.ts';
import { type ClientRow, clientRows } from './rows.ts';
import { sizedRows } from './sized-rows.ts';

const SHORT_SHARE = 0.2;
const WARM_UP_CALLS = 20_000;

export async function benchClients(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  const obstacle = goObstacle();
  if (obstacle !== null) throw new Error(`${obstacle}; as root, "npm run test:setup" installs them`);
  await Promise.all([buildLoad(), options.alone || peerEtcd() !== ETCD || installEtcd()]);
  const peer = options.alone ? undefined : peerName();
  const measured = new Map<ClientRow['measure'], Sample[]>();
  const client = new LoadClient();
  const clusters: BenchCluster[] = [];
  const closeClusters = () => Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void closeClusters().then(() => process.exit(130)));
  const results: Result[] = [];
  const failures: string[] = [];
  const loads: number[] = [];
  const progress = (line: string) => {
    loads.push(Number(loadavg()[0]?.toFixed(1)));
    process.stderr.write(`${line}\n`);
  };
  const bench = { clusters, client, progress, isTogether: options.together };
  const startClusters = async (group: ClientRow['clusters']) => {
    // The project's own client makes the long logs of the other rows, in the clear.
    const isForGo = group.startsWith('go');
    for (const start of options.alone ? [startSynodCluster] : [startEtcdCluster, startSynodCluster])
      clusters.push(await start(3, { hasClientTls: isForGo }));
    if (options.beside !== undefined) {
      const earlier = await startSynodCluster(3, { hasClientTls: isForGo, bundle: releasedBundle(options.beside) });
      clusters.push({ ...earlier, name: options.beside });
    }
    if (isForGo) await measureLoad(bench, { work: 'warm-up', count: WARM_UP_CALLS * options.share, rounds: 1 });
  };
  for (const [group, rows] of Map.groupBy(options.rows, (row) => row.clusters)) {
    for (const row of rows)
      try {
        if (clusters.length === 0) await startClusters(group);
        const samples = measured.get(row.measure) ?? (await row.measure(bench, options));
        measured.set(row.measure, samples);
        results.push(resultOf(row, samples));
      } catch (error) {
        failures.push(`${row.name}: ${(error as Error).message}`);
        process.stderr.write(`${row.name} failed: ${inspect(error)}\n`);
        await closeClusters();
      }
    await closeClusters();
  }
  client.close();
  const machine = { cpus: cpus().length, model: cpus()[0]?.model ?? 'unknown', load1: loads };
  const report = { machine, peer, rounds: options.rounds, isShort: options.share < 1, rows: results, failures };
  process.stdout.write(`${options.json ? JSON.stringify(report) : linesOf(report).join('\n')}\n`);
  if (failures.length > 0) process.exitCode = 1;
}

interface Report {
  readonly peer: string | undefined;
  readonly rounds: number;
  readonly isShort: boolean;
  readonly rows: readonly Result[];
  readonly failures: readonly string[];
}

function linesOf({ peer, rounds, rows, isShort, failures }: Report): string[] {
  return [
    tableOf(rows.flatMap(({ figures }) => figures)),
    resultTable(rows, peer),
    `Medians of ${rounds}. Above 1, Synod is better.${isShort ? ' This was a short run, with a fifth of the work.' : ''}`,
    ...failures.map((failure) => `failed: ${failure}`),
  ];
}

function parseOptions(args: readonly string[]) {
  const flag = { type: 'boolean', default: false } as const;
  const allRows = [...clientRows, ...sizedRows];
  const names = allRows.map(({ name }) => name);
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', default: names.join(',') },
      rounds: { type: 'string', default: '3' },
      megabytes: { type: 'string', default: '30' },
      beside: { type: 'string' },
      short: flag,
      alone: flag,
      together: flag,
      json: flag,
    },
  });
  const only = values.only.split(',');
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`--only ${unknown}: the rows are ${names.join(', ')}`);
  const rows: ClientRow[] = allRows.filter(({ name }) => only.includes(name));
  return {
    ...values,
    rows,
    megabytes: parseCount('megabytes', values.megabytes),
    rounds: parseCount('rounds', values.rounds),
    share: values.short ? SHORT_SHARE : 1,
  };
}
