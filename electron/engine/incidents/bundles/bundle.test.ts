import { gzipSync } from 'node:zlib';
import { describe, expect, it, vi } from 'vitest';
import {
  BUNDLE_FORMAT,
  type IncidentBundle,
  MAX_PACKED_BUNDLE_BYTES,
  readBundle,
} from '../../../contract/incidents/bundle.ts';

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

describe('an untrusted file that is opened as an incident bundle (a diagnostics export)', () => {
  const packed = (changes: object) => gzipSync(JSON.stringify({ ...bundle, ...changes }));

  it("is refused without parsing if it is another program's JSON, even if that quotes a bundle", async () => {
    const log = JSON.stringify({ format: 'other', line: JSON.stringify({ format: bundle.format }) });
    using parse = vi.spyOn(JSON, 'parse');
    await expect(readBundle(new Blob([gzipSync(log)]))).rejects.toThrow('not an incident bundle');
    expect(parse.mock.calls.filter(([text]) => text.includes('"format":"other"'))).toEqual([]);
  });

  it.for([
    ['has millions of records', (text: string) => text.replace('"events":[', `$&${'{},'.repeat(2_100_000)}{}`)],
    ['was cut short before it was packed', (text: string) => text.slice(0, -1)],
  ] as const)('is refused without being parsed if it %s', async ([, damage]) => {
    const file = new Blob([gzipSync(damage(JSON.stringify(bundle)))]);
    using parse = vi.spyOn(JSON, 'parse');
    await expect(readBundle(file)).rejects.toThrow('damaged or incomplete');
    expect(parse.mock.calls.some(([text]) => text.includes(bundle.format))).toBe(false);
  });

  it('is read with millions of values in an attachment, and with brackets and quotes in its texts', async () => {
    const changes = { attachments: [{ name: '"[{\\', content: Array(2_100_000).fill(0) }], missing: [']'] };
    expect((await readBundle(new Blob([packed(changes)]))).attachments[0]?.content).toHaveLength(2_100_000);
    const wide = Buffer.from(JSON.stringify({ ...bundle, missing: ['\u225b'] }), 'utf16le');
    expect((await readBundle(new Blob([wide]))).missing).toEqual(['\u225b']);
  });

  it('is read if it is valid', async () => expect(await readBundle(new Blob([packed({})]))).toEqual(bundle));

  it('gets a post-mortem report and the fields of the current format if release 0.3.0 wrote it', async () => {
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

  it('is read if it is uncompressed, also in UTF-16', async () => {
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
