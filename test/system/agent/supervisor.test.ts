/** The agent and the supervisor as real processes. The node is a fake from test/fixtures, with only an admin socket. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { nodeLayout } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { callSupervisor } from '../../../cluster-node/programs/supervisor/control.ts';
import {
  identifyProcess,
  isSameProcessAlive,
  type ProcessIdentity,
} from '../../../cluster-node/programs/supervisor/process-identity.ts';
import { writePidFile } from '../../../cluster-node/programs/supervisor/run-records.ts';
import { until } from '../../fixtures/until.ts';
import type { AgentClient } from '../../fixtures/agent/agent-client.ts';
import { HostHome, standInRelease } from './host-home.ts';

const nodeId = 'n-test0001';
let home: HostHome;
let agent: AgentClient;

beforeEach(async () => {
  home = new HostHome();
  home.addNode(nodeId);
  agent = await home.agent();
});
afterEach(() => home.clear());

/** A sample asks node and supervisor separately, and either may be late. This takes only samples in which they agree. */
function answeringPid(): number | undefined {
  const now = agent.latest(nodeId);
  return now?.node?.pid === now?.service.pid ? now?.node?.pid : undefined;
}

it('the supervisor starts, restarts and stops a node, and leaves nothing running', async () => {
  const started = await agent.call('start', { nodeId });
  expect(started).toMatchObject({ state: 'running', restarts: 0, reason: null });
  expect(await agent.call('start', { nodeId })).toEqual(started);
  await until('figures of the node', () => answeringPid() === started.pid);

  const restarted = await agent.call('restart', { nodeId });
  expect(restarted).toMatchObject({ state: 'running', restarts: 0 });
  expect(restarted.pid).not.toBe(started.pid);

  expect(await agent.call('stop', { nodeId })).toEqual({
    nodeId,
    state: 'stopped',
    pid: null,
    restarts: 0,
    reason: null,
  });
  expect(home.processes()).toEqual([]);
  expect(await agent.call('stop', { nodeId })).toMatchObject({ state: 'stopped' });
  await until('a sample without the node', () => agent.latest(nodeId)?.service.state === 'stopped');
  expect(agent.latest(nodeId)?.node).toBeNull();
});

function upgradeTo(release: string): void {
  writeFileSync(join(home.nodeDir(nodeId), nodeLayout.launch), JSON.stringify({ runtime: process.execPath, release }));
}

it('restarting a node also replaces its supervisor process only if the installed release has changed', async () => {
  await agent.call('start', { nodeId });
  const release = join(home.path, 'next.mjs');
  copyFileSync(standInRelease, release);
  upgradeTo(release);
  await agent.call('restart', { nodeId });
  const releases = home.processes().map((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')[1]);
  expect(releases).toEqual([release, release]);
  const supervisor = home.recorded(nodeId, 'supervisor');
  await agent.call('restart', { nodeId });
  expect(home.processes('supervise')).toEqual([supervisor.pid]);
});

it('a node keeps running if an upgraded supervisor cannot start, and the next attempt restarts it', async () => {
  const { pid } = await agent.call('start', { nodeId });
  const release = join(home.path, 'broken.cjs');
  writeFileSync(release, 'process.exit(1)');
  upgradeTo(release);
  await expect(agent.call('restart', { nodeId })).rejects.toThrow('the supervisor exited with exit code 1');
  expect(home.processes()).toEqual([pid]);
  upgradeTo(standInRelease);
  expect((await agent.call('restart', { nodeId })).pid).not.toBe(pid);
});

it('the supervisor and the node inherit the environment, but no secrets', async () => {
  await agent.call('start', { nodeId });
  for (const which of ['supervisor', 'node'] as const) {
    const environment = readFileSync(`/proc/${home.recorded(nodeId, which).pid}/environ`, 'utf8').split('\0');
    expect(environment).toContain(`SYNOD_LAB_ROOT=${home.path}`);
    expect(environment.join()).not.toContain('hunter2');
  }
});

it('the supervisor restarts a killed node at once, whoever killed it', async () => {
  const { pid } = await agent.call('start', { nodeId });
  expect(await agent.call('kill', { nodeId })).toEqual({ killedPid: pid });
  const second = await until('another process', () => answeringPid() !== pid && answeringPid());
  expect(agent.latest(nodeId)?.service).toMatchObject({ state: 'running', restarts: 1 });

  process.kill(second, 'SIGKILL');
  await until('a third process', () => agent.latest(nodeId)?.service.restarts === 2 && answeringPid());
  expect(home.processes('run')).toHaveLength(1);
  expect((await agent.call('logTail', { nodeId, lines: 50 })).lines.join('\n')).toMatch(/terminated by SIGKILL/);
});

it('the supervisor kills a node that ignores SIGTERM', async () => {
  home.behave(nodeId, 'stubborn');
  await agent.call('start', { nodeId });
  expect(await agent.call('stop', { nodeId })).toMatchObject({ state: 'stopped' });
  expect(home.processes()).toEqual([]);
});

it('the supervisor reports a crash loop with its cause, and keeps retrying until the node starts', async () => {
  home.behave(nodeId, 'exit 77');
  const refusal = await agent.refusal('start', { nodeId });
  expect(refusal.kind).toBe('failed');
  expect(refusal.message).toMatch(/exited with code 77; it has failed within 10 s of its start 6 times in a row/);
  expect(refusal.message).toMatch(/the disk is made of cheese/);
  expect(refusal.nextStep).toContain('node.log');
  const failing = await until('the reason in a sample', () => {
    const service = agent.latest(nodeId)?.service;
    return service?.state === 'restarting' && /has failed/.test(service.reason ?? '') ? service : null;
  });
  expect(failing.reason).toMatch(/cheese/);
  expect(failing.restarts).toBeGreaterThanOrEqual(6);

  // The cause is gone: the operator need not do anything.
  home.behave(nodeId, '');
  await until('the node by itself', answeringPid);
  expect(agent.latest(nodeId)?.service).toMatchObject({ state: 'running', reason: null });
}, 40_000);

it('a start request skips the back-off of a crash-looping node', async () => {
  home.behave(nodeId, 'exit 77');
  await agent.refusal('start', { nodeId });
  home.behave(nodeId, '');
  expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running', restarts: 0, reason: null });
}, 40_000);

it('the supervisor restarts a node after each of seven external kills in a row', async () => {
  await agent.call('start', { nodeId });
  let last: number | undefined;
  for (let kills = 0; kills < 7; kills++) {
    last = await until('a process', () => answeringPid() !== last && answeringPid());
    process.kill(last, 'SIGKILL');
  }
  await until('an eighth process', () => answeringPid() !== last && answeringPid());
}, 60_000);

it('the supervisor does not restart a node that exits with a bad configuration', async () => {
  home.behave(nodeId, 'exit 2');
  const refusal = await agent.refusal('start', { nodeId });
  expect(refusal.message).toMatch(/exited with code 2 \(badConfig\), which means that a restart cannot help/);
  expect(refusal.exitReason).toBe('badConfig');
  expect(refusal.message.match(/behaviour/g), 'its last words').toHaveLength(1);
  const lines = (await agent.call('logTail', { nodeId, lines: 50 })).lines;
  expect(lines.filter((line) => line.includes('"name":"stand-in"') && line.includes('behaviour'))).toHaveLength(1);
});

it("the supervisor reports a missing Node.js runtime, and rereads the node's launch settings at each start", async () => {
  const launchPath = join(home.nodeDir(nodeId), nodeLayout.launch);
  const launch = readFileSync(launchPath, 'utf8');
  writeFileSync(launchPath, JSON.stringify({ runtime: '/nowhere/node', release: '/nowhere/synod-node.cjs' }));
  expect((await agent.refusal('start', { nodeId })).message).toMatch(/its runtime is not at \/nowhere\/node/);
  writeFileSync(launchPath, launch);
  await agent.call('start', { nodeId });
});

it('a new supervisor takes over the running node of a killed supervisor, and never starts a second node process', async () => {
  const { pid } = await agent.call('start', { nodeId });
  process.kill(home.recorded(nodeId, 'supervisor').pid, 'SIGKILL');
  const orphan = await until('the loss in a sample', () => {
    const now = agent.latest(nodeId);
    return answeringPid() && now?.service.reason ? now : null;
  });
  expect(orphan).toMatchObject({ service: { state: 'running', pid, isUnsupervised: true }, node: { pid } });
  expect(orphan.service.reason).toMatch(/its supervisor is gone/);

  expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running', pid, reason: null });
  expect(home.processes('run')).toEqual([pid]);
  await agent.call('kill', { nodeId });
  await until('a new process', () => answeringPid() && answeringPid() !== pid);
  expect(home.processes('run')).toHaveLength(1);
});

it('the supervisor finds a running node by its command line if its pid file is damaged', async () => {
  const { pid } = await agent.call('start', { nodeId });
  process.kill(home.recorded(nodeId, 'supervisor').pid, 'SIGKILL');
  writeFileSync(join(home.nodeDir(nodeId), nodeLayout.nodePid), 'torn');
  expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running', pid });
  expect(home.processes('run')).toEqual([pid]);
});

it('a stop request that reaches a supervisor during its start-up still stops the running node', async () => {
  const { pid } = await agent.call('start', { nodeId });
  process.kill(home.recorded(nodeId, 'supervisor').pid, 'SIGKILL');
  // Without the note of its pid the node is found by a search, which takes a while.
  writeFileSync(join(home.nodeDir(nodeId), nodeLayout.nodePid), 'torn');
  const supervisor = spawn(process.execPath, [standInRelease, 'supervise', '--node-dir', home.nodeDir(nodeId)]);
  const socketPath = join(home.nodeDir(nodeId), nodeLayout.supervisorSocket);
  await until('a supervisor that stops', () =>
    callSupervisor(socketPath, 'stop', 10_000).then(
      () => true,
      () => false,
    ),
  );
  await once(supervisor, 'exit');
  expect(home.processes('run')).not.toContain(pid);
  expect(home.processes()).toEqual([]);
});

it('the host agent stops a node whose supervisor was killed', async () => {
  await agent.call('start', { nodeId });
  process.kill(home.recorded(nodeId, 'supervisor').pid, 'SIGKILL');
  expect(await agent.call('stop', { nodeId })).toMatchObject({ state: 'stopped', reason: null });
  expect(home.processes()).toEqual([]);
});

it('a node that was killed together with its supervisor is reported as failed, not stopped', async () => {
  await agent.call('start', { nodeId });
  const [supervisor, node] = [home.recorded(nodeId, 'supervisor'), home.recorded(nodeId, 'node')];
  process.kill(supervisor.pid, 'SIGKILL');
  process.kill(node.pid, 'SIGKILL');
  await until('both gone', () => !isSameProcessAlive(supervisor) && !isSameProcessAlive(node));
  const { nodes } = await agent.call('nodes', {});
  expect(nodes).toMatchObject([
    { state: 'failed', pid: null, reason: expect.stringMatching(/its supervisor was killed/) },
  ]);
});

it('a supervisor that runs but does not listen on its socket yet is not reported as killed', async () => {
  // This process stands in for a supervisor that has recorded its pid and still searches for its node.
  const self = identifyProcess(process.pid) as ProcessIdentity;
  writePidFile(home.nodeDir(nodeId), 'supervisor', self);
  expect((await agent.call('nodes', {})).nodes).toMatchObject([{ state: 'stopped', reason: null }]);
});

it('concurrent start requests from several host agents result in one supervisor and one node process', async () => {
  const others = await Promise.all([home.agent(), home.agent()]);
  const states = await Promise.all([agent, ...others].map((each) => each.call('start', { nodeId })));
  expect(new Set(states.map(({ pid }) => pid)).size).toBe(1);
  await until('one supervisor', () => home.processes('supervise').length === 1);
  expect(home.processes('run')).toHaveLength(1);
});
