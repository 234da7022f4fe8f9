/**
 * A promotion is killed at each call that it makes to its source, from the freeze on: the command at the first, and the
 * standby's leader at one after another. The source is etcd 3.4 without TLS. Clients write to both sides all the time.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { AlarmRequest, AlarmRequest_AlarmAction } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { hasEtcdctl, startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import { endpointsOf, etcdctlAt, etcdctlOf, metricOf, WAIT_MS } from './source.ts';

const HOSTS = ['db1', 'db2', 'db3'];
const GRPC_PREFIX_BYTES = 5;

/** Passes calls on to etcd. `onCall` runs when etcd has answered, before the caller learns of it. */
async function startRelay(port: number, etcd: string, onCall: (isFreeze: boolean) => void): Promise<void> {
  const session = connect(etcd).on('error', () => undefined);
  async function relay(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): Promise<void> {
    const body = await buffer(stream.iterator({ destroyOnReturn: false }));
    const isAlarm = headers[':path']?.endsWith('/Alarm');
    const action = isAlarm ? AlarmRequest.decode(body.subarray(GRPC_PREFIX_BYTES)).action : null;
    const call = session.request(headers).on('error', () => undefined);
    stream.once('close', () => call.close());
    let trailers = {};
    call.on('trailers', (sent) => (trailers = sent)).end(body);
    const [response] = (await once(call, 'response')) as [IncomingHttpHeaders];
    onCall(action === AlarmRequest_AlarmAction.ACTIVATE);
    stream.respond(response, { waitForTrailers: !('grpc-status' in response) });
    call.pipe(stream.on('wantTrailers', () => stream.sendTrailers(trailers)));
  }
  const server = createServer().on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    relay(
      stream.on('error', () => undefined),
      headers,
    ).catch(() => stream.destroy());
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
}

/** Returns the acknowledged writes, which keep coming until the test ends. */
function keepWriting(name: string, client: EtcdClient) {
  const written: { key: string; sentAtMs: number; answeredAtMs: number }[] = [];
  const end = new AbortController();
  onTestFinished(() => {
    end.abort();
    client.close();
  });
  void (async () => {
    for (let count = 0; !end.signal.aborted; await pause(50)) {
      const [key, sentAtMs] = [`${name}/${count++}`, performance.now()];
      await client.put(key, '').then(
        () => written.push({ key, sentAtMs, answeredAtMs: performance.now() }),
        () => undefined,
      );
    }
  })();
  return written;
}

it("a standby's takeover that is killed at any step never lets both the standby and its source accept writes, and leaves one that does", {
  timeout: 600_000,
}, async ({ skip }) => {
  skip(!hasEtcdctl, 'needs etcd 3.4 and etcdctl');
  const site = new Site(HOSTS);
  onTestFinished(() => site.close());
  const [relayPort = 0, metricsPort = 0] = await freePorts(2);
  const relay = `http://127.0.0.1:${relayPort}`;
  const etcd = await startEtcd({ release: '3.4', flags: [`--advertise-client-urls=${relay}`] });
  onTestFinished(() => etcd.stop());
  await etcdctlAt(site, [etcd.endpoint])('lease grant 900');
  let onCall = (_isFreeze: boolean): void => undefined;
  await startRelay(relayPort, etcd.endpoint, (isFreeze) => onCall(isFreeze));
  await site.openPlain();
  await site.succeeds(
    `synod standby create orders --hosts ${HOSTS.join()} --from ${relay} --listen-metrics ${metricsPort} --yes`,
  );
  const nodes = await endpointsOf(site, 'orders');
  const standby = await etcdctlOf(site, 'orders');
  const atSource = keepWriting('old', new EtcdClient({ endpoint: etcd.endpoint, tls: null }));
  const atStandby = keepWriting('new', await site.newClient());
  await site.closeConsole();

  const kill = (pid: string) => process.kill(Number(pid), 'SIGKILL');
  const findLeader = async () => {
    const leads = await Promise.all(nodes.map((node) => metricOf(node, metricsPort, 'etcd_server_is_leader')));
    return !leads.includes(Number.NaN) && HOSTS[leads.indexOf(1)];
  };
  let step = 0;
  for (; atStandby.length === 0; step++) {
    const leader = await until('all nodes, and a leader', findLeader, WAIT_MS);
    const leaderPid = await site.succeeds(`pgrep -f '[r]un --config ${site.nodeDirOn(leader)}/'`);
    let calls: number | null = null;
    onCall = (isFreeze) => {
      if (isFreeze && calls === null) kill(readFileSync(join(site.dir, 'command.pid'), 'utf8'));
      if (isFreeze) calls ??= 0;
      if (calls !== null && calls++ === step && atStandby.length === 0) kill(leaderPid);
    };
    const { said } = await site.runInShell('echo $$ > command.pid; exec synod standby promote orders --confirm orders');
    expect(calls, said).not.toBeNull();
    const frozenAtMs = performance.now();
    const writesAgain = () => atStandby.length > 0 || (atSource.at(-1)?.sentAtMs ?? 0) > frozenAtMs;
    await until(`a write after a kill at call ${step}`, writesAgain, WAIT_MS);
    onCall = () => undefined;
  }

  expect(step).toBeGreaterThan(5);
  expect(await site.succeeds('synod standby promote orders --confirm orders')).toContain('already promoted');
  expect(atSource.filter(({ sentAtMs }) => sentAtMs > (atStandby[0]?.answeredAtMs ?? 0))).toEqual([]);
  const kept = (await standby('get old/ --prefix --keys-only')).split('\n');
  expect(atSource.filter(({ key }) => !kept.includes(key))).toEqual([]);
});
