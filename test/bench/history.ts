/**
 * `npm run bench -- history`: how long the engine takes for the first page of changes, from one node that records them,
 * and for an undo. It exits with 1 if a page takes more than a second.
 *
 *   --revisions N   single puts (1,000,000)
 *   --keys N        that they go to, and that are then deleted and brought back (100,000)
 *   --rounds N      (3); the table has the medians
 */
import { parseArgs } from 'node:util';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import type { KeyChangeFilter } from '../../cluster-node/shared/contract/clients/key-changes.ts';
import { runKeyUndo } from '../../electron/contract/keys/key-undo.ts';
import { writeActivityOf, fetchKeyChangeList } from '../../electron/engine/keys/kv/change-list.ts';
import type { KvDeps } from '../../electron/engine/keys/kv/nodes-to-ask.ts';
import { previewKeyUndo } from '../../electron/engine/keys/kv/undo-preview.ts';
import { runKeyUndoStep } from '../../electron/engine/keys/kv/undo-step.ts';
import { EtcdClient, rangeOfPrefix } from '../../electron/engine/hosts/etcd/client.ts';
import { depsAt } from '../fixtures/fake-engine/keys.ts';
import { leaderOf, startSynodCluster } from './node/clusters.ts';
import { median } from './node/figures.ts';
import { cpuMsOf } from './node/process-usage.ts';
import { parseCount } from './options.ts';

const MOST_MS = 1000;
const CALLERS = 256;
const clusterId = 'c-aaaaaaaa';
const text = (usual: string) => ({ type: 'string', default: usual }) as const;
const any = { clusterId, asKnownBy: null, prefix: '', fromUnixMs: null, toUnixMs: null, by: '', onlyDeletions: false };

export async function benchHistory(args: readonly string[]): Promise<void> {
  const options = { revisions: text('1000000'), keys: text('100000'), rounds: text('3') };
  const { values } = parseArgs({ args: [...args], options });
  const count = (name: keyof typeof values) => parseCount(name, values[name]);
  await using ending = new AsyncDisposableStack();
  const cluster = ending.adopt(await startSynodCluster(1, { isRecording: true }), (one) => one.close());
  const node = await leaderOf(cluster);
  const { clientPort } = node;
  const each = { pid: node.pid(), rounds: count('rounds') };
  const client = ending.adopt(new EtcdClient({ endpoint: `http://127.0.0.1:${clientPort}`, tls: null }), (one) =>
    one.close(),
  );
  const deps = depsAt(clientPort, () => {}, DEFAULT_MAX_REQUEST_BYTES);

  // The one change that the filters find is the oldest.
  await client.put('rare/key', '');
  const [first] = (await fetchKeyChangeList(deps.nodesFor, { ...any, upTo: null, limit: 1 })).changes;
  if (!first?.stamp) throw new Error('the node records no changes');
  const [revisions, keys, value] = [count('revisions'), count('keys'), Buffer.alloc(100)];
  let written = 0;
  const write = async () => {
    while (written < revisions) await client.put(`bench/${written++ % keys}`, value);
  };
  await Promise.all(Array.from({ length: CALLERS }, write));

  const filters: Record<string, Partial<KeyChangeFilter>> = {
    'no filter': {},
    'a prefix with one change': { prefix: 'rare/' },
    'an author without a change': { by: 'nobody' },
    'a period at the start': { toUnixMs: first.stamp.atUnixMs },
    'only deletions': { onlyDeletions: true },
  };
  for (const [name, filter] of Object.entries(filters)) {
    const page = () => fetchKeyChangeList(deps.nodesFor, { ...any, ...filter, upTo: null, limit: 100 });
    if ((await timed(`first page, ${name}`, page, each)) > MOST_MS) process.exitCode = 1;
  }
  await timed('the chart', () => writeActivityOf(deps.nodesFor, { ...any, bucketMs: 1000 }), each);
  const { header, deleted } = await client.deleteRange(rangeOfPrefix(Buffer.from('bench/')));
  await timed(`an undo of ${deleted} keys, with its preview`, () => undo(deps, Number(header?.revision)), {
    ...each,
    rounds: 1,
  });
}

async function undo(deps: KvDeps, revision: number): Promise<void> {
  const target = { kind: 'revisions' as const, spans: [[revision, revision] as [number, number]] };
  const { plan } = await previewKeyUndo(deps, { clusterId, prefix: '', seen: null, target });
  for await (const done of runKeyUndo((step) => runKeyUndoStep(deps, step), { clusterId, plan, why: null }))
    if (done.next === null && done.tallies.returns.count !== plan.total) throw new Error(done.outcome);
}

/** Prints the median in milliseconds, and returns it. On a busy machine, the node's CPU time says more. */
async function timed(name: string, work: () => Promise<unknown>, { pid, rounds }: Record<'pid' | 'rounds', number>) {
  const [times, cpuTimes]: [number[], number[]] = [[], []];
  while (times.length < rounds) {
    const [beganAtMs, cpuMs] = [performance.now(), cpuMsOf(pid)];
    await work();
    times.push(performance.now() - beganAtMs);
    cpuTimes.push(cpuMsOf(pid) - cpuMs);
  }
  const shown = (all: number[]) => `${median(all).toFixed(0).padStart(6)} ms`;
  process.stdout.write(`${shown(times)}, ${shown(cpuTimes)} of the node's CPU: ${name}\n`);
  return median(times);
}
