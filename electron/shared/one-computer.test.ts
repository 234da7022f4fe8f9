import { expect, it } from 'vitest';
import type { HealthReason } from '../contract/monitoring/host-health.ts';
import type { HostView } from '../contract/model/model.ts';
import { deduplicateHostReasons } from './one-computer.ts';

const reason = (subject: string): HealthReason => ({ level: 'warn', subject, text: 'It is busy.', nextStep: '' });
const host = (name: string, about: Partial<HostView>) => ({ hostId: name, name, facts: null, ...about }) as HostView;
const reported = (hosts: readonly HostView[], subjects: Readonly<Record<string, readonly string[]>>) => {
  const healths = Object.entries(subjects).map(([hostId, all]) => ({ hostId, reasons: all.map(reason) }));
  return [...deduplicateHostReasons(hosts, healths).values()].map(({ reasons, alsoOf, reportedBy }) => [
    reasons.map(({ subject }) => subject).join(),
    alsoOf.join(),
    reportedBy,
  ]);
};

it('a health problem of hosts that share one computer is shown once, with all those hosts', () => {
  const lab = ['host-1', 'host-2', 'host-3'].map((name) => host(name, { origin: 'lab' }));
  expect(reported(lab, { 'host-1': ['CPU'], 'host-2': ['CPU', 'syncs of node-2'], 'host-3': ['CPU'] })).toEqual([
    ['CPU', 'host-2,host-3', null],
    ['syncs of node-2', '', 'host-1'],
    ['', '', 'host-1'],
  ]);
});

it('hosts with the same machine ID but different host names count as different computers', () => {
  const facts = (hostname: string) => ({ machineId: 'm', hostname }) as HostView['facts'];
  const hosts = [
    host('a', { facts: facts('db1') }),
    host('b', { facts: facts('db2') }),
    host('c', { facts: facts('db1') }),
  ];
  expect(reported(hosts, { a: ['CPU'], b: ['CPU'], c: ['CPU'] })).toEqual([
    ['CPU', 'c', null],
    ['CPU', '', null],
    ['', '', 'a'],
  ]);
});
