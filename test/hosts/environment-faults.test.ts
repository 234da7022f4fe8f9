/**
 * What the world around does to an apply on hosts with systemd: each is told with its host, its cause and what to do, nothing on the hosts is
 * damaged, and once it is over the same apply succeeds. The others are in `faults-before-apply.test.ts`.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { EngineResources } from '../../electron/engine/engine.ts';
import {
  buildResources,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
} from '../engine/engine-under-test.ts';
import { slowTimeouts } from '../fixtures/light.ts';
import { type Lab, startLab } from '../lab/lab.ts';
import { labObstacle } from '../lab/obstacle.ts';

const obstacle = labObstacle();
const ports = { peerPort: 2380, clientPort: 2379 };
/** Ours and others' things, with sizes; not what a running system writes by itself. */
const CAPTURE = `find /etc /opt /srv /usr -xdev ! -path '/etc/ssh/*' ! -path '/etc/*-' ! -path '/etc/.pwd.lock' -printf '%p %y %m %u:%g %s\\n' | sort`;

describe.skipIf(obstacle !== null)(`faults of the environment (skipped: ${obstacle})`, { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  let lab: Lab;
  let resources: EngineResources;
  let under: EngineUnderTest;
  let hostIds: string[];
  let before: string[];

  beforeAll(async () => {
    lab = await startLab({
      hosts: [{}, { movableClock: true }, { machineId: 'a'.repeat(32) }, { machineId: 'a'.repeat(32) }],
    });
    resources = await buildResources(join(stateDir, 'dist'));
  }, 15 * 60_000);
  afterAll(async () => {
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });
  beforeEach(async () => {
    under = await startEngine(stateDir, resources, slowTimeouts);
    const known = (await under.client.fleet.get()).hosts.map((host) => host.hostId);
    hostIds = known.length > 0 ? known : await addHosts();
    before = await captures();
  });
  afterEach(() => under.engine.close());

  const addHosts = async () => {
    const ids: string[] = [];
    for (const [at, { address, sshPort: port, keyPath }] of lab.hosts.entries()) {
      const auth = { kind: 'key' as const, path: keyPath };
      const host = { name: `db${at + 1}`, address, port, user: 'root', auth };
      const { hostId, reachability } = await under.client.hosts.add(host);
      await under.client.hosts.trustKey({ hostId, fingerprint: reachability.offeredKey?.fingerprint ?? '' });
      ids.push(hostId);
    }
    return ids;
  };
  const captures = () => Promise.all(lab.hosts.map((host) => host.root(CAPTURE, { timeoutMs: 60_000 })));
  const request = (numbers: readonly number[]) => ({
    name: 'orders',
    hostIds: numbers.map((number) => hostIds[number - 1] ?? ''),
    place: 'system' as const,
    dataFolders: {},
    ...ports,
  });
  const plan = (...numbers: number[]) => under.client.clusters.plan(request(numbers));
  const begin = async () => under.client.clusters.create(request([1, 2, 3]));
  const destroy = async (clusterId: string) => {
    const action = { kind: 'clusterDestroy', clusterId, confirmName: 'orders' } as const;
    await succeeded(under.client, (await under.client.actions.run(action)).operationId);
    expect(await captures()).toEqual(before);
  };
  /** Resolves once a step of the operation is under way with something done of it. */
  const underWay = async (operationId: string, host: string, step: string) => {
    for await (const { steps } of await under.client.operations.watch({ operationId }))
      if (steps.some((one) => one.host === host && one.step === step && (one.progressRatio ?? 0) > 0)) return;
  };

  it('a clock that is ten minutes off, and one machine id on two hosts: both are warned of', async () => {
    await lab.host(2).moveClock(600);
    await under.engine.close();
    under = await startEngine(stateDir, resources);
    const { warnings } = await plan(2, 3, 4);
    expect(warnings.join(' ')).toMatch(/clock of db2 is 10 min ahead of/);
    expect(warnings.join(' ')).toMatch(/db3 and db4 have the same machine id/);
    await lab.host(2).moveClock(0);
    expect(await captures()).toEqual(before);
  });

  it('a disk that is full in the middle of an upload', async () => {
    const host = lab.host(2);
    // At full speed, the upload could end before the disk is full.
    await host.limitRate(8000);
    const { operationId, clusterId } = await begin();
    await underWay(operationId, 'db2', 'Runtime');
    // The upload goes on meanwhile: what was free a moment ago need not be.
    await host.root(
      'until fallocate -l $(($(df --output=avail -B1 /opt | tail -1) - 20971520)) /opt/filler; do :; done',
    );
    await host.limitRate(null);
    const { failure } = await ended(under.client, operationId);
    expect(failure).toMatchObject({
      kind: 'diskFull',
      host: expect.stringMatching(/^db2/),
      nextStep: expect.stringMatching(/space/),
    });
    await host.root('rm /opt/filler');
    expect(await host.root('find /opt/synod -name node -type f')).toBe('');
    await succeeded(under.client, (await under.client.clusters.resume({ clusterId })).operationId);
    await destroy(clusterId);
  });
});
