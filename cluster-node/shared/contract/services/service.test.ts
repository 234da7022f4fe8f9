import { expect, test } from 'vitest';
import { withServiceDuties, withServiceSettings } from './service.ts';

test("a standby cluster copies its source's settings, drops those that the source has dropped, and keeps its own leader placement", () => {
  const own = { leaderSite: 'west', quotaBytes: 1, maxTxnOps: 256 };
  const source = { leaderSite: 'east', listenMetrics: { port: 2381 }, maxTxnOps: 512 };
  expect(withServiceSettings(own, source)).toEqual({ leaderSite: 'west', maxTxnOps: 512 });
});

test("a standby cluster copies its source's alert receivers and backup settings with their secrets, but not its silences, proxy or login", () => {
  const receiver = (name: string) => ({ name, kind: 'webhook' as const, origin: 'https://example.org' });
  const standby = { name: 'orders', etcdClusterId: '1', endpoints: ['https://db1:2379'] };
  const own = {
    duties: {
      alerts: { receivers: [receiver('old')], silences: [{ untilUnixMs: 1 }], afterMs: 5000 },
      backups: { store: { kind: 'folder' as const, path: '/old' } },
      standby,
    },
    secrets: { 'alerts/old': 'x', 'standby/key': 'own', 'proxy/password': 'own' },
  };
  const source = {
    duties: {
      alerts: { receivers: [receiver('new')], silences: [{ untilUnixMs: 2 }] },
      proxy: { url: 'http://proxy', except: [] },
      standby: { ...standby, name: 'a former source' },
    },
    secrets: { 'alerts/new': 'y', 'standby/key': 'other', 'proxy/password': 'other' },
  };
  expect(withServiceDuties(own, source)).toEqual({
    duties: { alerts: { receivers: [receiver('new')], silences: [{ untilUnixMs: 1 }] }, standby },
    secrets: { 'alerts/new': 'y', 'standby/key': 'own', 'proxy/password': 'own' },
  });
});
