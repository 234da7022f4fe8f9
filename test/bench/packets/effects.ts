/** What each kind of fault does, as etcdctl and TLS handshakes on the hosts see it. Throws if it is not as promised. */
import assert from 'node:assert/strict';
import { actionSchema } from '../../../electron/contract/actions.ts';
import { type Client, ended, succeeded } from '../../engine/engine-under-test.ts';
import { until } from '../../fixtures/until.ts';
import { handshakes, type Port, tracesOn } from '../../hosts/packet-round.ts';
import { run } from '../../lab/command.ts';
import { PORTS, type Site } from './site.ts';

const say = (line: string) => process.stdout.write(`${line}\n`);
const LINKS = [{ from: 2, to: 1 }];

/** Faults go into node-1 of "orders". */
async function toolsFor({ lab }: Site, client: Client) {
  const whole = async () =>
    (await client.fleet.get()).clusters.find(({ name, quorum }) => name === 'orders' && quorum.working === 3);
  const { clusterId, nodes } = await until('the cluster', whole, 60_000);
  const { endpoints, tls } = await client.clusters.access({ clusterId });
  const nodeId = nodes[0]?.nodeId;
  const begin = async (fields: object) => {
    const action = actionSchema.parse({
      clusterId,
      nodeId,
      nodeIds: [nodeId],
      links: LINKS,
      ttlMs: 300_000,
      ...fields,
    });
    return (await client.actions.run(action)).operationId;
  };
  const act = async (fields: object) => succeeded(client, await begin(fields));
  return {
    clusterId,
    begin,
    act,
    /** Milliseconds for a put from this host. Infinity: it failed. */
    putMs: async (from: number, { bytes = 1, seconds = 3 } = {}) => {
      const login = [`--endpoints=${endpoints[0]}`, `--cacert=${tls?.ca}`, `--cert=${tls?.cert}`, `--key=${tls?.key}`];
      const command = await lab
        .host(from)
        .inNetwork(['etcdctl', ...login, `--command-timeout=${seconds}s`, 'put', 'k']);
      const beganMs = performance.now();
      return run(command, { input: 'x'.repeat(bytes) }).then(
        () => Math.round(performance.now() - beganMs),
        () => Infinity,
      );
    },
    during: async (fields: object, look: () => Promise<unknown>) => {
      await until('the cluster', whole, 60_000);
      say((await act(fields)).outcome ?? '');
      say(`  ${JSON.stringify(await look())}`);
      assert.equal((await lab.host(1).ssh('echo in')).stdout.trim(), 'in');
      say(`  ${(await act({ kind: 'healAll' })).outcome}`);
      assert.equal(await tracesOn(lab.host(1)), '');
    },
  };
}

export async function showEffects(site: Site, client: Client): Promise<void> {
  const { lab, peerAddresses } = site;
  const { act, during, putMs } = await toolsFor(site, client);
  const peers = Object.values(PORTS).map(({ peerPort }) => ({ host: peerAddresses[0] ?? '', port: peerPort }));
  const clients = Object.values(PORTS).map(({ clientPort }) => ({ host: lab.host(1).address, port: clientPort }));
  /** Only the first port is affected, and only for this host. */
  const onlyFor = (from: number, ports: Port[], wanted: string) => async () => {
    const seen = (await Promise.all([from, 3].map((host) => handshakes(lab.host(host), ports, 3000)))).flat();
    assert.deepEqual(
      seen,
      seen.map((_, at) => (at === 0 ? wanted : 'ok')),
    );
    return seen;
  };
  const slowedTo = (leastMs: number, put: Parameters<typeof putMs>[1]) => async () => {
    const [hitMs, otherMs] = [await putMs(4, put), await putMs(3, put)];
    assert.ok(
      hitMs >= leastMs && otherMs < hitMs && (hitMs < Infinity || leastMs === Infinity),
      `${hitMs} ms, ${otherMs} ms`,
    );
    return { hitMs, otherMs };
  };
  const someFail = (from: number, port: Port[]) => async () => {
    const seen = await handshakes(lab.host(from), Array.from({ length: 40 }, () => port.slice(0, 1)).flat(), 2000);
    assert.ok(seen.includes('ok') && seen.includes('silent'), seen.join());
    return `${seen.filter((one) => one === 'ok').length} of 40 handshakes within 2 s`;
  };
  const [toPeer, toClient, ofFourth] = [[...peers, ...clients], [...clients, ...peers], { clients: ['db4'] }];
  await during({ kind: 'cutClients', ...ofFourth }, onlyFor(4, toClient, 'silent'));
  await during({ kind: 'cutClients', ...ofFourth, actsIn: 'node' }, slowedTo(Infinity, {}));
  await during({ kind: 'resetClients', ...ofFourth, actsIn: 'node' }, slowedTo(Infinity, {}));
  await during({ kind: 'slowClients', ...ofFourth, delayMs: 500, jitterMs: 0 }, slowedTo(500, { seconds: 20 }));
  await during({ kind: 'resetClients', clients: [`${lab.host(4).address}/32`] }, onlyFor(4, toClient, 'ECONNREFUSED'));
  // An SSH tunnel ends on the node's own host.
  await during({ kind: 'cutClients', clients: ['db1'] }, onlyFor(1, toClient, 'silent'));
  const overIpv6 = [{ host: 'fd00::1', port: PORTS.orders.clientPort }, ...toClient];
  if (site.isIpv6) await during({ kind: 'cutClients', clients: ['fd00::a5/126'] }, onlyFor(4, overIpv6, 'silent'));
  await during({ kind: 'dropLargeClientPackets', ...ofFourth, packetBytes: 500 }, onlyFor(4, toClient, 'silent'));
  await during({ kind: 'loseClientPackets', ...ofFourth, lossRatio: 0.3 }, someFail(4, clients));
  const [narrow, large] = [{ bytesPerSecond: 200_000 }, { bytes: 800_000, seconds: 20 }];
  await during({ kind: 'limitClientBandwidth', ...ofFourth, ...narrow }, slowedTo(2500, large));
  await during({ kind: 'dropPackets' }, onlyFor(2, toPeer, 'silent'));
  await during({ kind: 'rejectPackets' }, onlyFor(2, toPeer, 'ECONNREFUSED'));
  await during({ kind: 'dropLargePackets', packetBytes: 200 }, onlyFor(2, toPeer, 'silent'));
  await during({ kind: 'losePackets', lossRatio: 0.5 }, someFail(2, peers));
  await during(
    {
      kind: 'limitBandwidth',
      ...narrow,
      links: [...LINKS, { from: 3, to: 1 }, { from: 1, to: 2 }, { from: 1, to: 3 }],
    },
    async () => {
      // The large put may fail, because heartbeats wait behind it.
      const smallMs = await until('a small put', () => putMs(4).then((ms) => ms < Infinity && ms));
      const tookMs = await putMs(4, large);
      assert.ok(tookMs >= 2500, `${tookMs} ms`);
      return { smallMs, tookMs };
    },
  );
  await act({ kind: 'cutClients' });
  await act({ kind: 'nodeRestart' });
  assert.equal(await tracesOn(lab.host(1)), '');
}

/** TCP waits ever longer between its attempts during a cut. Peers must find each other soon all the same. */
export async function showDrill(site: Site, client: Client): Promise<void> {
  const { clusterId } = await toolsFor(site, client);
  const text = 'name: long-cut\nsteps: [{drop packets: leader, for: 30 s}, {wait: 30 s}, {until: healthy}]';
  const started = await client.drills.run({ clusterId, text, source: 'the bench', seed: 1, mayStopWrites: true });
  await ended(client, started.operationId);
  const { verdict, summary, steps, faults } = await client.drills.report(started);
  say(`${faults[0]?.title}: ${summary} Healthy again: ${steps.at(-1)?.outcome}.`);
  assert.equal(verdict, 'pass');
}

/** A host without nft undoes the fault on the others, and a destroyed cluster takes its rules along. */
export async function showEnds(site: Site, client: Client): Promise<void> {
  const { act, begin } = await toolsFor(site, client);
  const isClean = async () => (await Promise.all(site.hosts.map(tracesOn))).join('') === '';
  await site.lab.host(2).root('mv /usr/sbin/nft /usr/sbin/nft.away');
  const { failure } = await ended(client, await begin({ kind: 'dropPackets', links: [...LINKS, { from: 1, to: 2 }] }));
  await site.lab.host(2).root('mv /usr/sbin/nft.away /usr/sbin/nft');
  assert.ok(failure);
  say(`${failure.message}; ${failure.nextStep}`);
  await until('nothing is left', isClean);
  await act({ kind: 'cutClients' });
  say((await act({ kind: 'clusterDestroy', confirmName: 'orders' })).outcome ?? '');
  assert.ok(await isClean());
}
