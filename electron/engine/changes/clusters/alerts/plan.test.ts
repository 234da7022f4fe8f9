/** What the plan of a change of alerts would store and say. */
import { expect, it, vi } from 'vitest';
import { MAX_ALERT_RECEIVERS } from '../../../../../cluster-node/shared/contract/services/alert-settings.ts';
import type { AlertChange } from '../../../../contract/changes/alerts.ts';
import { NO_DUTIES, planDuties, type WantedDuties } from '../../install/cluster/duties.ts';
import { cluster, nodes } from '../../install/cluster/nodes-under-test.ts';
import { alertSettingsChange } from './changes.ts';

vi.mock('../../install/cluster/duties.ts', () => ({ planDuties: vi.fn(), NO_DUTIES: { duties: {}, secrets: {} } }));

const { hostId, nodeId } = nodes[0]!.member;
const add = (name: string, token?: string): AlertChange => ({
  kind: 'add',
  receiver: { kind: 'webhook', name, url: `https://chat.test/${name}`, token },
});

function after(changes: AlertChange[], present: WantedDuties = NO_DUTIES, nowUnixMs = 100) {
  const facts = { cluster, nodes, present, nowUnixMs, hostNames: new Map([[hostId, 'db1']]) };
  alertSettingsChange.plan({ clusterId: cluster.clusterId, changes }, facts);
  const { title, edit, outcome } = vi.mocked(planDuties).mock.lastCall![1];
  const edited = edit(present);
  return { ...edited, ...edited.duties.alerts, title, outcome: outcome(edited) };
}

it('edits of the alert settings apply in order, and removing an alert receiver removes its secrets', () => {
  const { title, receivers, secrets } = after([add('a', 'hush'), add('b'), { kind: 'remove', name: 'a' }]);
  expect([title, receivers]).toMatchObject(['Change the alerts of orders', [{ name: 'b' }]]);
  expect(Object.values(secrets)).toEqual(['https://chat.test/b']);
  expect(Object.keys(after([add('a'), add('b')]).secrets)).toHaveLength(2);
});

it('an edit of the alert settings is refused for a duplicate receiver name, too many receivers, or an unknown receiver or host', () => {
  const most = Array.from({ length: MAX_ALERT_RECEIVERS }, (_, at) => add(`r${at}`));
  expect(after(most).receivers).toHaveLength(MAX_ALERT_RECEIVERS);
  expect(() => after([...most, add('a')])).toThrow('which is the maximum');
  expect(() => after([add('a'), add('a')])).toThrow('a receiver named a');
  expect(() => after([add('a'), { kind: 'remove', name: 'b' }])).toThrow('no receiver with that name');
  expect(() => after([{ kind: 'silence', hostId: 'h-other', forMs: 1 }])).toThrow('has no node');
});

it('alert silences for a whole cluster and for one host are stored separately, and expired ones are dropped', () => {
  const both = after([
    { kind: 'silence', hostId, forMs: 10 },
    { kind: 'silence', hostId: null, forMs: 20 },
  ]);
  expect(both.silences).toEqual([{ nodeId, untilUnixMs: 110 }, { untilUnixMs: 120 }]);
  expect(after([{ kind: 'silence', hostId, forMs: null }], both)).toMatchObject({
    title: 'End the silence for alerts of orders about db1',
    outcome: expect.stringContaining('was removed. Still silenced'),
    silences: [{ untilUnixMs: 120 }],
  });
  expect(after([add('a')], both, 110).silences).toEqual([{ untilUnixMs: 120 }]);
});

it('an edit of the alert settings keeps the settings that it does not name', () => {
  const settings = { afterMs: 20_000, consoleUrl: 'https://console.test' };
  const present = after([{ kind: 'configure', ...settings }], { duties: { backups: {} }, secrets: {} });
  expect(after([{ kind: 'configure' }], present).duties).toMatchObject({ alerts: settings, backups: {} });
  expect(after([{ kind: 'configure', consoleUrl: null }], present).consoleUrl).toBeUndefined();
});

it('the success message for adding an alert receiver names the receiver', () => {
  expect(after([add('a')]).outcome).toBe('The nodes of orders send alerts to a.');
});
