import { expect, it, vi } from 'vitest';
import type { AppProbe } from '../file/app-probes.ts';
import { parseDrill } from '../file/drill-file.ts';
import { builtInDrills } from '../file/library.ts';
import { drillVerdictOf } from '../file/verdict.ts';
import { ProbeCallStats } from '../probe/probe-log.ts';
import { type AppProbeAnswer, AppProbeAnswerLog } from './answer-log.ts';
import { ApplicationProber } from './application.ts';

const drillWith = (...probes: string[]) =>
  parseDrill(`name: a\nsteps: [{wait: 1 s}]\nprobes: [{${probes.join('}, {')}}]`, 'a');
const STATES: Record<string, AppProbeAnswer['state']> = { '.': 'good', x: 'bad', '?': 'unknown' };

// One attempt a second, which takes 100 ms. The steps begin at "|".
it.each([
  ['xxx.|...', 'always good', true, false],
  ['.|xx.xx.', 'bad for 2.1 s (4.2 s in total)', true, false],
  ['.|xxx.', 'bad for 3.1 s', false, false],
  ['.|xxxx.', 'bad for 4.1 s', false, true],
  ['.|.x', 'bad for 100 ms and still bad after healing', false, false],
  ['.|x??x.', 'no success seen for 4.1 s', null, true],
  ['.|?.', 'no success seen for 1.1 s', true, false],
  ['.|.?', 'no success seen after healing', null, false],
  ['xxx', 'unknown', null, false],
])('in a chaos drill, the app health checks %s are judged as %s', (story, seen, holds, aborts) => {
  const drill = drillWith('name: db, tcp: "db:1", may fail for: 3 s, abort after: 4 s');
  const log = new AppProbeAnswerLog(drill.probes[0] as AppProbe);
  for (const [at, sign] of [...story].entries()) {
    const state = STATES[sign];
    if (state) log.add({ state, detail: '', fromMs: at * 1000, toMs: at * 1000 + 100 });
    else log.begin();
  }
  const clients = new ProbeCallStats(() => 0);
  const probes = [{ name: 'db', afterHealing: log.last?.state ?? null, ...log.figures() }];
  const figures = { ...clients.figures(), leaderChanges: 0, probes };
  const { expectations, verdict } = drillVerdictOf(drill.expect, { figures, ended: null, unhealed: [] });
  expect(expectations.at(-1)).toMatchObject({ name: 'probe db', seen, holds });
  expect(verdict === 'fail').toBe(holds === false);
  const vitals = {
    ...clients.vitals,
    leaderChanges: 0,
    nodesDown: 0,
    notGoodMs: new Map([['db', log.longestNotGoodMs]]),
  };
  expect(drill.aborts.some((one) => one.isMet(vitals))).toBe(aborts);
});

it.each([
  ['run: x, may fail for: 2 s', 15_000, 15_000, 15_000],
  ['run: x, may fail for: 20 s', 15_000, 15_000, 15_000],
  ['run: x, may fail for: 500 ms', 900, 900, 900],
  ['run: x', 2001, 2001, 2001],
  ['run: x', 2000, 0, 0],
  ['promql: up, at least: 1', 15_000, 0, 15_000],
])('an app check (%s) that passes after %i ms is bad for %i ms', (entries, tookMs, longestBadMs, longestNotGoodMs) => {
  const log = new AppProbeAnswerLog(drillWith(`name: db, timeout: 60 s, ${entries}`).probes[0] as AppProbe);
  log.begin();
  for (const fromMs of [0, tookMs]) log.add({ state: 'good', detail: '', fromMs, toMs: fromMs + tookMs });
  expect(log.figures()).toMatchObject({ longestBadMs, longestNotGoodMs, totalBadMs: 2 * longestBadMs });
});

it('in a chaos drill, an application health check that still hangs counts as failing, for the abort condition and the report', async () => {
  let nowMs = 0;
  const hanging = Promise.withResolvers<void>();
  const ask = vi
    .fn(() => new Promise<AppProbeAnswer>(() => hanging.resolve()))
    .mockResolvedValueOnce({ state: 'good', detail: '' });
  const { probes } = drillWith('name: db, run: x, every: 100 ms, timeout: 60 s');
  const application = new ApplicationProber(probes, { ask, nowMs: () => nowMs });
  await hanging.promise;
  application.tryToBegin();
  nowMs = 11_000;
  expect(application.notGoodMs.get('db')).toBe(11_000);
  application.finish({ healedAtMs: 0, hasWaited: true });
  expect(application.figures()[0]?.outages).toMatchObject([{ state: 'bad', detail: 'no response for 11 s' }]);
});

it.each([
  ['run: x', 'needs a single-line "name"'],
  ['name: first, run: x', 'two probes are called'],
  ['name: b', 'exactly one of'],
  ['name: b, run: x, tcp: "a:1"', 'exactly one of'],
  ['name: b, tcp: "a:65536"', 'with a port'],
  ['name: b, tcp: "a:1", on: db1', '"on" is not valid'],
  ['name: b, http: "ftp://a"', 'starts with http'],
  ['name: b, http: "http://me:secret@a"', 'must not contain credentials'],
  ['name: b, run: ! pg_isready', 'starts with "!"'],
  ['name: b, run: [ -f x ]', 'in quotes'],
  ['name: b, run: "a\\rb"', 'invisible'],
  ['name: b, run: x, on: ""', 'non-empty'],
  ['name: b, run: x, every: 1 ms', 'at least 100 ms'],
  ['name: b, promql: up', 'specify the acceptable values'],
  ['name: b, promql: up, at most: few', 'a number'],
])('a chaos drill with the invalid app health check %s is refused', (probe, reason) => {
  expect(() => drillWith('name: first, run: x', probe)).toThrow(reason);
});

it('a chaos drill file keeps the quoted values of an application health check exactly as written', () => {
  const [probe] = drillWith('name: a, run: "! x", contains: " 1 "').probes;
  expect(probe?.question).toMatchObject({ command: '! x', contains: ' 1 ' });
});

it('no built-in chaos drill has an application health check, so none runs such a command', () => {
  expect(builtInDrills.flatMap((text) => parseDrill(text, 'shipped').probes)).toEqual([]);
});
