/** Tests the simulator's check for lost writes against a recovery that loses some. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { Checks } from '../../../../simulation/fleet/checks.ts';
import { recover } from '../../../../simulation/fleet/data-orders.ts';
import { Operator } from '../../../../simulation/fleet/operator.ts';
import type { Seat } from '../../../../simulation/fleet/order.ts';
import { adopt } from '../../../../simulation/fleet/orders.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';
import { until } from '../../../../fixtures/until.ts';

const AWAY_MS = 3_600_000;

/** The only survivor was stopped while clients went on writing. `keepsUntilMs` replaces the date in the report. */
async function recoverFromStoppedNode(ann: Desk, stage: Stage, keepsUntilMs?: () => number) {
  const { clients } = stage;
  const checks = new Checks(stage);
  // As in a slow run.
  checks.checksOutages = false;
  const watching = setInterval(() => checks.watch(), 100);
  const bob = new Operator('bob', { world: stage, checks });
  const passphrase = 'a simulated passphrase';
  const { sealed } = await ann.calls.clusters.exportKeys({ clusterId: ann.clusterId, passphrase });
  await bob.addHosts();
  await bob.use((calls) => calls.clusters.importKeys({ sealed, passphrase }));
  await bob.give(adopt());
  clients.addWriter({ everyMs: 500 });
  await sleep(5000);
  await ann.done(ann.act('nodeStop', 1));
  await sleep(5000);
  for (const host of ['host-2', 'host-3']) stage.takeAway(host, AWAY_MS, 'loses power');
  ann.close();
  bob.close();

  let reportedMs: number | undefined;
  const preview = async (seat: Seat) => {
    const shown = await recover().preview(seat);
    reportedMs = keepsUntilMs?.() ?? shown.recovery?.keepsUntilMs;
    return { ...shown, recovery: { previewedAtMs: 0, survivors: [], acceptsLoss: false, keepsUntilMs: reportedMs } };
  };
  assert.equal((await bob.give({ title: 'recover', preview })).state, 'succeeded');
  await until('a write to the recovered cluster', () => clients.acknowledged.at(-1)?.generation === 2);
  clearInterval(watching);
  checks.checkWrites();
  bob.close();
  return { reportedMs, lost: stage.nodes.running().flatMap((survivor) => clients.missingAt(survivor)) };
}

describe('a recovery from one stopped node', () => {
  story("loses only writes after the time in its preview, which the simulator's check accepts", async (ann, stage) => {
    const { reportedMs, lost } = await recoverFromStoppedNode(ann, stage);
    expect(lost[0]?.atMs).toBeGreaterThan(reportedMs ?? Infinity);
    expect(stage.story.violation).toBeNull();
  });

  story("fails the simulator's check if its preview dates the loss too late", async (ann, stage) => {
    await recoverFromStoppedNode(ann, stage, () => stage.scheduler.nowMs);
    expect(stage.story.violation).toEqual({ invariant: 'acknowledged writes are kept', detail: saying('lacks') });
    stage.story.violation = null;
  });
});
