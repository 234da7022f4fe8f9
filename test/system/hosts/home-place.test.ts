/** The home installation mode on a real Debian host, with and without a systemd user instance. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import type { AgentClient } from '../../fixtures/agent/agent-client.ts';
import { until } from '../../fixtures/until.ts';
import type { LabHost } from '../../lab/host.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { agentOf, type InstalledNode, install } from './installed-node.ts';

const obstacle = labObstacle();
/** The first lab of a machine builds its root file system. */
const START_MS = 15 * 60_000;
const PATIENCE_MS = 60_000;
const nodeId = 'n-test0001';
const place = hostPaths('home', '/home/plain');
const { unit } = place.node(nodeId);

describe.skipIf(obstacle !== null)(`a node in a home dir (skipped: ${obstacle})`, { timeout: 5 * PATIENCE_MS }, () => {
  let lab: Lab;
  let host: LabHost;

  beforeAll(async () => {
    lab = await startLab({ hosts: 1 });
    host = lab.host(1);
  }, START_MS);
  afterAll(async () => await lab?.down());

  const service = (agent: AgentClient) =>
    until('a known state', async () => (await agent.call('nodes', {})).nodes.find(({ state }) => state !== 'unknown'));
  const remove = async (agent: AgentClient) => {
    await agent.call('stop', { nodeId });
    agent.end();
    expect((await host.tryRoot("pgrep -u plain -f 'supervise|synod-node.cjs run'")).stdout).toBe('');
    await host.root(`rm -rf ${place.nodesDir}; find /home/plain -name ${unit.name} -delete`);
  };
  const reboot = async () => {
    await host.kill();
    await host.boot();
  };

  it('runs under a supervisor without a systemd user instance, and stays down after a reboot', async () => {
    const node: InstalledNode = { host, place, user: 'plain', nodeId };
    await install(node);
    let agent = await agentOf(node);
    expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running' });
    agent.end();
    await reboot();
    agent = await agentOf(node);
    expect(await service(agent)).toMatchObject({ state: 'failed', reason: expect.stringMatching(/was restarted/) });
    expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running' });
    await remove(agent);
  });

  it("gets the new release's supervisor from the systemd user instance at an upgrade", async () => {
    const node: InstalledNode = { host, place, user: 'plain', nodeId, userUnit: true };
    await install(node);
    const agent = await agentOf(node);
    const { pid } = await agent.call('start', { nodeId });
    const supervisor = () => host.root(`ps -o pid=,cgroup= -p $(pgrep -u plain -f 'supervise --node-dir')`);
    const before = await supervisor();
    const { configDir, versionLinks } = place.node(nodeId);
    await host.root(`old=$(readlink -f ${versionLinks.release}); cp -a $old $old-next
      ln -sfn $old-next ${versionLinks.release}; sed -i "s|$old/|$old-next/|" ${configDir}/launch.json`);
    expect((await agent.call('restart', { nodeId })).pid).not.toBe(pid);
    const after = await supervisor();
    expect(after).not.toBe(before);
    expect(after).toContain(unit.name);
    await agent.call('restart', { nodeId });
    expect(await supervisor()).toBe(after);
    await remove(agent);
  });

  it('survives a killed supervisor and starts at boot, with a systemd user instance', async () => {
    const node: InstalledNode = { host, place, user: 'plain', nodeId, userUnit: true };
    await install(node);
    let agent = await agentOf(node);
    expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running', restarts: 0 });
    expect(await host.root(`ps -o cgroup= -p $(pgrep -u plain -f 'supervise --node-dir')`)).toContain(unit.name);

    const before = await service(agent);
    await host.root("pkill -u plain -KILL -f 'supervise --node-dir'");
    await until(
      'the next supervisor',
      async () => {
        const now = await service(agent);
        return now?.state === 'running' && now.reason === null;
      },
      PATIENCE_MS,
    );
    expect((await service(agent)).pid).toBe(before?.pid);

    agent.end();
    await reboot();
    agent = await agentOf(node);
    await until('figures', () => agent.latest(nodeId)?.node?.role === 'leader', PATIENCE_MS);
    await remove(agent);
  });
});
