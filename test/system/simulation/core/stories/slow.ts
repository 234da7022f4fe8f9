import { join } from 'node:path';
import { describe, expect, onTestFinished } from 'vitest';
import { NodeProgressMonitor } from '../../../../../electron/engine/changes/runner/progress-monitor.ts';
import { swapProperty } from '../../../../simulation/fleet/virtual/swap.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';

/** The third takes longer than the quorum. */
function slowDown(stage: Stage): void {
  for (const number of [1, 2, 3]) stage.host(number).loadMs = number === 3 ? 180_000 : 100_000;
}

async function restore(ann: Desk, stage: Stage) {
  const path = join(stage.folder, 'large.backup');
  await stage.put(1, 'k', 'old');
  await ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path, force: false, why: null }));
  await stage.put(1, 'k');
  slowDown(stage);
  return ann.restore({ kind: 'backup', path });
}

describe('when nodes take minutes to load their data', () => {
  story('a restore waits for them, and succeeds', async (ann, stage) => {
    await ann.done(restore(ann, stage));
    expect(await stage.get(3, 'k')).toBe('old');
  });

  story('a restore that sees no progress fails, without blaming a firewall', async (ann, stage) => {
    onTestFinished(swapProperty(NodeProgressMonitor.prototype, 'hasProgressed', () => false));
    const failure = await ann.failure(restore(ann, stage));
    expect(failure).toMatchObject({ kind: 'noQuorum', message: saying('node-1 is loading a snapshot') });
    expect(failure?.nextStep).not.toContain('firewall');
  });

  story('a resumed upgrade waits for the node that is still loading', async (ann, stage) => {
    const before = stage.nodes.running();
    const upgrade = () => ann.apply();
    slowDown(stage);
    await ann.reopen(2);
    await ann.reaches('Catch up', upgrade());
    await ann.reopen(2);
    await ann.done(upgrade());
    await ann.whole();
    expect(before.map(({ isAlive }) => isAlive)).toEqual([false, false, false]);
  });
});
