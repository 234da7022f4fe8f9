/** The manual teaches the formats of drills and cluster files by example, so the examples must be valid. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readClusterFile } from '../../../electron/engine/changes/cluster-file/read-file.ts';
import { parseDrill } from '../../../electron/engine/drills/file/drill-file.ts';

it.for([
  ['docs/operating/drills.md', parseDrill],
  ['docs/operating/cluster-file.md', readClusterFile],
] as const)('the YAML examples in %s parse', ([page, parse]) => {
  const text = readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8');
  const examples = text.match(/(?<=```yaml\n)name: .*?(?=```)/gs) ?? [];
  expect(examples).not.toEqual([]);
  for (const example of examples) expect(() => parse(example, page)).not.toThrow();
});
