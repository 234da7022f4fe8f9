/** The checks of the seeds, applied to a recovery that loses writes. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { Checks } from '../../../../simulation/fleet/checks.ts';
import { recover } from '../../../../simulation/fleet/data-orders.ts';
import { seatAt } from '../../../../simulation/fleet/operator.ts';
import type { Loss } from '../../../../simulation/fleet/order.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';
import { until } from '../../../../fixtures/until.ts';

/** The only survivor was stopped while clients went on writing. `accepted` is the loss that the operator agrees to. */
async function recoverFromStoppedNode(ann: Desk, stage: Stage, accepted: (previewed: Loss) => Loss) {
  const { clients, scheduler } = stage;
  const checks = new Checks(stage);
  // As in a slow run.
  checks.checksOutages = false;
  const watching = setInterval(() => checks.watch(), 100);
  clients.addWriter({ everyMs: 500 });
  await sleep(5000);
  await ann.done(ann.act('nodeStop', 1));
  await sleep(5000);
  stage.powerOff(2, 3);
  await ann.reopen();

  const judge = await checks.beforeSalvage(await ann.view());
  const preview = await recover().preview(await seatAt(ann.calls));
  const { loss } = preview;
  assert(typeof loss === 'object');
  const shown = { shownAtMs: scheduler.nowMs, held: judge(preview), clusterId: ann.clusterId };
  checks.accept({ ...preview, loss: accepted(loss) }, shown);
  await ann.done(preview.run().then((begun) => begun ?? assert.fail('no recovery has begun')));
  await until('a write to the recovered cluster', () => clients.acknowledged.at(-1)?.generation === 2);
  clearInterval(watching);
  checks.checkWrites();
  return { loss, lost: stage.nodes.running().flatMap((survivor) => clients.missingAt(survivor)) };
}

describe('a recovery from one stopped node', () => {
  story('loses only the writes that its preview names, which the check accepts', async (ann, stage) => {
    const { loss, lost } = await recoverFromStoppedNode(ann, stage, (previewed) => previewed);
    expect(lost[0]?.atMs).toBeGreaterThan(loss.sinceMs ?? Infinity);
    expect(stage.story.violation).toBeNull();
  });

  story('fails the check if the preview dates the loss too late', async (ann, stage) => {
    await recoverFromStoppedNode(ann, stage, (previewed) => ({ ...previewed, sinceMs: stage.scheduler.nowMs }));
    expect(stage.story.violation).toEqual({ invariant: 'acknowledged writes are kept', detail: saying('lacks') });
    stage.story.violation = null;
  });
});
