import { beforeEach, expect, test } from 'vitest';
import type { ClientTraffic } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { DatedChange } from '../../../contract/incidents/causes.ts';
import { incidentReportIn, whatChangedLines } from '../../../shared/post-mortem.ts';
import { createViewerFilter } from '../../viewer-filter.ts';
import { redactedFacts } from '../bundles/facts-under-test.ts';
import { withKeyNames } from '../tracking/key-names.ts';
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
    '14:02:02  db2: ann logged in from 192.0.2.9 (18 s before the problem)',
    '14:02:05  db2: the drop-in a.conf was written (15 s before the problem)',
    '14:02:10  db2: ann logged in from 192.0.2.9 (10 s before the problem)',
    '14:02:28  db2: the drop-in a.conf was removed',
    '14:02:06  db3: the mount /a (tmpfs) appeared',
    '13:48:40  db2: the package libc6 2.36 was upgraded',
    '13:47:00  db1: the package libc6 2.36 was upgraded',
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

const listed = () =>
  whatChangedLines(incidentReportIn(explainIncident(facts)), 'UTC').map((line) =>
    line.replaceAll(/2026-03-01 | UTC/g, ''),
  );

test('the post-mortem merges equal changes only if they are seconds apart, and shows a command and its later undo in time order', () => {
  end(2, 'killed');
  const boot = { kind: 'reboot', text: 'the host booted' } as const;
  const command = { kind: 'sudo', text: 'ops used sudo to run fsfreeze' } as const;
  const found = [change(-900, 'db1', boot), change(-899, 'db3', boot), change(-600, 'db2', boot)];
  facts.changes = { found: [...found, change(20, 'db2', command), change(30, 'db2', command)], unread: [] };
  expect(listed()).toEqual([
    '14:02:20  db2: ops used sudo to run fsfreeze (about when the problem began)',
    '14:02:30  db2: ops used sudo to run fsfreeze',
    '13:52:00  db2: the host booted',
    '13:47:00  db1, db3: the host booted',
  ]);
});

test('the post-mortem lists only the newest unmarked changes of each kind from before its period, and counts the others', () => {
  const added = Array.from({ length: 50 }, (_, n) => change(n - 900, null, { kind: 'access', text: `added u${n}` }));
  facts.changes = { found: [change(-2000, 'db1', upgrade), ...added], unread: [] };
  expect(listed()).toEqual([
    ...['u49', 'u48', 'u47', 'libc6'].map((name) => expect.stringContaining(name)),
    expect.stringContaining('not listed: 47.'),
  ]);
});

test('the post-mortem names the prefix of a changed permission, but not to viewers or in a bundle without key names', () => {
  const author = { address: '192.0.2.9', certificate: 'root', user: null };
  const grant = { kind: 'access', text: 'granted read-only access to the role a', prefix: 'payroll/', author } as const;
  facts.changes = { found: [change(18, null, grant)], unread: [] };
  expect(listed()[0]).toContain('to the role a for keys under "payroll/"');
  const forViewers = createViewerFilter()([withKeyNames(explainIncident(facts), facts), facts]);
  expect(JSON.stringify([forViewers, redactedFacts(facts)])).not.toContain('payroll');
});
