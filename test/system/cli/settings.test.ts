/** A cluster's settings, and members that a client has added, go from the command line to the record on the hosts. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { listenOn } from '../../../cluster-node/server/net/listen.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { readLabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { AnyClient } from '../../fixtures/etcd/any-call.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { commandsIn } from '../../fixtures/cli/synod.ts';
import { noTerminals, synodAtTerminal } from './at-terminal.ts';

const place = mkdtempSync(join(tmpdir(), 'sy-set-'));
const state = join(place, 'state');
const foreign = createServer();

const commands = commandsIn(place);

async function run(line: string, code = 0): Promise<string> {
  const answer = await commands.run(...line.split(' '));
  const result = JSON.stringify(answer.result);
  expect(answer.code, `${line}: ${result} ${answer.said}`).toBe(code);
  expect(answer.result, line).toHaveProperty('ok');
  return result;
}

afterAll(async () => {
  foreign.close();
  await run('lab down --yes');
  commands.close();
  rmSync(place, { recursive: true });
}, 60_000);

test('cluster settings are validated, applied to nodes, changed and removed', { timeout: 240_000 }, async () => {
  await run('lab up --hosts 1');
  const { address, home } = (await readLabState(labRootFor(state)))!.hosts[0]!;
  const [port = 0, taken = 0] = await freePorts(2);
  await listenOn(foreign, { host: address, port: taken });
  const onHost = (pattern: string) => JSON.parse(readFileSync(globSync(join(home, '.synod', pattern))[0]!, 'utf8'));
  const metrics = async () => (await fetch(`http://${address}:${port}/metrics`)).text();

  expect(await run('cluster plan orders --hosts host-1 --leader-site a', 3)).toContain('has the label site=a');
  await run('host label host-1 site=a');
  const limits = '--max-txn-ops 500 --max-request-bytes 4MiB --max-connections 5000 --leader-site a';
  await run(
    `cluster create orders --hosts host-1 --quota 16MiB --watch-progress 5s --listen-metrics ${port} ${limits}`,
  );
  const settings = {
    autoCompaction: { mode: 'periodic', retentionMs: 3_600_000 },
    quotaBytes: 16 << 20,
    watchProgressMs: 5000,
    listenMetrics: { port },
    maxTxnOps: 500,
    maxRequestBytes: 4 << 20,
    maxConnections: 5000,
    backupEveryMs: 21_600_000,
    recordChanges: true,
    leaderSite: 'a',
  };
  expect(onHost('nodes/*/config.json')).toMatchObject({ ...settings, isInLeaderSite: true });
  expect(onHost('clusters/*.json')).toMatchObject({ formatVersion: 3, members: [{ host: { labels: { site: 'a' } } }] });
  expect(onHost('clusters/*.json').cluster.settings).toEqual(settings);
  await until('the quota', async () => (await metrics()).includes('etcd_server_quota_backend_bytes 16777216'));
  await run('cluster plan orders --quota 16MiB');
  expect(await run('cluster plan orders --quota 1GiB', 64)).toContain('cluster configure orders --quota 1GiB');

  const store = join(place, 'store');
  mkdirSync(store);
  await run(`backup configure orders --keep 12h,3d --to ${store}`);
  expect(await run('backup test orders')).toContain('own disk');
  const backup = JSON.parse(await run('backup list orders')).backups.at(-1);
  expect(backup.copies).toMatchObject([{ kind: 'host' }, { kind: 'folder' }]);
  writeFileSync(globSync(join(home, '.synod/nodes/*/data/backups', backup.name))[0]!, 'damaged on the host');
  expect(JSON.parse(await run(`backup verify ${backup.name}`)).manifest.revision).toBe(backup.revision);

  const [endpoint] = JSON.parse(await run('cluster access orders')).endpoints;
  const misfits = `cluster configure orders --listen-metrics ${new URL(endpoint).port} --leader-site b`;
  for (const line of [misfits, `${misfits} --apply --yes`])
    expect(await run(line, 1)).toMatch(/a node uses this port.*no host of the cluster has the label site=b/);
  await run('cluster plan orders');

  await run(`cluster configure orders --listen-metrics ${taken}`);
  expect(await run('cluster plan orders', 3)).toContain(`port ${taken} of ${address} is in use`);

  await run('cluster configure orders --max-txn-ops 128 --max-request-bytes 1.5MiB --max-connections 2048');
  await run('cluster configure orders --listen-metrics off --auto-compaction off --quota auto --leader-site off');
  await run('cluster configure orders --backup-every off --record-changes off');
  expect(await run('cluster apply orders --yes', 2)).toContain(`would no longer reach port ${port}`);
  await run('cluster apply orders --yes --refuse-clients');
  expect(onHost('clusters/*.json').cluster.settings).toEqual({ watchProgressMs: 5000 });
  expect(Object.keys(onHost('nodes/*/config.json')).filter((name) => name in settings)).toEqual(['watchProgressMs']);
  await expect(metrics()).rejects.toThrow('fetch failed');
});

test('importing a file of key names without values creates the missing keys, but erases no existing value', {
  timeout: 60_000,
}, async () => {
  const file = join(place, 'keys-only.json');
  writeFileSync(file, JSON.stringify({ header: {}, kvs: [{ key: btoa('a') }, { key: btoa('b') }], count: 2 }));
  await run('kv put a precious');
  expect(await run(`kv import ${file} --overwrite --yes`, 1)).toContain('would erase the value of 1 key');
  expect(await run(`kv import ${file}`, 2)).not.toContain('add --overwrite');
  expect(await run(`kv import ${file} --yes`)).toContain('{"missing":1,"same":0,"different":1}');
  expect(await run('kv get a')).toContain(btoa('precious'));
});

test.runIf(noTerminals === '')('the CLI refuses a password that is not UTF-8', { timeout: 60_000 }, async () => {
  const adding = synodAtTerminal(['auth', 'user', 'add', 'ann', '--password-stdin', '--yes'], { SYNOD_STATE: state });
  await adding.answer('new password: ', Buffer.from('pässword\n', 'latin1'));
  expect(await adding.ended).toMatchObject({ code: 2, shown: expect.stringContaining('not in UTF-8') });
});

test('applying an edited cluster definition file needs confirmation, and each node that it would delete must be named', {
  timeout: 120_000,
}, async () => {
  const { text } = JSON.parse(await run('cluster file orders'));
  const file = join(place, 'orders.yaml');
  writeFileSync(file, text.replace('quota: auto', 'quota: 1GiB'));
  expect(await run(`cluster apply --file ${file}`, 2)).toContain('Change quota from auto to 1GiB');
  writeFileSync(file, 'name: orders\nhosts: [{name: other, address: 127.0.0.1, port: 1}]');
  expect(await run(`cluster apply --file ${file} --yes --confirm node-2`, 2)).toContain('"subject":"node-1"');
  writeFileSync(file, text);
  expect(await run(`cluster apply --file ${file} --yes`)).toContain('"changes":0');
});

test('a configured alert webhook is passed to the node, and its secret token is stored in only two files', {
  timeout: 120_000,
}, async () => {
  const TOKEN = 'tok3n';
  const paths = new Set<string | undefined>();
  const hook = createHttpServer((request, response) => {
    paths.add(request.url);
    response.writeHead(500).end();
  });
  onTestFinished(() => void hook.close());
  const [port = 0] = await freePorts(1);
  await listenOn(hook, { host: '127.0.0.1', port });
  const { home } = (await readLabState(labRootFor(state)))!.hosts[0]!;
  const hasToken = (path: string) => {
    try {
      return readFileSync(path).includes(TOKEN);
    } catch {
      // It is a socket, or a temporary file that is gone.
      return false;
    }
  };
  const withToken = () =>
    [
      ...globSync(join(home, '.synod/{nodes/*,nodes/*/log,clusters}/*.*')),
      ...globSync(join(state, '{.,clusters/*}/*.*')),
    ]
      .filter((path) => hasToken(path))
      .map((path) => `${basename(path)} ${(statSync(path).mode & 0o777).toString(8)}`);

  await run(`alert add orders --webhook http://127.0.0.1:${port}/${TOKEN}`);
  expect(await run('alert test orders', 1)).toContain('it responded with HTTP status 500');
  expect([...paths]).toEqual([`/${TOKEN}`]);
  expect(withToken()).toEqual(['duties.json 600', 'secrets.json 600']);
  await until('the failure to show', async () => (await run('status orders')).includes('do not reach webhook'));

  // The hook stands in for the proxy too, which is asked for whole URLs.
  await run(`cluster configure orders --proxy http://127.0.0.1:${port}`);
  expect(await run('alert test orders', 1)).toContain('--proxy-except');
  expect(paths).toContain(`http://127.0.0.1:${port}/${TOKEN}`);

  const { text } = JSON.parse(await run('cluster file orders')) as { text: string };
  expect(text).toContain(`webhook: http://127.0.0.1:${port}/...`);
  const file = join(place, 'orders.yaml');
  writeFileSync(file, text);
  await run(`cluster plan --file ${file}`);
  await run('alert remove orders webhook');
  expect(withToken()).toEqual([]);
});

test('"cluster apply" adds a member that an etcd client has created to the stored cluster definition', {
  timeout: 120_000,
}, async () => {
  const { endpoints, tls } = JSON.parse(await run('cluster access orders'));
  const read = (path: string) => readFileSync(path, 'utf8');
  const client = new AnyClient({
    endpoint: endpoints[0],
    tls: { ca: read(tls.ca), cert: read(tls.cert), key: read(tls.key) },
  });
  onTestFinished(() => client.close());
  const { address, home } = (await readLabState(labRootFor(state)))!.hosts[0]!;
  const [peerPort] = await freePorts(1);
  await client.must('cluster/member/add', { peerURLs: [`https://${address}:${peerPort}`] });
  await run('cluster apply orders');
  const record = JSON.parse(read(globSync(join(home, '.synod/clusters/*.json'))[0]!));
  expect(record.cluster.unmanaged).toMatchObject([{ name: 'node-2', peerPort }]);
});
