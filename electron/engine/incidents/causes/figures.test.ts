import { beforeEach, expect, test } from 'vitest';
import type { ClientUsage } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientTraffic } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import { clientExperienceLines, incidentReportIn } from '../../../shared/post-mortem.ts';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, named, node, slots, suffer } from './records-under-test.ts';

beforeEach(calmDown);

const client = (certificate: string | null) => ({ address: '10.0.0.7', certificate, user: null });
const usage = (name: string | null, more: Partial<ClientUsage>): ClientUsage => ({
  ...client(name),
  calls: {},
  receivedBytes: 0,
  sentBytes: 0,
  refusedHandshakes: {},
  lastFailure: null,
  ...more,
});

function record(slot: number, lists: Partial<ClientTraffic>): void {
  const empty = { clients: [], methods: [], prefixes: [], slowest: [], largest: [] };
  node(slot).traffic = [{ atUnixMs: at(30), spanMs: 10_000, ...empty, ...lists }];
}

const report = () => incidentReportIn(explainIncident(facts));
const figure = (wanted: string) => report().figures.find(({ label }) => label === wanted)?.value;
const causeText = () => explainIncident(facts, 'UTC').causes[0]?.text;

test("a client's failures include its rows with and without a user, and those that a node summed as unlisted", () => {
  const calls = { denied: 29 };
  record(1, { clients: [usage('billing', { calls })] });
  record(2, { clients: [usage('billing', { calls, user: 'billing' })] });
  record(3, { unlisted: [usage('billing', { calls, address: '*' }), usage('cron', { calls, address: '*' })] });
  expect(clientExperienceLines(report())).toEqual([
    'billing at 10.0.0.7: failed at least 87',
    'cron: failed at least 29',
  ]);
});

test("the count of a named client's empty reads omits those of other clients", () => {
  suffer([2], { emptyReads: 4 });
  const row = (name: string, kind: 'emptyReads' | 'deletedKeys', count: number) => ({
    ...client(name),
    kind,
    count,
    prefix: 'a/',
  });
  record(2, {
    events: [row('portal', 'emptyReads', 37), row('cron', 'emptyReads', 3), row('deploy', 'deletedKeys', 9)],
  });
  expect(causeText()).toContain('portal at 10.0.0.7 found no key 37 times');
});

test('a series of failed connections that outlasts the problem is counted as a whole', () => {
  suffer([1], { commitP99Ms: 900 });
  facts.incidents = [{ clusterId: facts.clusterId, beganAtUnixMs: at(20), endedAtUnixMs: at(30) }];
  for (const sample of node(1).samples.slice(31, 38)) sample.abortedHandshakes = 1;
  const { report: closed } = explainIncident(facts, 'UTC', { fromUnixMs: at(20), toUnixMs: at(30) });
  expect(closed?.figures).toContainEqual(expect.objectContaining({ label: 'Failed connections', value: '7' }));
});

test('refused handshakes are reported with the name of the certificate that the nodes found locked out', () => {
  suffer([2], { expiredHandshakes: 2 });
  record(2, { clients: [usage(null, { refusedHandshakes: { expired: 20 } })] });
  node(2).events.push({
    atUnixMs: at(25),
    kind: 'clientFailing',
    text: '',
    lockout: { client: 'reports at 10.0.0.7', names: client('reports'), failure: 'expired' },
  });
  expect(causeText()).toMatch(/^reports at 10.0.0.7 was refused 20 times/);
});

test('a full quota on a cluster that nobody calls affects no client and fails no write', () => {
  for (const slot of slots) for (const sample of node(slot).samples) sample.okCalls = 0;
  suffer(slots, { isMemoryShort: 1, failedWrites: 1 });
  expect(figure('Clients affected for')).toBe('none recorded');
  expect(JSON.stringify(report().timeline)).not.toContain('write failed');
});

test("the start of a freeze is not given as the time of the watchdog's kill", () => {
  end(2, 'failed', { exitReason: 'watchdog' });
  expect(causeText()).toMatch(/froze at 14:02:20 .*\(the watchdog terminated it later\)/);
});

test('a read that is slow because the node waits for a CPU is not called costly', () => {
  suffer([2], { reads: 2, longestPauseMs: 150, cpuRunMs: 130, cpuWaitMs: 540 });
  const request = { agoMs: 0, prefix: null, outcome: 'ok', receivedBytes: 0, sentBytes: 13_000 } as const;
  record(2, { slowest: [{ ...request, client: client('portal'), method: 'KV/Range', tookMs: 163 }] });
  expect(named()).not.toContain('clientsLoad');
});

test('a client that only writes is not said to read, even if the nodes send more than they receive', () => {
  suffer([2], { sentBytes: 40e6, receivedBytes: 20e6, commitP99Ms: 150 });
  record(2, { clients: [usage('events', { calls: { ok: 100 }, receivedBytes: 200e6 })] });
  expect(causeText()).toMatch(/^clients sent .*mostly events/);
  expect(explainIncident(facts).causes[0]?.nextStep).not.toContain('paginate');
});
