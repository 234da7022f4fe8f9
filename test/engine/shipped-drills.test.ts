/** The shipped drills pass on five hosts, and fail on nodes with the bug that they look for. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parseDrill } from '../../electron/engine/drills/file/drill-file.ts';
import { shippedDrills } from '../../electron/engine/drills/file/library.ts';
import type { Sabotage } from '../fixtures/node-bundle.ts';
import { until } from '../fixtures/until.ts';
import { DrilledCluster, drillOf } from './drilled-cluster.ts';

const STOP_WRITES = new Set(['full-disks', 'power-cut']);

const ANSWERS_BEFORE_SYNC: Sabotage = {
  file: 'cluster-node/runtime/loop/core-loop.ts',
  instead: 'if (effect.afterDurable <= this.#durableUpTo)',
  put: "if (effect.message.kind === 'accepted' || effect.afterDurable <= this.#durableUpTo)",
};

/** A node that believes that it leads reads without asking a quorum. That is wrong only once it was replaced. */
const LEADER_TRUSTS_ITSELF: Sabotage = {
  file: 'cluster-node/runtime/clients/client-port.ts',
  instead: 'this.#parts.pending.read(timeoutMs)',
  put: "this.#parts.loop.status().role === 'leader' ? Promise.resolve() : this.#parts.pending.read(timeoutMs)",
};

const WATCH_RESUMES_LATE: Sabotage = {
  file: 'cluster-node/api/watch-service.ts',
  instead: 'Number(request.startRevision)',
  put: 'Number(request.startRevision) + 1',
};
const LEASES_END_EARLY: Sabotage = {
  file: 'cluster-node/runtime/clients/lease-clock.ts',
  instead: 'ttl * 1000',
  put: 'ttl * 200',
};

describe('on five hosts', { timeout: 300_000 }, () => {
  const cluster = new DrilledCluster();
  beforeAll(() => cluster.begin(5), 300_000);
  afterAll(() => cluster.close(), 60_000);

  it.each(shippedDrills.map((text) => parseDrill(text, 'shipped').name))('%s passes', async (name) => {
    const confirmName = name === 'replace-in-partition' ? (await cluster.view()).name : null;
    const report = await cluster.run(name, { mayStopWrites: STOP_WRITES.has(name), confirmName });
    expect(report.verdict, JSON.stringify([report.summary, report.steps], null, 1)).toBe('pass');
    expect(report.figures).toMatchObject({ lostWrites: 0, linearizable: true });
    expect(report.faults.length > 0).toBe(name !== 'maintenance');
    expect(report.prediction).toHaveProperty('verdict');
    expect(await cluster.heldFaults()).toEqual([]);
  });

  it('the explanation of that time knows the failover of a drill', async () => {
    const { clusterId, createdAtUnixMs: fromUnixMs } = await cluster.view();
    const { causes } = await cluster.client.causes.explain({ clusterId, fromUnixMs, toUnixMs: Date.now() });
    const failover = causes.find(({ cause }) => cause === 'failover');
    expect(failover?.evidence[0]?.text).toContain('"Drill maintenance"');
  });

  it('no key is left', async () => {
    const { clusterId } = await cluster.view();
    const all = { prefix: 'synod-drill/', delimiter: null, from: null, limit: 10, asKnownBy: null, revision: null };
    const { entries } = await until('a listing', () => cluster.client.kv.list({ clusterId, ...all }), 60_000);
    expect(entries).toEqual([]);
  });
});

describe('a seeded bug', { timeout: 400_000 }, () => {
  /** Repeats the drill as `--repeat` does: an election at the wrong moment can hide the bug from one run. */
  async function firstFailure(drill: string, sabotage: Sabotage) {
    const cluster = new DrilledCluster();
    onTestFinished(() => cluster.close(), 60_000);
    await cluster.begin(3, sabotage);
    for (let seed = 1; ; seed++) {
      const report = await cluster.run(drill, { seed, mayStopWrites: true });
      if (report.verdict !== 'fail' && seed < 8) continue;
      expect(report).toMatchObject({ verdict: 'fail', figures: { linearizable: false } });
      const { pictures } = await cluster.client.drills.page(report);
      expect(pictures[0]?.title).toMatch(/^Counterexample/);
      expect(report.figures.counterexample.length).toBeGreaterThan(1);
      return report.figures;
    }
  }

  it('fails power-cut, if nodes answer before their sync', async () => {
    expect((await firstFailure('power-cut', ANSWERS_BEFORE_SYNC)).lostWrites).toBeGreaterThan(0);
  });

  it('fails a drill that checks watches and leases, if a watch skips an event and leases end early', async () => {
    const cluster = new DrilledCluster();
    onTestFinished(() => cluster.close(), 60_000);
    await cluster.begin(3, [WATCH_RESUMES_LATE, LEASES_END_EARLY]);
    const drill = drillOf(['wait: 1 s'], 'expect: {watch errors: 0, early lease ends: 0}');
    // A late answer proves nothing about a lease, so a busy machine may need another run.
    await expect
      .poll(async () => (await cluster.run(drill)).summary, { timeout: 120_000 })
      .toMatch(/^Failed: watch errors .* left out revision .*; early lease ends .* was gone after/);
  });

  it('fails paused-leader, if a leader reads from its memory after a pause', async () => {
    const { lostWrites, counterexample } = await firstFailure('paused-leader', LEADER_TRUSTS_ITSELF);
    expect(lostWrites).toBe(0);
    expect(counterexample.map(({ text }) => text).join('\n')).toMatch(/get .* →/);
  });
});
