/**
 * `npm run bench -- large-store`: getting the data out of one provisioned node, beside one of etcd, over TLS.
 *
 *   --keys N         in whole hundreds (2,000,000)
 *   --value-bytes N  (1,500)
 *   --rounds N       (3); the table has the medians
 */
import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { makeStateDir } from '../fixtures/engine/engine-under-test.ts';
import { dist } from '../fixtures/built.ts';
import { run } from '../lab/command.ts';
import { accessSchema } from './far/ledger.ts';
import { Operator } from './far/operator.ts';
import { leaderOf, startEtcdCluster } from './node/clusters.ts';
import { rowsOf, type Sample, tableOf } from './node/figures.ts';
import type { ClientFiles } from './load/program.ts';
import { parseCount } from './options.ts';
import { peerName } from './peer-etcd.ts';

const LONG = { timeoutMs: 3_600_000 };
const text = (usual: string) => ({ type: 'string', default: usual }) as const;

export async function benchLargeStore(args: readonly string[]): Promise<void> {
  const options = { keys: text('2000000'), 'value-bytes': text('1500'), rounds: text('3') };
  const { values } = parseArgs({ args: [...args], options });
  for (const [name, value] of Object.entries(values)) parseCount(name, value);
  await using ending = new AsyncDisposableStack();
  const folder = ending.adopt(makeStateDir(), (path) => rmSync(path, { recursive: true, force: true }));
  const [state, file] = [join(folder, 'state'), join(folder, 'saved')];
  const operator = ending.adopt(new Operator(state), async (one) => void (await one.run(['lab', 'down', '--yes'])));
  await operator.run(['lab', 'up', '--hosts', '1']);
  await operator.run(['cluster', 'create', 'bench', '--hosts', 'host-1']);
  const access = accessSchema.parse(await operator.run(['cluster', 'access', 'bench']));
  const peer = await leaderOf(ending.adopt(await startEtcdCluster(1, { hasClientTls: true }), (one) => one.close()));
  const stores = [
    { cluster: 'synod', endpoint: access.endpoints.join(), ...access.tls },
    { cluster: 'etcd', endpoint: `https://127.0.0.1:${peer.clientPort}`, ...(peer.clientFiles as ClientFiles) },
  ];
  const fill = [
    process.execPath,
    join(import.meta.dirname, 'far/fill.ts'),
    values.keys,
    values['value-bytes'],
  ] as const;
  await Promise.all(stores.map(({ endpoint, ca, cert, key }) => run([...fill, endpoint, ca, cert, key], LONG)));

  const samples: Sample[] = [];
  const measure = async (scenario: string, cluster: string, words: readonly string[]) => {
    const figures = await timed(words, file);
    process.stderr.write(`${scenario}: ${cluster}: ${JSON.stringify(figures)}\n`);
    for (const [figure, value] of Object.entries(figures)) samples.push({ scenario, figure, cluster, value });
  };
  const synod = [process.execPath, join(dist, 'cli/synod.js'), '--state', state];
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const { cluster, endpoint, ca, cert, key } of stores) {
      const etcdctl = ['etcdctl', '--endpoints', endpoint, '--cacert', ca, '--cert', cert, '--key', key];
      await measure('first page', cluster, [...etcdctl, 'get', 'data/', '--prefix', '--limit=500', '--keys-only']);
      await measure('snapshot save', cluster, [...etcdctl, 'snapshot', 'save', file]);
    }
    await measure('cluster backup', 'synod', [...synod, 'cluster', 'backup', 'bench', '--to', file]);
    await measure('kv list', 'synod', [...synod, 'kv', 'list', 'data/']);
  }
  const ofEtcd = samples.filter(({ cluster, scenario }) => cluster === 'etcd' && scenario === 'snapshot save');
  samples.push(...ofEtcd.map((sample) => ({ ...sample, scenario: 'cluster backup' })));
  process.stdout.write(`${tableOf(rowsOf(samples))}\nBeside ${peerName()}. Below 1, Synod is better.\n`);
}

/** Measures a command with GNU time, and removes the file that it may have written. */
async function timed(words: readonly string[], file: string): Promise<Record<string, number>> {
  await run(['sync'], LONG);
  await run(['time', '-f', '%e %M', '-o', `${file}.time`, ...words], LONG);
  const [seconds = NaN, kibibytes = NaN] = readFileSync(`${file}.time`, 'utf8').split(' ').map(Number);
  const written = statSync(file, { throwIfNoEntry: false });
  rmSync(file, { force: true });
  return {
    seconds,
    'memory of the command, MB': kibibytes * 0.001024,
    ...(written && { 'file, MB': written.size / 1e6 }),
  };
}
