/**
 * A cluster is restarted and upgraded under write load, and rolls back a version that fails to start. No acknowledged
 * write is lost, and writes never pause for a second.
 * Other cases are in test/system/simulation/core/stories/rolling.ts.
 */
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, aroundEach, beforeAll, describe, expect, it } from 'vitest';
import { VERSION } from '../../../../cluster-node/shared/basics/version.ts';
import { DemoCluster } from '../../../../electron/cli/demo/endpoints.ts';
import { previewChange, runChange } from '../../../../electron/contract/change-kinds.ts';
import type { Action } from '../../../../electron/contract/changes/actions.ts';
import type { EngineResources } from '../../../../electron/engine/engine.ts';
import { labRootFor } from '../../../../electron/engine/hosts/lab/lab-place.ts';
import { readLabState } from '../../../../electron/engine/hosts/lab/lab-state.ts';
import { slowTimeouts } from '../../../fixtures/light.ts';
import { expectShortGap } from '../../../fixtures/measured.ts';
import { until } from '../../../fixtures/until.ts';
import { accepting, INTERRUPTION } from '../../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../../fixtures/engine/engine-under-test.ts';
import { printed } from '../../../fixtures/engine/printed.ts';
import { whileJudged, whileWriting } from '../under-load.ts';

/** The same program in another version; `prologue` runs first in it. */
function anotherVersion(resources: EngineResources, outDir: string, prologue: string): EngineResources {
  const content = `${prologue}\n${readFileSync(resources.nodeBundlePath, 'utf8')}`;
  const version = `${VERSION}-${createHash('sha256').update(content).digest('hex').slice(0, 12)}`;
  const nodeBundlePath = join(outDir, `synod-node-${version}.cjs`);
  writeFileSync(nodeBundlePath, content);
  return { ...resources, nodeBundlePath, nodeBundleVersion: version };
}

describe.skipIf(process.platform !== 'linux')('a rolling restart or upgrade under load', { timeout: 600_000 }, () => {
  const stateDir = makeStateDir();
  const dist = join(stateDir, 'dist');
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId = '';
  let demo: DemoCluster;

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { operationId } = await under.client.lab.createTrialCluster({ nodes: 3 });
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

  it('is refused while a fault isolates a node, and after healing restarts the leader last', async () => {
    const { clusters } = await under.client.fleet.get();
    const slots = clusters[0]?.nodes.map(({ memberSlot }) => memberSlot) ?? [];
    const isolated = clusters[0]?.nodes.find(({ condition }) => condition === 'follower')?.memberSlot ?? 0;
    const others = slots.filter((slot) => slot !== isolated);
    const links = others.flatMap((slot) => [
      { from: slot, to: isolated },
      { from: isolated, to: slot },
    ]);
    const run = async (action: Action) =>
      succeeded(under.client, (await runChange(under.client, action, accepting(INTERRUPTION))).operationId);
    const restart = async () => {
      const { operationId } = await runChange(under.client, { kind: 'clusterRestart', clusterId });
      return ended(under.client, operationId);
    };
    await run({ kind: 'partition', clusterId, links, ttlMs: 60_000 });
    const named = { message: expect.stringContaining('fault') };
    const refused = await restart();
    expect(refused).toMatchObject({ state: 'failed', failure: named });
    expect(printed(refused.failure)).toContain('synod fault heal');
    await run({ kind: 'healAll', clusterId });
    const led = await until('a leader is seen', leader);
    const operation = await succeeded(
      under.client,
      (await runChange(under.client, { kind: 'clusterRestart', clusterId }, { why: 'a test' })).operationId,
    );
    const turns = turnsOf(operation.steps);
    expect(turns).toHaveLength(3);
    expect(turns.at(-1)).toBe(led);
    expect(operation.steps.find((step) => step.step === 'Transfer leadership')?.state).toBe('succeeded');
    const [entry] = await under.client.audit.list({ limit: 1 });
    expect(entry).toMatchObject({ kind: 'clusterRestart', why: 'a test' });
  });

  const asVersion = async (other: EngineResources) => {
    await under.engine.close();
    under = await startEngine(stateDir, other);
    const plan = await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId });
    const { operationId } = await runChange(under.client, {
      kind: 'clusterApply',
      cluster: plan.name,
      plan: plan.hash,
    });
    return ended(under.client, operationId);
  };

  it('upgrades one node at a time, even if the installed programs were deleted from the hosts', async () => {
    const { hosts } = (await readLabState(labRootFor(stateDir))) ?? { hosts: [] };
    for (const { home } of hosts) rmSync(join(home, '.synod/releases'), { recursive: true });
    const operation = await asVersion(anotherVersion(resources, dist, '// another version'));
    expect(operation).toMatchObject({ state: 'succeeded' });
    expect(turnsOf(operation.steps)).toHaveLength(3);
  });

  it('rolls all nodes back when the new version fails to start on the first one', async () => {
    const broken = "if (process.argv[2] === 'run') { console.error('this version is broken'); process.exit(1); }";
    const operation = await asVersion(anotherVersion(resources, dist, broken));
    expect(operation).toMatchObject({ state: 'failed' });
    expect(operation.failure?.message).toMatch(/The previous files of (node-\d(, )?){3} were restored/);
    expect(operation.steps.filter((step) => step.step === 'Start node' && step.state === 'failed')).toHaveLength(1);
    const { clusters } = await under.client.fleet.get();
    expect(clusters[0]?.nodes.map((node) => node.condition).toSorted()).toEqual(['follower', 'follower', 'leader']);
  });
});
