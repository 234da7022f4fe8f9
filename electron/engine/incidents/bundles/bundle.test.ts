import { gzipSync } from 'node:zlib';
import { describe, expect, it, vi } from 'vitest';
import { healthProblemOf } from '../../../../cluster-node/shared/judgement/health-problem.ts';
import type { AuditEntry } from '../../../contract/state/audit.ts';
import {
  BUNDLE_FORMAT,
  type IncidentBundle,
  MAX_PACKED_BUNDLE_BYTES,
  readBundle,
} from '../../../contract/incidents/bundle.ts';
import { facts, node } from '../causes/records-under-test.ts';
import { addressReplacer, machineNamesIn } from './pure/addresses.ts';
import { withoutCertificateName, withoutClientNames } from './pure/client-names.ts';
import { withoutKeyNames } from './pure/key-names.ts';
import { explainIncident } from '../causes/explain.ts';
import type { RevisionAuthor } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import { redactBundle } from './pure/scrub.ts';

const period = { fromUnixMs: 1000, toUnixMs: 2000 };
const clusterId = 'c-orders01';
const bundle: IncidentBundle = {
  ...BUNDLE_FORMAT,
  ...period,
  madeAtUnixMs: 3000,
  keyNames: false,
  replaceAddresses: false,
  outline: { clusterId, name: 'orders', members: [] },
  incidents: [],
  notes: [],
  events: [],
  actions: [],
  missing: [],
  faults: [],
  journal: [],
  attachments: [],
  history: { atUnixMs: [1000, 2000], series: { [`${clusterId}/leader`]: [1, null] } },
  explanations: [
    { clusterId, ...period, verdict: 'quiet', sentence: '', effect: null, causes: [], ruledOut: [], notKnown: [] },
  ],
};

describe('what leaves the computer', () => {
  const clean = (changes: Partial<IncidentBundle>) => redactBundle({ ...bundle, ...changes }, (text) => text);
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
  ])('%j', (text, wanted) => expect(clean({ journal: [line('n-1', null, text)] }).journal[0]?.line).toBe(wanted));

  it('has no field that is named like a secret', () => {
    const { attachments } = clean({ attachments: [{ name: 'a', content: { tls: { privateKey: 'x', ca: 'y' } } }] });
    expect(attachments[0]?.content).toEqual({ tls: { privateKey: '[removed]', ca: 'y' } });
  });

  it("has only the system's own lines of a host's journal, and counts the others", () => {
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

  it('names keys only on demand, and never has the digest of a value', () => {
    const actions = [
      {
        kind: 'keyPut',
        title: 'Write a b',
        outcome: 'SHA-256 ab12',
        why: 'a b was wrong',
        nextStep: 'Read a b.',
      } as AuditEntry,
    ];
    expect(clean({ actions }).actions).toEqual([{ kind: 'keyPut', title: 'Write a key', outcome: null, why: null }]);
    expect(clean({ actions, keyNames: true }).actions).toMatchObject([{ title: 'Write a b', outcome: null }]);
  });

  it("omits the outcome of another console's entry, which may name unknown machines, and keeps its label", () => {
    const actions = [{ outcome: 'db9 did not answer', isOfOtherConsole: true, signature: 'unsigned' } as AuditEntry];
    expect(clean({ actions }).actions).toMatchObject([{ outcome: null, signature: 'unsigned' }]);
  });

  it.for(['keyDelete', 'keyRestore', 'keysImportFile', 'keysUndo', 'leaseRevoke'])('has no key of a %s', (kind) => {
    const actions = [{ kind, title: 'config/db', outcome: 'config/db', why: 'config/db' } as AuditEntry];
    expect(JSON.stringify(clean({ actions }).actions)).not.toContain('config/db');
  });

  it.for<RevisionAuthor>([
    { kind: 'client', address: '10.0.0.7', certificate: 'web1', user: 'ann' },
    { kind: 'console', address: '10.0.0.7', operator: 'ann@web1', why: null },
  ])('names neither the $kind that deleted many keys, nor their folder', (author) => {
    const stamp = { atUnixMs: facts.fromUnixMs, author };
    const deletion = { keys: 500, isAtLeast: false, prefix: 'config/', fromRevision: 7, toRevision: 7, stamp };
    const nodes = [{ ...node(1), events: [{ atUnixMs: stamp.atUnixMs, kind: 'massDeletion', text: '', deletion }] }];
    const hidden = withoutClientNames(withoutKeyNames({ ...facts, nodes }));
    const text = addressReplacer([])(
      JSON.stringify([hidden.nodes[0]?.events, explainIncident(hidden).report?.timeline]),
    );
    expect(text).toMatch(/500 keys under prefix-1\/ were deleted in revision 7 by client-1 .*address-1/);
    expect(text).not.toMatch(/config|web1|\bann|10\.0/);
  });

  it('has no name of a host that has left the fleet', () => {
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
    const traffic = withoutClientNames({ ...facts, nodes }).nodes[0]?.traffic;
    expect(traffic?.[0]?.clients).toMatchObject([{ certificate: 'client-1', user: 'client-1' }]);
    expect(JSON.stringify(traffic)).not.toContain('web1');
  });

  it('does not name a client whose certificate expires', () => {
    const cluster = { id: 'c-aaaaaaaa', clusterId: 'c-aaaaaaaa', name: 'orders', hostId: null };
    const ofClient = healthProblemOf('clientCertificateExpiring', cluster, { text: ['web1', ''], part: 'web1' });
    const ofNodes = { ...healthProblemOf('certificatesExpiring', cluster, { text: ['', ''] }), incidentId: 2 };
    const { key, title, text } = withoutCertificateName({ ...ofClient, incidentId: 1 });
    expect(key + title + text).not.toContain('web1');
    expect(withoutCertificateName(ofNodes)).toBe(ofNodes);
  });

  it('has one name for each address, and keeps times and versions', () => {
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

describe('a file from a stranger', () => {
  const packed = (changes: object) => gzipSync(JSON.stringify({ ...bundle, ...changes }));

  it("refuses another program's JSON without parsing it, even if it quotes a bundle", async () => {
    const log = JSON.stringify({ format: 'other', line: JSON.stringify({ format: bundle.format }) });
    using parse = vi.spyOn(JSON, 'parse');
    await expect(readBundle(new Blob([gzipSync(log)]))).rejects.toThrow('not an incident bundle');
    expect(parse.mock.calls.filter(([text]) => text.includes('"format":"other"'))).toEqual([]);
  });

  it('is read if it is a bundle', async () => expect(await readBundle(new Blob([packed({})]))).toEqual(bundle));

  it('gets a report and explicit values if 0.3.0 wrote it', async () => {
    const period = { fromUnixMs: bundle.fromUnixMs, toUnixMs: bundle.toUnixMs };
    const proof = (key: string) => ({ ...period, text: 'Writes stopped.', link: { kind: 'chart', keys: [key] } });
    const cause = { ...period, cause: 'slowDisk', title: 'Slow disk', text: '', nodeIds: [], hostIds: [] };
    const { report: _, ...explanation } = bundle.explanations[0]!;
    const { explanations, faults } = await readBundle(
      new Blob([
        packed({
          explanations: [{ ...explanation, effect: proof('b'), causes: [{ ...cause, evidence: [proof('a')] }] }],
          faults: [{ ...period, faultId: 'f-00000001', title: 'a | b' }],
        }),
      ]),
    );
    const report = { title: 'Slow disk', effect: 'Writes stopped.', series: ['a', 'b'] };
    expect(explanations).toMatchObject([{ report, causes: [{ explains: true }] }]);
    expect(faults).toMatchObject([{ kind: 'command', nodeIds: [] }]);
  });

  it('is read if it was unpacked', async () => {
    expect(await readBundle(new Blob([JSON.stringify(bundle, null, 2)]))).toEqual(bundle);
    const fromWindows = Buffer.from(`\ufeff\r\n${JSON.stringify(bundle)}`, 'utf16le');
    expect(await readBundle(new Blob([fromWindows]))).toEqual(bundle);
  });

  it.each([
    ['is empty', () => Buffer.alloc(0), /not an incident bundle/],
    ['is cut short', () => packed({}).subarray(0, -9), /damaged or incomplete/],
    ['is other JSON', () => gzipSync('null'), /not an incident bundle/],
    ['is of a later format', () => packed({ version: 2 }), /format version 2.*newer version/],
    ['has uneven series', () => packed({ history: { atUnixMs: [1], series: { a: [] } } }), /damaged at "history"/],
    [
      'has a time that no date holds',
      () => packed({ explanations: [{ ...bundle.explanations[0], toUnixMs: 1e20 }] }),
      /out of range/,
    ],
    [
      'is nested deeply',
      () => packed({ attachments: [{ name: 'a', content: JSON.parse('['.repeat(99) + ']'.repeat(99)) }] }),
      /more than 64 levels deep/,
    ],
    ['is too large', () => Buffer.alloc(MAX_PACKED_BUNDLE_BYTES + 1), /The file exceeds/],
    [
      'unpacks to too much',
      () => gzipSync(Buffer.alloc(129 << 20, ' '), { level: 1 }),
      /When unpacked, the file exceeds/,
    ],
  ])(
    'is refused if it %s',
    async (_, content, why) => {
      await expect(readBundle(new Blob([content()]))).rejects.toThrow(why);
    },
    240_000,
  );
});
