import { expect, test } from 'vitest';
import type { ServiceSummary } from '../../shared/contract/clients/service-summary.ts';
import { type ServiceAnswer, ServiceMonitor, type ServiceMonitorDeps } from './service-monitor.ts';

const summary = (digests: ServiceSummary['digests'] = {}, more: Partial<ServiceSummary> = {}): ServiceSummary => ({
  clusterId: 'c-source01',
  dutiesRevision: 1,
  digests: { authorities: 'a', clientCas: 'a', settings: 'a', alerts: 'a', backups: 'a', ...digests },
  tlsSans: [],
  endpoints: ['https://db1:2379'],
  ...more,
});

function standbyNode() {
  let stored: ReturnType<ServiceMonitorDeps['file']['readSync']> = null;
  const world = { own: summary(), answers: [summary()] as ServiceAnswer[], asked: [] as readonly string[] };
  const start = () =>
    new ServiceMonitor({
      own: () => world.own,
      ownName: { cluster: 'standby', nodeId: 'n-standby1' },
      ownAddress: 'db4',
      endpoints: ['https://db1:2379'],
      formerAddresses: ['old-db1'],
      ask: async (endpoints) => ((world.asked = endpoints), world.answers),
      file: { readSync: () => stored, write: async (findings) => void (stored = findings) },
      nowMs: () => 0,
    });
  return { world, start, monitor: start() };
}

test('a standby cluster refuses a backup upload if its source cluster does not answer, or has changed its settings since they were compared', async () => {
  const { world, monitor } = standbyNode();
  await monitor.confirm(1);
  await expect(monitor.confirm(0), 'a job with older duties').rejects.toThrow('cannot confirm');
  world.answers = [null];
  await expect(monitor.confirm(1)).rejects.toThrow('cannot confirm');
  world.answers = [summary({ backups: 'b' })];
  await expect(monitor.confirm(1)).rejects.toThrow('backup settings');
  expect(monitor.isConfirmed).toBe(false);
});

test("a standby counts as out of date if its certificate lacks an extra name of the source cluster's, but not a former source address", async () => {
  const { world, monitor } = standbyNode();
  world.answers = [summary({}, { tlsSans: ['old-db1'] })];
  await monitor.confirm(1);
  world.answers = [summary({}, { tlsSans: ['lb', 'old-db1'] })];
  await expect(monitor.confirm(1)).rejects.toThrow("source's settings");
});

test("a standby that compares its settings with the source cluster's ignores source nodes with stale settings, even if they are the majority", async () => {
  const { world, monitor } = standbyNode();
  world.answers = [summary(), summary({ backups: 'b' }, { dutiesRevision: 2 }), summary()];
  await monitor.compare();
  expect(monitor.report().outdated).toEqual(['backups']);
  world.answers = [summary({ clientCas: 'old' }), summary(), summary()];
  await monitor.compare();
  expect(monitor.report().outdated).toEqual([]);
});

test("a restarted standby node whose source cluster is lost reports its settings as outdated until they equal the source's last known ones", async () => {
  const { world, monitor, start } = standbyNode();
  world.answers = [summary({ alerts: 'c' })];
  await monitor.compare();
  world.answers = [null];
  const restarted = start();
  await restarted.compare();
  world.own = summary({ alerts: 'b' });
  expect(restarted.report().outdated).toEqual(['alerts']);
  world.own = summary({ alerts: 'c', settings: 'copied later' });
  expect(restarted.report().outdated).toEqual([]);
});

test("a standby node that cannot verify the source cluster's certificate reports its CAs as outdated, until they change", async () => {
  const { world, monitor } = standbyNode();
  world.answers = ['untrusted', null];
  await monitor.compare();
  expect(monitor.report().outdated).toEqual(['authorities']);
  world.own = summary({ authorities: 'b' });
  expect(monitor.report().outdated).toEqual([]);
});

test("a standby's settings count as outdated if the source cluster's certificates have an extra name, unless that is the standby's own address", async () => {
  const { world, monitor } = standbyNode();
  world.answers = [summary({}, { tlsSans: ['db4'] })];
  expect(await monitor.compare()).not.toBeNull();
  world.answers = [summary({}, { tlsSans: ['lb'] })];
  expect([await monitor.compare(), monitor.report().outdated]).toEqual([null, ['settings']]);
});

test("a restarted standby node contacts the source cluster's current members, although its settings file names only former members", async () => {
  const { world, monitor, start } = standbyNode();
  world.answers = [summary({}, { endpoints: ['https://db2:2379'] })];
  await monitor.compare();
  await start().compare();
  expect(world.asked).toContain('https://db2:2379');
});
