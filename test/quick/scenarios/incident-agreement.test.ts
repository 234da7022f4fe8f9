/**
 * Counts the flight records in which the status, the alerts that were sent and the post-mortem all name the true cause
 * while the trouble lasts. Most short records end before an alert is due.
 */
import { expect, it } from 'vitest';
import { alertFingerprint, alertItemOf } from '../../../cluster-node/services/alerts/message.ts';
import { replayReaders } from '../../fixtures/incidents/readers.ts';
import { readRecord, recordNames, sideEventsOf } from '../../fixtures/incidents/records.ts';

/** This list may only grow. */
const AGREED = [
  'alarm',
  'authEnabled',
  'descriptors',
  'field-addressChanged',
  'long-addressChanged',
  'long-farHosts',
  'long-frozenMajority',
  'long-lostWatch',
  'long-noRoutes',
  'long-oldPassword',
  'long-oversizedBatch',
  'long-secondClient',
  'long-withoutTls',
  'mtu@follower',
  'ops-storageStall',
  'peerCertificate',
  'quota',
  'wide-allDisksThrottled',
  'wide-linkAndDisk',
];

/** In these trials, nodes without a peer link could still reach each other's client ports. */
const OPEN_CLIENT_PORTS = new Set(['oneWay+slowDisk', 'field-corruptPackets']);

it('every incident on the list of those where status, alerts and post-mortem must agree exists as a recording', () => {
  expect(recordNames()).toEqual(expect.arrayContaining(AGREED));
});

it.each(recordNames())('incident %s: status, alerts and post-mortem blame no wrong cause', async (name) => {
  const { facts, truths } = readRecord(name);
  const { named, everNamed } = await replayReaders(facts, { areClientPortsOpen: OPEN_CLIENT_PORTS.has(name) });
  const causes: unknown[] = truths.map(({ cause }) => cause);
  const wrong = everNamed.filter((cause) => !causes.includes(cause) && !sideEventsOf(name).includes(cause));
  expect(wrong, 'wrong causes').toEqual([]);
  const agree = causes.some((cause) => Object.values(named).every((all: unknown[]) => all.includes(cause)));
  expect(agree, `the readers agree, so that the record belongs in the list: ${JSON.stringify(named)}`).toBe(
    AGREED.includes(name),
  );
});

it.each([
  ['long-frozenMajority', 'paused'],
  ['long-farHosts', 'linkSlow'],
])('replaying the recording %s past its repair gives one incident with the cause %s', async (name, cause) => {
  const { facts } = readRecord(name);
  const toUnixMs = Math.min(...facts.nodes.map(({ samples }) => samples.at(-1)?.atUnixMs ?? 0));
  expect(toUnixMs).toBeGreaterThan(facts.toUnixMs);
  const { incidents, named } = await replayReaders({ ...facts, toUnixMs });
  expect([incidents.map((one) => one.cause?.name), named.postMortem]).toEqual([[cause], [cause]]);
});

it('two clients that are refused for different reasons each cause their own alert', async () => {
  const { messages } = await replayReaders(readRecord('long-secondClient').facts);
  const causes = messages.flat().map(({ alert }) => alert.advice?.cause ?? 'none');
  expect(causes.sort()).toEqual(['clientsUnauthorized', 'requestRefused']);
});

it('alerts from nodes that cannot reach each other share a fingerprint, so a receiver merges them', async () => {
  const { messages } = await replayReaders(readRecord('long-noRoutes').facts);
  const sender = { clusterId: 'c-1', cluster: 'orders', node: '', consoleUrl: undefined };
  const notices = messages.flat();
  expect(notices.map(({ alert }) => alert.openedBy).sort((a, b) => a - b)).toEqual([1, 2, 3]);
  expect(new Set(notices.map((notice) => alertFingerprint(alertItemOf(notice, sender)))).size).toBe(1);
});
