import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { nodeExitCodes } from '../../../cluster-node/shared/contract/common/exit-codes.ts';
import { askSocket, createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';

// Real processes on a machine that may be busy.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let cluster: TestCluster;
let node: TestNode;

beforeEach(async () => {
  cluster = await createTestCluster(1);
  node = cluster.node(1);
});
afterEach(() => cluster.close());

/** Starts the node, writes `count` keys, and kills it with -9. */
async function writeAndKill(count: number): Promise<void> {
  node.start();
  await cluster.leader();
  const client = cluster.client(node);
  for (let number = 1; number <= count; number++) await client.put(`key-${number}`, `value-${number}`);
  client.close();
  await node.kill();
}

async function expectKeys(count: number): Promise<void> {
  await cluster.leader();
  const client = cluster.client(node);
  for (let number = 1; number <= count; number++) expect(await client.get(`key-${number}`)).toBe(`value-${number}`);
  client.close();
}

function segmentPath(): string {
  const logDir = join(node.dir, 'data/log');
  return join(logDir, readdirSync(logDir).find((name) => name.endsWith('.log')) as string);
}

/** The offset after the last byte that is not zero. */
function usedBytes(path: string): number {
  const file = readFileSync(path);
  let end = file.length;
  while (end > 0 && file[end - 1] === 0) end -= 1;
  return end;
}

function overwrite(path: string, offset: number, bytes: Buffer): void {
  writeSync(openSync(path, 'r+'), bytes, 0, bytes.length, offset);
}

async function expectRefusal(code: number, ...texts: (string | RegExp)[]): Promise<void> {
  node.log = '';
  node.start();
  expect(await node.exited()).toBe(code);
  for (const text of texts) expect(node.log).toMatch(text);
}

test('a node drops a torn write at the end of its log, and keeps every acknowledged write', async () => {
  await writeAndKill(20);
  const path = segmentPath();
  const end = Math.ceil(usedBytes(path) / 8) * 8;
  // The beginning of a record as a crash may leave it, and what the disk reordered behind it.
  overwrite(
    path,
    end,
    Buffer.concat([readFileSync(path).subarray(64, 64 + 44), Buffer.alloc(500), Buffer.from('rest')]),
  );
  node.log = '';
  node.start();
  await expectKeys(20);
  expect(node.log).toMatch(/"droppedBytes":5\d\d/);
  await node.kill();
  node.start();
  await expectKeys(20);
});

test('a node whose log has lost synced records refuses to start, and advises replacing it', async () => {
  await writeAndKill(20);
  node.start();
  await node.ready();
  node.signal('SIGTERM');
  await node.exited();
  const path = segmentPath();
  const end = usedBytes(path);
  overwrite(path, end - 2000, Buffer.alloc(2000));
  await expectRefusal(
    nodeExitCodes.dataRefused,
    /has lost this node's Paxos promises: record \d+ was on disk once/,
    /replace it/,
  );
});

test("a node refuses to start with a missing log, another node's data or a lost superblock", async () => {
  await writeAndKill(3);
  const superblock = join(node.dir, 'data/superblock');
  const intact = readFileSync(superblock);

  rmSync(superblock);
  await expectRefusal(nodeExitCodes.dataRefused, /data has no superblock: its Paxos promises are lost/);
  const birth = join(node.dir, 'born.json');
  const born = readFileSync(birth);
  rmSync(birth);
  await expectRefusal(nodeExitCodes.dataRefused, /has records but the superblock is gone/);
  writeFileSync(birth, born);

  // Two of four copies are enough, one is not.
  const damaged = Buffer.from(intact);
  damaged.fill(0xff, 0, 8192);
  writeFileSync(superblock, damaged);
  node.start();
  await node.ready();
  await node.kill();
  damaged.fill(0xff, 0, 12_288);
  writeFileSync(superblock, damaged);
  await expectRefusal(nodeExitCodes.dataRefused, /fewer than two of the four copies agree/);

  writeFileSync(superblock, intact);
  node.editConfig((config) => Object.assign(config, { clusterId: 'c-other001' }));
  await expectRefusal(nodeExitCodes.dataRefused, /clusterId is c-test0001 on disk but c-other001 in the configuration/);
  node.editConfig((config) => Object.assign(config, { clusterId: 'c-test0001' }));

  rmSync(segmentPath());
  await expectRefusal(nodeExitCodes.dataRefused, /has lost this node's Paxos promises: the log is gone/);
});

test('a node that has run before refuses to start with an empty data directory', async () => {
  await writeAndKill(1);
  rmSync(join(node.dir, 'data'), { recursive: true });
  await expectRefusal(nodeExitCodes.dataRefused, /n-test0001 has run since .* it must not vote/, /replace the node/);
});

test('a second process on the same data directory is refused, and the first keeps serving', async () => {
  node.start();
  await cluster.leader();
  const second = new (node.constructor as typeof TestNode)({
    dir: node.dir,
    member: node.member,
  });
  second.start();
  expect(await second.exited()).toBe(nodeExitCodes.dataLocked);
  expect(second.log).toMatch(/is in use by another process \(pid \d+\)/);
  const client = cluster.client(node);
  await client.put('still', 'here');
  client.close();
  // A kill -9 leaves no stale lock.
  await node.kill();
  node.start();
  await node.ready();
});

test('a node starts normally after its very first start was interrupted', async () => {
  mkdirSync(join(node.dir, 'data/log'), { recursive: true });
  writeFileSync(join(node.dir, 'data/log/0000000000000001.log'), Buffer.alloc(5000));
  node.start();
  await cluster.leader();
});

test('a node with an invalid configuration exits, and names the file and the field', async () => {
  node.editConfig((config) => Object.assign(config, { heartbeatMs: 'often' }));
  await expectRefusal(nodeExitCodes.badConfig, /config\.json is not a valid node configuration/, /heartbeatMs/);
  node.editConfig((config) => Object.assign(config, { heartbeatMs: 50 }));
  rmSync(join(node.dir, 'tls/peer.key'));
  await expectRefusal(nodeExitCodes.keyUnreadable, /tls\.peerKey: .*peer\.key cannot be read/);
  expect(node.log).not.toContain('PRIVATE KEY');
});

test('a node with an unusable key or certificate exits, and names the file', async () => {
  const at = (file: string) => join(node.dir, 'tls', file);
  const key = readFileSync(at('peer.key'));
  writeFileSync(at('peer.key'), 'not a key');
  await expectRefusal(nodeExitCodes.badConfig, /tls\.peerKey: .*peer\.key is not a private key in PEM format/);
  const other = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' });
  writeFileSync(at('peer.key'), other);
  await expectRefusal(nodeExitCodes.badConfig, /peer\.key is not the key of the certificate in .*peer\.pem/);
  writeFileSync(at('peer.key'), key);
  writeFileSync(at('peer.pem'), '');
  await expectRefusal(nodeExitCodes.badConfig, /tls\.peerCert: .*peer\.pem is not a certificate in PEM format/);
});

test("a node refuses to start instead of deleting a file or directory at the admin socket's path", async () => {
  await writeAndKill(1);
  for (const file of ['data/superblock', 'data/log']) {
    node.editConfig((config) => Object.assign(config, { adminSocket: file }));
    await expectRefusal(
      nodeExitCodes.badConfig,
      `${join(node.dir, file)}, where the admin socket should be, is not a socket`,
    );
  }
  node.editConfig((config) => Object.assign(config, { adminSocket: 'run/admin.sock' }));
  node.start();
  await expectKeys(1);
});

test("a node's admin socket disconnects a client that keeps sending requests and reads no responses", async () => {
  node.start();
  await cluster.leader();
  const socket = connect(join(node.dir, 'run/admin.sock')).pause();
  socket.on('error', () => {});
  const lines = `${JSON.stringify({ id: 1, call: 'sample', params: {} })}\n`.repeat(1000);
  const closed = new Promise((resolve) => socket.on('close', resolve));
  const ask = () => {
    while (!socket.destroyed && socket.write(lines));
  };
  socket.on('drain', ask);
  ask();
  await closed;
  expect((await node.sample()).role).toBe('leader');
});

test('a node whose peer port is in use exits, and names the port', async () => {
  const taken = createServer();
  await new Promise<void>((resolve) => taken.listen(node.member.peerPort, '127.0.0.1', resolve));
  await expectRefusal(nodeExitCodes.portUnavailable, /the peer port 127\.0\.0\.1:\d+ is in use/);
  await new Promise((resolve) => taken.close(resolve));
});

test("a node's admin socket is private to its user, and answers malformed requests with an error", async () => {
  node.start();
  await node.ready();
  const path = join(node.dir, 'run/admin.sock');
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(statSync(join(node.dir, 'run')).mode & 0o777).toBe(0o700);
  const ask = async (line: string) => JSON.parse(await askSocket(path, line));
  expect(await ask('nonsense')).toMatchObject({ ok: false, error: { kind: 'badRequest' } });
  expect(await ask('{"id":1,"call":"explode","params":{}}')).toMatchObject({ id: 1, error: { kind: 'badRequest' } });
  expect(await ask('{"id":2,"call":"constructor","params":{}}')).toMatchObject({ error: { kind: 'badRequest' } });
  expect(await ask('{"id":3,"call":"injectFault","params":{}}')).toMatchObject({ error: { kind: 'badRequest' } });
  const transfer = '{"id":4,"call":"transferLeadership","params":{"target":9,"timeoutMs":100}}';
  expect(await ask(transfer)).toMatchObject({ id: 4, ok: false, error: { kind: 'notFound' } });
  await expect(askSocket(path, 'x'.repeat(3 << 20))).rejects.toThrow(/closed without an answer|EPIPE|ECONNRESET/);
  expect((await node.sample()).memberSlot).toBe(1);
});

test('a node refuses to start, naming the path, if a data file is a directory or the reverse', async () => {
  await writeAndKill(1);
  const files = [
    'superblock',
    'synced',
    'lock',
    'lock-owner',
    'peers.json',
    'quarantine.json',
    'disk-failed.tmp',
    'log/0000000000000001.log',
    'snapshots/writing.tmp',
    '../born.json',
  ];
  const aside = join(cluster.root, 'aside');
  for (const name of [...files, 'log', 'snapshots', '.']) {
    const [path, isFile] = [join(node.dir, 'data', name), files.includes(name)];
    if (existsSync(path)) renameSync(path, aside);
    if (isFile) mkdirSync(path);
    else writeFileSync(path, '');
    const said = isFile ? `${path} is a directory where a file should be` : path;
    await expectRefusal(nodeExitCodes.dataRefused, said, /start the node again/);
    rmSync(path, { recursive: true });
    if (existsSync(aside)) renameSync(aside, path);
  }
  node.start();
  await expectKeys(1);
});

test('a node ignores foreign files in its data directory, but refuses a lock file that is not empty', async () => {
  await writeAndKill(1);
  const at = (file: string) => join(node.dir, 'data', file);
  const foreign = [
    'log/9999999999999999.log',
    'log/0000000009999999.log',
    'snapshots/9999999999999999.snapshot',
    'log/notes',
  ];
  for (const file of foreign) writeFileSync(at(file), 'foreign');
  node.start();
  await expectKeys(1);
  for (const file of foreign) expect(readFileSync(at(file), 'utf8')).toBe('foreign');
  await node.kill();
  writeFileSync(at('lock'), 'foreign '.repeat(1000));
  await expectRefusal(nodeExitCodes.dataRefused, /data\/lock is not the empty lock file/);
});

test('a node refuses a socket or broken link in its data directory, but accepts lost+found', async () => {
  await writeAndKill(1);
  const at = (file: string) => join(node.dir, 'data', file);
  const server = createServer().listen(at('disk-failed.tmp'));
  await once(server, 'listening');
  await expectRefusal(nodeExitCodes.dataRefused, /disk-failed.tmp is a socket where a file should be/);
  server.close();
  symlinkSync('/nowhere/at/all', at('peers.json.tmp'));
  await expectRefusal(nodeExitCodes.dataRefused, /peers.json.tmp cannot be accessed and may be a broken link/);
  rmSync(at('peers.json.tmp'));
  for (const folder of ['lost+found', 'log/lost+found']) mkdirSync(at(folder));
  node.start();
  await expectKeys(1);
});
