/** Real nodes bring leadership to the preferred site without a console, and leave an operator's choice alone. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

/** On a busy machine a hand-over may fail, and the next comes after 30 s, then after 2 min. */
const WAIT_MS = 200_000;

test('leadership moves to the preferred site under load, but stays where an operator moves it', {
  timeout: 300_000,
}, async () => {
  const cluster = await createTestCluster(3, { leaderSite: 'a' });
  onTestFinished(() => cluster.close());
  const [first, second, inSite] = [cluster.node(1), cluster.node(2), cluster.node(3)];
  const config: object = JSON.parse(readFileSync(inSite.configPath, 'utf8'));
  writeFileSync(inSite.configPath, JSON.stringify({ ...config, isInLeaderSite: true }));
  first.start();
  second.start();
  await Promise.all([first.ready(), second.ready()]);
  await cluster.leader([first, second]);
  const writer = cluster.write(first, 'site');
  inSite.start();
  await inSite.ready();
  await until('a leader in the site', async () => (await cluster.leader()) === inSite, WAIT_MS);
  await writer.stop();
  await cluster.level();
  expect(await cluster.missingWrites(inSite, writer.acknowledged)).toEqual([]);

  await until('a leader that says why it stays', async () => {
    const leader = await cluster.leader();
    if ((await leader.sample()).leaderSite?.obstacle?.kind === 'chosen') return true;
    await leader.admin('transferLeadership', { target: 1, timeoutMs: 5000 });
    return false;
  });
});
