/** What a drill's file may contain. The entries come from the tables that the parser reads; this file adds examples. */
import type { DrillGrammarEntry, DrillGrammar } from '../../../contract/drills/drills.ts';
import type { abortConditionKinds } from './aborts.ts';
import type { AppProbeFileKey } from './app-probes.ts';
import type { drillFileKeys } from './drill-file.ts';
import type { expectationLimitKinds } from './expectations.ts';
import type { drillLoadKeys } from './load.ts';
import { drillStepKinds } from './steps.ts';

/** The type checker demands exactly the parser's entries. */
function entries<Name extends string>(
  table: Record<Name, readonly [about: string, ...values: string[]]>,
): DrillGrammarEntry[] {
  return Object.entries<readonly [string, ...string[]]>(table).map(([name, [about, ...values]]) => ({
    name,
    about,
    values,
  }));
}

export const drillGrammar: DrillGrammar = {
  file: entries<(typeof drillFileKeys)[number]>({
    name: ['lower-case letters, digits and "-"'],
    about: ['one-sentence description, shown in the library'],
    steps: ['the steps to run, in order'],
    load: ['additional requests, sent at a fixed rate'],
    probes: ['health checks for your application'],
    expect: ['limits that decide whether the drill passes'],
    abort: ['conditions that stop the drill early'],
    budget: ['time limit for the steps', '5 min'],
    'think time': ["the test clients' pause between requests", '30 ms'],
  }),
  expect: entries<keyof typeof expectationLimitKinds>({
    'write gap': ['maximum time without a write', '5 s', '2 failovers'],
    'p99 latency': ['maximum p99 latency of requests', '50 ms'],
    errors: ['maximum percentage of failed requests', '5 %'],
    'leader changes': ['maximum number of elections and leadership transfers', '2'],
  }),
  abort: entries<keyof typeof abortConditionKinds>({
    'write gap': ['aborts if nothing is written for longer than this', '30 s'],
    errors: ['aborts if more than this percentage of recent requests fail', '50 %'],
    'leader changes': ['aborts if the leader changes more often than this', '10'],
    'nodes down': ['aborts if more than this many nodes do not respond', '1'],
  }),
  load: entries<(typeof drillLoadKeys)[number]>({
    rate: ['requests per second', '500'],
    'value size': ['size of each written value', '1 KiB'],
  }),
  probes: entries<AppProbeFileKey>({
    name: ['name of the probe in the report'],
    http: ['requests a URL'],
    tcp: ['connects to ADDRESS:PORT'],
    run: ['runs a command'],
    promql: ['queries Prometheus'],
    every: ['time between attempts', '1 s'],
    timeout: ['time limit for each attempt', '2 s'],
    'may fail for': ['how long the probe may fail continuously', '5 s'],
    'abort after': ['aborts the drill if the probe does not succeed for longer than this', '30 s'],
    status: ['http: the expected status code', '200'],
    contains: ['http, run: text that the response must contain'],
    on: ['run: the host to run on instead of this computer'],
    'exit code': ['run: the expected exit code', '0'],
    'at least': ['promql: the lowest acceptable value', '1'],
    'at most': ['promql: the highest acceptable value', '0'],
    server: ["promql: the URL to query instead of the console's Prometheus"],
  }).map((entry) => (entry.name === 'on' ? Object.assign(entry, { names: 'hosts' as const }) : entry)),
  steps: [
    ...Object.entries(drillStepKinds).map(([name, { about, takes, settings }]) => ({
      name,
      about,
      ...takes,
      settings: [...settings],
    })),
    { name: 'repeat', about: 'repeats steps', values: ['3'], settings: entries({ steps: ['the steps to repeat'] }) },
  ],
};
