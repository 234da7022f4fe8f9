/** The limits of a drill as the manual states them. Each is tried from both sides, one unit apart. */
import { expect, it } from 'vitest';
import { FailureError } from '../../failures/failure.ts';
import { parseDrill } from './drill-file.ts';

const step = (entries: string) => `name: mine\nsteps: [{${entries}}]`;
const beside = (entries: string) => `${step('wait: 1 s')}\n${entries}`;

function isTaken(text: string): boolean {
  try {
    return parseDrill(text, 'mine.yaml').steps.length > 0;
  } catch (error) {
    if (error instanceof FailureError) return false;
    throw error;
  }
}

it.each<[text: string, min: number, max: number]>([
  [step('wait: N ms'), 0, 3_600_000],
  [step('wait: 0 to N ms'), 0, 3_600_000],
  [step('isolate: leader, for: N ms'), 1000, 3_600_000],
  [step('kill: leader, for: N ms'), 1000, 3_600_000],
  [step('pause client: lock holder, for: N ms'), 1000, 3_600_000],
  [step('slow links: leader, for: 2 s, delay: N ms'), 1, 10_000],
  [step('slow links: leader, for: 2 s, delay: 5 ms, jitter: N ms'), 0, 10_000],
  [step('lossy links: leader, for: 2 s, loss: N %'), 1, 99],
  [step('slow disk: leader, for: 2 s, delay: N ms'), 1, 10_000],
  [step('starved cpu: leader, for: 2 s, cpu: N %'), 2, 90],
  [step('crash loop: leader, for: 2 s, up: N ms'), 100, 60_000],
  [step('repeat: N, steps: [{wait: 1 s}]'), 1, 300],
  ['name: mine\nsteps: [{wait: 1 s}, {repeat: N, steps: [{wait: 1 s}]}]', 1, 299],
  [beside('budget: N ms'), 1000, 3_600_000],
  [beside('expect: {write gap: N ms}'), 0, 3_600_000],
  [beside('expect: {p99 latency: N ms}'), 0, 1400],
  [beside('expect: {errors: N %}'), 0, 100],
  [beside('expect: {leader changes: N}'), 0, 199],
  [beside('abort: {write gap: N ms}'), 0, 3_600_000],
  [beside('abort: {errors: N %}'), 0, 100],
  [beside('abort: {leader changes: N}'), 0, 199],
  [beside('abort: {nodes down: N}'), 0, 31],
])('%j takes N from %d to %d', (text, min, max) => {
  const taken = [min - 1, min, max, max + 1].map((value) => isTaken(text.replace('N', String(value))));
  expect(taken).toEqual([false, true, true, false]);
});

it('takes a name of 63 characters at most', () => {
  const named = (length: number) => step('wait: 1 s').replace('mine', 'n'.repeat(length));
  expect([0, 1, 63, 64].map((length) => isTaken(named(length)))).toEqual([false, true, true, false]);
});

const calm = { elapsedMs: 0, longestGapMs: 0, recentErrors: 0, leaderChanges: 0, nodesDown: 0 };

it.each<[entries: string, vital: keyof typeof calm, limit: number]>([
  ['', 'longestGapMs', 30_000],
  ['', 'elapsedMs', 300_000],
  ['budget: 2 min', 'elapsedMs', 120_000],
  ['abort: {write gap: 40 s}', 'longestGapMs', 40_000],
  ['abort: {errors: 5 %}', 'recentErrors', 5],
  ['abort: {errors: 29 %}', 'recentErrors', 29],
  ['abort: {leader changes: 2}', 'leaderChanges', 2],
  ['abort: {nodes down: 1}', 'nodesDown', 1],
])('with %j, aborts when %s exceeds %d', (entries, vital, limit) => {
  const { aborts } = parseDrill(beside(entries), 'mine.yaml');
  const isAborted = (value: number) => aborts.some((one) => one.isMet({ ...calm, [vital]: value }));
  expect([limit, limit + 1].map(isAborted)).toEqual([false, true]);
});

const quiet = {
  operations: 100,
  writes: 50,
  errors: 0,
  errorKinds: [],
  writeGapMs: 0,
  p50Ms: 0,
  p99Ms: 0,
  leaderChanges: 0,
  lostWrites: 0,
  linearizable: true,
  staleLockWrites: 0,
  counterexample: [],
  seconds: [],
};

it.each<[entries: string, figure: keyof typeof quiet, limit: number]>([
  ['', 'lostWrites', 0],
  ['', 'staleLockWrites', 0],
  ['write gap: 2 s', 'writeGapMs', 2000],
  ['p99 latency: 50 ms', 'p99Ms', 50],
  ['errors: 5 %', 'errors', 5],
  ['leader changes: 2', 'leaderChanges', 2],
])('expecting %j, fails when %s exceeds %d', (entries, figure, limit) => {
  const drill = parseDrill(`${step('pause client: lock holder, for: 3 s')}\nexpect: {${entries}}`, 'mine.yaml');
  const holds = (value: number) => drill.expect.every(({ judge }) => judge({ ...quiet, [figure]: value }).holds);
  expect([limit, limit + 1].map(holds)).toEqual([true, false]);
});
