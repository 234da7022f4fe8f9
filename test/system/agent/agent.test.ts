/** The agent's protocol, as the engine uses it. The node is a fake from test/fixtures, with only an admin socket. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { nodeLayout } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { until } from '../../fixtures/until.ts';
import type { AgentClient } from '../../fixtures/agent/agent-client.ts';
import { HostHome, standInRelease } from './host-home.ts';

const nodeId = 'n-test0001';
let home: HostHome;
let agent: AgentClient;

beforeEach(async () => {
  home = new HostHome();
  agent = await home.agent();
});
afterEach(() => home.clear());

describe('the agent (the helper that runs on a host over SSH)', () => {
  it('sends a hello message first, and reports host metrics even if no node is installed', async () => {
    const hello = agent.messages[0];
    expect(hello).toMatchObject({ kind: 'hello', protocolVersion: 1, pid: agent.process.pid });
    const sample = await until('a second sample', () => agent.messages.filter(({ kind }) => kind === 'sample')[1]);
    if (sample.kind !== 'sample') throw new Error('no sample');
    expect(sample.sample.nodes).toEqual([]);
    expect(sample.sample.host.disks).toMatchObject([{ mountPoint: '/', holdsData: false }]);
    expect(sample.sample.host.cpuRatio).toBeGreaterThanOrEqual(0);
    expect(sample.sample.host.memoryTotalBytes).toBeGreaterThan(1e8);
    expect(await agent.call('nodes', {})).toEqual({ nodes: [] });
  });

  it('exits when its standard input closes, and leaves its nodes running', async () => {
    home.addNode(nodeId);
    const { pid } = await agent.call('start', { nodeId });
    agent.end();
    expect(await agent.exited).toBe(0);
    expect(home.processes('run')).toEqual([pid]);
    const next = await home.agent();
    await until('figures by another agent', () => next.latest(nodeId)?.node?.pid === pid);
  });

  it('exits at once if it is disconnected while starting a node, and the node still starts', async () => {
    home.addNode(nodeId);
    agent.sendLine(JSON.stringify({ id: 1, call: 'start', params: { nodeId } }));
    await until('the supervisor', () => home.processes('supervise').length === 1);
    agent.end();
    expect(await agent.exited).toBe(0);
    await until('the node', () => home.processes('run').length === 1);
  });

  it('ignores garbage input, and says what is wrong with an invalid request', async () => {
    for (const line of ['', 'garbage', '[]', 'null', '{"id":"x"}', '\u0000\u0001']) agent.sendLine(line);
    expect(await agent.refusal('fly', {})).toEqual({ kind: 'badRequest', message: "there is no call 'fly'" });
    expect(await agent.refusal('toString', {})).toMatchObject({ kind: 'badRequest' });
    expect((await agent.refusal('start', { nodeId: '../../etc' })).message).toMatch(/'start': nodeId/);
    expect((await agent.refusal('logTail', { nodeId, lines: 0 })).message).toMatch(/lines/);
    expect(await agent.refusal('start', { nodeId })).toMatchObject({ kind: 'notFound' });
    expect(agent.stderr).toMatch(/ignored a line that is not a request/);
  });

  it('exits on an input line over 1 MiB', async () => {
    agent.sendLine('x'.repeat((1 << 20) + 1));
    expect(await agent.exited).toBe(1);
    await until('its reason', () => agent.stderr.includes('a line is longer than 1048576 bytes'));
  });

  it('drops metric samples but no replies while its output is not read, and logs how many', async () => {
    home.addNode(nodeId);
    await agent.call('start', { nodeId });
    writeFileSync(join(home.nodeDir(nodeId), nodeLayout.logFile), `${'x'.repeat(1000)}\n`.repeat(390));
    agent.process.stdout.pause();
    const calls = Array.from({ length: 5 }, () => agent.request('logTail', { nodeId, lines: 390 }));
    // Nothing is read for a while: only then can there be anything to drop.
    setTimeout(() => agent.process.stdout.resume(), 1500);
    for (const reply of await Promise.all(calls)) expect(reply.ok).toBe(true);
    await until('the count of dropped samples', () => /dropped \d+ samples/.test(agent.stderr));
  });

  it('exits with code 2 on invalid options', async () => {
    const wrong = spawn(process.execPath, [standInRelease, 'agent', '--interval-ms', '1'], { stdio: 'ignore' });
    expect((await once(wrong, 'exit'))[0]).toBe(2);
  });
});

describe('the agent (the helper that runs on a host over SSH), for the nodes on its host', () => {
  it('forwards each node event once, including the first one after a restart', async () => {
    home.addNode(nodeId);
    await agent.call('start', { nodeId });
    const boots = () => agent.messages.flatMap((message) => (message.kind === 'nodeEvents' ? [message.boot] : []));
    await until('the first event', () => boots().length === 1);
    await agent.call('kill', { nodeId });
    await until('the event of the second life', () => boots().length === 2);
    const samples = agent.messages.length;
    await until('some more samples', () => agent.messages.length > samples + 3);
    expect(new Set(boots()).size).toBe(2);
    expect(boots()).toHaveLength(2);
  });

  it('reports no metrics for an unresponsive node, and keeps sampling the others', async () => {
    home.addNode(nodeId, 'deaf');
    home.addNode('n-test0002');
    agent.sendLine(JSON.stringify({ id: 1000, call: 'start', params: { nodeId } }));
    await agent.call('start', { nodeId: 'n-test0002' });
    await until('both running', () => agent.latest('n-test0002')?.node && agent.latest(nodeId)?.service.pid);
    expect(agent.latest(nodeId)).toMatchObject({ service: { state: 'running' }, node: null });
  });

  it.each(['kill', 'start', 'stop'] as const)('waits for a slow supervisor when asked to %s a node', async (call) => {
    home.addNode(nodeId);
    await agent.call('start', { nodeId });
    const { pid } = home.recorded(nodeId, 'supervisor');
    process.kill(pid, 'SIGSTOP');
    const reply = agent.request(call, { nodeId });
    // A sample gives up on it after 500 ms.
    await until('a sample without it', () => agent.latest(nodeId)?.service.state === 'unknown');
    process.kill(pid, 'SIGCONT');
    expect(await reply).toMatchObject({ ok: true });
  });

  it('forwards calls to a node, and returns its refusals', async () => {
    home.addNode(nodeId);
    expect(await agent.refusal('listFaults', { nodeId })).toMatchObject({ kind: 'notRunning' });
    await agent.call('start', { nodeId });
    expect(await agent.call('listFaults', { nodeId })).toEqual({ faults: [], isComplete: true });
    expect(await agent.call('transferLeadership', { nodeId, target: 2, timeoutMs: 1000 })).toMatchObject({
      outcome: 'notLeader',
    });
    const lease = { faultId: 'f-aaaaaaaa', ttlMs: 1000, fault: { kind: 'partition', links: [{ from: 1, to: 2 }] } };
    expect(await agent.refusal('injectFault', { nodeId, lease })).toEqual({
      kind: 'refused',
      message: "the stand-in does not know 'injectFault'",
    });
  });

  it('reports a node directory with an unusable configuration, with the reason', async () => {
    writeFileSync(join(home.addNode(nodeId), nodeLayout.config), '{"half');
    const { nodes } = await agent.call('nodes', {});
    expect(nodes).toMatchObject([
      { nodeId, state: 'unknown', reason: expect.stringMatching(/config\.json cannot be used/) },
    ]);
    expect((await agent.refusal('start', { nodeId })).nextStep).toBe('provision the node again');
  });

  it('reports a path that is too long for a unix socket', async () => {
    const nodeDir = home.addNode(nodeId);
    const config = JSON.parse(readFileSync(join(nodeDir, nodeLayout.config), 'utf8'));
    const adminSocket = `run/${'long'.repeat(20)}.sock`;
    writeFileSync(join(nodeDir, nodeLayout.config), JSON.stringify({ ...config, adminSocket }));
    const refusal = await agent.refusal('start', { nodeId });
    expect(refusal.message).toContain(join(nodeDir, adminSocket));
    expect(refusal.message).toMatch(/at most 100/);
  });

  it('refuses a node directory that is a symlink or belongs to another node', async () => {
    const nodeDir = home.addNode(nodeId);
    const elsewhere = join(home.path, 'elsewhere');
    renameSync(nodeDir, elsewhere);
    symlinkSync(elsewhere, nodeDir);
    expect(await agent.refusal('start', { nodeId })).toMatchObject({ kind: 'refused' });

    renameSync(home.addNode('n-test0002'), home.nodeDir('n-test0003'));
    expect((await agent.refusal('start', { nodeId: 'n-test0003' })).message).toMatch(/belongs to node n-test0002/);
  });
});
