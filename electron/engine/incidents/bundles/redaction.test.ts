import { beforeEach, describe, expect, it } from 'vitest';
import * as z from 'zod';
import type { RevisionAuthor } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import { stringOf } from '../../../../cluster-node/shared/contract/common/string-kinds.ts';
import { nodeDutiesSchema } from '../../../../cluster-node/shared/contract/services/duties.ts';
import { healthProblemOf } from '../../../../cluster-node/shared/judgement/health-problem.ts';
import { clusterPlanSchema } from '../../../contract/changes/clusters.ts';
import { describeSettingChanges, titleWithChanges } from '../../../contract/model/settings.ts';
import type { BundleRecords } from '../../../contract/incidents/bundle.ts';
import type { Incident } from '../../../contract/incidents/incidents.ts';
import type { AuditEntry } from '../../../contract/state/audit.ts';
import type { TimelineEvent } from '../../../contract/state/timeline-event.ts';
import { explainIncident } from '../causes/explain.ts';
import { calmDown, facts, node } from '../causes/records-under-test.ts';
import { NO_RECORDS, redactedFacts } from './facts-under-test.ts';
import { addressReplacer, machineNamesIn } from './pure/addresses.ts';
import type { Declared, RedactionOptions } from './pure/redactor.ts';
import { redactBundleParts } from './pure/scrub.ts';

const DEFAULT = { keyNames: false, replaceAddresses: false };
const WITH_KEYS = { ...DEFAULT, keyNames: true };
const ANONYMOUS = { ...DEFAULT, replaceAddresses: true };

function redacted(changes: Partial<BundleRecords>, options: RedactionOptions, attached: Declared[] = []) {
  const attachments = attached.map((one) => ({ ...one, name: 'a' }));
  return redactBundleParts({ records: { ...NO_RECORDS, ...changes }, facts, attachments, machines: [] }, options);
}
const clean = (changes: Partial<BundleRecords>, options = DEFAULT) => redacted(changes, options).records;
const shown = (part: Declared, options = DEFAULT) => redacted({}, options, [part]).attachments[0]?.content;

beforeEach(calmDown);

describe('in a redacted diagnostics bundle, a string field', () => {
  it.for([DEFAULT, WITH_KEYS, ANONYMOUS])('is withheld unless its schema says what it holds, with %j', (options) => {
    const schema = z.object({
      declared: stringOf('safe').max(9).optional(),
      fixed: z.enum(['on', 'off']),
      plain: z.string(),
      strict: z.string().regex(/^\w+$/).optional(),
      byName: z.array(z.record(z.string(), z.number())),
      anything: z.unknown(),
      either: z.discriminatedUnion('kind', [
        z.object({ kind: z.literal('a'), text: stringOf('safe') }),
        z.object({ kind: z.literal('b'), text: z.string() }),
      ]),
    });
    const value = {
      declared: 'v1',
      fixed: 'on',
      plain: 'marker',
      strict: 'marker',
      byName: [{ marker: 1 }],
      anything: { marker: 1 },
      either: { kind: 'b', text: 'marker' },
      later: { count: 2, names: ['marker'] },
    };
    expect(shown({ schema, value }, options)).toEqual({
      declared: 'v1',
      fixed: 'on',
      plain: '[withheld]',
      byName: [{ '[withheld]': 1 }],
      anything: '[withheld]',
      either: { kind: 'b', text: '[withheld]' },
      later: { count: 2, names: ['[withheld]'] },
    });
  });

  it('that holds a client, key or address gets the same placeholder as that name gets in free text', () => {
    const schema = z.object({
      text: stringOf('text'),
      key: stringOf('key'),
      who: stringOf('client'),
      at: stringOf('address'),
    });
    const value = { text: 'billing at lb wrote "jobs/" and jobs/7.', key: 'jobs/', who: 'billing', at: 'lb:2379' };
    expect(shown({ schema, value }, ANONYMOUS)).toEqual({
      text: 'client-1 at address-1 wrote "prefix-1/" and prefix-1/.',
      key: 'prefix-1/',
      who: 'client-1',
      at: 'address-1:2379',
    });
    expect(shown({ schema, value }, WITH_KEYS)).toEqual(value);
  });

  it("of an alert receiver, S3, a proxy or a standby's source cluster names no machine when addresses are anonymized", () => {
    const mail = {
      to: ['marker@mail'],
      from: 'marker@from',
      host: 'marker-smtp',
      port: 25,
      tls: 'none',
      user: 'marker',
    };
    const value = nodeDutiesSchema.parse({
      revision: 1,
      alerts: {
        receivers: [
          { name: 'chat', kind: 'webhook', origin: 'https://marker-chat' },
          { name: 'mail', kind: 'mail', ...mail },
        ],
        silences: [],
        consoleUrl: 'https://marker-console/marker',
      },
      backups: { store: { kind: 's3', url: 'https://marker-s3:9000/marker/a', accessKey: 'marker' } },
      proxy: { url: 'http://marker-proxy:3128', user: 'marker', except: ['.marker-domain'] },
      standby: {
        name: 'marker-etcd:2379',
        etcdClusterId: '1',
        endpoints: ['https://marker-etcd:2379'],
        cert: 'marker',
      },
    });
    const duties = shown({ schema: nodeDutiesSchema, value }, ANONYMOUS);
    expect(JSON.stringify(duties)).not.toContain('marker');
    expect(duties).toMatchObject({ backups: { store: { url: expect.stringMatching(/^https:..address-\d:9000.…$/) } } });
  });
});

describe('a redacted diagnostics bundle', () => {
  const line = (sourceId: string, identifier: string | null, line: string) => ({
    sourceId,
    identifier,
    line,
    position: '1',
    atUnixMs: 1000,
    level: 30,
  });

  it.each([
    ['PASSWORD=hunter2 next', 'PASSWORD=[removed] next'],
    ['{"token":"hun\\"ter 2","n":1}', '{"token":"[removed]","n":1}'],
    ['Authorization: Bearer hunter2', 'Authorization: [removed]'],
    ["etcdctl --user root:hunter2 --password 'hunter 2'", 'etcdctl --user root:[removed] --password [removed]'],
    ['https://ops:hunter2@db1:2379 https://db2:2379', 'https://ops:[removed]@db1:2379 https://db2:2379'],
    ['a -----BEGIN EC PRIVATE KEY-----\nhunter2\n-----END EC PRIVATE KEY----- b', 'a [removed] b'],
  ])('masks %j', (text, wanted) => expect(clean({ journal: [line('n-1', null, text)] }).journal[0]?.line).toBe(wanted));

  it("keeps the kernel lines of a host's systemd journal, but only a count of the lines that may contain commands", () => {
    const kept = line('h-1', 'kernel', 'Out of memory: Killed process 7');
    const others = [
      line('h-1', 'sudo', 'COMMAND=/bin/etcdctl put a hunter2'),
      line('h-1', 'systemd', 'Started run-u7.service - /bin/mysql -phunter2'),
    ];
    expect(clean({ journal: [kept, ...others] })).toMatchObject({
      journal: [kept],
      missing: [expect.stringMatching(/: 2\.$/)],
    });
  });

  it('includes the names of stored keys only if asked to, and never the digest of a value', () => {
    const actions = [
      {
        kind: 'keyPut',
        title: 'Write a b',
        outcome: 'SHA-256 ab12',
        why: 'a b was wrong',
        nextStep: 'Read a b.',
      } as AuditEntry,
    ];
    expect(clean({ actions }).actions).toEqual([
      { kind: 'keyPut', title: 'Write a key', outcome: null, why: null, steps: [], commands: [] },
    ]);
    expect(clean({ actions }, WITH_KEYS).actions).toMatchObject([{ title: 'Write a b', outcome: null }]);
  });

  it('omits the outcome text of an audit entry from another console, which may name unknown machines, but keeps its signature status', () => {
    const actions = [
      { kind: 'nodeStop', outcome: 'db9 did not answer', isOfOtherConsole: true, signature: 'unsigned' } as AuditEntry,
    ];
    expect(clean({ actions }).actions).toMatchObject([{ outcome: null, signature: 'unsigned' }]);
  });

  it.for([
    'keyDelete',
    'keyRestore',
    'keysImportFile',
    'keysUndo',
    'leaseRevoke',
    'roleAdd',
    'roleGrant',
    'roleRevoke',
    'aLaterKind',
  ])('has no key name from an audit entry of the kind %s', (kind) => {
    const actions = [{ kind, title: 'config/db', outcome: 'config/db', why: 'config/db' } as AuditEntry];
    expect(JSON.stringify(clean({ actions }).actions)).not.toContain('config/db');
  });

  it('does not name a rate-limited client in the audit log, the timeline or a chart annotation when addresses are anonymized', () => {
    const [title, outcome] = ['Limit web1 to 5 requests', 'web1 is limited.'];
    const records = {
      actions: [{ kind: 'clientLimit', title, outcome } as AuditEntry],
      events: [
        { subject: title, text: '(started)' },
        { subject: 'web1', text: 'is limited.' },
      ] as TimelineEvent[],
      marks: [{ title, fromUnixMs: 0, toUnixMs: null }],
    };
    expect(JSON.stringify(clean(records, ANONYMOUS))).not.toContain('web1');
    expect(clean(records)).toMatchObject(records);
  });

  it.for<RevisionAuthor>([
    { kind: 'client', address: '10.0.0.7', certificate: 'web1', user: 'ann' },
    { kind: 'console', address: '10.0.0.7', operator: 'ann@web1', why: 'config/ was wrong' },
  ])('names neither the $kind that deleted many keys, nor their prefix', (author) => {
    const stamp = { atUnixMs: facts.fromUnixMs, author };
    const deletion = { keys: 500, isAtLeast: false, prefix: 'config/', fromRevision: 7, toRevision: 7, stamp };
    const nodes = [{ ...node(1), events: [{ atUnixMs: stamp.atUnixMs, kind: 'massDeletion', text: '', deletion }] }];
    const hidden = redactedFacts({ ...facts, nodes });
    const text = JSON.stringify([hidden.nodes[0]?.events, explainIncident(hidden).report?.timeline]);
    expect(text).toMatch(/500 keys under prefix-1\/ were deleted in revision 7 by client-1 .*address-1/);
    expect(text).not.toMatch(/config|web1|\bann|10\.0/);
  });

  const lockout = 'The larger requests of Billing Service at 10.0.0.7 would be refused.';

  it('does not name the clients that a planned change would lock out, when addresses are anonymized', () => {
    const plan = {
      schema: clusterPlanSchema,
      value: { warnings: [lockout], risks: [{ kind: 'lockout', text: lockout }] },
    };
    const text = 'This change would refuse clients.';
    expect(shown(plan, ANONYMOUS)).toEqual({ warnings: [text], risks: [{ kind: 'lockout', text }] });
    expect(shown(plan)).toEqual(plan.value);
  });

  it('does not name the clients in the error of an operation that would have locked them out, when addresses are anonymized', () => {
    const steps = [{ step: 'Apply', state: 'failed', detail: `host-1: ${lockout.toLowerCase()}` }];
    const records = {
      actions: [
        { kind: 'clusterCreate', title: 'Apply orders', result: 'failed', outcome: lockout, steps } as AuditEntry,
      ],
      events: [{ subject: 'The', text: lockout.slice(4) }] as TimelineEvent[],
    };
    const hidden = clean(records, ANONYMOUS);
    expect(JSON.stringify(hidden)).not.toMatch(/billing/i);
    expect(hidden.events).toMatchObject([{ subject: 'Apply orders (failed)' }]);
    expect(clean(records)).toMatchObject(records);
  });

  it('hides a removed tls-san name, even if it has no dot', () => {
    const withNames = (...tlsSans: string[]) => ({ heartbeatMs: 50, electionTimeoutMs: 300, settings: { tlsSans } });
    const changes = describeSettingChanges(withNames('lb', 'vip'), { ...withNames(), settings: {} });
    const title = titleWithChanges('Configure orders', changes);
    const entry: Partial<AuditEntry> = { title, who: 'ann@desk', steps: [], commands: [] };
    expect(addressReplacer(machineNamesIn(entry as AuditEntry))(title)).toBe(
      'Configure orders (tls-san: address-1,address-2 -> none)',
    );
  });

  it('does not name a host that has been removed from the managed hosts', () => {
    const entry: Partial<AuditEntry> = { kind: 'hostAdd', host: 'db3', who: 'ann@desk', steps: [], commands: [] };
    const added = { ...entry, address: 'rack7.example.org' } as AuditEntry;
    const replace = addressReplacer(machineNamesIn(added));
    expect(replace('db3 is rack7.example.org, says ann@desk')).toBe('address-1 is address-2, says ann@address-3');
  });

  it("has no name of a client's certificate or user", () => {
    const client = { address: '10.0.0.7', certificate: 'web1.example.org', user: 'web1.example.org' };
    const bytes = { receivedBytes: 0, sentBytes: 0 };
    const request = { ...bytes, client, agoMs: 0, method: 'KV/Put', prefix: null, outcome: 'ok', tookMs: 1 } as const;
    const clients = [{ ...client, ...bytes, calls: {}, refusedHandshakes: {}, lastFailure: null }];
    const lists = { clients, methods: [], prefixes: [], slowest: [request], largest: [request] };
    const nodes = [{ ...node(1), traffic: [{ atUnixMs: 0, spanMs: 5000, ...lists }] }];
    const traffic = redactedFacts({ ...facts, nodes }).nodes[0]?.traffic;
    expect(traffic?.[0]?.clients).toMatchObject([{ certificate: 'client-1', user: 'client-1' }]);
    expect(JSON.stringify(traffic)).not.toContain('web1');
  });

  it('does not name a client whose certificate expires', () => {
    const cluster = { id: 'c-aaaaaaaa', clusterId: 'c-aaaaaaaa', name: 'orders', hostId: null };
    const ofClient = healthProblemOf('clientCertificateExpiring', cluster, { text: ['web1', ''], part: 'web1' });
    const ofNodes = { ...healthProblemOf('certificatesExpiring', cluster, { text: ['', ''] }), incidentId: 2 };
    const { incidents } = clean(
      { incidents: [{ ...ofClient, incidentId: 1 }, ofNodes] as unknown as Incident[] },
      ANONYMOUS,
    );
    expect(JSON.stringify(incidents)).not.toContain('web1');
    expect(incidents[1]).toMatchObject({ key: ofNodes.key, title: ofNodes.title, text: ofNodes.text });
  });

  it('replaces URLs and domain names that appear only in free text, and keeps file names', () => {
    const replace = addressReplacer([]);
    expect(replace('PUT http://minio:9000/bucket/a: ENOTFOUND s3.example.org.')).toBe(
      'PUT http://address-1:9000/…: ENOTFOUND address-2.',
    );
    const files = 'Node.js read config.json and /etc/a.b for synod-node.service, e.g. at Socket.emit';
    expect(replace(files)).toBe(files);
  });

  it('uses one placeholder for each address, and keeps times and versions', () => {
    const replace = addressReplacer(['db1', 'db1.example.org']);
    expect(replace('192.0.2.1:22, 192.0.2.11 and 192.0.2.1.')).toBe('address-1:22, address-2 and address-1.');
    expect(replace('ops@DB1.example.org db1 db10')).toBe('ops@address-3 address-4 db10');
    expect(replace('[2001:db8::1]:22 ::1 2001:db8:0:0:0:0:0:2 ::ffff:192.0.2.1')).toMatch(
      /^\[address-5\]:22 address-6 address-7 [^.]*address-1$/,
    );
    expect(replace('db1.corp.example is db1. Then')).toMatch(/^address-\d+ is address-4\. Then$/);
    expect(replace('2026-01-31T14:02:11.500Z 24.21.0')).toBe('2026-01-31T14:02:11.500Z 24.21.0');
  });
});
