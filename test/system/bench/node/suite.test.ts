import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { type BenchNode, leaderOf, startSynodCluster } from '../../../bench/node/clusters.ts';
import { moveLeadership } from '../../../bench/node/outages.ts';

const main = join(import.meta.dirname, '../../../bench/main.ts');

it('measures real nodes from end to end', { timeout: 120_000 }, async () => {
  const args = [
    'node',
    '--alone',
    '--only',
    'puts,transfer',
    '--callers',
    '8',
    '--rounds',
    '1',
    '--seconds',
    '1',
    '--times',
    '1',
  ];
  const { stdout } = await promisify(execFile)(process.execPath, [main, ...args, '--json']);
  const { rows, failures } = JSON.parse(stdout) as {
    rows: { scenario: string; figure: string; values: { synod: { median: number } } }[];
    failures: string[];
  };
  const of = (scenario: string, figure: string) =>
    rows.find((row) => row.scenario === scenario && row.figure === figure)?.values.synod.median;
  expect(failures).toEqual([]);
  expect(of('puts, 8 callers', 'operations a second')).toBeGreaterThan(1);
  expect(of('puts, 8 callers', 'errors')).toBe(0);
  expect(of('puts, 8 callers', 'leader CPU µs/op')).toBeGreaterThan(0);
  expect(of('transfer of leadership', 'no writes for ms')).toBeGreaterThan(0);
});

it('says what it does not understand', async () => {
  const run = promisify(execFile)(process.execPath, [main, 'node', '--only', 'everything']);
  await expect(run).rejects.toThrow('--only everything: the parts are puts');
});

it('moves leadership to a node that stalls until the leader has given the transfer up', async () => {
  const cluster = await startSynodCluster();
  onTestFinished(() => cluster.close());
  const from = await leaderOf(cluster);
  const to = cluster.nodes.find((node) => node !== from) as BenchNode;
  const pid = await to.pid();
  process.kill(pid, 'SIGSTOP');
  const transfer = (leader: BenchNode) => cluster.transfer(leader, to).finally(() => process.kill(pid, 'SIGCONT'));
  await moveLeadership({ ...cluster, transfer }, { from, to });
  expect(await leaderOf(cluster)).toBe(to);
});
