import { beforeEach, expect, test } from 'vitest';
import type { Incident } from '../../../contract/incidents/incidents.ts';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, node, suffer } from './records-under-test.ts';

beforeEach(calmDown);

function explain(more: Partial<Incident>) {
  const times = { beganAtUnixMs: at(20), endedAtUnixMs: at(30) };
  const subject = {
    clusterId: facts.clusterId,
    hostId: null,
    title: 'orders had trouble',
    ...times,
    ...more,
  } as Incident;
  const period = { fromUnixMs: subject.beganAtUnixMs, toUnixMs: subject.endedAtUnixMs ?? 0 };
  return explainIncident({ ...facts, incidents: [subject], subject }, 'UTC', period);
}

function loseIdleNode(): void {
  for (const sample of node(2).samples) sample.writes = 0;
  end(2, 'killed');
}

test('a few slow commits while a node is down do not take the headline, and are not denied', () => {
  loseIdleNode();
  for (const sample of node(1).samples.slice(27, 29)) sample.commitP99Ms = 158;
  const { effect, report, sentence } = explain({ kind: 'nodeDown' });
  expect([effect, report?.title]).toEqual([null, 'node-2 killed']);
  expect(sentence).toMatch(/^The records show that node-2/);
});

test("a backup incident's post-mortem is not about an outage of that time, and rules nothing out", () => {
  end(1, 'killed');
  expect(explain({ kind: 'backup' })).toMatchObject({
    effect: null,
    report: { title: 'orders had trouble: cause not known' },
    causes: [{ cause: 'killed', explains: false }],
    ruledOut: [],
  });
});

test("a change is dated from the incident's beginning if the main cause came later", () => {
  loseIdleNode();
  const found = [{ atUnixMs: at(12), kind: 'sudo', host: 'db2', text: 'ops used sudo to run systemctl' } as const];
  Object.assign(facts, { changes: { found, unread: [] } });
  const { report } = explain({ kind: 'nodeDown', beganAtUnixMs: at(17) });
  expect(report?.whatChanged?.changes).toMatchObject([{ leadMs: 5000 }]);
});

test.each([
  ['clientsUnauthorized', 'an expired client certificate', () => suffer([1], { expiredHandshakes: 5 })],
  ['crashed', 'a node that exited with an error', () => end(2, 'failed', { exitReason: 'watchdog' })],
  ['clientPortBlocked', 'a host that was off', () => end(2, 'hostRestarted')],
])('%s is not ruled out beside %s', (cause, _, happen) => {
  happen();
  const ruledOut = explainIncident(facts).ruledOut.map((one) => one.cause);
  expect(ruledOut).toContain('quotaReached');
  expect(ruledOut).not.toContain(cause);
});
