/** What a drill's file may contain. The entries come from the tables that the parser reads; this file adds examples. */
import type { DrillEntry, DrillGrammar } from '../../../contract/drills.ts';
import type { abortKinds } from './aborts.ts';
import type { ProbeEntry } from './app-probes.ts';
import type { fileEntries } from './drill-file.ts';
import type { limitKinds } from './expectations.ts';
import type { loadEntries } from './load.ts';
import { stepKinds } from './steps.ts';

/** The type checker demands exactly the parser's entries. */
function entries<Name extends string>(
  table: Record<Name, readonly [about: string, ...values: string[]]>,
): DrillEntry[] {
  return Object.entries<readonly [string, ...string[]]>(table).map(([name, [about, ...values]]) => ({
    name,
    about,
    values,
  }));
}

export const drillGrammar: DrillGrammar = {
  file: entries<(typeof fileEntries)[number]>({
    name: ['lower-case letters, digits and "-"'],
    about: ['one sentence for the library'],
    steps: ['what happens, in order'],
    load: ['requests that are due by the clock'],
    probes: ['questions to your application'],
    expect: ['limits that decide whether it passes'],
    abort: ['conditions that end it early'],
    budget: ['the longest time for the steps', '5 min'],
  }),
  expect: entries<keyof typeof limitKinds>({
    'write gap': ['longest time without a write, at most', '5 s', '2 failovers'],
    'p99 latency': ['of the requests, at most', '50 ms'],
    errors: ['share of failed requests, at most', '5 %'],
    'leader changes': ['elections and handovers, at most', '2'],
  }),
  abort: entries<keyof typeof abortKinds>({
    'write gap': ['if nothing is written for longer', '30 s'],
    errors: ['if more of the recent requests fail', '50 %'],
    'leader changes': ['if there are more', '10'],
    'nodes down': ['if more nodes do not answer', '1'],
  }),
  load: entries<(typeof loadEntries)[number]>({
    rate: ['requests a second', '500'],
    'value size': ['of each write', '1 KiB'],
  }),
  probes: entries<ProbeEntry>({
    name: ['what the report calls it'],
    http: ['gets a URL'],
    tcp: ['connects to ADDRESS:PORT'],
    run: ['runs a command'],
    promql: ['asks Prometheus'],
    every: ['time between attempts', '1 s'],
    timeout: ['the longest time for an attempt', '2 s'],
    'may fail for': ['how long it may be bad at a stretch', '5 s'],
    'abort after': ['ends the drill if it is not good for longer', '30 s'],
    status: ['http: the good status', '200'],
    contains: ['http, run: text in a good answer'],
    on: ['run: a host instead of this computer'],
    'exit code': ['run: the good exit code', '0'],
    'at least': ['promql: the lowest good value', '1'],
    'at most': ['promql: the highest good value', '0'],
    server: ["promql: a URL instead of the console's Prometheus"],
  }).map((entry) => (entry.name === 'on' ? Object.assign(entry, { names: 'hosts' as const }) : entry)),
  steps: [
    ...Object.entries(stepKinds).map(([name, { about, takes, settings }]) => ({
      name,
      about,
      ...takes,
      settings: [...settings],
    })),
    { name: 'repeat', about: 'repeats steps', values: ['3'], settings: entries({ steps: ['the steps to repeat'] }) },
  ],
};
