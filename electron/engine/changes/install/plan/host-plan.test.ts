import { describe, expect, it } from 'vitest';
import { canonicalJson } from './canonical-json.ts';
import { type NodeRemovalInput, resourcesToRemove, leftoverPaths } from './gone.ts';
import { type HostStep, planHost, targetOfStep } from './host-plan.ts';
import { desired, HostUnderTest, nodeId, placeOf } from './host-under-test.ts';
import { parseObservedHost } from './observed-host.ts';
import { storedHostPlanOf, describePlanDrift } from './plan-record.ts';
import { undoStepsFor } from './undo.ts';
import type { LoginLifetime } from '../../../hosts/registry/facts.ts';

const places = ['home', 'system'] as const;
const dataFolders = [null, '/srv/data'];

function gone(
  place: (typeof places)[number],
  host: HostUnderTest | null,
  change: Partial<NodeRemovalInput> = {},
): NodeRemovalInput {
  return {
    place: placeOf(place),
    nodeId,
    clusterId: 'c-aaaaaaaa',
    dataFolders: [],
    isClusterStaying: false,
    keepVersions: [],
    kept: new Set(),
    observed: host,
    ...change,
  };
}

describe.each(places)('the plan for one host in the %s installation mode', (place) => {
  it.each(dataFolders)(
    'installs everything on an empty host, and then has no steps left (data in %s)',
    (dataFolder) => {
      const host = new HostUnderTest();
      host.entry('/etc/needrestart/conf.d', 'folder');
      const wanted = desired(place, { dataFolder });
      const steps = planHost(wanted, host);
      expect(steps.map((step) => step.resource)).toEqual(wanted);
      host.carryOut(steps);
      expect(planHost(wanted, host)).toEqual([]);
    },
  );

  it('continues from wherever the last run was interrupted', () => {
    const wanted = desired(place);
    const all = planHost(wanted, new HostUnderTest());
    for (let done = 0; done <= all.length; done++) {
      const host = new HostUnderTest();
      host.carryOut(all.slice(0, done));
      host.carryOut(planHost(wanted, host));
      expect(planHost(wanted, host)).toEqual([]);
    }
  });

  it.each(dataFolders)('removes everything again, wherever the removal was interrupted (data in %s)', (dataFolder) => {
    const full = new HostUnderTest();
    full.carryOut(planHost(desired(place, { dataFolder }), full));
    const at = { dataFolders: dataFolder === null ? [] : [dataFolder] };
    const removal = (host: HostUnderTest) => planHost(resourcesToRemove(gone(place, host, at)), host);
    const all = removal(full);
    for (let done = 0; done <= all.length; done++) {
      const host = new HostUnderTest();
      host.carryOut(planHost(desired(place, { dataFolder }), host));
      host.carryOut(all.slice(0, done));
      host.carryOut(removal(host));
      expect([...host.entries.keys()].filter((path) => path.includes('synod'))).toEqual([]);
      expect(host.users.size + host.services.size).toBe(0);
      expect(leftoverPaths(gone(place, host, at), host)).toEqual([]);
      expect(removal(host)).toEqual([]);
    }
  });

  it("removes what moving a node's data has left in its source and target directories", () => {
    const host = new HostUnderTest();
    host.carryOut(planHost(desired(place, { dataFolder: '/srv/old' }), host));
    const left = [`/srv/old/synod/${nodeId}/data.moved`, `/srv/new/synod/${nodeId}/data.part`];
    for (const path of ['/srv/new/synod', `/srv/new/synod/${nodeId}`, ...left]) host.entry(path, 'folder');
    const at = { dataFolders: ['/srv/old', '/srv/new'] };
    expect(leftoverPaths(gone(place, host, at), host)).toEqual(expect.arrayContaining(left));
    host.carryOut(planHost(resourcesToRemove(gone(place, host, at)), host));
    expect([...host.entries.keys()].filter((path) => path.includes('synod'))).toEqual([]);
  });

  it('gives a running node a new supervisor process, and restarts the node only if its files change', () => {
    const host = new HostUnderTest();
    host.carryOut(planHost(desired(place), host));
    for (const [name, service] of parseObservedHost(`s\t${nodeId}\torphan\tno\t1000`, 'ops').services)
      host.services.set(name, service);
    expect(planHost(desired(place), host)).toMatchObject([
      { change: 'start', onlySupervises: true, why: 'it is running, but needs a new supervisor' },
    ]);
    host.digests.set(placeOf(place).node(nodeId).config, 'another');
    expect(planHost(desired(place), host).map(({ change }) => change)).toEqual(['update', 'restart']);
  });

  it('clears the failed service state of a node that it removes', () => {
    const host = new HostUnderTest();
    const failed = { isRunning: false, hasProcess: false, hasFailed: true, needsReload: false };
    host.services.set(nodeId, { ...failed, startedAtUnixSeconds: null });
    const steps = planHost(resourcesToRemove(gone(place, host)), host);
    expect(steps).toMatchObject([{ change: 'stop', resource: { kind: 'noService' } }]);
    host.carryOut(steps);
    expect(planHost(resourcesToRemove(gone(place, host)), host)).toEqual([]);
  });

  it('removes a node without touching what other nodes on the host use', () => {
    const host = new HostUnderTest();
    host.carryOut(planHost(desired(place), host));
    const other = {
      memberSlot: 1,
      nodeId: 'n-bbbbbbbb',
      name: 'node-1',
      address: '192.0.2.1',
      peerPort: 3380,
      clientPort: 3379,
    };
    host.carryOut(planHost(desired(place, { member: other, members: [other] }), host));
    host.carryOut(planHost(resourcesToRemove(gone(place, host)), host));
    expect(planHost(desired(place, { member: other, members: [other] }), host)).toEqual([]);
    expect(leftoverPaths(gone(place, host), host)).toEqual([]);
  });

  it('restarts a node whose configuration changes, even if interrupted after writing the file', () => {
    const host = new HostUnderTest();
    host.carryOut(planHost(desired(place), host));
    const wanted = desired(place, { cluster: { ...clusterOf(), electionTimeoutMs: 500 } });
    const steps = planHost(wanted, host);
    expect(steps.map(({ resource, change }) => [resource.kind, change])).toEqual([
      ['file', 'update'],
      ['service', 'restart'],
    ]);
    expect(steps[0]?.diff).toContain('-   "electionTimeoutMs": 300');
    expect(steps[0]?.diff).toContain('+   "electionTimeoutMs": 500');
    // Interrupted between the two steps.
    host.now += 60;
    host.carryOut(steps.slice(0, 1));
    const rest = planHost(wanted, host);
    expect(rest).toMatchObject([{ change: 'restart', why: expect.stringContaining('started before') }]);
    host.carryOut(rest);
    expect(planHost(wanted, host)).toEqual([]);
  });

  it('does not show the contents of private keys', () => {
    const host = new HostUnderTest();
    const shown = () => JSON.stringify(storedHostPlanOf({ hostId: 'h-aaaaaaaa', name: 'db1' }, of(host)));
    const of = (seen: HostUnderTest) => {
      const wanted = desired(place);
      return { resources: wanted, observed: seen, steps: planHost(wanted, seen) };
    };
    expect(shown()).toContain('peer.key');
    expect(shown()).not.toContain('peer key\\n');
    expect(shown()).toContain('electionTimeoutMs');
  });
});

function clusterOf() {
  return {
    clusterId: 'c-aaaaaaaa',
    name: 'orders',
    runtimeVersion: 'node-24',
    releaseVersion: '0.1.0',
    heartbeatMs: 50,
    electionTimeoutMs: 300,
  };
}

it('undoing the installation steps on a host restores only symbolic links and non-secret files to their previous state', () => {
  const host = new HostUnderTest();
  host.carryOut(planHost(desired('system'), host));
  const before = desired('system');
  const cluster = { ...clusterOf(), releaseVersion: '0.2.0', electionTimeoutMs: 500 };
  const keys = { authority: 'other', peer: { certificate: 'p', key: 'p' }, client: { certificate: 'c', key: 'c' } };
  const wanted = desired('system', { cluster, keys });
  const steps = planHost(wanted, host);
  const undo = undoStepsFor(steps, host);
  expect(undo.map(targetOfStep)).toEqual([
    `/opt/synod/nodes/${nodeId}/release`,
    `/etc/synod/nodes/${nodeId}/config.json`,
  ]);
  host.carryOut(steps);
  host.carryOut(undo);
  const left = planHost(before, host).filter(({ resource }) => resource.kind !== 'service');
  expect(left.every(({ resource }) => resource.kind === 'file' && resource.secret)).toBe(true);
});

describe('the hash of an installation plan', () => {
  const planned = (host: HostUnderTest) => {
    const wanted = desired('system');
    return storedHostPlanOf(
      { hostId: 'h-aaaaaaaa', name: 'db1' },
      { resources: wanted, observed: host, steps: planHost(wanted, host) },
    );
  };
  const text = (host: HostUnderTest) => canonicalJson({ name: 'orders', draft: null, hosts: [planned(host)] });

  it('is equal for equal steps, regardless of the time and of unrelated files', () => {
    const [host, later] = [new HostUnderTest(), new HostUnderTest()];
    host.carryOut(planHost(desired('system'), host).slice(0, 5));
    later.now = 5000;
    later.carryOut(planHost(desired('system'), later).slice(0, 5));
    later.entry('/opt/synod/nodes/n-bbbbbbbb', 'folder');
    expect(text(later)).toBe(text(host));
  });

  it('differs if anything that the plan concerns has changed, and the difference is named', () => {
    const [before, after] = [new HostUnderTest(), new HostUnderTest()];
    after.entry('/etc/synod', 'folder');
    expect(text(after)).not.toBe(text(before));
    expect(describePlanDrift([planned(before)], [planned(after)])).toBe(
      'db1: /etc/synod was absent, is now folder ops:ops 644',
    );
  });
});

it('an installation step is labelled with the resource that it changes, such as a Unix user', () => {
  const steps = planHost(desired('system'), new HostUnderTest());
  expect(targetOfStep(steps[0] ?? fail())).toBe('user synod');
});

function fail(): never {
  throw new Error('there are steps');
}

describe('starting a node at boot', () => {
  const { unit, bootScript } = placeOf('home').node(nodeId);
  const lingerFile = '/var/lib/systemd/linger/ops';
  const loginWith = (life: Partial<LoginLifetime>) =>
    ({ login: { user: 'ops', life: { lingering: 'off', isKilledAtLogout: false, ...life } } }) as const;
  const ofBoot = (steps: readonly HostStep[]) =>
    steps.map(targetOfStep).filter((one) => [lingerFile, unit.path, 'the crontab', bootScript].includes(one));

  it.for<[Partial<LoginLifetime>, string[]]>([
    [{ lingering: 'on' }, [unit.path]],
    [{ lingering: 'bySudo', hasCron: true }, [lingerFile, unit.path]],
    [{ lingering: 'byPassword', hasCron: true }, [lingerFile, unit.path]],
    [{ lingering: 'needsPassword', hasCron: true }, ['the crontab', bootScript]],
    [{ lingering: 'needsPassword' }, []],
  ])('is set up by systemd, by cron or not at all for a new node whose login has %o', ([life, targets]) => {
    expect(ofBoot(planHost(desired('home', loginWith(life)), new HostUnderTest()))).toEqual(targets);
  });

  it('is added to a running node with cron, which needs no restart, or else with systemd lingering', () => {
    const host = new HostUnderTest();
    host.carryOut(planHost(desired('home'), host));
    const plan = (life: Partial<LoginLifetime>) =>
      planHost(desired('home', { ...loginWith(life), runsWithoutUnit: true }), host);
    expect(plan({ lingering: 'bySudo', hasCron: true }).map(targetOfStep)).toEqual(['the crontab', bootScript]);
    expect(ofBoot(plan({ lingering: 'bySudo' }))).toEqual([lingerFile, unit.path]);
    expect(ofBoot(plan({ lingering: 'bySudo', hasCron: true, isKilledAtLogout: true }))).toEqual([
      lingerFile,
      unit.path,
    ]);
  });
});

describe('a system-wide installation of a node', () => {
  it('adds a needrestart override only on hosts that have needrestart, without restarting the node, and removes it with the node', () => {
    const host = new HostUnderTest();
    const overrides = () => [...host.entries.keys()].filter((path) => path.startsWith('/etc/needrestart/conf.d/'));
    host.carryOut(planHost(desired('system'), host));
    expect(overrides()).toEqual([]);
    host.entry('/etc/needrestart/conf.d', 'folder');
    const steps = planHost(desired('system'), host);
    expect(steps.map(({ change }) => change)).toEqual(['create']);
    host.carryOut(steps);
    expect(overrides()).toEqual([`/etc/needrestart/conf.d/synod-${nodeId}.conf`]);
    host.carryOut(planHost(resourcesToRemove(gone('system', host)), host));
    expect(overrides()).toEqual([]);
  });
});
