/**
 * A cluster that serves is restarted, configured, upgraded, and refuses an upgrade that does not come up, while clients write: every
 * acknowledged write is there afterwards, and never is there a second without one.
 */
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, aroundEach, beforeAll, describe, expect, it } from 'vitest';
import { DemoCluster } from '../../electron/cli/demo/endpoints.ts';
import type { Action } from '../../electron/contract/actions.ts';
import type { EngineResources } from '../../electron/engine/engine.ts';
import { labRootFor } from '../../electron/engine/lab/lab-place.ts';
import { readLabState } from '../../electron/engine/lab/lab-state.ts';
import { slowTimeouts } from '../fixtures/light.ts';
import { expectQuick, expectShortGap } from '../fixtures/measured.ts';
import { until } from '../fixtures/until.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
  withSmallRuntime,
} from './engine-under-test.ts';
import { printed } from './printed.ts';
import { whileJudged, whileWriting } from './under-load.ts';

/** The same program in another version; `prologue` runs first in it. */
function anotherVersion(resources: EngineResources, outDir: string, prologue: string): EngineResources {
  const content = `${prologue}\n${readFileSync(resources.nodeBundlePath, 'utf8')}`;
  const version = `0.0.1-${createHash('sha256').update(content).digest('hex').slice(0, 12)}`;
  const nodeBundlePath = join(outDir, `synod-node-${version}.cjs`);
  writeFileSync(nodeBundlePath, content);
  return { ...resources, nodeBundlePath, nodeBundleVersion: version };
}

describe.skipIf(process.platform !== 'linux')('changing a cluster that serves', { timeout: 180_000 }, () => {
  const stateDir = makeStateDir();
  const dist = join(stateDir, 'dist');
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId = '';
  let demo: DemoCluster;

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { operationId } = await under.client.lab.tryIt({ nodes: 3 });
    clusterId = (await succeeded(under.client, operationId)).clusterId ?? '';
    demo = await DemoCluster.connect(under.client);
  });
  afterAll(async () => {
    demo?.close();
    await under.engine.close();
    await cleanUp(stateDir);
  });

  aroundEach(async (test) => {
    const { acknowledged, gapMs } = await whileJudged(demo, () => whileWriting(demo.nodes, test));
    expect(await demo.lost(acknowledged, 20_000)).toEqual([]);
    expectShortGap(gapMs);
  });

  /** Node ids in the order in which they were restarted. */
  const turnsOf = (steps: readonly { step: string; hostId: string | null; endedAtUnixMs: number | null }[]) =>
    steps
      .filter((step) => step.step === 'Catch up' && step.endedAtUnixMs !== null)
      .toSorted((a, b) => (a.endedAtUnixMs ?? 0) - (b.endedAtUnixMs ?? 0))
      .map((step) => step.hostId);
  const leader = async () => {
    const { clusters } = await under.client.fleet.get();
    return clusters[0]?.nodes.find((node) => node.condition === 'leader')?.hostId;
  };

  it('restarts the leader last, after it has handed over', async () => {
    const led = await until('a leader is seen', leader);
    const operation = await succeeded(
      under.client,
      (await under.client.clusters.restart({ clusterId, why: 'a test' })).operationId,
    );
    const turns = turnsOf(operation.steps);
    expect(turns).toHaveLength(3);
    expect(turns.at(-1)).toBe(led);
    expect(operation.steps.find((step) => step.step === 'Hand over')?.state).toBe('succeeded');
    const [entry] = await under.client.audit.list({ limit: 1 });
    expect(entry).toMatchObject({ kind: 'clusterRestart', why: 'a test' });
  });

  it('stops between two nodes when asked, and restarts all the next time', async () => {
    const { clusters, operations } = under.client;
    const { operationId } = await clusters.restart({ clusterId, why: null });
    for await (const { steps } of await operations.watch({ operationId })) if (turnsOf(steps).length > 0) break;
    const askedAtMs = performance.now();
    const stopped = await operations.stop({ operationId });
    expectQuick('stop of a rolling restart', performance.now() - askedAtMs, { limitMs: 10_000 });
    expect(stopped).toMatchObject({ state: 'unknown', failure: { kind: 'aborted' } });
    expect(turnsOf(stopped.steps).length).toBeLessThan(3);
    await succeeded(under.client, (await clusters.restart({ clusterId, why: null })).operationId);
  });

  it('stops only one of two nodes that were each shown as one to spare, and moves none by an old preview', async () => {
    const { actions, clusters, fleet } = under.client;
    const { nodes = [] } =
      (await snapshotWhere(under.client, ({ clusters: [one] }) => one?.health.level === 'ok')).clusters[0] ?? {};
    const followers = nodes.filter(({ condition }) => condition === 'follower').map(({ nodeId }) => nodeId);
    const shown = await Promise.all(
      followers.map(async (nodeId) => {
        const stop = { kind: 'nodeStop', clusterId, nodeId } as const;
        const change = { kind: 'move', clusterId, nodeId, dataFolder: join(stateDir, 'other-disk') } as const;
        const [ofStop, ofMove] = await Promise.all([actions.preview(stop), clusters.previewMembers(change)]);
        return { stop: { ...stop, consent: ofStop.consent }, move: { change, consent: ofMove.consent } };
      }),
    );
    const begun = await Promise.all(shown.map(({ stop }) => actions.run(stop)));
    const ends = await Promise.all(begun.map(({ operationId }) => ended(under.client, operationId)));
    expect(new Set(ends.map(({ failure }) => failure?.kind))).toEqual(new Set([undefined, 'consentOutdated']));
    const spared = ends.findIndex(({ state }) => state === 'failed');
    const move = { ...shown[spared]!.move, confirmName: null, acceptOutage: true, why: null };
    await expect(clusters.changeMembers(move)).rejects.toThrow(/node-\d no longer serves. Writes would stop/);
    expect((await fleet.get()).clusters[0]?.maintenance).toBeUndefined();
    const start = { kind: 'nodeStart', clusterId, nodeId: followers[1 - spared] ?? '' } as const;
    await succeeded(under.client, (await actions.run(start)).operationId);
    await snapshotWhere(under.client, ({ clusters: [one] }) => one?.health.level === 'ok');
  });

  it('names the fault that cuts a node off, and restarts all once that is healed', async () => {
    const { clusters } = await under.client.fleet.get();
    const slots = clusters[0]?.nodes.map(({ memberSlot }) => memberSlot) ?? [];
    const isolated = clusters[0]?.nodes.find(({ condition }) => condition === 'follower')?.memberSlot ?? 0;
    const others = slots.filter((slot) => slot !== isolated);
    const links = others.flatMap((slot) => [
      { from: slot, to: isolated },
      { from: isolated, to: slot },
    ]);
    const run = async (action: Action) => succeeded(under.client, (await under.client.actions.run(action)).operationId);
    const restart = async () => {
      const { operationId } = await under.client.clusters.restart({ clusterId, why: null });
      return ended(under.client, operationId);
    };
    await run({ kind: 'partition', clusterId, links, ttlMs: 60_000 });
    const named = { message: expect.stringContaining('fault') };
    const refused = await restart();
    expect(refused).toMatchObject({ state: 'failed', failure: named });
    expect(printed(refused.failure)).toContain('synod fault heal');
    await run({ kind: 'healAll', clusterId });
    expect(await restart()).toMatchObject({ state: 'succeeded' });
  });

  it('plans a change of the timeouts as diffs, and applies it one node after the other', async () => {
    await under.client.clusters.configure({ clusterId, heartbeatMs: 60, electionTimeoutMs: 400 });
    const plan = await under.client.clusters.plan({ clusterId });
    expect(plan.changes).toBeGreaterThan(0);
    expect(JSON.stringify(plan.hosts)).toContain('electionTimeoutMs');
    const { operationId } = await under.client.clusters.apply({ name: plan.name, plan: plan.hash, why: null });
    expect(turnsOf((await succeeded(under.client, operationId)).steps)).toHaveLength(3);
    expect(await under.client.clusters.plan({ clusterId })).toMatchObject({ changes: 0 });
  });

  const asVersion = async (other: EngineResources) => {
    await under.engine.close();
    under = await startEngine(stateDir, other);
    const plan = await under.client.clusters.plan({ clusterId });
    const { operationId } = await under.client.clusters.apply({ name: plan.name, plan: plan.hash, why: null });
    return ended(under.client, operationId);
  };

  it('upgrades one node after the other', async () => {
    const operation = await asVersion(anotherVersion(resources, dist, '// another version'));
    expect(operation).toMatchObject({ state: 'succeeded' });
    expect(turnsOf(operation.steps)).toHaveLength(3);
  });

  it('puts programs there again that were deleted, without which no host can be asked', async () => {
    const { hosts } = (await readLabState(labRootFor(stateDir))) ?? { hosts: [] };
    for (const { home } of hosts) rmSync(join(home, '.synod/releases'), { recursive: true });
    expect(await asVersion(resources)).toMatchObject({ state: 'succeeded' });
  });

  it('goes back from a version that does not come up, after the first node, and no node stays on it', async () => {
    const broken = "if (process.argv[2] === 'run') { console.error('this version is broken'); process.exit(1); }";
    const operation = await asVersion(anotherVersion(resources, dist, broken));
    expect(operation).toMatchObject({ state: 'failed' });
    expect(operation.failure?.message).toMatch(/What (node-\d(, )?){3} ran on before was put back/);
    expect(operation.steps.filter((step) => step.step === 'Start node' && step.state === 'failed')).toHaveLength(1);
    const { clusters } = await under.client.fleet.get();
    expect(clusters[0]?.nodes.map((node) => node.condition).toSorted()).toEqual(['follower', 'follower', 'leader']);
  });
});
