import { beforeEach, expect, test } from 'vitest';
import { explainIncident } from '../explain.ts';
import { at, calmDown, facts, node, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

const client = (certificate: string) => ({ address: '10.0.0.7', certificate, user: null });

/** Requests from "lister" arrive at second 20 and slow commits down. They finish from second 27. */
function queue(method: string, holder: string): void {
  for (const sample of node(2).samples.slice(21, 23)) sample.commitP99Ms = 260;
  for (const [second, sample] of node(2).samples.slice(28, 36).entries())
    Object.assign(sample, { sentBytes: 40e6, callP99Ms: (7 + second) * 1000 });
  const usage = { calls: { ok: 200 }, receivedBytes: 0, sentBytes: 320e6, refusedHandshakes: {}, lastFailure: null };
  node(2).traffic = [25, 30, 35].map((second) => {
    const rows = second === 25 ? [] : [{ ...client('lister'), method, ...usage }];
    const held = { ...client(holder), connections: 1, watches: 0, leases: 0, bufferedBytes: 70e6 };
    const lists = { clients: rows, methods: rows, prefixes: [], slowest: [], largest: [] };
    return { atUnixMs: at(second), spanMs: 5000, ...lists, holdings: [{ ...held, excessive: ['bufferedBytes'] }] };
  });
}

const load = () => explainIncident(facts).causes.find(({ cause }) => cause === 'clientsLoad');

test.each([
  ['KV/Range', 'paginate its reads'],
  ['Maintenance/Snapshot', 'take snapshots less often'],
])('the post-mortem counts queued %s requests as load from the time of their arrival', (method, fix) => {
  queue(method, 'lister');
  expect(load()).toMatchObject({ explains: true, fromUnixMs: at(20) });
  expect(load()?.nextStep).toContain(`Limit lister at 10.0.0.7. Then make it ${fix}`);
});

test("the post-mortem does not blame a delay on requests that only queued behind another client's", () => {
  queue('KV/Range', 'other');
  expect(load()?.explains).toBe(false);
});

test.each(['longestPauseMs', 'longestSyncMs'])('requests queued in a high %s are not blamed for it', (figure) => {
  queue('KV/Range', 'lister');
  Object.assign(node(2).samples[26] ?? {}, { [figure]: 6000 });
  expect(load()?.explains).toBe(false);
});

test("the post-mortem's advice for a client's costly reads ignores a snapshot that another client downloaded", () => {
  suffer([2], { reads: 2, longestPauseMs: 200, cpuRunMs: 850 });
  const usage = { calls: { ok: 1 }, receivedBytes: 0, refusedHandshakes: {}, lastFailure: null };
  const read = { ...client('lister'), ...usage, method: 'KV/Range', sentBytes: 100 };
  const rows = [read, { ...client('backup'), ...usage, method: 'Maintenance/Snapshot', sentBytes: 1e6 }];
  const slowest = [{ ...read, client: client('lister'), prefix: '', outcome: 'ok', tookMs: 200, agoMs: 0 } as const];
  node(2).traffic = [
    { atUnixMs: at(30), spanMs: 10_000, clients: rows, methods: rows, prefixes: [], slowest, largest: [] },
  ];
  expect(load()?.nextStep).toContain('lister at 10.0.0.7, make it paginate its reads');
});
