/** The shipped drills pass on five hosts, and fail on nodes with the bug that they look for. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DrillReport } from '../../../electron/contract/drills/drills.ts';
import { parseDrill } from '../../../electron/engine/drills/file/drill-file.ts';
import { builtInDrills } from '../../../electron/engine/drills/file/library.ts';
import { expectDrillPassed, forBusyMachine } from '../../fixtures/measured.ts';
import type { Sabotage } from '../../fixtures/node-bundle.ts';
import { until } from '../../fixtures/until.ts';
import { DrilledCluster } from '../../system/engine/drilled-cluster.ts';

const STOP_WRITES = new Set(['full-disks', 'power-cut']);

const ANSWERS_BEFORE_SYNC: Sabotage = {
  file: 'cluster-node/server/loop/core-loop.ts',
  instead: 'if (effect.afterDurable <= this.#durableUpTo)',
  put: "if (effect.message.kind === 'accepted' || effect.afterDurable <= this.#durableUpTo)",
};

/** A node that believes that it leads reads without asking a quorum. That is wrong only once it was replaced. */
const LEADER_TRUSTS_ITSELF: Sabotage = {
  file: 'cluster-node/server/clients/client-port.ts',
  instead: 'this.#deps.pending.read(',
  put: "this.#deps.loop.status().role === 'leader' ? Promise.resolve() : this.#deps.pending.read(",
};

const WATCH_RESUMES_LATE: Sabotage = {
  file: 'cluster-node/server/api/services/watch/watch-service.ts',
  instead: 'Number(request.startRevision)',
  put: 'Number(request.startRevision) + 1',
};
const LEASES_END_EARLY: Sabotage = {
  file: 'cluster-node/server/clients/lease-clock.ts',
  instead: 'ttl * 1000',
  put: 'ttl * 200',
};
const FAILS_OVER_SLOWLY: Sabotage = {
  file: 'cluster-node/server/startup/create-core.ts',
  instead: '    electionTimeoutMs,',
  put: '    electionTimeoutMs: 5 * electionTimeoutMs,',
};

describe('the bundled fault drills on five hosts', { timeout: 300_000 }, () => {
  const cluster = new DrilledCluster();
  beforeAll(() => cluster.begin(5), 300_000);
  afterAll(() => cluster.close(), 60_000);

  const named = builtInDrills.map((text) => [parseDrill(text, 'shipped').name, forBusyMachine(text)] as const);
  it.each(named)('%s passes', async (name, text) => {
    const confirmName = name === 'replace-in-partition' ? (await cluster.view()).name : null;
    const report = await cluster.run(text, { mayStopWrites: STOP_WRITES.has(name), confirmName });
    expectDrillPassed(report);
    const intact = { violations: 0 };
    expect(report.figures).toMatchObject({ lostWrites: 0, linearizable: true, watches: intact, leases: intact });
    expect(report.faults.length > 0).toBe(name !== 'maintenance');
    expect(report.prediction).toHaveProperty('verdict');
    expect(await cluster.heldFaults()).toEqual([]);
  });

  it('the incident analysis attributes a failover to the drill that caused it', async () => {
    const { clusterId, createdAtUnixMs: fromUnixMs } = await cluster.view();
    const { causes } = await cluster.client.causes.explain({ clusterId, fromUnixMs, toUnixMs: Date.now() });
    const failover = causes.find(({ cause }) => cause === 'failover');
    expect(failover?.evidence[0]?.text).toContain('"Drill maintenance"');
  });

  it('no key that a drill has written is left in the database afterwards', async () => {
    const { clusterId } = await cluster.view();
    const all = { prefix: 'synod-drill/', delimiter: null, from: null, limit: 10, asKnownBy: null, revision: null };
    const { entries } = await until('a listing', () => cluster.client.keys.list({ clusterId, ...all }), 60_000);
    expect(entries).toEqual([]);
  });
});

/** Each bug breaks another expectation, so one cluster has them all. */
describe('with a bug injected into the nodes', { timeout: 400_000 }, () => {
  const cluster = new DrilledCluster();
  const bugs = [LEADER_TRUSTS_ITSELF, WATCH_RESUMES_LATE, LEASES_END_EARLY, FAILS_OVER_SLOWLY, ANSWERS_BEFORE_SYNC];
  beforeAll(() => cluster.begin(3, bugs), 300_000);
  afterAll(() => cluster.close(), 60_000);
  const reports: Record<string, DrillReport> = {};

  /** Repeats the drill as `--repeat` does: an election or a late answer can hide a bug from one run. The tests share their runs. */
  async function failureBy(expectation: string, drill: string): Promise<DrillReport> {
    for (let seed = 1; ; seed++) {
      const report = (reports[`${drill} ${seed}`] ??= await cluster.run(drill, { seed, mayStopWrites: true }));
      const holds = report.expectations.find(({ name }) => name === expectation)?.holds;
      if ((holds !== false || report.verdict !== 'fail') && seed < 12) continue;
      expect([report.verdict, holds], report.summary).toEqual(['fail', false]);
      return report;
    }
  }

  async function expectCounterexample(report: DrillReport): Promise<void> {
    expect(report.figures.linearizable).toBe(false);
    expect(report.figures.counterexample.length).toBeGreaterThan(1);
    expect((await cluster.client.drills.page(report)).pictures[0]?.title).toMatch(/^Counterexample/);
  }

  it('the paused-leader drill fails if a leader serves stale reads after a pause', async () => {
    const report = await failureBy('linearizable', 'paused-leader');
    await expectCounterexample(report);
    expect(report.figures.lostWrites).toBe(0);
    expect(report.figures.counterexample.map(({ text }) => text).join('\n')).toMatch(/get .* →/);
  });

  it.each([
    ['a resumed watch skips an event', 'watch errors', /skipped revision/],
    ['leases end early', 'early lease ends', /was gone after/],
  ])('the paused-leader drill fails if %s', async (_, expectation, words) => {
    expect((await failureBy(expectation, 'paused-leader')).summary).toMatch(words);
  });

  it('the paused-leader drill fails if nodes wait five times their election timeout', async () => {
    expect((await failureBy('write gap', 'paused-leader')).summary).toContain('(2 failovers) at most');
  });

  // The last one, because it damages the data.
  it('the power-cut drill fails if nodes acknowledge writes before syncing them', async () => {
    await expectCounterexample(await failureBy('lost writes', 'power-cut'));
  });
});
