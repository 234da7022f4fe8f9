import net from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { SingleMachinePort } from '../../../../test/fixtures/etcd/single-machine-port.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  operatorLeafRequest,
} from '../../state/certificates/certificates.ts';
import { EtcdClient } from './client.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

function client(port: number, callMs = 2000): EtcdClient {
  const made = new EtcdClient({ endpoint: `http://127.0.0.1:${port}`, tls: null }, { callMs, connectMs: 1000 });
  cleanups.push(() => made.close());
  return made;
}

async function serve(node: SingleMachinePort, port = 0): Promise<{ port: number; close: () => Promise<void> }> {
  const server = createClientServer(node, null);
  const listening = { port: await server.listen({ host: '127.0.0.1', port }), close: () => server.close(10) };
  cleanups.push(listening.close);
  return listening;
}

test('the etcd client writes, reads back and pages through a prefix at one revision', async () => {
  const { port } = await serve(new SingleMachinePort());
  const etcd = client(port);
  for (let at = 0; at < 7; at++) await etcd.put(`p/${at}`, `v${at}`);
  await etcd.put('q', 'outside');
  expect(Buffer.from((await etcd.get('p/3'))?.value ?? []).toString()).toBe('v3');
  const keys: string[] = [];
  for await (const pair of etcd.listPrefix('p/', { pageSize: 3 })) {
    if (keys.length === 0) await etcd.put('p/9', 'later than the first page');
    keys.push(Buffer.from(pair.key).toString());
  }
  expect(keys).toEqual(['p/0', 'p/1', 'p/2', 'p/3', 'p/4', 'p/5', 'p/6']);
  expect((await etcd.deleteRange({ key: Buffer.from('q') })).deleted).toBe(1n);
  expect((await etcd.status()).raftAppliedIndex).toBe(10n);
});

test('the etcd client sends 24 values of 1 MiB concurrently over one connection', async () => {
  const { port } = await serve(new SingleMachinePort());
  const etcd = client(port, 10_000);
  // Encoding the values would use up the time for connecting.
  await etcd.put('first', 'x');
  const value = new Uint8Array(1 << 20).fill(1);
  await Promise.all(Array.from({ length: 24 }, (_, at) => etcd.put(`large/${at}`, value)));
  const all = await etcd.range({ key: Buffer.from('large/'), rangeEnd: Buffer.from('large0') });
  expect(all.kvs.map((pair) => pair.value.length)).toEqual(Array<number>(24).fill(1 << 20));
});

test('the etcd client fails a request that the node rejects with the error kind refused', async () => {
  const { port } = await serve(new SingleMachinePort());
  await expect(client(port).put('', 'x')).rejects.toMatchObject({ kind: 'refused', code: 3 });
});

test('a put is unavailable without a leader, and has an unknown outcome if the leader is lost meanwhile', async () => {
  const node = new SingleMachinePort();
  const { port } = await serve(node);
  const etcd = client(port);
  node.failure = new NodeUnavailableError('noLeader', false);
  await expect(etcd.put('a', '1')).rejects.toMatchObject({ kind: 'unavailable', code: 14 });
  node.failure = new NodeUnavailableError('noLeader', true);
  await expect(etcd.put('a', '1')).rejects.toMatchObject({ kind: 'timeout', outcomeIsUnknown: true });
});

test('the etcd client fails a call as notSent if the connection is refused, and connects again for the next call', async () => {
  const first = await serve(new SingleMachinePort());
  const etcd = client(first.port);
  await etcd.put('a', '1');
  await first.close();
  // The client may not have read the server's goodbye yet. This call ends only once it has.
  await etcd.status().catch(() => {});
  await expect(etcd.put('a', '2')).rejects.toMatchObject({ kind: 'notSent' });
  await expect(client(first.port).get('a')).rejects.toThrow('cannot connect: the connection was refused');
  await serve(new SingleMachinePort(), first.port);
  await etcd.put('a', '3');
});

test("a put succeeds with a certificate of the cluster's CA, and fails as notSent with another CA's", async () => {
  const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
  const leaf = await issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa', '127.0.0.1'), Date.now());
  const operator = await issueCertificate(authority, operatorLeafRequest(), Date.now());
  const stranger = await issueCertificate(
    await createCertificateAuthority('c-bbbbbbbb', Date.now()),
    operatorLeafRequest(),
    Date.now(),
  );
  const ca = authority.certificate;
  const server = createClientServer(new SingleMachinePort(), { ca, cert: leaf.certificate, key: leaf.key });
  const endpoint = `https://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  cleanups.push(() => server.close(10));
  const make = ({ certificate, key }: { certificate: string; key: string }) =>
    new EtcdClient({ endpoint, tls: { ca, cert: certificate, key } }, { callMs: 2000, connectMs: 1000 });
  const [friend, other] = [make(operator), make(stranger)];
  cleanups.push(
    () => friend.close(),
    () => other.close(),
  );
  expect((await friend.put('a', '1')).header?.revision).toBe(2n);
  await expect(other.put('a', '2')).rejects.toMatchObject({ kind: 'notSent' });
});

test('a call to a server that connects but never answers times out, and the next call reconnects', async () => {
  const sockets: net.Socket[] = [];
  const silent = net.createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    socket.write(Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]));
  });
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  cleanups.push(
    () => silent.close(),
    () => sockets.forEach((socket) => socket.destroy()),
  );
  const etcd = client((silent.address() as net.AddressInfo).port, 200);
  await expect(etcd.put('a', '1')).rejects.toMatchObject({ kind: 'timeout' });
  await expect(etcd.put('a', '1')).rejects.toMatchObject({ kind: 'timeout' });
  expect(sockets.length).toBe(2);
});
