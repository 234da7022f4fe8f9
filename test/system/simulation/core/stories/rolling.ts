import { describe, expect } from 'vitest';
import { runChange } from '../../../../../electron/contract/change-kinds.ts';
import type { Operation } from '../../../../../electron/contract/model/model.ts';
import { until } from '../../../../fixtures/until.ts';
import { expectNothingToApply, story } from '../../../../simulation/fleet/stories/story.ts';

const turnsOf = ({ steps }: Operation) =>
  steps.filter(({ step, endedAtUnixMs }) => step === 'Catch up' && endedAtUnixMs !== null);

describe('changing a running cluster', () => {
  story('audits the commands that changed a host, but not those that only read', async (ann) => {
    const { nodeId } = await ann.nodeOn(2);
    await ann.done(ann.act('nodeStop', 2));
    await ann.done(ann.act('nodeStart', 2));
    expect(await ann.calls.audit.list({ limit: 1 })).toMatchObject([
      { title: 'Start node-2', commands: [{ host: 'host-2', command: `agent: start ${nodeId}`, exitCode: 0 }] },
    ]);
  });

  story(
    'starts a node that another console has just stopped, and stops one that it has just started',
    async (ann, stage) => {
      const bob = await stage.newConsole();
      await bob.adopt();
      await bob.view(({ nodes }) => nodes.every(({ sample }) => sample !== null));
      await ann.done(ann.act('nodeStop', 2));
      expect((await bob.done(bob.act('nodeStart', 2))).steps).not.toEqual([]);
      expect((await ann.done(ann.act('nodeStop', 2))).steps).not.toEqual([]);
      await bob.view(({ nodes }) => nodes[1]?.service?.state === 'stopped');
      expect((await bob.done(bob.act('nodeStop', 2))).outcome).toBe('node-2 is already stopped; nothing to do.');
    },
  );

  story('stops a rolling restart between two nodes on request, and restarts the rest next time', (ann, stage) =>
    stage.underLoad(async () => {
      const { operations } = ann.calls;
      const { operationId } = await ann.restart();
      await until('the first turn', async () => turnsOf(await operations.get({ operationId })).length > 0);
      const askedAtMs = performance.now();
      const stopped = await operations.stop({ operationId });
      expect(performance.now() - askedAtMs).toBeLessThan(10_000);
      expect(stopped).toMatchObject({ state: 'unknown', failure: { kind: 'aborted' } });
      expect(turnsOf(stopped).length).toBeLessThan(3);
      // A node that was still catching up counts as restarted, once it works.
      await ann.view(({ quorum }) => quorum.working === 3);
      const restarted = stopped.steps.filter((row) => row.step === 'Restart node' && row.endedAtUnixMs !== null);
      expect(turnsOf(await ann.done(ann.restart()))).toHaveLength(3 - restarted.length);
      expect(turnsOf(await ann.done(ann.restart()))).toHaveLength(3);
    }),
  );

  story(
    'stops only one of two nodes that were each previewed as safe to stop, and refuses a stale move',
    (ann, stage) =>
      stage.underLoad(async () => {
        const { clusterId, nodes } = await ann.view();
        const followers = nodes.filter(({ condition }) => condition === 'follower').map(({ nodeId }) => nodeId);
        const shown = await Promise.all(
          followers.map(async (nodeId) => {
            const stop = { kind: 'nodeStop', clusterId, nodeId } as const;
            const move = {
              kind: 'membersChange',
              change: { kind: 'move', clusterId, nodeId, dataFolder: '/srv' },
            } as const;
            const [ofStop, ofMove] = await Promise.all([ann.preview(stop), ann.preview(move)]);
            return {
              stop: () => runChange(ann.calls, stop, { accepted: ofStop }),
              move: () => runChange(ann.calls, move, { accepted: ofMove }),
            };
          }),
        );
        const ends = await Promise.all(shown.map(({ stop }) => ann.ended(stop())));
        expect(new Set(ends.map(({ failure }) => failure?.kind))).toEqual(new Set([undefined, 'consentOutdated']));
        const spared = ends.findIndex(({ state }) => state === 'failed');
        await expect(shown[spared]!.move()).rejects.toThrow(/node-\d no longer serves clients. Writes would stop/);
        expect((await ann.view()).maintenance).toBeUndefined();
        await ann.done(ann.run({ kind: 'nodeStart', clusterId, nodeId: followers[1 - spared] ?? '' }));
        await ann.whole();
      }),
  );

  story('previews new timeouts as diffs, and applies them one node at a time', async (ann, stage) => {
    await ann.calls.clusters.configure({ clusterId: ann.clusterId, heartbeatMs: 300, electionTimeoutMs: 1200 });
    const { changes, hosts, hash } = await ann.plan();
    expect(changes).toBeGreaterThan(0);
    expect(JSON.stringify(hosts)).toContain('electionTimeoutMs');
    expect(turnsOf(await stage.underLoad(() => ann.done(ann.apply(hash))))).toHaveLength(3);
    await expectNothingToApply(ann);
  });

  story('upgrades one node at a time when the console has a newer release', async (ann, stage) => {
    const before = stage.nodes.running();
    await ann.reopen(2);
    const { steps } = await stage.underLoad(() => ann.done(ann.apply()));
    const times = steps
      .filter(({ step }) => step === 'Start node')
      .map((step) => [step.startedAtUnixMs ?? 0, step.endedAtUnixMs ?? 0] as const)
      .toSorted(([one], [other]) => one - other)
      .flat();
    expect(times).toEqual(times.toSorted((one, other) => one - other));
    await ann.whole();
    expect(before.map(({ isAlive }) => isAlive)).toEqual([false, false, false]);
  });
});
