import { describe, expect, it } from 'vitest';
import { type JsonDiff, diffJson, applyJsonDiff, jsonDiffSchema, toJsonDiffs, fromJsonDiffs } from './json-diff.ts';

describe('a JSON diff', () => {
  const before: { hosts: { id: number; cpu: number | null }[]; version: string; note: string } = {
    hosts: [
      { id: 1, cpu: 0.1 },
      { id: 2, cpu: null },
    ],
    version: 'x',
    note: 'old',
  };

  it.each<[string, unknown, unknown]>([
    [
      'another figure',
      before,
      {
        ...before,
        hosts: [
          { id: 1, cpu: 0.1 },
          { id: 2, cpu: 0.3 },
        ],
      },
    ],
    ['one more', before, { ...before, hosts: [...before.hosts, { id: 3, cpu: 0 }] }],
    ['one less', before, { ...before, hosts: before.hosts.slice(1) }],
    ['none at all', before, { ...before, hosts: [] }],
    ['a key that went away', before, { hosts: before.hosts, version: 'x' }],
    ['a key that came', before, { ...before, more: { a: 1 } }],
    ['null for a thing', before, { ...before, hosts: null }],
    ['a thing for null', { at: null }, { at: { deep: [1] } }],
    ['an object for an array', { at: [1] }, { at: { 0: 1 } }],
    ['something else', before, 7],
    ['a key that is undefined now', { a: 1, b: 2 }, { a: 1, b: undefined }],
    ['a key that every object has', { a: 1 }, { a: 1, toString: 'x' }],
  ])('reproduces the new value when applied (%s)', (_what, from, to) => {
    const change = diffJson(from, to) as JsonDiff;
    const sent = jsonDiffSchema.parse(JSON.parse(JSON.stringify(change)));
    expect(applyJsonDiff(from, sent)).toEqual(to);
  });

  it('keeps unchanged parts identical and reports no change for equal values', () => {
    const after = structuredClone(before);
    expect(diffJson(before, after)).toBeNull();
    after.hosts[1] = { id: 2, cpu: 0.3 };
    const change = diffJson(before, after) as JsonDiff;
    expect(change).toEqual({ of: { hosts: { of: { 1: { of: { cpu: { is: 0.3 } } } } } } });
    const found = applyJsonDiff(before, change) as typeof before;
    expect(found.hosts[0]).toBe(before.hosts[0]);
    expect(before.hosts[1]?.cpu).toBeNull();
  });

  it('replaces a whole object if most of its fields changed', () => {
    const change = diffJson({ sync: { p50: 1, p99: 2, max: 9 } }, { sync: { p50: 2, p99: 3, max: 9 } });
    expect(change).toEqual({ of: { sync: { is: { p50: 2, p99: 3, max: 9 } } } });
  });

  it('stream, once decoded, yields the whole original values and skips consecutive duplicates', async () => {
    async function* values() {
      yield* [[1], [1], [1, 2], [2]];
    }
    const read: unknown[] = [];
    for await (const value of fromJsonDiffs<number[]>(toJsonDiffs(values()))) read.push(value);
    expect(read).toEqual([[1], [1, 2], [2]]);
  });
});
