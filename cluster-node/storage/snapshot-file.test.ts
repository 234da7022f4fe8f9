import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import { beforeEach, expect, test } from 'vitest';
import { failOnce, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { DataDamagedError, SnapshotDigestError } from './errors.ts';
import { buildFromSnapshotFile, readSnapshotFile, SnapshotEncoder, verifySnapshotFile } from './snapshot-file.ts';

const header = { clusterId: 'c', slot: 7, configuration: Uint8Array.of(1, 2) };
const HEADER_BYTES = 39;
const TRAILER_BYTES = 48;

let path: string;
beforeEach(() => {
  path = join(temporaryDisk(), 'snapshot');
});

function encode(state: Buffer, own = header) {
  const encoder = new SnapshotEncoder(own);
  const blocks = [encoder.start(), ...Array.from(encoder.add(state), (block) => Buffer.from(block))];
  const { bytes, info } = encoder.finish();
  const file = Buffer.concat([...blocks, bytes]);
  writeFileSync(path, file);
  return { file, info };
}

function verify(file: Uint8Array) {
  writeFileSync(path, file);
  return verifySnapshotFile(path);
}

test.for([0, 1, 65_536, 1 << 20, 3_300_000])(
  'a snapshot file with %i bytes of state reads back unchanged, also if the reader holds on to the chunks that it gets',
  async (bytes) => {
    const state = Buffer.alloc(bytes, 'eleven long');
    const { file, info } = encode(state);
    expect(file.length).toBe(HEADER_BYTES + bytes + 8 * Math.ceil(bytes / 65_536) + TRAILER_BYTES);
    expect(info).toEqual({ ...header, sha256: hash('sha256', state), machineBytes: bytes, fileBytes: file.length });
    expect(await verifySnapshotFile(path)).toEqual(info);
    expect(state.equals(await buffer(readSnapshotFile(path)))).toBe(true);
  },
);

test('verifying a snapshot file detects every changed, missing or extra byte', async () => {
  const { file } = encode(Buffer.from('state'));
  for (const [at, byte] of file.entries()) {
    await expect(verify(file.with(at, byte ^ 0x80)), `byte ${at}`).rejects.toThrow(DataDamagedError);
    await expect(verify(file.subarray(0, at)), `${at} bytes`).rejects.toThrow(DataDamagedError);
  }
  for (const [damaged, text] of [
    [file.with(0, 0), 'does not start'],
    [file.with(8, 9), 'has format 9'],
    [file.with(HEADER_BYTES + 8, 0), 'chunk 0 at byte 39'],
    [file.subarray(0, HEADER_BYTES + 2), 'ends at byte 41'],
    [file.with(file.length - 2, 0), 'trailer is damaged'],
    [Buffer.concat([file, Buffer.of(0)]), 'does not end where'],
  ] as const)
    await expect(verify(damaged)).rejects.toThrow(text);
});

test("a snapshot file with another snapshot's trailer is rejected, and a wrong length in it is noticed even if the content check is skipped", async () => {
  const { file } = encode(Buffer.from('state'));
  const withTrailerOf = (text: string) =>
    Buffer.concat([file.subarray(0, -TRAILER_BYTES), encode(Buffer.from(text)).file.subarray(-TRAILER_BYTES)]);
  const unchecked = () => buffer(readSnapshotFile(path, { skipsContent: true }));
  await expect(verify(withTrailerOf('other'))).rejects.toThrow(SnapshotDigestError);
  expect(String(await unchecked())).toBe('state');
  writeFileSync(path, withTrailerOf('longer'));
  await expect(unchecked()).rejects.toThrow('not what was written');
  writeFileSync(path, file.subarray(0, HEADER_BYTES + 10));
  await expect(unchecked()).rejects.toThrow('chunk 0');
});

test('a snapshot file is valid even if its chunks are smaller than the full chunk size', async () => {
  const state = Buffer.alloc(2_400_000, 'eleven long');
  const { file } = encode(state);
  const chunks = Array.from({ length: 40 }, (_, index) => {
    const chunk = state.subarray(index * 60_000, (index + 1) * 60_000);
    return [Buffer.from(Uint32Array.of(chunk.length, crc32(chunk, index)).buffer), chunk];
  });
  const info = await verify(
    Buffer.concat([file.subarray(0, HEADER_BYTES), ...chunks.flat(), file.subarray(-TRAILER_BYTES)]),
  );
  expect(info.machineBytes).toBe(state.length);
});

test.for([
  ['length', 12, 4],
  ['slot', 27, 255],
  ['cluster id', 28, 6],
  ['configuration', 33, 1],
] as const)('a snapshot header with a valid CRC and an impossible %s is refused', async ([, at, value]) => {
  const { file } = encode(Buffer.alloc(0));
  file[at] = value;
  file.writeUInt32LE(crc32(file.subarray(20, 20 + file.readUInt32LE(12)), crc32(file.subarray(0, 16))), 16);
  await expect(verify(file)).rejects.toThrow('contradicts itself');
});

test("a snapshot file's header data may be empty, and may have up to 1 MiB", async () => {
  const withBytes = (bytes: number) =>
    encode(Buffer.alloc(0), { clusterId: '', slot: 1, configuration: new Uint8Array(bytes - 16) });
  for (const bytes of [16, 1 << 20])
    expect((await verify(withBytes(bytes).file)).configuration.length).toBe(bytes - 16);
  expect(() => withBytes((1 << 20) + 1)).toThrow(RangeError);
});

test('loading a snapshot fails unless its file is read to the end, and a disk read error is not reported as damage', async () => {
  const { file } = encode(Buffer.from('state'));
  await expect(buildFromSnapshotFile(path, async () => null, {})).rejects.toMatchObject({
    name: 'DataDamagedError',
    cause: { message: 'it was not read to its end' },
  });
  void failOnce('read', path, 'EIO');
  await expect(buildFromSnapshotFile(path, buffer, {})).rejects.toThrow(/^EIO/);
  writeFileSync(path, file.with(0, 0));
  await expect(buildFromSnapshotFile(path, buffer, {})).rejects.toThrow(/^the snapshot/);
});
