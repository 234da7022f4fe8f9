/** The host check reports each problem of real hosts with its measurement, and fixes one of them. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { HostCheckResult, LinkCheckResult } from '../../../electron/contract/changes/checks.ts';
import type { HostView, Operation } from '../../../electron/contract/model/model.ts';
import {
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
  withAnswers,
} from '../../fixtures/engine/engine-under-test.ts';
import type { LabHost } from '../../lab/host.ts';
import { PASSWORD } from '../../lab/host-options.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';

const obstacle = labObstacle();
const twins = 'c0ffee00c0ffee00c0ffee00c0ffee00';

describe.skipIf(obstacle !== null)(`the host readiness check (skipped: ${obstacle})`, { timeout: 180_000 }, () => {
  const stateDir = makeStateDir();
  let lab: Lab;
  let under: EngineUnderTest;
  let views: HostView[];

  beforeAll(async () => {
    lab = await startLab({ hosts: [{}, { machineId: twins }, { machineId: twins, movableClock: true }] });
    under = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
    views = await Promise.all(lab.hosts.map((host) => add(host)));
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    await cleanUp(stateDir);
  }, 60_000);

  async function add(host: LabHost): Promise<HostView> {
    const auth = { kind: 'key', path: host.keyPath } as const;
    const { hosts } = under.client;
    const view = await hosts.add({ name: host.name, address: host.address, port: host.sshPort, user: 'ops', auth });
    const fingerprint = host.fingerprints[0] ?? '';
    return await hosts.trustKey({ hostId: view.hostId, fingerprint });
  }

  async function check(): Promise<{ items: HostCheckResult[][]; links: LinkCheckResult[] }> {
    const hostIds = views.map((view) => view.hostId);
    const usual = { peerPort: null, clientPort: null, heartbeatMs: null, electionTimeoutMs: null };
    const { hosts, links } = await under.client.hosts.preflight({ hostIds, dataDir: '/srv/data/orders', ...usual });
    return { items: hosts.map(({ items }) => items), links };
  }
  const found = (items: HostCheckResult[] | undefined, name: string) => items?.find((item) => item.check === name);
  const idOf = (number: number) => views[number - 1]?.hostId;

  it('passes healthy hosts and all their links, and measures their data disk', async () => {
    const { items, links } = await check();
    for (const each of items) {
      expect(found(each, 'file system')).toMatchObject({ verdict: 'pass', found: 'ext4 at /srv/data' });
      expect(found(each, 'privilege')?.found).toBe('ops can become root with sudo');
      expect(found(each, 'service manager')).toMatchObject({
        verdict: 'pass',
        found: expect.stringMatching(/^systemd; lingering will be enabled for ops/),
      });
      expect(found(each, 'disk sync')?.verdict).not.toBe('unknown');
    }
    expect(links.map((link) => link.verdict)).toEqual(Array.from({ length: 12 }, () => 'pass'));
    for (const host of lab.hosts) expect(await host.root('ls -A /srv/data /home/ops | grep synod || true')).toBe('');
  });

  it('reports a dropped link, a rejected link, a slow disk, a duplicate machine id and clock skew', async () => {
    const [one, two, three] = [lab.host(1), lab.host(2), lab.host(3)];
    const chain = (rule: string) =>
      `nft 'table inet theirs { chain input { type filter hook input priority 0; ${rule}; }; }'`;
    await two.root(chain('tcp dport 2380 drop'));
    await three.root(chain('tcp dport 2379 reject with tcp reset'));
    await one.disk.fail({ flushMs: 150 });
    await three.moveClock(600);
    const { items, links } = await check();
    await one.disk.fail({});
    await three.moveClock(0);
    await Promise.all([two, three].map((host) => host.root('nft delete table inet theirs')));

    const wrong = links.filter((link) => link.verdict !== 'pass');
    expect(wrong.map((link) => `${link.fromHostId} ${link.toHostId} ${link.port} ${link.verdict}`).sort()).toEqual(
      [
        `${idOf(1)} ${idOf(2)} 2380 fail`,
        `${idOf(3)} ${idOf(2)} 2380 fail`,
        `${idOf(1)} ${idOf(3)} 2379 fail`,
        `${idOf(2)} ${idOf(3)} 2379 fail`,
      ].sort(),
    );
    expect(wrong.find((link) => link.port === 2380)?.found).toMatch(/dropped/);
    expect(wrong.find((link) => link.port === 2379)?.found).toMatch(/rejected/);
    expect(found(items[0], 'disk sync')).toMatchObject({
      verdict: 'fail',
      found: expect.stringMatching(/over 100 ms/),
    });
    expect(found(items[2], 'clock')).toMatchObject({
      verdict: 'fail',
      found: expect.stringMatching(/^\+(9 min 59 s|10 min|10 min 1 s) from/),
    });
    expect(found(items[1], 'machine identity')).toMatchObject({ verdict: 'warn', fix: { fixId: 'machineId' } });
  });

  it('reports an expired password as failed authentication until it is renewed', async () => {
    const host = lab.host(1);
    await host.root('chage -d 0 plain');
    const { hosts } = under.client;
    const login = { address: host.address, port: host.sshPort, user: 'plain' };
    const added = await hosts.add({ ...login, name: 'expired', auth: { kind: 'key', path: host.keyPath } });
    expect(added.reachability).toMatchObject({
      state: 'authFailed',
      failure: { message: expect.stringContaining('Password change required') as string },
    });
    await host.root('chage -d "$(date +%F)" plain');
    // What was logged in before stays as it was.
    await host.tryRoot("pkill -KILL -f '^sshd: plain( |@|$)'");
    const usual = { peerPort: null, clientPort: null, heartbeatMs: null, electionTimeoutMs: null };
    const items = async () =>
      (await hosts.preflight({ hostIds: [added.hostId], dataDir: null, ...usual })).hosts[0]?.items;
    // `pkill` returns before the engine sees the connection end. A check that meets that connection reports its loss.
    await expect
      .poll(items)
      .toContainEqual(expect.objectContaining({ check: 'login', verdict: 'pass', found: 'as plain' }));
    await hosts.remove({ hostId: added.hostId });
  });

  it('fixes a duplicate machine id with the sudo password, and then passes', async () => {
    const { items } = await check();
    const fix = found(items[1], 'machine identity')?.fix;
    const asked = {
      hostId: idOf(2) ?? '',
      check: 'machine identity',
      fixId: fix?.fixId ?? '',
      commands: fix?.commands ?? [],
    };
    const asks = `sed -i 's/NOPASSWD: //' /etc/sudoers.d/lab; echo 'ops:${PASSWORD}' | chpasswd`;
    await lab.host(2).root(asks);
    const { operationId } = await runChange(under.client, { kind: 'hostFix', ...asked });
    const { failure } = await ended(under.client, operationId);
    expect(failure).toMatchObject({ kind: 'sudoPasswordNeeded', nextStep: expect.stringMatching(/when asked/) });
    let operation: Operation | null = null;
    const questions = await withAnswers(under.client, [PASSWORD], async () => {
      operation = await succeeded(
        under.client,
        (await runChange(under.client, { kind: 'hostFix', ...asked })).operationId,
      );
    });
    expect(questions).toHaveLength(1);
    expect(JSON.stringify(operation)).not.toContain(PASSWORD);
    const machineId = (await lab.host(2).root('cat /etc/machine-id')).trim();
    expect(machineId).not.toBe(twins);
    expect(operation).toMatchObject({ outcome: expect.stringContaining(machineId) });
    expect(found((await check()).items[1], 'machine identity')?.verdict).toBe('pass');
  });
});
