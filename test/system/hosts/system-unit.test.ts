/** A node under systemd on a real Debian host: its start, logs, watchdog, faults and restarts. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import type { LogPageRequest } from '../../../cluster-node/shared/contract/calls/log-page.ts';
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
const place = hostPaths('system');
const { unit, config, stateDir } = place.node(nodeId);
/** On the data disk, which is a mount of its own. */
const dataDir = `/srv/data/synod/${nodeId}/data`;

describe.skipIf(obstacle !== null)(`a node's systemd unit (skipped: ${obstacle})`, { timeout: 5 * PATIENCE_MS }, () => {
  let lab: Lab;
  let host: LabHost;
  let node: InstalledNode;
  let agent: AgentClient;

  beforeAll(async () => {
    lab = await startLab({ hosts: 1 });
    host = lab.host(1);
    node = { host, place, user: 'ops', nodeId, dataDir };
    await install(node);
    agent = await agentOf(node);
  }, START_MS);
  afterAll(async () => {
    agent?.end();
    await lab?.down();
  });

  const ofUnit = async (property: string) =>
    (await host.root(`systemctl show --property ${property} --value ${unit.name}`)).trim();
  const service = () =>
    until('a known state', async () => (await agent.call('nodes', {})).nodes.find(({ state }) => state !== 'unknown'));

  it('passes systemd-analyze verify, with an exposure level below 2', async () => {
    expect(await host.root(`systemd-analyze verify ${unit.path} 2>&1`)).toBe('');
    const security = await host.root(`systemd-analyze security --no-pager ${unit.name}`);
    expect(Number(/exposure level for .*: ([\d.]+)/.exec(security)?.[1])).toBeLessThan(2);
  });

  it('runs the node as the user synod, and shows the status that the node reports', async () => {
    expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running', restarts: 0 });
    await until('figures', () => agent.latest(nodeId)?.node?.role === 'leader', PATIENCE_MS);
    expect(await ofUnit('ActiveState')).toBe('active');
    await until('the status', async () => (await ofUnit('StatusText')) === 'it is running', PATIENCE_MS);
    expect(await service()).toMatchObject({ state: 'running', reason: null });
    const pid = await ofUnit('MainPID');
    expect((await host.root(`ps -o user= -p ${pid}; stat -c '%U %a' ${dataDir} ${config}`)).trim().split('\n')).toEqual(
      ['synod', 'synod 700', 'root 640'],
    );
  });

  it('logs to the journal with the right priorities', async () => {
    const { lines } = await agent.call('logTail', { nodeId, lines: 50 });
    expect(lines.some((line) => line.includes('leads under ballot'))).toBe(true);
    expect(await host.root(`journalctl --unit ${unit.name} --priority info --output cat`)).toContain('leads under');
    expect(await host.root(`journalctl --unit ${unit.name} --priority warning --output cat`)).not.toContain(
      'leads under',
    );
  });

  it('has a journal that can be paged backwards, forwards and from a given time', async () => {
    const page = (request: LogPageRequest) => agent.call('logPage', { nodeId, ...request });
    const last = await page({ from: { kind: 'end' }, take: 'before', lines: 4 });
    const earlier = await page({
      from: { kind: 'entry', position: last.entries[0]!.position },
      take: 'before',
      lines: 2,
    });
    const all = [...earlier.entries, ...last.entries];
    expect(all).toHaveLength(6);
    const first = { kind: 'entry', position: all[0]!.position } as const;
    expect((await page({ from: first, take: 'after', lines: 3 })).entries).toEqual(all.slice(1, 4));
    const newest = await page({ from: first, take: 'newest', lines: 2 });
    expect(newest.entries.length).toBe(2);
    expect(newest.skippedLines).toBeGreaterThanOrEqual(3);
    const moment = { kind: 'time', unixMs: all[0]!.atUnixMs! } as const;
    const later = all.find(({ atUnixMs }) => atUnixMs! > moment.unixMs);
    expect((await page({ from: moment, take: 'after', lines: 50 })).entries).toContainEqual(later);
    expect((await page({ from: moment, take: 'before', lines: 50 })).entries).not.toContainEqual(later);
  });

  it('restarts a killed node', async () => {
    const { killedPid } = await agent.call('kill', { nodeId });
    const again = await until(
      'the new process',
      async () => {
        const now = await service();
        return now?.state === 'running' && now.pid !== killedPid && now;
      },
      PATIENCE_MS,
    );
    expect(again.restarts).toBe(1);
  });

  const pauseOf = (ttlMs: number) => {
    const fault = { kind: 'pause' } as const;
    return { nodeId, lease: { faultId: 'f-test0001', ttlMs, fault } };
  };
  const stateOf = async (pid: number) => (await host.root(`ps -o state= -p ${pid}`)).trim();

  it('allows only injected pauses shorter than the watchdog timeout, which end even if the host agent is killed', async () => {
    const { pid, restarts } = await service();
    const refusal = await agent.refusal('injectFault', pauseOf(15_001));
    expect(refusal).toMatchObject({ kind: 'refused', message: expect.stringMatching(/watchdog/) });
    const pausedAtMs = performance.now();
    await agent.call('injectFault', pauseOf(15_000));
    agent.process.kill('SIGKILL');
    agent = await agentOf(node);
    await until('the pause in a sample', () => agent.latest(nodeId)?.hostFaults.length === 1, PATIENCE_MS);
    await until('its end', () => agent.latest(nodeId)?.node?.pid === pid, PATIENCE_MS);
    expect(performance.now() - pausedAtMs).toBeGreaterThan(14_000);
    expect([await ofUnit('MainPID'), await ofUnit('NRestarts')]).toEqual([`${pid}`, `${restarts}`]);
  });

  it("resumes a paused node even if the host kills a session's processes at logout", async () => {
    await host.root(
      "mkdir -p /etc/systemd/logind.conf.d && printf '[Login]\\nKillUserProcesses=yes\\n' > /etc/systemd/logind.conf.d/kill.conf && systemctl restart systemd-logind",
    );
    agent.end();
    agent = await agentOf(node);
    const pid = (await service()).pid as number;
    await agent.call('injectFault', pauseOf(15_000));
    expect(await stateOf(pid)).toBe('T');
    agent.process.kill('SIGKILL');
    await until('the node goes on', async () => (await stateOf(pid)) !== 'T', PATIENCE_MS);
    agent = await agentOf(node);
    await until('figures', () => agent.latest(nodeId)?.node?.pid === pid, PATIENCE_MS);
    await host.root('rm /etc/systemd/logind.conf.d/kill.conf && systemctl restart systemd-logind');
  });

  it('keeps a node that fault injection has stopped down until the fault is lifted', async () => {
    const faultId = 'f-test0002';
    await agent.call('injectFault', { nodeId, lease: { faultId, ttlMs: 600_000, fault: { kind: 'stop' } } });
    const waits = async () =>
      (await agent.call('logTail', { nodeId, lines: 3 })).lines.join().includes('keeps it down');
    await until('the process that waits', waits, PATIENCE_MS);
    await until('the fault in a sample', () => agent.latest(nodeId)?.hostFaults[0]?.faultId === faultId, PATIENCE_MS);
    expect(await agent.call('listFaults', { nodeId })).toMatchObject({ faults: [{ faultId, hasBitten: true }] });
    expect(await agent.call('healFault', { nodeId, faultId })).toEqual({ healed: true });
    await until('figures', () => agent.latest(nodeId)?.node, PATIENCE_MS);
  });

  it('restarts the node when an injected kill fault expires, even if the host agent is dead', async () => {
    const pid = await ofUnit('MainPID');
    await agent.call('injectFault', { nodeId, lease: { faultId: 'f-test0003', ttlMs: 2000, fault: { kind: 'kill' } } });
    agent.process.kill('SIGKILL');
    const isBack = async () => (await ofUnit('MainPID')) !== pid && (await ofUnit('ActiveState')) === 'active';
    await until('the next process', isBack, PATIENCE_MS);
    expect(await host.root(`ls ${stateDir}`)).not.toContain('downtime');
    agent = await agentOf(node);
  });

  it('restarts a node that stops notifying the watchdog', async () => {
    const dropIn = `/run/systemd/system/${unit.name}.d`;
    await host.root(
      `mkdir -p ${dropIn} && printf '[Service]\\nWatchdogSec=4\\n' > ${dropIn}/soon.conf && systemctl daemon-reload`,
    );
    const { pid } = await agent.call('restart', { nodeId });
    // Beyond the watchdog's time: signs of life do come.
    const beats = Number(await ofUnit('WatchdogTimestampMonotonic'));
    await until(
      'a sign of life',
      async () => Number(await ofUnit('WatchdogTimestampMonotonic')) > beats + 6e6,
      PATIENCE_MS,
    );
    // Ask systemd itself: an agent on a busy host may have to say that it does not know just now.
    expect([await ofUnit('MainPID'), await ofUnit('NRestarts')]).toEqual([`${pid}`, '0']);

    await host.root(`kill -STOP ${pid}`);
    const again = await until(
      'the new process',
      async () => {
        const now = await service();
        return now?.state === 'running' && now.pid !== pid && now;
      },
      PATIENCE_MS,
    );
    expect(again.restarts).toBe(1);
    expect(await host.root(`journalctl --unit ${unit.name} --output cat`)).toContain('Watchdog timeout');
    await host.root(`rm -r ${dropIn} && systemctl daemon-reload`);
  });

  it('keeps a node alive although each message of an old systemd-notify is lost', async () => {
    const dropIn = `/run/systemd/system/${unit.name}.d`;
    await host.root(`mkdir -p ${dropIn} && printf '[Service]\\nWatchdogSec=4\\n' > ${dropIn}/soon.conf
      ln -s /bin/true /usr/local/bin/systemd-notify && systemctl daemon-reload && systemctl restart ${unit.name}`);
    const [pid, beats] = [await ofUnit('MainPID'), Number(await ofUnit('WatchdogTimestampMonotonic'))];
    await until(
      'signs of life',
      async () => Number(await ofUnit('WatchdogTimestampMonotonic')) > beats + 5e6,
      PATIENCE_MS,
    );
    expect([await ofUnit('MainPID'), await ofUnit('ActiveState')]).toEqual([pid, 'active']);
    await host.root(`rm -r ${dropIn} /usr/local/bin/systemd-notify && systemctl daemon-reload`);
  });

  it('does not restart a node that exits with a bad configuration, and reports why', async () => {
    await host.root(`cp -p ${config} /root/good && sed -i 's/"formatVersion":1/"formatVersion":2/' ${config}`);
    // The agent reads the configuration too: what it says then is its own reason.
    await host.root(`systemctl restart ${unit.name} || true`);
    expect(await ofUnit('Result')).toBe('exit-code');
    expect(await ofUnit('ActiveState')).toBe('failed');
    expect(await ofUnit('NRestarts')).toBe('0');
    expect((await agent.call('nodes', {})).nodes[0]?.reason).toMatch(/formatVersion/);
    await host.root(`cp -p /root/good ${config}`);
    expect(await service()).toMatchObject({ state: 'failed', reason: expect.stringMatching(/badConfig.*cannot help/) });
  });

  it('reports a missing data directory, and starts the node once it is back', async () => {
    await host.root(`systemctl stop ${unit.name}; mv ${dataDir} ${dataDir}.away`);
    const refusal = await agent.refusal('start', { nodeId });
    expect(refusal).toMatchObject({ kind: 'failed', message: expect.stringMatching(/data disk/) });
    await host.root(`systemctl stop ${unit.name}; mv ${dataDir}.away ${dataDir}`);
    expect(await agent.call('start', { nodeId })).toMatchObject({ state: 'running' });
  });

  it('reports a port that is in use, and retries until it is free', async () => {
    await agent.call('stop', { nodeId });
    await host.root(
      `systemd-run --unit squatter perl -MIO::Socket::INET -e 'IO::Socket::INET->new(LocalAddr => "${host.address}", LocalPort => 2380, Listen => 1)->accept'`,
    );
    await until('the squatter', async () => (await host.root('ss -Hltn sport = :2380')) !== '', PATIENCE_MS);
    const refusal = await agent.refusal('start', { nodeId });
    // A host on which three starts take longer than one waits for them gives the node's own words.
    expect(refusal.message).toMatch(/portUnavailable.*3 times in a row and keeps trying|the peer port \S+ is in use/s);
    await until('the reason', async () => /portUnavailable/.test((await service()).reason ?? ''), PATIENCE_MS);
    await until(
      'the error',
      async () => (await service()).systemError?.address === `${host.address}:2380`,
      PATIENCE_MS,
    );
    await host.root('systemctl stop squatter');
    await until('the node', async () => (await service()).state === 'running', PATIENCE_MS);
  });

  it('starts the node automatically after a power cut', async () => {
    await agent.call('start', { nodeId });
    agent.end();
    await host.cut();
    await host.boot();
    agent = await agentOf(node);
    await until('figures', () => agent.latest(nodeId)?.node?.role === 'leader', PATIENCE_MS);
    expect(await service()).toMatchObject({ state: 'running', restarts: 0 });
  });
});
