/** A disk that answers EIO for one sector of the log. Only a privileged test could make a real one. */
import type * as files from 'node:fs';
import { fstatSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { open, segmentPaths } from '../../../storage/storage-under-test.ts';
import { openSalvagedLog } from './salvaged-log.ts';

const SECTOR_BYTES = 4096;
const SLOTS = [1, 2, 3];
const disk = vi.hoisted(() => ({ bad: null as { path: string; at: number; code: string } | null }));

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof files>();
  const fail = () => {
    throw Object.assign(new Error('cannot read'), { code: disk.bad?.code });
  };
  return {
    ...fs,
    readFileSync: (path: string, encoding: BufferEncoding | null = null) =>
      path === disk.bad?.path ? fail() : fs.readFileSync(path, { encoding }),
    readSync(file: number, into: Uint8Array, { position }: { position: number }) {
      const { bad } = disk;
      const isBadFile = bad !== null && fstatSync(file).ino === statSync(bad.path).ino;
      return isBadFile && position <= bad.at && bad.at < position + into.length
        ? fail()
        : fs.readSync(file, into, { position });
    },
  };
});

/** A sector's length on each side of its name, so that the sector with the name holds nothing else. */
const valueOf = (slot: number) => Buffer.from(`${'.'.repeat(SECTOR_BYTES)}value-${slot}${'.'.repeat(SECTOR_BYTES)}`);

let root = '';
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'synod-sector-'));
  const { storage, write } = await open(join(root, 'data'));
  for (const slot of SLOTS) {
    const value = valueOf(slot);
    await write({ kind: 'accepted', entry: { slot, ballot: 1025, value, digest: crc32(value) } });
  }
  await storage.close();
});
afterEach(() => {
  disk.bad = null;
  rmSync(root, { recursive: true, force: true });
});

function openWithBadSector(code: string) {
  const dataDir = join(root, 'data');
  const [path = ''] = segmentPaths(dataDir);
  disk.bad = { path, at: readFileSync(path).indexOf('value-2'), code };
  return openSalvagedLog({ dataDir, stateDir: null });
}

test('a disaster recovery that reads a log with a bad disk sector loses only the value in that sector', () => {
  const log = openWithBadSector('EIO');
  const digests = SLOTS.map((slot) => log.entry(slot)?.digest ?? null);
  expect(digests).toEqual([crc32(valueOf(1)), null, crc32(valueOf(3))]);
});

test("a permission error while a disaster recovery reads a node's log fails the read, and does not count as lost data", () => {
  expect(() => openWithBadSector('EACCES')).toThrow('cannot read');
});
