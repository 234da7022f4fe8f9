/** What `npm run bench -- clients` measures, and the ratio to etcd that Synod aims at. */
import type { Sample } from '../node/figures.ts';
import { measureAbsence, measureStart } from '../node/recovery.ts';
import type { Bench } from '../node/throughput.ts';
import { measureLoad } from './go-load.ts';

export interface Size {
  readonly rounds: number;
  /** The share of the full work. */
  readonly share: number;
  /** The size of the store in sized-rows.ts. */
  readonly megabytes: number;
}

export interface ClientRow {
  readonly name: string;
  readonly work: string;
  /** In any unit but 'a second', less is better. */
  readonly unit: string;
  readonly wanted: number;
  /** Rows with the same name here run on the same clusters. If it begins with 'go', they have TLS for clients and are warmed up. */
  readonly clusters: string;
  /** The row's figure among the samples. */
  readonly figure: string;
  /** Rows with the same function here share one measurement. */
  readonly measure: (bench: Bench, size: Size) => Promise<Sample[]>;
}

const OBJECTS = 30_000;

/** A work of load.go. `count` is its argument at full size. */
function goRow(row: Omit<ClientRow, 'clusters' | 'figure' | 'measure'>, count: (rounds: number) => number): ClientRow {
  const measure = (bench: Bench, { rounds, share }: Size) =>
    measureLoad(bench, { work: row.name, count: Math.ceil(count(rounds) * share), rounds });
  return { ...row, clusters: 'go', figure: 'figure', measure };
}

const SLOWEST_PUT = 'slowest put ms';

/** The row on clusters of its own, and a row for the bystander of the same measurement. */
function withBystander(row: ClientRow): ClientRow[] {
  const own = { ...row, clusters: `go-${row.name}` };
  const work = 'slowest small put of another client meanwhile';
  return [own, { ...own, name: `beside-${row.name}`, work, wanted: 1, figure: SLOWEST_PUT }];
}

/** On clusters of their own, and in this order: the delays of one row would make the nodes patient in the next. */
const electionRows = [
  {
    ...goRow({ name: 'idle', work: 'CPU time of an idle node', unit: 'ms a second', wanted: 1 }, () => 20),
    figure: 'all nodes CPU µs/op',
  },
  goRow({ name: 'silence', work: 'write downtime after the leader falls silent', unit: 'ms', wanted: 2 }, () => 1),
  goRow({ name: 'kill', work: 'write downtime after kill -9 of the leader', unit: 'ms', wanted: 5 }, () => 1),
  goRow({ name: 'starved', work: 'changes of leader beside 30 busy processes', unit: 'a minute', wanted: 1 }, () => 60),
].map((row) => ({ ...row, clusters: 'go-elections' }));

export const clientRows: readonly ClientRow[] = [
  goRow({ name: 'single', work: 'small puts of a single caller', unit: 'a second', wanted: 1.3 }, () => 2000),
  goRow({ name: 'puts-16', work: 'small puts of 16 callers', unit: 'a second', wanted: 1.8 }, () => 10_000),
  goRow({ name: 'puts-64', work: 'small puts of 64 callers', unit: 'a second', wanted: 2.2 }, () => 15_000),
  goRow({ name: 'puts-256', work: 'small puts of 256 callers', unit: 'a second', wanted: 3 }, () => 20_000),
  goRow(
    {
      name: 'create',
      work: 'create objects of 4 kB by transaction, 64 callers',
      unit: 'a second',
      wanted: 1.5,
    },
    (rounds) => OBJECTS / rounds,
  ),
  goRow({ name: 'list', work: 'list 30,000 such objects in pages of 500', unit: 'ms', wanted: 1.2 }, () => OBJECTS),
  {
    ...goRow(
      {
        name: 'beside-list',
        work: 'slowest small put while another client lists in pages of 10,000',
        unit: 'ms',
        wanted: 1,
      },
      () => OBJECTS,
    ),
    figure: SLOWEST_PUT,
  },
  goRow(
    {
      name: 'fan-out',
      work: 'events for 1,000 watchers of one prefix on 6 connections',
      unit: 'a second',
      wanted: 1.2,
    },
    () => 1500,
  ),
  goRow(
    {
      name: 'prefixes',
      work: 'puts for 10,000 watchers, each of a prefix of its own',
      unit: 'a second',
      wanted: 1.5,
    },
    () => 10_000,
  ),
  goRow({ name: 'renew', work: 'single renewals of leases, 64 callers', unit: 'a second', wanted: 1 }, () => 15_000),
  goRow({ name: 'large', work: 'puts of 1 MB, 4 callers', unit: 'a second', wanted: 1 }, () => 40),
  ...electionRows,
  ...withBystander(
    goRow(
      { name: 'resume', work: 'a watcher resumes 30,000 revisions of 10 kB', unit: 'ms', wanted: 1.2 },
      () => 30_000,
    ),
  ),
  ...withBystander(
    goRow(
      {
        name: 'rewatch',
        work: '10,000 watchers of their own prefixes resume after their node is killed',
        unit: 'ms',
        wanted: 1.5,
      },
      () => 10_000,
    ),
  ),
  {
    name: 'catch-up',
    work: 'caught up after 142,000 missed entries',
    unit: 'ms',
    wanted: 1,
    clusters: 'absence',
    figure: 'level after ms',
    measure: async (bench, { share, rounds }) => {
      const samples: Sample[] = [];
      for (let round = 0; round < rounds; round++)
        samples.push(...(await measureAbsence(bench, 60_000, Math.ceil(142_000 * share))));
      return samples;
    },
  },
  {
    name: 'start',
    work: 'first linearizable read after a start with 300,000 slots',
    unit: 'ms',
    wanted: 1,
    clusters: 'start',
    figure: 'first linearizable read after ms',
    measure: (bench, { share, rounds }) => measureStart(bench, { slots: Math.ceil(300_000 * share), times: rounds }),
  },
];
