/** A pause fault ends even if the processes that began it die, and can always be healed. The node is a fake. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { nodeLayout } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { isProcessSuspended } from '../../../cluster-node/programs/supervisor/process-identity.ts';
import { until } from '../../fixtures/until.ts';
import type { AgentClient } from '../../fixtures/agent/agent-client.ts';
import { HostHome } from './host-home.ts';

const nodeId = 'n-test0001';
const faultId = 'f-aaaaaaaa';
const lease = { faultId, ttlMs: 60_000, fault: { kind: 'pause' } } as const;
let home: HostHome;
let agent: AgentClient;

beforeEach(async () => {
  home = new HostHome();
  home.addNode(nodeId);
  agent = await home.agent();
  await agent.call('start', { nodeId });
});
afterEach(() => home.clear());

const node = () => home.recorded(nodeId, 'node');
const killHolder = () => process.kill(home.processes('pause')[0] as number, 'SIGKILL');

it('the supervisor resumes a node suspended by fault injection when the helper processes that suspended it are killed', async () => {
  await agent.call('injectFault', { nodeId, lease });
  expect(isProcessSuspended(node())).toBe(true);
  agent.process.kill('SIGKILL');
  await agent.exited;
  killHolder();
  await until('the node goes on', () => !isProcessSuspended(node()));
  const log = join(home.nodeDir(nodeId), nodeLayout.logFile);
  await until('a line in its log', () => readFileSync(log, 'utf8').includes('resumed the node'));
});

it('a node can be suspended by fault injection again, and resumed, after the process that timed its pause and its supervisor are gone', async () => {
  process.kill(home.recorded(nodeId, 'supervisor').pid, 'SIGKILL');
  await agent.call('injectFault', { nodeId, lease });
  killHolder();
  await until('the end of the holder', () => home.processes('pause').length === 0);
  expect(isProcessSuspended(node())).toBe(true);
  expect(await agent.call('injectFault', { nodeId, lease })).toMatchObject({ faultId });
  killHolder();
  await until('the end of the holder', () => home.processes('pause').length === 0);
  expect(await agent.call('healFault', { nodeId, faultId })).toEqual({ healed: true });
  expect(isProcessSuspended(node())).toBe(false);
});

it('an injected pause of a node ends even if the request to end it arrives before the node is suspended', async () => {
  const begun = agent.request('injectFault', { nodeId, lease });
  expect(await agent.call('healFault', { nodeId, faultId })).toEqual({ healed: true });
  await begun;
  expect(home.processes('pause')).toEqual([]);
  expect(isProcessSuspended(node())).toBe(false);
});

it('a second host agent can end an injected pause of a node while the process that times the pause is still starting', async () => {
  const other = await home.agent();
  const begun = agent.request('injectFault', { nodeId, lease });
  await until('the holder', () => home.processes('pause').length === 1);
  expect(await other.call('healFault', { nodeId, faultId })).toEqual({ healed: true });
  expect(isProcessSuspended(node())).toBe(false);
  await begun;
  expect(isProcessSuspended(node())).toBe(false);
});

it("fault injection can suspend and resume a node while the node's supervisor is unresponsive", async () => {
  const supervisor = home.recorded(nodeId, 'supervisor').pid;
  process.kill(supervisor, 'SIGSTOP');
  try {
    expect(await agent.call('injectFault', { nodeId, lease })).toMatchObject({ faultId });
    expect(await agent.call('healFault', { nodeId, faultId })).toEqual({ healed: true });
    expect(isProcessSuspended(node())).toBe(false);
  } finally {
    process.kill(supervisor, 'SIGCONT');
  }
});

it('injecting a pause is refused, with advice, for a node that another program has suspended', async () => {
  const { pid } = node();
  process.kill(pid, 'SIGSTOP');
  await until('the stop', () => isProcessSuspended(node()));
  expect(await agent.refusal('injectFault', { nodeId, lease })).toMatchObject({
    kind: 'refused',
    message: expect.stringContaining('a signal that Synod did not send'),
    nextStep: expect.stringContaining(`kill -CONT ${pid}`),
  });
  expect(isProcessSuspended(node())).toBe(true);
  process.kill(pid, 'SIGCONT');
});
