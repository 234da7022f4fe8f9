import { expect, onTestFinished } from 'vitest';
import { COMMIT_OF, releasedBundle } from '../../fixtures/released-bundle.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

/** Replaces two nodes of the release. After each replacement, every node leads for one write. */
export async function rotateLeader(version: keyof typeof COMMIT_OF): Promise<void> {
  const mixed = await createTestCluster(3, ['0.2.0', '0.3.0'].includes(version) ? {} : { recordChanges: true });
  onTestFinished(() => mixed.close());
  const released = releasedBundle(COMMIT_OF[version]);
  for (const node of mixed.nodes) node.start(node.configPath, released);
  const acknowledged = new Map<string, string>();
  for (const [at, upgraded] of mixed.nodes.slice(0, 2).entries()) {
    await mixed.level();
    await upgraded.kill();
    upgraded.start();
    await mixed.level();
    for (const node of mixed.nodes) {
      await until(`${node.member.name} to lead`, async () => {
        const leader = await mixed.leader();
        if (leader === node) return true;
        await leader.admin('transferLeadership', { target: node.member.memberSlot, timeoutMs: 2000 });
        return false;
      });
      const key = `${at}/${node.member.name}`;
      const client = mixed.client(upgraded);
      await client.put(key, 'kept', 30_000).finally(() => client.close());
      acknowledged.set(key, 'kept');
    }
    expect((await mixed.level()).flatMap(({ activeAlarms }) => activeAlarms)).toEqual([]);
    for (const node of mixed.nodes) expect(await mixed.missingWrites(node, acknowledged)).toEqual([]);
  }
}
