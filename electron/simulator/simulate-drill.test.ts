import { expect, it, vi } from 'vitest';
import { parseDrill } from '../engine/drills/file/drill-file.ts';
import { judgeExpectations } from '../engine/drills/file/expectations.ts';
import { builtInDrills } from '../engine/drills/file/library.ts';
import { defaultClusterModel } from '../engine/drills/library/simulator.ts';
import { simulateDrill } from './simulate-drill.ts';

vi.setConfig({ testTimeout: 120_000 });

function simulate(steps: readonly string[], { rest = '', seed = 1, model = {} } = {}) {
  const text = `name: mine\nsteps: [${steps.map((step) => `{${step}}`).join(', ')}]\n${rest}`;
  return simulateDrill({ text, seed, model: { ...defaultClusterModel(3), ...model } });
}

it.each(builtInDrills.map((text) => [parseDrill(text, 'shipped').name, text]))('predicts built-in %s', (name, text) => {
  const { verdict, summary, limits } = simulateDrill({ text, seed: 1, model: defaultClusterModel(5) });
  const isWhole = name !== 'paused-lock-holder';
  expect(verdict, summary).toBe(isWhole ? 'pass' : 'unknown');
  expect(limits.join().includes('Not simulated: step "1. pause client')).toBe(!isWhole);
});

it.each([
  { electionTimeoutMs: 300, heartbeatMs: 50, roundTripMs: 1 },
  { electionTimeoutMs: 1000, heartbeatMs: 100, roundTripMs: 80 },
  { electionTimeoutMs: 3000, heartbeatMs: 300, roundTripMs: 1 },
])('the simulated drill that isolates the leader passes with %j, and fails with a 5x election timeout', (pace) => {
  const [text] = builtInDrills;
  const model = { ...defaultClusterModel(3), ...pace };
  const slow = { ...model, electionTimeoutMs: 5 * pace.electionTimeoutMs };
  expect(simulateDrill({ text, seed: 1, model }).verdict).toBe('pass');
  const { figures } = simulateDrill({ text, seed: 1, model: slow });
  const judged = judgeExpectations(parseDrill(text, 'shipped', model).expect, figures);
  expect(judged.at(-1)).toMatchObject({ name: 'write gap', holds: false });
});

it("a simulated fault drill does not count the clients' own timeout as write downtime when one leader after another fails", () => {
  const steps = ['repeat: 5, steps: [{isolate: leader, for: 2 s}, {until: healthy}, {wait: 500 ms}]'];
  expect(simulate(steps, { rest: 'expect: {write gap: 2 failovers}' }).summary).toMatch(/^Passed/);
});

it.each(['all, delay: 200 ms', 'follower, delay: 400 ms'])(
  'simulated nodes elect a leader although promises outlast the election timeout (slow disk: %s)',
  (disks) => {
    const steps = [`slow disk: ${disks}, for: 20 s`, 'wait: 1 s', 'isolate: leader, for: 15 s', 'wait: 10 s'];
    expect(simulate(steps).figures.writeGapMs).toBeLessThan(6000);
  },
);

it('a simulated fault drill without a configured load counts a 10 s stall in 27 s as about a third of requests failing', () => {
  const steps = ['wait: 5 s', 'stalled disk: all, for: 10 s', 'wait: 22 s'];
  expect(simulate(steps, { rest: 'expect: {errors: 10 %}' }).summary).toMatch(/^Failed: failed requests 3\d\b/);
});

it('a simulated fault drill counts writes that a slow link delivers after their timeout, and still passes', () => {
  const slow = simulate(['repeat: 8, steps: [{slow links: follower, delay: 3 s, for: 1 s}, {wait: 4 s}]']);
  expect(slow.figures.lateWrites).toBeGreaterThan(0);
  expect(slow.verdict).toBe('pass');
  const { figures } = simulate(['kill: leader, for: 2 s', 'wait: 5 s']);
  expect(figures.errors).toBeGreaterThan(0);
  expect(figures.lateWrites).toBe(0);
});

it('a simulated fault drill gives the same prediction for the same seed', () => {
  const run = (seed: number) => simulate(['kill: any, for: 1 to 2 s', 'until: healthy'], { seed });
  expect(run(7)).toEqual(run(7));
  expect(run(7).faults).not.toEqual(run(8).faults);
});

it.each([
  'cut: all',
  'lossy links: all, loss: 99 %',
  'stalled disk: majority',
  'full disk: majority',
  'failing disk: majority',
  'stop: majority',
  'kill: majority',
  'power cut: all',
  'cut clients: all',
  'reset clients: all',
])('the simulated fault "%s" stops writes until it ends', (fault) => {
  const { verdict, figures } = simulate([`${fault}, for: 3 s`, 'until: healthy']);
  expect(verdict).toBe('pass');
  expect(figures.writeGapMs).toBeGreaterThan(2800);
  expect(figures.writeGapMs).toBeLessThan(6000);
});

it.each(['slow links: all, delay: 40 ms', 'slow disk: all, delay: 100 ms', 'starved cpu: all, cpu: 10 %'])(
  'the simulated fault "%s" raises the p99 latency',
  (fault) => {
    const rest = 'expect: {p99 latency: 50 ms}';
    expect(simulate(['wait: 2 s'], { rest }).verdict).toBe('pass');
    expect(simulate([`${fault}, for: 2 s`, 'wait: 2 s'], { rest }).summary).toMatch(/^Failed: p99 latency/);
  },
);

it('a simulated fault drill includes requests that the client gave up on in the p99 latency', () => {
  const rest = 'expect: {p99 latency: 1 s}';
  expect(
    simulate(['wait: 2 s', 'stalled disk: all, for: 4 s', 'wait: 4 s', 'power cut: all, for: 1 s'], { rest }).summary,
  ).toMatch(/^Failed: p99 latency/);
});

it('the simulated write downtime after the leader is paused grows with the election timeout', () => {
  const gapMs = (electionTimeoutMs: number) =>
    simulate(['pause: leader, for: 20 s', 'until: writes'], { model: { electionTimeoutMs } }).figures.writeGapMs;
  expect(gapMs(300)).toBeLessThan(1000);
  expect(gapMs(3000)).toBeGreaterThan(2900);
});

it('a simulated fault drill adds, removes and replaces members', () => {
  const { steps } = simulate(['add: spare', 'remove: leader', 'replace: node-4']);
  expect(steps.at(-1)?.outcome).toBe('the members are node-2, node-3, node-5');
});

it.each([
  ['abort: {nodes down: 1}', 'more than 1 of the nodes did not respond'],
  ['abort: {errors: 20 %}', 'more than 20 % of the last 100 requests failed'],
  ['abort: {leader changes: 0}', 'leader changes exceeded 0'],
  ['abort: {write gap: 2 s}', 'nothing was written for 2 s'],
  ['budget: 3 s', 'the steps took longer than the budget of 3 s'],
])('a simulated fault drill with "%s" aborts with the reason only if that limit is exceeded', (rest, why) => {
  const steps = ['kill: leader, for: 60 s', 'until: writes', 'kill: all, for: 60 s', 'until: writes'];
  expect(simulate(steps, { rest }).summary).toBe(`Aborted: ${why}.`);
  expect(simulate(['wait: 2 s'], { rest }).verdict).toBe('pass');
});

it('a simulated fault drill runs until the fault of its last step has ended', () => {
  const rest = 'expect: {write gap: 5 s}';
  expect(simulate(['stalled disk: all, for: 10 s'], { rest }).summary).toMatch(/^Failed: write downtime/);
});

it('the report of a simulated fault drill names the nodes that are down from the start', () => {
  const voters = defaultClusterModel(3).voters.map((voter, at) => ({ ...voter, isDown: at === 2 }));
  expect(simulate(['wait: 1 s'], { model: { voters } }).limits[0]).toMatch(
    /^These nodes are down in the cluster.*: node-3\.$/,
  );
});

it('a simulated fault drill selects target nodes by their labels, also a node that it has added', () => {
  const voters = defaultClusterModel(3).voters.map((voter, at) =>
    Object.assign(voter, { labels: { rack: `r${at + 1}` } }),
  );
  const model = { voters, hosts: [{ hostId: 'h-00000009', name: 'spare', labels: { rack: 'r1' } }] };
  const gapAfter = (...steps: string[]) =>
    simulate([...steps, 'stop: rack=r1, for: 3 s', 'until: healthy'], { model }).figures.writeGapMs;
  expect(gapAfter('replace: node-1', 'stop: rack=r2, for: 5 s')).toBeGreaterThan(2800);
  expect(gapAfter()).toBeLessThan(1500);
  expect(gapAfter('replace: node-3, on: spare')).toBeGreaterThan(2800);
});
