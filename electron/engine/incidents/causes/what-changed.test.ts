import { beforeEach, expect, test } from 'vitest';
import type { ClientTraffic } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { DatedChange } from '../../../contract/incidents/causes.ts';
import { incidentReportIn, whatChangedLines } from '../../../shared/post-mortem.ts';
import { explainIncident } from './explain.ts';
import { indexIncidentFacts } from './facts.ts';
import { at, calmDown, end, facts, node } from './records-under-test.ts';
import { whatChangedIn } from './what-changed.ts';

beforeEach(calmDown);

const change = (
  second: number,
  host: string | null,
  more: Pick<DatedChange, 'kind' | 'text'> & Partial<DatedChange>,
) => ({
  atUnixMs: at(second),
  host,
  ...more,
});
const login = { kind: 'login', text: 'ann logged in from 192.0.2.9' } as const;
const upgrade = { kind: 'package', text: 'the package libc6 2.36 was upgraded' } as const;

test('the post-mortem lists system changes on the affected host shortly before the problem first and on the timeline, but not as a cause', () => {
  end(2, 'killed');
  const without = explainIncident(facts);
  facts.changes = {
    found: [
      change(-4000, 'db2', { kind: 'reboot', text: 'the host booted' }),
      change(-900, 'db1', upgrade),
      change(-800, 'db2', upgrade),
      change(5, 'db2', { kind: 'dropIn', text: 'the drop-in a.conf was written' }),
      change(6, 'db3', { kind: 'mount', text: 'the mount /a (tmpfs) appeared' }),
      change(2, 'db2', login),
      change(10, 'db2', login),
      change(28, 'db2', { kind: 'dropIn', text: 'the drop-in a.conf was removed' }),
    ],
    unread: ['db1', 'db3'].map((host) => ({ host, text: 'No log.' })),
  };
  const explanation = explainIncident(facts);
  const report = incidentReportIn(explanation);
  expect(whatChangedLines(report, 'UTC').map((line) => line.replaceAll(/2026-03-01 | UTC/g, ''))).toEqual([
    '14:02:05  db2: the drop-in a.conf was written (15 s before the problem)',
    '14:02:10  db2: ann logged in from 192.0.2.9 (10 s before the problem; 2 times since 14:02:02)',
    '14:02:28  db2: the drop-in a.conf was removed',
    '14:02:06  db3: the mount /a (tmpfs) appeared',
    '13:48:40  db1, db2: the package libc6 2.36 was upgraded (once on each since 13:47:00)',
    'db1, db3: No log.',
  ]);
  expect(report.timeline.filter(({ isChange }) => isChange).map(({ atUnixMs }) => atUnixMs)).toEqual(
    [5, 10, 28].map(at),
  );
  expect([explanation.causes, explanation.sentence]).toEqual([without.causes, without.sentence]);
});

test('the post-mortem of a period without a problem lists the system changes on hosts, and marks none as suspect', () => {
  facts.changes = { found: [change(16, 'db1', upgrade)], unread: [] };
  const { whatChanged, timeline } = incidentReportIn(explainIncident(facts));
  expect([whatChanged?.changes.map(({ leadMs }) => leadMs), timeline]).toEqual([[undefined], []]);
});

test("the post-mortem marks a user's deletion as suspect if requests from that user's address then fail anonymously, but not another user's deletion", () => {
  const author = { address: '192.0.2.9', certificate: 'root', user: null };
  const deleted = (user: string) =>
    change(18, null, { kind: 'access', text: `deleted the user ${user}`, author, clients: [user] });
  facts.changes = { found: [deleted('mail'), deleted('shop')], unread: [] };
  const usage = { address: '192.0.2.7', certificate: null };
  const clients = [
    { ...usage, user: 'shop' },
    { ...usage, user: null },
  ];
  node(1).traffic = [{ atUnixMs: at(20), spanMs: 5000, clients } as ClientTraffic];
  const problem = { period: { fromUnixMs: at(20), toUnixMs: at(30) }, reasons: [], clients: ['192.0.2.7'] };
  expect(whatChangedIn(indexIncidentFacts(facts, 'UTC'), problem)?.changes).toMatchObject([
    { text: "root at 192.0.2.9 deleted the user shop through etcd's API", leadMs: 2000 },
    { text: "root at 192.0.2.9 deleted the user mail through etcd's API", leadMs: undefined },
  ]);
});
