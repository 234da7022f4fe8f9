/**
 * A program for outage.test.ts, which runs it in a network namespace of its own. It cuts off idle watchers at etcd, at a
 * node, and at a node without free connections, and prints what they saw. Its argument is the Go client.
 */
import { execFileSync } from 'node:child_process';
import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EtcdEndpoint } from '../../../electron/engine/hosts/etcd/open-session.ts';
import { AnyClient, base64, enableAuth } from '../../fixtures/etcd/any-call.ts';
import { startGoClient } from '../../fixtures/etcd/go-client.ts';
import { startPasswordSite } from '../../fixtures/etcd/password-site.ts';
import { startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';

/** The kernel's timers cannot be injected. etcd's shortest patience, if it is built with Go 1.23 or later, is 165 s. */
const OUTAGE_MS = 100_000;
/** The kernel retransmits an event 51 s after it was first sent. */
const EVENT_BEFORE_END_MS = 45_000;
const MAX_CONNECTIONS = 64;
/** The share of one application. */
const HELD_CONNECTIONS = 61;

const [program = ''] = process.argv.slice(2);
const shell = (script: string) => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });
await using closing = new AsyncDisposableStack();
const connect = (target: EtcdEndpoint) => closing.adopt(new AnyClient(target), (one) => one.close());
const asAlice = async (client: AnyClient) => ({ token: await client.login('alice', 'secret of alice') });

async function put(target: EtcdEndpoint, key: string, value: string): Promise<true> {
  const client = new AnyClient(target);
  try {
    await client.must('kv/put', { key: base64(key), value: base64(value) }, await asAlice(client));
    return true;
  } finally {
    client.close();
  }
}

/** Returns a function that says what each watcher has seen next. */
async function watchersAt(target: EtcdEndpoint) {
  const goWatcher = async (key: string) => {
    const client = closing.use(startGoClient(program, target));
    await client.run('connect alice secret of alice');
    await client.run(`watch ${key}`);
    return client.nextLine;
  };
  const client = connect(target);
  const options = { ...(await asAlice(client)), way: 'json' } as const;
  const gateway = client.answers('watch', { create_request: { key: base64('a/after') } }, options);
  await gateway.next();
  const watchers = [
    await goWatcher('a/after'),
    await goWatcher('a/during'),
    async () => ('events' in ((await gateway.next()).value ?? {}) ? 'event in JSON' : 'watch ended'),
  ];
  return () => Promise.all(watchers.map((next) => Promise.race([next(), sleep(40_000, 'nothing')])));
}

/** All connections watch `key`. */
async function fullNode(key: string) {
  const site = await startPasswordSite({ connections: MAX_CONNECTIONS });
  await until('no connections', () => site.node.meter.connections === 0);
  for (let count = 0; count < HELD_CONNECTIONS; count++) {
    const client = connect(site.target);
    await client.answers('watch', { create_request: { key: base64(key) } }, await asAlice(client)).next();
  }
  return site;
}

// The default agents send probes of their own, and give up after ten seconds.
http.globalAgent = new http.Agent();
https.globalAgent = new https.Agent();
shell('ip link set lo up');
const etcd = closing.adopt(await startEtcd(), (one) => one.stop());
const theirs = { endpoint: etcd.endpoint, tls: null };
await enableAuth(connect(theirs));
const { target: ours } = await startPasswordSite();
const [atEtcd, atNode] = [await watchersAt(theirs), await watchersAt(ours)];
const [idle, busy] = [await fullNode('a/after'), await fullNode('a/busy')];
const writesAtFullNodes = () =>
  Promise.all([idle, busy].map(({ target }) => put(target, 'a/new', 'x').catch(() => false)));

const ports = [theirs, ours, idle.target, busy.target].map(({ endpoint }) => `dport = :${new URL(endpoint).port}`);
const cutOff = shell(`ss -Htn state established '( ${ports.join(' or ')} )'`).matchAll(/:(\d+) +\S+ *$/gm);
const clientPorts = `{ ${[...new Set([...cutOff].map(([, port]) => port))].join()} }`;
shell(`nft 'add table inet outage; add chain inet outage in { type filter hook input priority 0; }
  add rule inet outage in tcp dport ${clientPorts} drop; add rule inet outage in tcp sport ${clientPorts} drop'`);
// An event for dead watchers ends the kernel's probes, and begins its retransmissions.
const event = {
  key: Buffer.from('a/busy'),
  value: Buffer.from('x'),
  lease: 0n,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
};
await busy.node.propose({ kind: 'put', request: event }, 1000, { user: 'alice', isPatient: true });
await sleep(30_000);
const afterHalfAMinute = await writesAtFullNodes();
await sleep(OUTAGE_MS - EVENT_BEFORE_END_MS - 30_000);
for (const target of [theirs, ours]) await put(target, 'a/during', 'during');
await sleep(EVENT_BEFORE_END_MS);
const atTheEnd = await writesAtFullNodes();
shell('nft delete table inet outage');
for (const target of [theirs, ours]) await put(target, 'a/after', 'after');
const [etcdSaw, nodeSaw] = await Promise.all([atEtcd(), atNode()]);
process.stdout.write(JSON.stringify({ etcd: etcdSaw, node: nodeSaw, fullNodes: { afterHalfAMinute, atTheEnd } }));
await closing.disposeAsync();
process.exit(0);
