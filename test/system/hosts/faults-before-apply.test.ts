/**
 * Hosts with systemd change between a plan and its apply, or during the apply. Each failure names the host, cause and
 * next step, and the hosts are unchanged or the apply can resume. All tests share one cluster.
 * See also system-place.test.ts for sudo passwords, test/system/ssh/failures.test.ts for silent connections, and
 * test/system/engine/operation-lock.test.ts for two consoles at once.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { Operation } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { destroyCluster } from '../../fixtures/engine/changes.ts';
import {
  type Client,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import type { LabHost } from '../../lab/host.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { addLabHost, buildPaddedResources, captureOf, endSessions } from '../../fixtures/hosts/lab-fleet.ts';

const obstacle = labObstacle();
const RUNTIME_BYTES = 30e6;
/** Slow enough that its upload is met in the middle. */
const SLOW_KBIT = 8000;
const MEGABYTE = 1e6;
const TWIN = { machineId: 'a'.repeat(32) };

interface Fault {
  readonly what: string;
  /** The number of the host. */
  readonly on: number;
  /** Shell lines for root there. */
  readonly happens: string;
  readonly cure: string;
  readonly kind: string;
  readonly says: RegExp;
  readonly nextStep: RegExp;
}

const key = '/etc/ssh/ssh_host_ed25519_key';
const personality = '/run/systemd/system/ssh.service.d';

/** Each comes between the plan and its apply, and keeps every host from being changed. */
const faults: readonly Fault[] = [
  {
    what: 'sudo that asks for a password from now on',
    on: 1,
    happens: "sed -i 's/NOPASSWD: //' /etc/sudoers.d/lab",
    cure: "sed -i 's/^ops .*/ops ALL=(ALL) NOPASSWD: ALL/' /etc/sudoers.d/lab",
    kind: 'sudoPasswordNeeded',
    says: /On db1, sudo requires a password from ops/,
    nextStep: /Enter the password when asked/,
  },
  {
    what: 'sudo that refuses from now on',
    on: 1,
    happens: 'mv /usr/bin/sudo /usr/bin/sudo.gone',
    cure: 'mv /usr/bin/sudo.gone /usr/bin/sudo',
    kind: 'sudoRefused',
    says: /ops is not allowed to become root on db1: there is no sudo/,
    nextStep: /log in as root, or use the home installation mode/,
  },
  {
    what: 'a host key that changed',
    on: 2,
    happens: `mkdir /run/keys && cp -p ${key} ${key}.pub /run/keys && rm ${key} && ssh-keygen -q -t ed25519 -N '' -f ${key} && systemctl restart ssh`,
    cure: `cp -p /run/keys/* /etc/ssh/ && systemctl restart ssh`,
    kind: 'hostKeyChanged',
    says: /its host key has changed/,
    nextStep: /ssh-keygen -R/,
  },
  {
    what: 'a port that is taken',
    on: 3,
    happens: `systemd-run --quiet --unit squatter perl -MIO::Socket::INET -e 'IO::Socket::INET->new(LocalPort => 2380, Listen => 1)->accept' && until ss -Hltn sport = :2380 | grep -q .; do sleep 0.1; done`,
    cure: 'systemctl stop squatter',
    kind: 'portInUse',
    says: /Another process is listening on port 2380/,
    nextStep: /ss -ltnp 'sport = :2380'/,
  },
  {
    what: 'a wrong architecture',
    on: 1,
    happens: `mkdir -p ${personality} && printf '[Service]\\nPersonality=x86\\n' > ${personality}/x86.conf && systemctl daemon-reload && systemctl restart ssh`,
    cure: `rm -r ${personality} && systemctl daemon-reload && systemctl restart ssh`,
    kind: 'wrongArchitecture',
    says: /db1 is i686, but a runtime is available for .* only/,
    nextStep: /a supported architecture/,
  },
  {
    what: 'a foreign file where ours should go',
    on: 2,
    happens: 'mkdir /opt/synod && echo mine > /opt/synod/diary.txt',
    cure: 'rm -r /opt/synod',
    kind: 'foreignFiles',
    says: /Synod did not create.*\/opt\/synod\/diary\.txt/,
    nextStep: /Move or remove them/,
  },
  {
    what: 'an existing synod user who can log in',
    on: 3,
    happens: 'useradd --system --shell /bin/bash synod',
    cure: 'userdel synod',
    kind: 'foreignUser',
    says: /A user synod already exists and can log in/,
    nextStep: /getent passwd synod/,
  },
];

describe.skipIf(obstacle !== null)(
  `host faults during an installation (skipped: ${obstacle})`,
  { timeout: 180_000 },
  () => {
    const stateDir = makeStateDir();
    let lab: Lab;
    let resources: EngineResources;
    let under: EngineUnderTest;
    let hostIds: string[];
    let clusterId = '';
    let before: string[];

    const captures = () => Promise.all(lab.hosts.map(captureOf));
    const request = () => ({ name: 'orders', hostIds, peerPort: null, clientPort: null, place: 'system' as const });
    const apply = async (plan: string | null = null): Promise<Operation> => {
      const { operationId } = await runChange(under.client, { kind: 'clusterApply', cluster: 'orders', plan });
      return ended(under.client, operationId);
    };
    /** The operator looks again at once. */
    const reconnect = (host: LabHost) => under.client.hosts.check({ hostId: hostIds[host.number - 1] ?? '' });

    beforeAll(async () => {
      lab = await startLab({ hosts: [TWIN, { movableClock: true }, TWIN] });
      resources = await buildPaddedResources(join(stateDir, 'dist'), RUNTIME_BYTES);
      under = await startEngine(stateDir, resources, slowTimeouts);
      hostIds = await Promise.all(
        lab.hosts.map((host, at) => addLabHost(under.client, host, { name: `db${at + 1}`, user: 'ops' })),
      );
      before = await captures();
    }, 15 * 60_000);
    afterAll(async () => {
      await under.engine.close();
      await lab.down();
      rmSync(stateDir, { recursive: true, force: true });
    });

    it('the installation plan warns of a clock that is ten minutes off, and of two hosts with one machine id', async () => {
      await lab.host(2).moveClock(600);
      await under.engine.close();
      under = await startEngine(stateDir, resources, slowTimeouts);
      const { warnings } = await planned();
      await lab.host(2).moveClock(0);
      expect(warnings.join(' ')).toMatch(/clock of db2 is 10 min ahead of/);
      expect(warnings.join(' ')).toMatch(/db1 and db3 have the same machine id/);
    });

    it.each(faults)('$what: installing fails, names the host, and leaves it unchanged', async ({ on, ...fault }) => {
      const host = lab.host(on);
      // Which also shows that the fault before this one is over.
      const { hash, refusals } = await planned();
      expect(refusals).toEqual([]);
      await host.root(fault.happens);
      await endSessions(host, 'ops');
      const broken = await captureOf(host);

      try {
        const { state, failure } = await apply(hash);
        expect(state).toBe('failed');
        expect(failure).toMatchObject({
          kind: fault.kind,
          host: expect.stringMatching(new RegExp(`^db${on}\\b`)),
          message: expect.stringMatching(fault.says),
          nextStep: expect.stringMatching(fault.nextStep),
        });
        expect((await planned()).refusals).toEqual([expect.stringMatching(new RegExp(`db${on}`))]);
        expect(await captureOf(host)).toEqual(broken);
      } finally {
        await host.root(fault.cure);
        await endSessions(host, 'ops');
        await reconnect(host);
      }
    });

    it('the failed installations have left all hosts unchanged', async () => {
      expect(await captures()).toEqual(before);
    });

    /** Plans the cluster as it was asked for, or, once a failed apply has begun it, as it is. */
    async function planned() {
      const [cluster] = (await under.client.fleet.get()).clusters;
      return previewChange(
        under.client,
        cluster ? { kind: 'clusterApply', cluster: cluster.clusterId } : { kind: 'clusterCreate', ...request() },
      );
    }

    /** So far has the runtime come on the host. */
    const arrivedBytes = async (host: LabHost) =>
      Number(await host.root('cat /opt/synod/runtime/*/*.part-* 2>/dev/null | wc -c'));
    const inMidUpload = async (host: LabHost) =>
      await until('the upload', async () => (await arrivedBytes(host)) > MEGABYTE, 60_000);

    it('a disk that fills during an upload fails the installation, and leaves no truncated Node.js runtime', async () => {
      const host = lab.host(2);
      await host.limitRate(SLOW_KBIT);
      const applying = apply();
      await inMidUpload(host);
      // The upload goes on meanwhile: what was free a moment ago need not be.
      await host.root(
        `until fallocate -l $(($(df --output=avail -B1 /opt | tail -1) - ${MEGABYTE})) /opt/filler; do :; done`,
      );
      await host.limitRate(null);
      expect((await applying).failure).toMatchObject({
        kind: 'diskFull',
        host: expect.stringMatching(/^db2/),
        nextStep: expect.stringMatching(/space/),
      });
      await host.root('rm /opt/filler');
      expect(await host.root('find /opt/synod -name node -type f')).toBe('');
    });

    it('a connection lost for good during an upload fails the installation, and keeps the partial upload', async () => {
      const host = lab.host(2);
      await host.limitRate(SLOW_KBIT);
      const applying = apply();
      await inMidUpload(host);
      await host.root('systemctl stop ssh');
      await endSessions(host, 'ops');
      const { state, failure } = await applying;
      expect(state).toBe('failed');
      expect(failure).toMatchObject({ host: expect.stringMatching(/^db2/), kind: 'refused' });
      expect(failure?.message).toMatch(/connection refused/);
      expect(failure?.nextStep).toMatch(/SSH server is running/);
      expect(await arrivedBytes(host)).toBeGreaterThan(MEGABYTE);
      await host.root('systemctl start ssh');
      await reconnect(host);
    });

    it('an installation resumes by itself when a lost connection comes back', async () => {
      const host = lab.host(2);
      const was = await arrivedBytes(host);
      const applying = apply();
      await until('more of the upload', async () => (await arrivedBytes(host)) > was + MEGABYTE, 60_000);
      await endSessions(host, 'ops');
      await host.limitRate(null);
      const operation = await applying;
      expect(operation).toMatchObject({ state: 'succeeded', failure: null });
      clusterId = operation.clusterId ?? '';
      expect(await planned()).toMatchObject({ changes: 0, refusals: [] });
    });

    it('another console can create and destroy a cluster on these hosts without affecting this one', async () => {
      await atAnotherConsole(async (other, ids) => {
        const second = { name: 'second', hostIds: ids, peerPort: 3380, clientPort: 3379, place: 'system' as const };
        const created = await runChange(other, { kind: 'clusterCreate', ...second });
        await succeeded(other, created.operationId);
        await succeeded(
          other,
          (await destroyCluster(other, { clusterId: created.clusterId, name: 'second' })).operationId,
        );
      });
      expect(await planned()).toMatchObject({ changes: 0, refusals: [] });
      for (const host of lab.hosts) expect(await host.root("systemctl is-active 'synod-*'")).toBe('active\n');
    });

    async function atAnotherConsole(work: (client: Client, hostIds: string[]) => Promise<void>): Promise<void> {
      const elsewhere = makeStateDir();
      const { client, engine } = await startEngine(elsewhere, resources);
      try {
        await work(client, [await addLabHost(client, lab.host(1), { name: 'x1', user: 'ops' })]);
      } finally {
        await engine.close();
        rmSync(elsewhere, { recursive: true, force: true });
      }
    }

    it('destroying the cluster afterwards returns every host to its original state', async () => {
      const { client } = under;
      const { operationId } = await destroyCluster(client, { clusterId, name: 'orders' });
      const { outcome } = await succeeded(client, operationId);
      expect(outcome).not.toMatch(/differs/);
      expect(await captures()).toEqual(before);
    });
  },
);
