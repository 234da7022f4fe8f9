import { expect, it } from 'vitest';
import { Random } from '../../cluster-node/shared/basics/random.ts';
import { decodeTextChunks, decodeText, fileSourceOfBlob } from '../contract/basics/text-file.ts';
import { JsonError, JsonReader } from './json-reader.ts';
import { readKeyFilePairs, validateKeyFile } from './key-file-reader.ts';
import { isJson } from './value-text.ts';

const sourceOf = (content: string | Buffer<ArrayBuffer>) => fileSourceOfBlob(new Blob([content]));
const keys = Array.from({ length: 5000 }, (_, at) => ({ key: `k${at}`, value: 'secret '.repeat(10) }));
/** With sorted members, as `jq -S` writes it. Key N is on line 4 N + 5. */
const text = JSON.stringify({ format: 'synod-keys', keys, version: 1 }, null, 2);

it.each([
  ['"k4000",', '"k4000"', 'not valid JSON at line 16006. Check'],
  ['"k4000",', '"k4000,', 'not valid JSON at line 16005. Check'],
  ['"k4000",', '"k4000", // secret', 'not valid JSON at line 16005. Check'],
  ['"k4000"', '"k\\q"', 'not valid JSON at line 16005. Check'],
  ['"k4000"', '['.repeat(200), 'at line 16005. The value there is too large or too deeply nested'],
  ['"k4000"', '4000', 'Entry 4001 of "keys", on line 16007, is not valid'],
  ['"k4000"', '"\\\\x6b7"', 'The key k7 appears twice in the file'],
  ['"version": 1', '"version": 2', 'not a key export'],
  ['"version": 1', '"version": 1, "keys": []', 'not a key export'],
  ['"version": 1', '"version": 1}\n{', 'not valid JSON at line 20006. Check'],
])('a key-value export with a corrupted %s is refused without showing a value (%#)', async (right, wrong, message) => {
  const validating = validateKeyFile(sourceOf(text.replace(right, wrong).replaceAll('\n', '\r\n')));
  await expect(validating).rejects.toThrow(message);
  await expect(validating).rejects.not.toThrow('secret');
});

it('the reader of key-value exports buffers only a little ahead, even if the file is one line', async () => {
  const source = sourceOf(text.replaceAll('\n', ''));
  let [readUpTo, count, maxAhead] = [0, 0, 0];
  const read = (offset: number, length: number) => {
    readUpTo = offset + length;
    return source.read(offset, length);
  };
  for await (const pairs of readKeyFilePairs({ ...source, read })) {
    maxAhead = Math.max(maxAhead, readUpTo / source.size - count / keys.length);
    count += pairs.length;
  }
  expect(count).toBe(keys.length);
  expect(maxAhead).toBeLessThan(0.2);
});

it.each([
  ['a member with a long list', '{"items":[', '{"a":1},', '{}]}'],
  ['a member with a long text', '{"data":"', 'abcdefgh', '"}'],
  ['a list of long lists', '[[', '1,2,3,4,', '5]]'],
  ['a list whose first item is large', '[{"rows":[', '[1],[2],', '[]]}]'],
])(
  'key-value import refuses an unrelated JSON file with %s after reading only its start',
  async (_, start, repeated, end) => {
    const source = sourceOf(start + repeated.repeat(1_000_000) + end);
    let readUpTo = 0;
    const read = (offset: number, length: number) => {
      readUpTo = offset + length;
      return source.read(offset, length);
    };
    await expect(validateKeyFile({ ...source, read })).rejects.toThrow('not a key export');
    expect(readUpTo).toBeLessThan(source.size / 4);
  },
);

it('chunked text decoding gives the same text wherever the chunks end', async () => {
  const sample = '\ufeff{"é": "日本語日本語😀\ufeff",\r\n"b": 1}\r\n';
  const utf32 = Buffer.from(Uint32Array.from(sample, (one) => one.codePointAt(0) ?? 0).buffer);
  const utf16 = () => Buffer.from(sample, 'utf16le');
  for (const bytes of [Buffer.from(sample), utf16(), utf16().swap16(), utf32, Buffer.from('"café crème"', 'latin1')])
    for (let blockBytes = 4; blockBytes < 64; blockBytes += 4) {
      let joined = '';
      for await (const block of decodeTextChunks(sourceOf(bytes), blockBytes)) joined += block;
      expect(joined).toBe(decodeText(bytes));
    }
});

const seed = 7;
it(`the streaming JSON reader accepts and refuses the same texts as JSON.parse (seed ${seed})`, async () => {
  const random = new Random(seed);
  const sample = JSON.stringify({ a: [1, -2.5e30, true, null, {}, []], 'b"\\': { c: 'é\n\u0001' } }, null, 1);
  let valid = 0;
  for (let round = 0; round < 500; round++) {
    const at = random.integer(1, sample.length - 1);
    const edited =
      sample.slice(0, at) + random.pick(Array.from('",:[]{}\\ 0e\n')) + sample.slice(at + random.integer(0, 2));
    const reader = new JsonReader(decodeTextChunks(sourceOf(edited), 4 * random.integer(1, 9)), 1000);
    const reading = reader.value().then((value) => reader.end().then(() => value));
    if (isJson(edited)) valid++;
    expect(await reading.catch((error: unknown) => error instanceof JsonError && 'refused')).toEqual(
      isJson(edited) ? JSON.parse(edited) : 'refused',
    );
  }
  expect(valid).toBeGreaterThan(50);
});

const fileOf = (entries: unknown[]) => Buffer.from(JSON.stringify({ format: 'synod-keys', version: 1, keys: entries }));

it.each([
  [Buffer.from('{"keys":[{"value":"secret'), /^The file is not valid JSON at line 1. The file may be truncated.$/],
  [
    Buffer.from('{"keys":[{"key":"a","value":"secret"},\n]}\n'),
    /^The file is not valid JSON at line 2. .* for a missing or extra comma/,
  ],
  [Buffer.from('\n'), /^The file is empty.$/],
  [Buffer.from('{"items":[]}'), /not a key export/],
  [fileOf([{ key: 'a' }]), /Entry 1 .*either "value" or "base64"/],
  [
    fileOf([
      { key: 'a', value: '' },
      { key: 'b', base64: '!' },
    ]),
    /Entry 2 .*base64/,
  ],
  [
    fileOf([
      { key: 'a', value: '' },
      { key: '\\x61', value: '' },
    ]),
    /a appears twice in the file/,
  ],
  [fileOf([{ key: 'a', value: '\ud800' }]), /unpaired Unicode surrogate/],
])('an invalid key-value export file is refused with the reason (%#)', async (file, reason) => {
  await expect(validateKeyFile(sourceOf(file))).rejects.toThrow(reason);
});

async function blocksOf(content: string) {
  const blocks = [];
  for await (const pairs of readKeyFilePairs(sourceOf(content))) blocks.push(pairs);
  return blocks;
}

const pairsOf = async (content: string) => (await blocksOf(content)).flat();

it('the reader of key-value exports decodes entries in batches, even if values look like the end of an entry', async () => {
  const values = ['[{"a":1},{"b":"é"}]', '},{', ''];
  const entries = keys.map(({ key }, at) => ({ key, value: values[at % values.length] ?? '' }));
  const fileOf = (some: typeof entries) => JSON.stringify({ format: 'synod-keys', version: 1, keys: some });
  expect(await pairsOf(fileOf(entries))).toEqual(
    entries.map(({ key, value }) => ({ key, value: Buffer.from(value).toString('base64'), lease: null })),
  );
  const ordinary = entries.filter(({ value }) => value !== '},{');
  expect((await blocksOf(fileOf(ordinary))).length).toBeLessThan(10);
});

it("the reader of key-value exports accepts etcdctl's JSON, with binary keys, empty values and leases", async () => {
  const output =
    '{"header":{"cluster_id":14841639068965178418,"revision":4},"kvs":[{"key":"YVz/","create_revision":2,"value":"AAEC"},{"key":"Yg==","lease":7587862072907194628}],"count":2}\n';
  expect(await pairsOf(output)).toEqual([
    { key: String.raw`a\\\xff`, value: 'AAEC', lease: null },
    { key: 'b', value: '', lease: expect.stringMatching(/^694d/) },
  ]);
  expect(await pairsOf('{"header":{"revision":4}}')).toEqual([]);
});

it("the reader of key-value exports accepts Consul's format, and takes backslashes in its keys literally", async () => {
  const entries = [
    { key: 'café/', flags: 0, value: '' },
    { key: String.raw`a\n`, flags: 42, value: 'MTAw', namespace: 'default' },
  ];
  expect(await pairsOf(JSON.stringify(entries, null, '\t'))).toEqual([
    { key: 'café/', value: '', lease: null },
    { key: String.raw`a\\n`, value: 'MTAw', lease: null },
  ]);
});

it.each([
  ['{"header":{},"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true,"count":3}', 'only 1 of 3 keys'],
  ['{"header":{},"count":3}', 'only 0 of 3 keys'],
  [`{${'"a":1,'.repeat(13)} and the rest is never read`, 'not a key export'],
  ['{"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"YQ=="}]}', 'The key a appears twice'],
  ['{"kvs":[{"key":"YQ==","value":"a secret"}]}', 'Entry 1 of "kvs", on line 1, is not valid: value: it is not base64'],
  ['{"kvs":[{"key":"YQ==","value":"MQ==","lease":1e999}]}', 'Entry 1 of "kvs", on line 1, is not valid: lease'],
  [`[{"key":"${'é'.repeat(64_001)}","flags":0,"value":""}]`, 'its key is too long'],
  ['{"header":{},"members":[]}', 'not a key export'],
  ['{"kvs":[],"keys":[]}', 'not a key export'],
  ['[{"key":"a","flags":0,"value":""},\n{"key":"b","value":"true"}]', /Entry 2, on line 2, .*"consul kv export"/],
  ['[{"key":"a","flags":0,"value":""}', 'may be truncated'],
  ['{"format":"synod-keys","version":1,"keys":[{"key":"a","value":100}]}', /Entry 1 .*put it in double quotes/],
])('an incomplete or malformed key-value export is refused with the reason (%#)', async (content, message) => {
  await expect(validateKeyFile(sourceOf(content))).rejects.toThrow(message);
});

it.each([
  ['{"header":{},"kvs":[{"key":"YQ==","value":"MQ=="}],"count":1}', []],
  ['{"header":{},"kvs":[{"key":"YQ==","value":"MQ=="}],"count":3}', [expect.stringContaining('1 of 3 keys')]],
  ['{"header":{},"kvs":[{"key":"YQ=="},{"key":"Yg=="}],"count":2}', [expect.stringContaining('--keys-only')]],
])('the etcdctl export %s gets a warning only if it lacks keys or values', async (content, warnings) => {
  expect(await validateKeyFile(sourceOf(content))).toMatchObject({ warnings });
});

it('a large truncated key-value export is refused without being read in full', async () => {
  const read = async () => Buffer.from('{"key":"YQ');
  await expect(validateKeyFile({ size: 200e6, read })).rejects.toThrow('does not end like JSON');
});

it("an etcdctl export can be filtered to keys changed after a revision, but Synod's export cannot", async () => {
  const kvs = [4, 5, 6].map((revision) => ({ key: btoa(`k${revision}`), value: '', mod_revision: revision }));
  const source = { ...sourceOf(JSON.stringify({ header: {}, kvs, count: 3 })), changedAfter: 5 };
  const read: string[] = [];
  for await (const pairs of readKeyFilePairs(source)) read.push(...pairs.map(({ key }) => key));
  expect(read).toEqual(['k6']);
  await expect(validateKeyFile({ ...sourceOf(text), changedAfter: 5 })).rejects.toThrow('only the files of etcdctl');
});
