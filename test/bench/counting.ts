/**
 * `npm run bench -- counting`: what counting calls costs. Three nodes of today, and three of the same build that count
 * nothing, take the same puts. It exits with 1 if today's nodes take 3 % fewer.
 *
 *   --before COMMIT   compare with the nodes of that release instead
 *   --callers LIST    levels of concurrent callers (64,256)
 *   --pairs N         pairs of new clusters, since one start of a program can be luckier than another (4)
 *   --rounds N, --seconds N     how often each pair is measured (4), and how long each time (2)
 *   --json            for machines
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { nodeBundle } from '../fixtures/built.ts';
import { releasedBundle } from '../fixtures/released-bundle.ts';
import { startSynodCluster } from './node/clusters.ts';
import { comparePuts } from './node/side-by-side.ts';

const MOST_PERCENT = 3;
/** Every call is treated as a probe, which is not counted, and no prefix is looked for. */
const WITHOUT_COUNTING = [
  [/new CountedCall\(isProbe \? null : \w+,/, 'new CountedCall(null,'],
  [/counted\.prefix = prefixOfKey\(\w+\)/g, 'counted.prefix = null'],
] as const;

export async function benchCounting(args: readonly string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      before: { type: 'string' },
      callers: text('64,256'),
      pairs: text('4'),
      rounds: text('4'),
      seconds: text('2'),
      json: { type: 'boolean' },
    },
  });
  const folder = mkdtempSync(join(tmpdir(), 'synod-counting-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const bundle = values.before ? releasedBundle(values.before) : bundleWithoutCounting(folder);
  const clusters = { before: () => startSynodCluster(3, { bundle }), today: () => startSynodCluster() };
  await comparePuts({ ...clusters, mostPercent: MOST_PERCENT }, values);
}

function bundleWithoutCounting(folder: string): string {
  let text = readFileSync(nodeBundle, 'utf8');
  for (const [counting, without] of WITHOUT_COUNTING) {
    if (text.search(counting) < 0) throw new Error(`${nodeBundle} no longer contains ${counting}`);
    text = text.replace(counting, without);
  }
  const path = join(folder, 'without-counting.cjs');
  writeFileSync(path, text);
  return path;
}
