import { beforeEach, expect, it } from 'vitest';
import type { FaultPeriod } from '../../../contract/monitoring/history.ts';
import { incidentFindingsByRole, postMortemMarkdown, incidentReportIn } from '../../../shared/post-mortem.ts';
import { parseTimeInput } from '../../../shared/times.ts';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, hear, node, nothing, slots, suffer } from './records-under-test.ts';
import { causeRules } from './registry.ts';

beforeEach(calmDown);

function inject(fault: Partial<FaultPeriod>): void {
  facts.faults.push({
    faultId: 'f-00000001',
    kind: 'command',
    nodeIds: [],
    title: 'a test',
    fromUnixMs: at(20),
    toUnixMs: at(30),
    ...fault,
  });
}

function cutOff(): void {
  hear(3, nothing);
  for (const slot of [1, 2]) hear(slot, nothing, [3]);
  suffer([3], { hasQuorum: 0, writes: 0, okCalls: 0, timedOutCalls: 2 });
}

function freeze(slot: number): void {
  Object.assign(node(slot).samples[30] ?? {}, { longestPauseMs: 10_000 });
  suffer(slots, { decidedUpTo: 200, writes: 0 });
}

const named = (part: 'reasons' | 'consequences' | 'others') =>
  incidentFindingsByRole(explainIncident(facts))[part].map(({ cause }) => cause);

it('the post-mortem of a partition has figures and a timeline from the first sign to the recovery', () => {
  inject({ kind: 'partition' });
  cutOff();
  expect(
    postMortemMarkdown(explainIncident(facts, 'UTC'), { cluster: 'orders', timeZone: 'UTC' }).join('\n'),
  ).toMatchInlineSnapshot(`
    "# Writes through node-3 stopped: injected partition

    Cluster orders, 2026-03-01 14:02:15 (UTC) to 2026-03-01 14:02:40 (UTC).

    ## Effect

    - Clients affected for: 10 s
    - Failed requests: 20 (of 730 that reached a node)
    - Without redundancy: 10 s
    - Writes per second: 20 (before: 30)
    - Worst commit latency, p99: 4 ms (usually 4 ms)

    ## Timeline

    - 2026-03-01 14:02:18 UTC Before: node-1 was the leader, and 3 of 3 nodes were recorded as working.
    - 2026-03-01 14:02:20 UTC An operator injected the fault "a test".
    - 2026-03-01 14:02:20 UTC The links of node-3 carried no messages.
    - 2026-03-01 14:02:20 UTC Writes through node-3 stopped.
    - 2026-03-01 14:02:30 UTC The fault ended after 10 s.
    - 2026-03-01 14:02:30 UTC The effect on clients ended.
    - 2026-03-01 14:02:31 UTC Every node was working and had caught up.

    ## Cause

    - Fault injected: an operator injected the fault "a test" for 10 s from 14:02:20
      - The fault ID is f-00000001.

    ## What the fault did

    - Link cut or one-way: the links of node-3 carried no messages for 10 s from 14:02:20
      - node-3 received nothing from node-1 for 10 s while both were running.
      - node-3 received nothing from node-2 for 10 s while both were running.
      - node-1 received nothing from node-3 for 10 s while both were running.
      - node-2 received nothing from node-3 for 10 s while both were running.

    ## What to do

    - The fault has ended. No action is needed if the cluster is healthy.

    ## Metrics that moved

    - ▁▁▁▁▁▃▅██▆▁▁ Longest silence of a peer on node-1: from 55 ms to 4 s (other nodes: 4 s)
    - ▁▁▁▁▁████▅▁▁ Failed requests on node-3: from 0/s to 1.4/s (other nodes: 0/s)
    - █████▁▁▁▁▄██ Successful requests on node-3: from 10/s to 0/s (other nodes: 10/s)"
  `);
});

it('the post-mortem does not list a short lack of CPU during a network partition as a cause', () => {
  inject({ kind: 'partition' });
  cutOff();
  for (const sample of node(1).samples.slice(24, 27)) Object.assign(sample, { lateMs: 700, cpuWaitMs: 700 });
  expect([named('reasons'), named('consequences'), named('others')]).toEqual([
    ['faultInjected'],
    ['linkCut'],
    ['cpuStarved'],
  ]);
});

it.each<[string, Partial<FaultPeriod>]>([
  ['kind', { kind: 'slowDisk' }],
  ['node', { kind: 'kill', nodeIds: ['n-00000003'] }],
  ['time', { kind: 'kill', fromUnixMs: at(26) }],
])('a post-mortem does not attribute a killed node to an injected fault of another %s', (_, fault) => {
  inject(fault);
  end(2, 'killed');
  expect(named('reasons')).toContain('killed');
});

it("the post-mortem's title names the cause that began when clients were affected, not a fault injected long before", () => {
  inject({ kind: 'slowLinks', fromUnixMs: at(1) });
  end(2, 'killed');
  const { title, timeline } = incidentReportIn(explainIncident(facts));
  expect(title).toBe('Writes through node-2 stopped: node-2 killed');
  expect(timeline.length).toBeGreaterThanOrEqual(5);
});

it('of two injected faults, the post-mortem names the one that had an effect', () => {
  inject({ kind: 'slowClients', title: 'other', faultId: 'f-00000002', fromUnixMs: at(17), toUnixMs: at(35) });
  inject({ kind: 'slowDisk' });
  suffer(slots, { fsyncP50Ms: 300, longestSyncMs: 320, commitP99Ms: 600 });
  expect(incidentReportIn(explainIncident(facts)).cause).toBe('Injected slow disk');
});

it('the post-mortem does not attribute a full disk to an injected slow-disk fault', () => {
  inject({ kind: 'slowDisk', fromUnixMs: at(2) });
  suffer(slots, { isDiskFull: 1, failedWrites: 3 });
  expect(incidentReportIn(explainIncident(facts)).cause).toBe('Full disk on 3 nodes');
});

it('the post-mortem blames frozen nodes, not a slight network delay that was injected just before', () => {
  inject({ kind: 'slowLinks', fromUnixMs: at(12), toUnixMs: at(50) });
  for (const slot of [2, 3]) freeze(slot);
  expect(incidentReportIn(explainIncident(facts)).title).toMatch(/^Writes stopped: node-2 and node-3 /);
  expect(named('consequences')).toEqual([]);
});

it("the post-mortem lists a node's freeze among the metrics that changed, even if the recorded metrics begin only seconds before it", () => {
  for (const slot of [2, 3]) freeze(slot);
  // A frozen node records one long sample when it resumes.
  for (const { samples } of [node(2), node(3)]) {
    Object.assign(samples[30] ?? {}, { spanMs: 11_000 });
    samples.splice(20, 10);
  }
  for (const slot of slots) node(slot).samples = node(slot).samples.filter(({ atUnixMs }) => atUnixMs > at(17));
  const explanation = explainIncident({ ...facts, fromUnixMs: at(18), toUnixMs: at(40) });
  expect(incidentReportIn(explanation).changes?.[0]).toMatchObject({ signal: 'longestPauseMs' });
});

it('the post-mortem gives two frozen nodes one shared piece of advice and one line of the timeline', () => {
  for (const slot of [2, 3]) freeze(slot);
  const explanation = explainIncident(facts);
  expect(incidentFindingsByRole(explanation).todo).toMatchObject([
    { nextStep: expect.stringContaining('on db2 and db3:'), remedies: [{ node: 'node-2' }, { node: 'node-3' }] },
  ]);
  expect(incidentReportIn(explanation).timeline.filter(({ kind }) => kind === 'cause')).toMatchObject([
    { text: 'node-2 and node-3 were frozen.' },
  ]);
});

it('the post-mortem reports process pauses injected on two nodes at once as one fault', () => {
  for (const slot of [2, 3]) {
    inject({ kind: 'pause', faultId: `f-0000000${slot}`, nodeIds: [node(slot).nodeId] });
    freeze(slot);
  }
  expect([incidentReportIn(explainIncident(facts)).title, named('others')]).toEqual([
    'Writes stopped: injected pause',
    [],
  ]);
});

it("the post-mortem's advice for a disk that an earlier injected fault slowed down begins by saying that the fault caused it", () => {
  facts.fromUnixMs = at(0);
  inject({ kind: 'slowDisk', fromUnixMs: at(3), toUnixMs: at(9) });
  for (const sample of node(1).samples.slice(3, 9)) Object.assign(sample, { fsyncP50Ms: 300, longestSyncMs: 320 });
  end(2, 'killed');
  expect(explainIncident(facts).causes.find(({ cause }) => cause === 'slowDisk')?.nextStep).toMatch(
    /^An injected fault caused this/,
  );
});

it('the post-mortem gives the number of failed requests as unknown while all nodes were dead', () => {
  for (const slot of slots) end(slot, 'killed');
  expect(
    incidentReportIn(explainIncident(facts))
      .figures.slice(1, 4)
      .map(({ value }) => value),
  ).toEqual(['unknown', '10 s', 'none recorded']);
});

it('the post-mortem of a slow disk charts fsync latency first, then commit latency and the write rate', () => {
  suffer(slots, { fsyncP50Ms: 300, longestSyncMs: 320, commitP99Ms: 600 });
  const { title, series } = incidentReportIn(explainIncident(facts));
  expect(title).toBe('Commits took up to 600 ms: slow disk on 3 nodes');
  expect([...new Set(series.map((key) => key.split('/')[1]))]).toEqual([
    'fsyncP99Ms',
    'commitP99Ms',
    'writesPerSecond',
  ]);
});

it("the post-mortem's title says so if nothing unusual was recorded, or the cause is not known", () => {
  expect(incidentReportIn(explainIncident(facts))).toMatchObject({
    title: 'Nothing unusual was recorded',
    figures: [],
    timeline: [],
  });
  suffer(slots, { commitP99Ms: 600 });
  expect(incidentReportIn(explainIncident(facts)).title).toBe('Commits took up to 600 ms: cause not known');
});

it('every cause that a post-mortem can report has a short name of at most six words', () => {
  expect(
    [...causeRules.values()].map(({ brief }) => brief('node-1')).filter((text) => text.split(' ').length > 6),
  ).toEqual([]);
});

it.each(['UTC', 'Europe/Berlin', 'America/New_York'])('post-mortem times in %s parse alike in Tokyo', (timeZone) => {
  cutOff();
  // The clocks in Berlin showed this time twice.
  const explanation = { ...explainIncident(facts, timeZone), fromUnixMs: Date.parse('2025-10-26T00:30Z') };
  const text = postMortemMarkdown(explanation, { cluster: 'orders', timeZone }).join('\n');
  const times = text.match(/\d{4}-\S+ [\d:]{8}( UTC| [+-][\d:]+)?( \(\S+\))?/g) ?? [];
  expect(times.map((time) => parseTimeInput(time, { nowUnixMs: at(60), timeZone: 'Asia/Tokyo' }))).toEqual([
    explanation.fromUnixMs,
    explanation.toUnixMs,
    ...incidentReportIn(explanation).timeline.map(({ atUnixMs }) => atUnixMs),
  ]);
});

it("a user's text is escaped in the Markdown post-mortem", () => {
  inject({ title: '![x](http://a)\n# <b>' });
  const text = postMortemMarkdown(explainIncident(facts), { cluster: 'orders', timeZone: 'UTC' }).join('\n');
  expect(text).toContain(String.raw` \# \<b\>`);
  expect(text).toMatch(/ `"?!\[x\]\(http:\/\/a\)` /);
});

it.each([
  ['www.example.org', '`www.example.org`'],
  ['ask @ann about #12', 'ask `@ann` about `#12`'],
  ['example.org/x', '`example.org/x`'],
  ['` `@ann``', '\\` ``` `@ann`` ```'],
])('the Markdown post-mortem keeps %s from becoming a link or a mention', (text, written) => {
  expect(
    postMortemMarkdown({ ...explainIncident(facts), notKnown: [text] }, { cluster: 'orders', timeZone: 'UTC' }),
  ).toContain(`- ${written}`);
});

function deleteKeys(keys: number, revision: number, { toRevision = revision, prefix = 'config/' } = {}): void {
  const author = { kind: 'client', address: '10.0.0.7', certificate: 'api', user: null } as const;
  const revisions = { fromRevision: revision, toRevision };
  const deletion = { keys, isAtLeast: false, prefix, ...revisions, stamp: { atUnixMs: at(22), author } };
  for (const slot of slots)
    node(slot).events.push({ atUnixMs: at(25 + slot), kind: 'massDeletion', text: '', deletion });
}

it.each([
  [
    'config/',
    [{ kind: 'undoDeletion', prefix: 'config/', client: 'api', sinceUnixMs: at(22) - 1, untilRevision: 900 }],
  ],
  ['', []],
])('a post-mortem offers to undo a mass deletion under "%s" only if that is a real prefix', (prefix, remedies) => {
  deleteKeys(3000, 812, { toRevision: 900, prefix });
  expect(explainIncident(facts).causes.flatMap((cause) => cause.remedies ?? [])).toMatchObject(remedies);
});

it('the post-mortem names a mass deletion of keys once, at its own time, although the nodes were healthy', () => {
  deleteKeys(3000, 812);
  const text = '3,000 keys under config/ were deleted in revision 812 by api at 10.0.0.7.';
  expect(incidentReportIn(explainIncident(facts))).toMatchObject({
    title: '3,000 keys were deleted',
    timeline: [{ atUnixMs: at(22), text }],
  });
  const explanation = explainIncident(facts);
  expect(explanation.sentence).toMatch(/^3,000 keys were deleted at [\d:]+, while the nodes were healthy/);
  expect(incidentFindingsByRole(explanation).todo).toMatchObject([
    { remedies: [{ kind: 'undoDeletion', revision: 812 }] },
  ]);
  expect(explanation.ruledOut.map(({ cause }) => cause)).not.toContain('keysDeleted');
  facts.fromUnixMs = at(23);
  expect(incidentReportIn(explainIncident(facts)).timeline).toEqual([]);
});

it("the post-mortem's title names a mass deletion of keys rather than an injected fault that affected no client", () => {
  inject({ kind: 'partition' });
  expect(incidentReportIn(explainIncident(facts)).title).toMatch(/partition/i);
  deleteKeys(3000, 812);
  expect(incidentReportIn(explainIncident(facts)).title).toBe('3,000 keys were deleted');
});

it('the post-mortem of an outage keeps its title when keys were also deleted, and adds the three largest deletions to the timeline', () => {
  inject({ kind: 'partition' });
  cutOff();
  for (const keys of [100, 200, 300, 400]) deleteKeys(keys, keys);
  const { title, timeline } = incidentReportIn(explainIncident(facts));
  expect(title).toContain('partition');
  expect(timeline.flatMap(({ text }) => /^\d+(?= keys)/.exec(text) ?? [])).toEqual(['400', '300', '200']);
  expect(timeline.length).toBeLessThanOrEqual(10);
});

it('the post-mortem does not describe TLS handshakes that clients aborted as refused', () => {
  suffer([1], { commitP99Ms: 900, abortedHandshakes: 2 });
  const { report } = explainIncident(facts);
  expect(report?.figures).toContainEqual({
    label: 'Failed connections',
    value: '20',
    note: 'clients aborted all of them',
  });
  expect(report?.changes).toContainEqual(
    expect.objectContaining({ signal: 'refusedHandshakes', label: 'Failed connections' }),
  );
});

it.each([
  [0, 'none failed during the main effect'],
  [1, 'only 1 failed during the main effect'],
])('a post-mortem says how few failed requests fell inside the outage (%i inside)', (rejectedCalls, note) => {
  suffer([1], { hasQuorum: 0 });
  Object.assign(node(2).samples[25] ?? {}, { rejectedCalls });
  Object.assign(node(2).samples[38] ?? {}, { rejectedCalls: 2 });
  expect(explainIncident(facts).report?.figures[1]?.note).toContain(note);
});

it.each([
  [{ okCalls: 0, timedOutCalls: 2 }, /^Requests failed, but the records do not name/],
  [{ okCalls: 0 }, /^No request was recorded/],
  [{ okCalls: null }, /^It is unknown which clients/],
])('the post-mortem says why it names no affected client for an outage with %j', (calls, note) => {
  for (const slot of slots) hear(slot, nothing);
  const outage = { hasQuorum: 0, decidedUpTo: 200, writes: 0, ...calls };
  suffer(slots, outage);
  expect(incidentReportIn(explainIncident(facts)).clientsNote).toMatch(note);
});
