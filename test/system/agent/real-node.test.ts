/** The shipped node program on one host: three real nodes of one cluster, their supervisors and one agent. */
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { NodeEvent } from '../../../cluster-node/shared/contract/calls/admin.ts';
import type { FaultOf } from '../../../cluster-node/shared/contract/faults/fault.ts';
import { hostLayout, hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import type { MemberAddress } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import { desiredHostResources } from '../../../electron/engine/changes/install/plan/desired.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import packageJson from '../../../package.json' with { type: 'json' };
import { nodeBundle } from '../../fixtures/built.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import type { AgentClient } from '../../fixtures/agent/agent-client.ts';
import { HostHome } from './host-home.ts';

const versions = { runtimeVersion: '24', releaseVersion: 'test' };
const nodeIds = ['n-test0001', 'n-test0002', 'n-test0003'];
let home: HostHome;
let agent: AgentClient;
let bundle: string;

beforeAll(async () => {
  home = new HostHome();
  bundle = join(home.path, hostLayout.release(versions.releaseVersion));
  const runtime = join(home.path, hostLayout.runtime(versions.runtimeVersion));
  for (const folder of [dirname(bundle), dirname(runtime)]) mkdirSync(folder, { recursive: true });
  symlinkSync(process.execPath, runtime);
  copyFileSync(nodeBundle, bundle);
  await writeNodeFolders();
  agent = await home.agent(bundle);
});
afterAll(() => home.clear());

async function writeNodeFolders(): Promise<void> {
  const ports = await freePorts(nodeIds.length * 2);
  const members: MemberAddress[] = nodeIds.map((nodeId, index) => ({
    memberSlot: index + 1,
    nodeId,
    name: `node-${index + 1}`,
    address: '127.0.0.1',
    peerPort: ports[index * 2] as number,
    clientPort: ports[index * 2 + 1] as number,
  }));
  const cluster = { clusterId: 'c-test0001', name: 'test', ...versions, heartbeatMs: 50, electionTimeoutMs: 300 };
  const authority = await createCertificateAuthority(cluster.clusterId, Date.now());
  for (const member of members) {
    const { nodeId, address } = member;
    const keys = {
      authority: authority.certificate,
      peer: await issueCertificate(authority, peerLeafRequest(nodeId, address), Date.now()),
      client: await issueCertificate(authority, clientApiLeafRequest(nodeId, address), Date.now()),
    };
    const place = hostPaths('home', home.path);
    const large = { digest: '', bytes: 0 };
    const shipped = { runtime: large, release: large };
    const digest = () => '';
    const resources = desiredHostResources({
      place,
      cluster,
      member,
      members,
      joined: null,
      moved: [],
      login: { user: 'ops', life: { lingering: 'off', isKilledAtLogout: false } },
      dataFolder: null,
      seed: null,
      shipped,
      keys,
      digest,
    });
    for (const resource of resources) {
      if (resource.kind === 'folder') mkdirSync(resource.path, { recursive: true, mode: resource.access.mode });
      if (resource.kind === 'file')
        writeFileSync(resource.path, resource.content ?? '', { mode: resource.access.mode });
    }
  }
}

const figures = (nodeId: string) => agent.latest(nodeId)?.node ?? null;

/** What the supervisor says about this process; null if it was too late for the newest sample. */
function serviceOf({ nodeId, pid }: { nodeId: string; pid: number }) {
  const service = agent.latest(nodeId)?.service;
  return service?.pid === pid ? service : null;
}

/** The node that leads by its own word and by that of a second one. */
function leader() {
  const nodes = nodeIds.flatMap((nodeId) => figures(nodeId) ?? []);
  const leading = nodes.find(({ role }) => role === 'leader');
  const believers = nodes.filter((node) => node.leaderBallot === leading?.leaderBallot);
  return leading && believers.length >= 2 ? leading : null;
}

function eventsOf(nodeId: string): NodeEvent[] {
  return agent.messages.flatMap((each) => (each.kind === 'nodeEvents' && each.nodeId === nodeId ? each.events : []));
}

it('the host agent starts three nodes at once, collects their metrics, and forwards their events in order', async () => {
  expect(agent.messages[0]).toMatchObject({ kind: 'hello', version: packageJson.version });
  const states = await Promise.all(nodeIds.map((nodeId) => agent.call('start', { nodeId })));
  expect(states.map(({ state }) => state)).toEqual(['running', 'running', 'running']);
  const leading = await until('a leader', leader);
  await until('its event', () => eventsOf(leading.nodeId).some(({ kind }) => kind === 'becameLeader'));
  const sequences = eventsOf(leading.nodeId).map(({ sequence }) => sequence);
  expect(sequences).toEqual(sequences.map((_, index) => index + 1));
  await until('connections of each to both others', () =>
    nodeIds.every((nodeId) => figures(nodeId)?.peers.filter(({ connected }) => connected).length === 2),
  );
});

it('the host agent transfers leadership to the requested node', async () => {
  // On a very busy machine the lead may move by itself between the sample and the call: then the next one is asked.
  const target = await until('a hand-over', async () => {
    const { nodeId, memberSlot } = await until('a leader', leader);
    const wanted = (memberSlot % nodeIds.length) + 1;
    const done = await agent.call('transferLeadership', { nodeId, target: wanted, timeoutMs: 3000 });
    if (done.outcome !== 'transferred') throw new Error(done.reason);
    expect(done.believedLeader).toBe(wanted);
    return wanted;
  });
  await until('the new leader in a sample', () => leader()?.memberSlot === target);
});

it('the host agent cuts the link between two nodes, counts the dropped messages, and restores the link', async () => {
  const { nodeId, memberSlot } = await until('a leader', leader);
  const to = (memberSlot % nodeIds.length) + 1;
  const fault: FaultOf<'partition'> = { kind: 'partition', links: [{ from: memberSlot, to }] };
  await agent.call('injectFault', { nodeId, lease: { faultId: 'f-aaaaaaaa', ttlMs: 30_000, fault } });
  await until('dropped messages', async () => {
    const { faults } = await agent.call('listFaults', { nodeId });
    return faults.some(({ droppedMessages }) => droppedMessages > 0);
  });
  expect(await agent.call('healFault', { nodeId, faultId: 'f-aaaaaaaa' })).toEqual({ healed: true });
  expect(await agent.call('listFaults', { nodeId })).toEqual({ faults: [], isComplete: true });
});

describe('a node suspended by fault injection', () => {
  const leaseOf = (nodeId: string, ttlMs: number) => {
    const fault = { kind: 'pause' } as const;
    return { nodeId, lease: { faultId: 'f-bbbbbbbb', ttlMs, fault } };
  };
  const pause = (nodeId: string, ttlMs: number, by = agent) => by.call('injectFault', leaseOf(nodeId, ttlMs));
  const answers = (nodeId: string, pid: number) =>
    until(`process ${pid} of ${nodeId} answers`, () => figures(nodeId)?.pid === pid);

  it('stops responding, loses leadership, and resumes when the fault is lifted', async () => {
    const { nodeId, pid } = await until('a leader', leader);
    const held = await pause(nodeId, 60_000);
    expect(held).toMatchObject({ fault: { kind: 'pause' }, droppedMessages: 0 });
    expect(held.remainingMs).toBeGreaterThan(50_000);
    await until('the pause in a sample', () => agent.latest(nodeId)?.hostFaults[0]?.faultId === 'f-bbbbbbbb');
    expect(agent.latest(nodeId)).toMatchObject({ service: { state: 'running', pid }, node: null });
    expect(await agent.call('listFaults', { nodeId })).toMatchObject({
      faults: [{ faultId: 'f-bbbbbbbb' }],
      isComplete: false,
    });
    expect(await agent.refusal('injectFault', leaseOf(nodeId, 1000))).toMatchObject({ kind: 'refused' });
    await until('another leader', () => leader()?.nodeId !== nodeId && leader());

    expect(await agent.call('healFault', { nodeId, faultId: 'f-bbbbbbbb' })).toEqual({ healed: true });
    await answers(nodeId, pid);
    expect(await agent.call('listFaults', { nodeId })).toEqual({ faults: [], isComplete: true });
    await until('the end of its holder', () => home.processes('pause').length === 0);
  });

  it('resumes when the fault expires, even if the host agent that injected it was killed', async () => {
    const { nodeId, pid } = await until('a leader', leader);
    const other = await home.agent(bundle);
    const pausedAtMs = performance.now();
    await pause(nodeId, 2500, other);
    other.process.kill('SIGKILL');
    await other.exited;
    await until('the pause in a sample', () => agent.latest(nodeId)?.hostFaults.length === 1);
    await answers(nodeId, pid);
    expect(performance.now() - pausedAtMs).toBeGreaterThan(2000);
  });

  it('resumes when the process that times the pause gets SIGTERM, as in a host shutdown', async () => {
    const { nodeId, pid } = await until('a leader', leader);
    await pause(nodeId, 60_000);
    // Until then, the newest sample is from before the pause, and shows the node as answering.
    await until('the pause in a sample', () => agent.latest(nodeId)?.hostFaults.length === 1);
    const [holder] = home.processes('pause');
    process.kill(holder as number, 'SIGTERM');
    await answers(nodeId, pid);
  });

  it('can be restarted gracefully or killed, which also ends the pause', async () => {
    const { nodeId, pid } = await until('a leader', leader);
    await pause(nodeId, 60_000);
    const restarted = await agent.call('restart', { nodeId });
    // A stopped process would take no SIGTERM, and be killed.
    const { lines } = await agent.call('logTail', { nodeId, lines: 200 });
    expect(lines.findLast((line) => /the node (exited|was)/.test(line))).toContain('exited with code 0 (stopped)');
    expect(restarted.pid).not.toBe(pid);
    await pause(nodeId, 60_000);
    process.kill(restarted.pid as number, 'SIGKILL');
    const isNext = () => ![undefined, pid, restarted.pid].includes(figures(nodeId)?.pid);
    await until('the next process', isNext);
    await until('the end of its holder', () => home.processes('pause').length === 0);
    expect(await agent.call('listFaults', { nodeId })).toEqual({ faults: [], isComplete: true });
  });
});

it('a killed leader is restarted by its supervisor and catches up', async () => {
  const before = await until('a leader', leader);
  // An earlier test may have killed the same node.
  const { restarts } = await until('its service', () => serviceOf(before));
  process.kill(before.pid, 'SIGKILL');
  const after = await until('the node in its next life', () => {
    const now = figures(before.nodeId);
    const leading = leader();
    return now && leading && now.pid !== before.pid && now.decidedUpTo >= before.decidedUpTo && now;
  });
  expect(after.startedAtUnixMs).toBeGreaterThan(before.startedAtUnixMs);
  const service = await until('its service', () => serviceOf(after));
  expect(service).toMatchObject({ state: 'running', restarts: restarts + 1 });
});

it('a node keeps running when its supervisor is killed, and a start request gives it a new supervisor', async () => {
  const nodeId = nodeIds[0] as string;
  const { pid } = await until('its figures', () => figures(nodeId));
  process.kill(home.recorded(nodeId, 'supervisor').pid, 'SIGKILL');
  expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running', pid });
  expect(home.processes('run')).toHaveLength(3);
});

it('stopping all nodes leaves no node or supervisor process', async () => {
  await Promise.all(nodeIds.map((nodeId) => agent.call('stop', { nodeId })));
  expect(home.processes('run').concat(home.processes('supervise'))).toEqual([]);
  const lines = (await agent.call('logTail', { nodeId: nodeIds[1] as string, lines: 20 })).lines;
  expect(lines.join('\n')).toMatch(/the node exited with code 0 \(stopped\)/);
});
