import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { RecordedLog, type StoreFile } from '../../../../test/fixtures/recorded-log.ts';
import { encodeSnapshot } from '../../../../test/simulation/fleet/node/snapshot-bytes.ts';
import { RangeRequest } from '../../../shared/contract/etcd/rpc.ts';
import type { RestoreTarget } from '../../../shared/contract/services/replay.ts';
import { FILE_END_MARKER, fileStreamPartHeader } from '../../../shared/formats/file-stream.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import { readSnapshotFile } from '../../../storage/snapshot-file.ts';
import { replayArchive } from './replay.ts';

let folder: string;
let log: RecordedLog;
const at = (name: string) => join(folder, name);

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'synod-replay-'));
  log = new RecordedLog();
  log.put({ key: 'first' }, 1000);
  writeFileSync(at('snapshot'), encodeSnapshot(log.machine, null));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const revision = (number: number) => ({ kind: 'revision', revision: number }) as const;
const time = (atUnixMs: number) => ({ kind: 'time', atUnixMs }) as const;
const grant = (ID: bigint, atUnixMs: number) => log.execute({ kind: 'leaseGrant', request: { ID, TTL: 5n } }, atUnixMs);

function replayed(segments: readonly StoreFile[], target: RestoreTarget, identity = '') {
  writeFileSync(
    at('pieces'),
    Buffer.concat(segments.flatMap(({ bytes }) => [fileStreamPartHeader(bytes.length), bytes, FILE_END_MARKER])),
  );
  const files = [{ path: at('pieces'), names: segments.map(({ name }) => name) }];
  return replayArchive({ snapshot: at('snapshot'), files, identity, target, to: at('result') }, () => {});
}

async function result() {
  const machine = await KeyValueMachine.restore(readSnapshotFile(at('result')));
  const all = machine.range(RangeRequest.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0) }));
  const keys = all.kind === 'error' ? [] : all.response.kvs.map(({ key }) => Buffer.from(key).toString());
  return { keys, leases: [...machine.leases.all()].map(({ id }) => id) };
}

test("replaying the archived log up to any revision gives the node's exact state at that revision, even if it was compacted later", async () => {
  const had = new Map([[2, encodeSnapshot(log.machine, null)]]);
  const segments: StoreFile[] = [];
  for (let count = 1; count <= 12; count++) {
    log.put({ key: `key-${count % 3}`, value: `${count}` }, 1000 + count);
    had.set(log.machine.revision, encodeSnapshot(log.machine, null));
    if (count % 5 === 0)
      log.execute({ kind: 'compact', request: { revision: BigInt(count + 2), physical: false } }, 1000 + count);
    if (count % 6 === 0) segments.push(log.piece(1000 + count));
  }
  for (const [number, bytes] of had) {
    const outcome = { kind: 'reached', revision: number, revisionAtUnixMs: 998 + number };
    expect(await replayed(segments, revision(number))).toMatchObject(outcome);
    expect(readFileSync(at('result')).equals(bytes)).toBe(true);
  }
  expect(await replayed(segments, { kind: 'latest' })).toMatchObject({ revision: 14, pieces: 2 });
});

test('replaying the archived log can stop at a revision in the middle of one entry that expires several leases', async () => {
  for (const id of [1n, 2n, 3n, 4n, 5n]) grant(id, 2000);
  for (const id of [1n, 3n, 4n, 5n]) log.put({ key: `of-${id}`, lease: id }, 2000);
  const ends = [...log.machine.leases.all()].map(({ id, renewedAt }) => ({ id, renewedAt }));
  // Lease 2 has no keys, and lease 3 is renewed in time.
  log.execute({ kind: 'leaseRenew', request: [3n] }, 3000);
  log.execute({ kind: 'leaseEnd', request: ends }, 4000);
  const segments = [log.piece(5000)];
  for (const [number, keys, leases] of [
    [7, ['first', 'of-3', 'of-4', 'of-5'], [2n, 3n, 4n, 5n]],
    [8, ['first', 'of-3', 'of-5'], [3n, 5n]],
    [9, ['first', 'of-3'], [3n]],
  ] as const) {
    expect(await replayed(segments, revision(number))).toMatchObject({ revision: number, revisionAtUnixMs: 4000 });
    expect(await result()).toEqual({ keys, leases });
  }
});

test('replaying the archived log up to a time stops at the last revision not after it, with the leases of that time', async () => {
  log.put({ key: 'a' }, 2000);
  grant(1n, 2500);
  grant(2n, 3010);
  log.put({ key: 'stamped by another node' }, 3000);
  grant(3n, 3500);
  log.put({ key: 'z' }, 4000);
  log.put({ key: 'raised to 4000' }, 3900);
  const segments = [log.piece(5000)];
  for (const [atUnixMs, number, leases] of [
    [1999, 2, []],
    [2000, 3, []],
    [2999, 3, [1n]],
    [3005, 4, [1n, 2n]],
    [3999, 4, [1n, 2n, 3n]],
    [4000, 6, [1n, 2n, 3n]],
  ] as const) {
    expect(await replayed(segments, time(atUnixMs))).toMatchObject({ revision: number });
    expect((await result()).leases).toEqual(leases);
  }
  expect(await replayed(segments, time(999))).toEqual({ kind: 'snapshotTooLate' });
});

test('replaying the archived log up to a time uses the corrected timestamps of revisions that a wrong clock had dated in the future', async () => {
  log.put({ key: 'stamped in the future' }, 9e9);
  const segments = [log.piece(2000)];
  log.execute({ kind: 'clock', request: { wrongUnixMs: 9e9 } }, 3000);
  log.put({ key: 'a' }, 4000);
  log.put({ key: 'b' }, 6000);
  segments.push(log.piece(7000));
  expect(await replayed(segments, time(5000))).toMatchObject({ revision: 4 });
  expect(await replayed(segments, time(2500))).toMatchObject({ revision: 2 });
});

test('replaying the archived log up to a time is refused if the revisions around that time have no timestamps', async () => {
  log.put({ key: 'a' }, null);
  log.put({ key: 'b' }, 3000);
  const segments = [log.piece(5000)];
  expect(await replayed(segments, time(2000))).toEqual({ kind: 'notRecorded', revision: 2 });
  expect(await replayed(segments, time(3000))).toMatchObject({ revision: 4 });
  expect(await replayed(segments, revision(3))).toMatchObject({ revision: 3, revisionAtUnixMs: null });
});

test('replaying the archived log refuses a segment of another log by its checksum, even if the target revision is inside it', async () => {
  const other = new RecordedLog();
  other.put({ key: 'first', value: 'other' }, 1000);
  other.piece(1000);
  for (const key of ['a', 'b']) other.put({ key }, 2000);
  expect(await replayed([other.piece(3000)], revision(3))).toMatchObject({
    kind: 'badPiece',
    reason: expect.stringContaining('running checksum'),
  });
});

test('replaying the archived log decrypts its segments with the key, and names the segment that it cannot read', async () => {
  const [identity, wrong] = [await generateX25519Identity(), await generateX25519Identity()];
  const encrypter = new Encrypter();
  encrypter.addRecipient(await identityToRecipient(identity));
  const plain = log.piece(1000);
  log.put({ key: 'a', value: 'x'.repeat(200_000) }, 2000);
  const { name, bytes } = log.piece(3000);
  const sealed = { name: `${name}.age`, bytes: Buffer.from(await encrypter.encrypt(bytes)) };
  expect(await replayed([plain, sealed], revision(3), `# comment\n${wrong}\n${identity}\n`)).toMatchObject({ keys: 2 });
  for (const [segment, key, reason] of [
    [sealed, wrong, 'does not decrypt it'],
    [{ ...sealed, bytes: sealed.bytes.subarray(0, -1) }, identity, 'truncated or damaged'],
    [{ name, bytes: bytes.subarray(0, -1) }, '', 'it is truncated'],
  ] as const)
    expect(await replayed([plain, segment], revision(3), key)).toEqual({
      kind: 'badPiece',
      index: 1,
      reason: expect.stringContaining(reason),
    });
});

test('an encrypted log archive segment of several chunks is refused if it is truncated, changed or extended', async () => {
  const [identity, encrypter] = [await generateX25519Identity(), new Encrypter()];
  encrypter.addRecipient(await identityToRecipient(identity));
  log.put({ key: 'large', value: 'x'.repeat(150_000) }, 2000);
  const { name, bytes: plain } = log.piece(2000);
  const file = Buffer.from(await encrypter.encrypt(plain));
  const outcomeOf = (bytes: Buffer) => replayed([{ name: `${name}.age`, bytes }], { kind: 'latest' }, identity);
  expect(await outcomeOf(file)).toMatchObject({ kind: 'reached', keys: 2 });
  const truncated = [10, 170, 190, 184 + 65_552, -1].map((end) => file.subarray(0, end));
  const changed = [30, 150, 175, 1000].map((place) => Buffer.from(file.with(place, file.readUInt8(place) ^ 1)));
  for (const bad of [...truncated, ...changed, Buffer.concat([file, Buffer.of(0)])])
    expect(await outcomeOf(bad)).toMatchObject({ kind: 'badPiece', reason: expect.stringContaining('damaged') });
});
