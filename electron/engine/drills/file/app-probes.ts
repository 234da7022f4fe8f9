/** The `probes` of a drill file: checks of the operator's application, and how long each may fail. */
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DrillFileSection } from './entries.ts';
import type { ExpectationRule } from './expectations.ts';
import { readShellCommand } from './custom-fault.ts';

export const MAX_APP_PROBES = 20;
export const DEFAULT_APP_PROBE_TIMEOUT_MS = 2000;
const MAX_NAME = 63;
const MIN_MS = 100;
const MAX_MS = 60_000;

/** null: the file does not say. */
export type AppProbeRequest =
  | { kind: 'http'; url: string; status: number | null; contains: string | null }
  | { kind: 'tcp'; address: string; port: number }
  | { kind: 'run'; command: string; host: string | null; exitCode: number; contains: string | null }
  | { kind: 'promql'; expression: string; server: string | null; atLeast: number; atMost: number };
export type AppProbeRequestOf<K extends AppProbeRequest['kind']> = Extract<AppProbeRequest, { kind: K }>;

export interface AppProbe {
  readonly name: string;
  readonly line: number;
  /** "tcp db1:5432, every 1 s". */
  readonly text: string;
  readonly question: AppProbeRequest;
  readonly everyMs: number;
  readonly timeoutMs: number;
  readonly mayFailMs: number;
  readonly abortAfterMs: number | null;
}

const common = ['name', 'every', 'timeout', 'may fail for', 'abort after'] as const;
const settingsOf = {
  http: ['status', 'contains'],
  tcp: [],
  run: ['on', 'exit code', 'contains'],
  promql: ['at least', 'at most', 'server'],
} as const;
const kinds = Object.keys(settingsOf) as AppProbeRequest['kind'][];
export type AppProbeFileKey =
  (typeof common)[number] | AppProbeRequest['kind'] | (typeof settingsOf)[AppProbeRequest['kind']][number];

const optional = (given: DrillFileSection, key: string) => (given.has(key) ? given.literal(key) : null);
const contentIn = (given: DrillFileSection) => (given.has('contains') ? given.exact('contains') : null);

const readers: { [K in AppProbeRequest['kind']]: (given: DrillFileSection) => AppProbeRequestOf<K> } = {
  http: (given) => ({
    kind: 'http',
    url: urlIn(given, 'http'),
    status: given.has('status') ? given.count('status', 200, 599) : null,
    contains: contentIn(given),
  }),
  tcp: (given) => {
    const [, ipv6, address = ipv6, digits] = /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d+)$/i.exec(given.literal('tcp')) ?? [];
    const port = Number(digits);
    if (address !== undefined && port >= 1 && port <= 65_535) return { kind: 'tcp', address, port };
    return given.refuse('tcp', '"tcp" must be an address with a port, such as db1:5432 or "[fd00::1]:5432".');
  },
  run: (given) => {
    const command = readShellCommand(given, 'run');
    const exitCode = given.has('exit code') ? given.count('exit code', 0, 123) : 0;
    return { kind: 'run', command, host: optional(given, 'on'), exitCode, contains: contentIn(given) };
  },
  promql: (given) => {
    if (!given.has('at least') && !given.has('at most'))
      given.refuse('promql', 'specify the acceptable values with "at least" or "at most".');
    const atLeast = given.has('at least') ? given.number('at least') : Number.NEGATIVE_INFINITY;
    const atMost = given.has('at most') ? given.number('at most') : Number.POSITIVE_INFINITY;
    if (atLeast > atMost) given.refuse('at most', '"at most" is below "at least".');
    const server = given.has('server') ? urlIn(given, 'server') : null;
    return { kind: 'promql', expression: given.literal('promql'), server, atLeast, atMost };
  },
};

function urlIn(given: DrillFileSection, key: string): string {
  const url = URL.parse(given.literal(key));
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    return given.refuse(key, `"${key}" must be a URL that starts with http:// or https://.`);
  if (url.username || url.password)
    given.refuse(
      key,
      'this URL appears in reports, so it must not contain credentials. Use "run" with a program that has its own credentials.',
    );
  return url.href;
}

export function readAppProbes(file: DrillFileSection): AppProbe[] {
  if (!file.has('probes')) return [];
  const probes: AppProbe[] = [];
  for (const given of file.list('probes', 'a probe must have entries such as "name: shop" and "tcp: db1:5432".')) {
    const probe = readProbe(given);
    if (probes.some(({ name }) => name === probe.name)) given.refuse('name', `two probes are called "${probe.name}".`);
    if (probes.push(probe) > MAX_APP_PROBES) given.refuse('name', `a drill can have at most ${MAX_APP_PROBES} probes.`);
  }
  return probes;
}

function readProbe(given: DrillFileSection): AppProbe {
  const [kind, second] = kinds.filter((one) => given.has(one));
  if (kind === undefined || second)
    return given.refuse(second ?? '', `a probe must have exactly one of ${formatList(kinds)}.`);
  given.allowOnly([kind, ...common, ...settingsOf[kind]]);
  const name = given.text('name');
  if (name === '' || name.length > MAX_NAME || /\p{C}/u.test(name))
    given.refuse('name', `a probe needs a single-line "name" of at most ${MAX_NAME} characters.`);
  const ms = (key: string, fromMs?: number, upToMs?: number) =>
    given.has(key) ? given.time(key, fromMs, upToMs).toMs : null;
  const question = readers[kind](given);
  const everyMs = ms('every', MIN_MS, MAX_MS) ?? 1000;
  const written = [kind, ...settingsOf[kind]].filter((key) => given.has(key)).map((key) => `${key} ${given.text(key)}`);
  return {
    name,
    line: given.line,
    text: [...written, `every ${formatDuration(everyMs)}`].join(', '),
    question,
    everyMs,
    timeoutMs: ms('timeout', MIN_MS, MAX_MS) ?? DEFAULT_APP_PROBE_TIMEOUT_MS,
    mayFailMs: ms('may fail for') ?? 0,
    abortAfterMs: ms('abort after'),
  };
}

export function probeExpectationOf({ name, mayFailMs }: AppProbe): ExpectationRule {
  return {
    name: `probe ${name}`,
    wanted: mayFailMs === 0 ? 'always good' : `bad for ${formatDuration(mayFailMs)} at most`,
    isGuarantee: false,
    judge: ({ probes }) => {
      const found = probes?.find((one) => one.name === name);
      if (found === undefined || found.longestBadMs === null) return { seen: 'unknown', holds: null };
      const { longestBadMs, longestNotGoodMs, totalBadMs, afterHealing } = found;
      const total = totalBadMs > longestBadMs ? ` (${formatDuration(totalBadMs)} in total)` : '';
      const bad = `bad for ${formatDuration(longestBadMs)}${total}`;
      const doubtful = `no success seen for ${formatDuration(longestNotGoodMs)}`;
      if (afterHealing === 'bad') return { seen: `${bad} and still bad after healing`, holds: false };
      if (longestBadMs > mayFailMs) return { seen: bad, holds: false };
      if (longestNotGoodMs > mayFailMs) return { seen: doubtful, holds: null };
      if (afterHealing === 'unknown') return { seen: 'no success seen after healing', holds: null };
      if (longestNotGoodMs === 0) return { seen: 'always good', holds: true };
      return { seen: longestNotGoodMs > longestBadMs ? doubtful : bad, holds: true };
    },
  };
}
