/** A single node with real jobs and a real folder as its destination. */
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { until } from '../../../test/fixtures/until.ts';
import { exampleMember } from '../../programs/simulator/example-member.ts';
import { createTlsServer } from '../../server/net/current-tls.ts';
import { BACKUPS_ALPN_PROTOCOL } from '../../server/peer/release.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type { DutiesFile } from '../../shared/contract/services/duties.ts';
import { parseArchivedSegmentName } from '../../shared/contract/services/segments.ts';
import { ArchivedSegmentReader } from '../../shared/formats/segment-format.ts';
import { entry } from '../../storage/storage-under-test.ts';
import { ARCHIVE_INTERVAL_MS } from './archiving-plan.ts';
import { fetchBackupInventory } from './exchange.ts';
import { HeldSeed } from './held-seed.ts';
import { NodeBackups, type NodeBackupsDeps } from './node-backups.ts';

const CLUSTER = 'c-test0001';
const checksumAt = (slot: number) => 101 * slot;

/** `file` null: the duties cannot be read. */
function startNode(
  file: DutiesFile | null,
  peers: readonly MemberAddress[] = [],
  {
    source = null,
    seed = null,
  }: { source?: ReturnType<NodeBackupsDeps['sourceService']>; seed?: HeldSeed | null } = {},
) {
  const program = process.argv.splice(1, 1, join(import.meta.dirname, '../../../test/fixtures/backup-job.ts'));
  const dataDir = temporaryDisk();
  const node = {
    slot: 5,
    keptFrom: null as number | null,
    aheadMs: 0,
    freeze: null as ReturnType<NodeBackupsDeps['freeze']>,
    awaitsStandby: false,
    awaitsCommit: () => false,
  };
  const applied = async () => ({ slot: node.slot, revision: node.slot, checksum: checksumAt(node.slot) });
  const config = { clusterId: CLUSTER, clusterName: 'test' };
  const redefinitions: ((atUnixMs: number) => void)[] = [];
  const backups = new NodeBackups({
    loaded: { config, self: exampleMember(1), dataDir, dutiesPath: 'duties', peerTls: { ca: '', cert: '', key: '' } },
    everyMs: 3_600_000,
    definition: { read: () => undefined, follow: (listener) => void redefinitions.push(listener) },
    duties: { follow: (listener) => listener(file), loaded: Promise.resolve(), areUnknown: file === null },
    sourceService: () => source,
    freeze: () => node.freeze,
    awaitsStandby: () => node.awaitsStandby,
    awaitsCommit: () => node.awaitsCommit(),
    logger: pino({ enabled: false }),
    standing: () => ({ leads: true, hasQuorum: true, voters: [1] }),
    peers: () => peers,
    tell: () => undefined,
    stateBytes: () => 100,
    seed,
    snapshot: async () => ({ ...(await applied()), bytes: [Buffer.from('the state')], close: () => undefined }),
    history: {
      generationId: CLUSTER,
      log: () => ({ appliedUpTo: node.slot, checksumAt }),
      catchUp: async () => undefined,
    },
    log: {
      applied,
      cut: async () => ({ ...(await applied()), untilUnixMs: Date.now() + node.aheadMs }),
      nowUnixMs: () => Date.now() + node.aheadMs,
      tell: () => undefined,
      isAgreed: () => true,
      standing: () => ({ leads: true, isAble: true, appliedUpTo: node.slot }),
      log: {
        firstSlot: 1,
        bytesBetween: () => 100,
        readEntries: async (from) => [from, from + 1].map((slot) => entry(slot, 1, `value ${slot}`)),
      },
      keep: (retention) => (node.keptFrom = retention?.fromSlot ?? null),
      keptBytes: () => 0,
    },
  });
  onTestFinished(() => {
    backups.close();
    process.argv.splice(1, 1, ...program);
  });
  return { node, backups, dataDir, redefine: (atUnixMs: number) => redefinitions[0]?.(atUnixMs) };
}

test('a node sends an encrypted backup, and keeps the log after it until that is archived', async () => {
  const [path, identity] = [temporaryDisk(), await generateIdentity()];
  const settings = { store: { kind: 'folder' as const, path }, recipients: [await identityToRecipient(identity)] };
  const { node, backups } = startNode({ duties: { revision: 1, backups: settings }, secrets: {} });
  await until('the backup is found at the destination', () => (backups.schedule(), node.keptFrom === 6), 120_000);
  expect(backups.report()).toMatchObject({ sent: { revision: 5 }, log: { restorable: { slot: 5 } } });
  expect(backups.report().ownDiskOf, "the destination is on the node's own disk").toBe(1);
  Object.assign(node, { slot: 8, aheadMs: ARCHIVE_INTERVAL_MS });
  await until('the log is archived', () => (backups.schedule(), node.keptFrom === 9), 120_000);

  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  const read = async (name = '') => Buffer.from(await decrypter.decrypt(readFileSync(join(path, name))));
  expect(String(await read(globSync('*.backup.age', { cwd: path })[0]))).toContain('the state');
  const segment = globSync('*/**', { cwd: path })
    .flatMap((name) => parseArchivedSegmentName(name) ?? [])
    .find(({ lastSlot }) => lastSlot === 8);
  if (segment === undefined) throw new Error('no segment ends at slot 8');
  const reader = new ArchivedSegmentReader(segment);
  const values = reader.add(await read(segment.name)).map(({ value }) => String(Buffer.from(value)));
  expect(values).toEqual(['value 6', 'value 7', 'value 8']);
  expect(reader.end()).toMatchObject({ firstSlot: 6, revision: 8, checksum: checksumAt(8) });
});

test('the archived log begins at the first backup, also if a second one reaches the destination first', async () => {
  const path = temporaryDisk();
  const { node, backups } = startNode({
    duties: { revision: 1, backups: { store: { kind: 'folder', path } } },
    secrets: {},
  });
  const sent = () => globSync('*.backup.json', { cwd: path }).length;
  for (const [at, slot] of [5, 8].entries()) {
    node.slot = slot;
    await backups.test({ testId: `t${at}`, timeoutMs: 0 });
    await until('the backup', () => backups.report().sent?.revision === slot, 120_000);
  }
  expect(sent()).toBe(2);
  const segments = () => globSync('*/**', { cwd: path }).flatMap((name) => parseArchivedSegmentName(name) ?? []);
  const first = await until('a segment', () => (backups.schedule(), segments()[0]), 120_000);
  expect(first).toMatchObject({ firstSlot: 6, lastSlot: 8 });
});

function startFromSeed(firstWriteUnixMs: number) {
  const path = temporaryDisk();
  const state = { slot: 2, revision: 2, checksum: checksumAt(2), bytes: [Buffer.from('the seed')], close: () => {} };
  const seed = new HeldSeed(state, (revision) => (revision === 3 ? firstWriteUnixMs : null));
  const duties = { revision: 1, backups: { store: { kind: 'folder' as const, path } } };
  return { path, ...startNode({ duties, secrets: {} }, [], { seed }) };
}

test("a restored cluster's first backup is the snapshot that it started from, dated before the first write, and all later writes are archived", async () => {
  const firstWriteUnixMs = Date.now() - 1;
  const { path, backups } = startFromSeed(firstWriteUnixMs);
  const segments = () => globSync('*/**', { cwd: path }).flatMap((name) => parseArchivedSegmentName(name) ?? []);
  const first = await until('a segment', () => (backups.schedule(), segments()[0]), 120_000);
  expect(first).toMatchObject({ firstSlot: 3, lastSlot: 5 });
  const [oldest = ''] = globSync(join(path, '*.backup.json')).toSorted();
  expect(JSON.parse(readFileSync(oldest, 'utf8'))).toMatchObject({ slot: 2, createdAtUnixMs: firstWriteUnixMs - 1 });
});

test('a restored or recovered cluster takes its first backup only once the restore or recovery is committed', async () => {
  const { node, backups, dataDir, redefine } = startNode({ duties: { revision: 1 }, secrets: {} });
  const taken = () => globSync('**/*.backup.json', { cwd: dataDir });
  let checks = 0;
  node.awaitsCommit = () => ++checks > 0;
  await until('several polls', () => (redefine(0), backups.schedule(), checks > 20), 120_000);
  expect(taken()).toEqual([]);
  node.awaitsCommit = () => false;
  await until('the backup', () => (redefine(0), backups.schedule(), taken().length > 0), 120_000);
});

test('a backup that an operator asks for has the latest writes, even while a restored cluster still holds its starting snapshot for a backup', async () => {
  const { backups } = startFromSeed(Date.now());
  await backups.test({ testId: 't', timeoutMs: 0 });
  expect(await until('the backup', () => backups.report().sent, 120_000)).toMatchObject({ revision: 5 });
});

test("a standby cluster's node checks with its source cluster before each backup upload, and uploads nothing once their settings differ", async () => {
  const path = temporaryDisk();
  const asked = { isSame: true, refused: 0 };
  const source = {
    isConfirmed: true,
    confirm: async () => (asked.isSame ? undefined : Promise.reject(new Error(`refusal ${++asked.refused}`))),
  };
  const duties = { revision: 1, backups: { store: { kind: 'folder' as const, path } } };
  const { node, backups } = startNode({ duties, secrets: {} }, [], { source });
  const files = () => globSync(['*.backup', '*/**'], { cwd: path }).toSorted();
  await until('the backup is found at the destination', () => (backups.schedule(), node.keptFrom === 6), 120_000);
  await until(
    'the first segment',
    () => (backups.schedule(), (backups.report().log?.version ?? 0) > 0 && files().some(parseArchivedSegmentName)),
    120_000,
  );
  const before = files();
  asked.isSame = false;
  Object.assign(node, { slot: 8, aheadMs: ARCHIVE_INTERVAL_MS });
  await until('a segment is refused', () => (backups.schedule(), asked.refused > 0), 120_000);
  expect(await backups.test({ testId: 't', timeoutMs: 60_000 })).toMatchObject({ state: 'failed' });
  expect(files()).toEqual(before);
});

async function startArchiving() {
  const path = temporaryDisk();
  const started = startNode({ duties: { revision: 1, backups: { store: { kind: 'folder', path } } }, secrets: {} });
  const files = () => globSync(['*.backup', '*/**'], { cwd: path }).toSorted();
  const archivedUpTo = () => Math.max(0, ...files().map((name) => parseArchivedSegmentName(name)?.lastSlot ?? 0));
  const { backups } = started;
  await until('the first segment', () => (backups.schedule(), archivedUpTo() === 5), 120_000);
  return { ...started, files, archivedUpTo };
}

test("a node archives the end of its log when its cluster is frozen for a standby's promotion, and archives nothing at a later stop", async () => {
  const { node, backups, archivedUpTo } = await startArchiving();
  Object.assign(node, { slot: 8, freeze: 'promoting' });
  await until('the last segment', () => (backups.schedule(), archivedUpTo() === 8), 120_000);
  expect(backups.prepareStop()).toBeNull();
});

test('a cluster whose standby may have taken over keeps a new backup on its own disk, and uploads it once the standby makes contact', async () => {
  const { node, backups, files, dataDir, redefine } = await startArchiving();
  const before = files();
  Object.assign(node, { slot: 8, aheadMs: ARCHIVE_INTERVAL_MS, awaitsStandby: true });
  expect(backups.prepareStop()).toBeNull();
  redefine(Date.now());
  const isTaken = () => globSync('**/*.backup', { cwd: dataDir }).length === 2 && backups.report().isSettled;
  await until('a backup on its own disk', () => (backups.schedule(), isTaken()), 120_000);
  expect(files()).toEqual(before);
  node.awaitsStandby = false;
  await until('the upload', () => (backups.schedule(), backups.report().sent?.revision === 8), 120_000);
});

test('a cluster that its promoted standby has replaced uploads no backups and no log, unless the operator asks for a backup', async () => {
  const { node, backups, files, dataDir, redefine } = await startArchiving();
  const before = files();
  Object.assign(node, { slot: 8, aheadMs: ARCHIVE_INTERVAL_MS, freeze: 'replaced' });
  expect(backups.prepareStop()).toBeNull();
  redefine(Date.now());
  const isTaken = () => globSync('**/*.backup', { cwd: dataDir }).length === 2 && backups.report().isSettled;
  await until('a backup on its own disk', () => (backups.schedule(), isTaken()), 120_000);
  expect(files()).toEqual(before);
  const request = () => (backups.schedule(), backups.test({ testId: 't', timeoutMs: 50 }));
  await until('the requested backup', async () => (await request()).state === 'taken', 120_000);
  expect(backups.report().sent).toMatchObject({ revision: 8 });
});

test('a node that cannot read its backup settings keeps its whole log, and takes no backup, which might be unencrypted', async () => {
  const { node, backups, dataDir } = startNode(null);
  const result = await backups.test({ testId: 't', timeoutMs: 60_000 });
  backups.schedule();
  expect(result).toMatchObject({ state: 'failed', reason: expect.stringContaining('duties cannot be used') });
  expect([node.keptFrom, globSync('**/*.backup', { cwd: dataDir })]).toEqual([1, []]);
});

test('a node answers requests about its backups only from members, and the asking member accepts an answer only from the node that it asked', async () => {
  const [self, member, stranger] = [exampleMember(1), exampleMember(2), exampleMember(3)];
  const { backups } = startNode({ duties: { revision: 1 }, secrets: {} }, [member]);
  const authority = await createCertificateAuthority(CLUSTER, Date.now());
  const tlsOf = async ({ nodeId, address }: MemberAddress) => {
    const { certificate, key } = await issueCertificate(authority, peerLeafRequest(nodeId, address), Date.now());
    return { ca: authority.certificate, cert: certificate, key };
  };
  const options = { requestCert: true, ALPNProtocols: [BACKUPS_ALPN_PROTOCOL] };
  const server = createTlsServer(await tlsOf(self), options, (socket) =>
    backups.serve(socket.on('error', () => undefined)),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, self.address), 'listening');
  const { port: peerPort } = server.address() as AddressInfo;
  const ask = async (from: MemberAddress, to: MemberAddress) =>
    fetchBackupInventory({ ...to, peerPort }, await tlsOf(from), null);
  expect(await ask(member, self)).toMatchObject({ memberSlot: 1, revision: 1 });
  expect([await ask(stranger, self), await ask(member, stranger)]).toEqual([null, null]);
});
