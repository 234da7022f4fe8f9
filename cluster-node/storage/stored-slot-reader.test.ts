import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { flip } from '../../test/fixtures/data-folder.ts';
import { encodeConfiguration, firstConfiguration } from '../shared/contract/cluster/configuration.ts';
import { crc32Of } from '../shared/basics/digest.ts';
import { accepted, offsetsOf, open, segmentPaths } from './storage-under-test.ts';

let root: string;
let dataDir: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'synod-held-'));
  dataDir = join(root, 'data');
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const address = { memberSlot: 1, nodeId: 'n-test0001', name: 'a', address: '127.0.0.1', peerPort: 1, clientPort: 2 };

test("inspecting a range of log slots reports each slot's kind of value, the empty slots, and the highest accepted ballot", async () => {
  const { storage, write } = await open(dataDir);
  const stop = encodeConfiguration(firstConfiguration([address]));
  const stopEntry = { slot: 3, ballot: 1025, value: stop, digest: crc32Of(stop) };
  await write(accepted(1, 1025, 'one'), accepted(2, 1025, ''), { kind: 'accepted', entry: stopEntry });
  await write(accepted(6, 1025, 'six'), accepted(6, 2049, 'other'));
  expect(await storage.held.window({ fromSlot: 1, upToSlot: 9 })).toMatchObject([
    { slot: 1, state: 'value', kind: 'command', ballot: 1025, valueBytes: 3 },
    { slot: 2, state: 'value', kind: 'noOp', valueBytes: 0 },
    { slot: 3, state: 'value', kind: 'stopEntry' },
    { slot: 6, state: 'value', ballot: 2049, valueBytes: 5 },
  ]);
  expect([3, 6].map((upTo) => storage.held.firstHole(upTo))).toEqual([null, 4]);
  await storage.close();
});

test('inspecting log slots detects damage at run time, but checks a long value only if its slot is read on its own', async () => {
  const { storage, write } = await open(dataDir);
  const long = `long${'.'.repeat(5000)}`;
  await write(
    accepted(1, 1025, 'small'),
    accepted(2, 1025, 'header'),
    accepted(3, 1025, long),
    accepted(4, 1025, 'whole'),
  );
  const [path] = segmentPaths(dataDir) as [string];
  const [small, header, ofLong] = offsetsOf(path, 'small', 'header', 'long') as [number, number, number];
  flip(path, small + 64);
  flip(path, header + 40);
  flip(path, ofLong + 64 + 100);
  const held = await storage.held.window({ fromSlot: 1, upToSlot: 4 });
  expect(held.map(({ state, ballot }) => [state, ballot])).toEqual([
    ['faulty', 1025],
    ['faulty', null],
    ['value', 1025],
    ['value', 1025],
  ]);
  expect(await storage.held.entry(3)).toEqual({ slot: 3, state: 'faulty', ballot: 1025 });
  expect(await storage.held.entry(4)).toMatchObject({ slot: 4, ballot: 1025 });
  await storage.close();
});

test('inspecting the log shows a slot that was damaged before startup as corrupt until it is rewritten', async () => {
  const first = await open(dataDir);
  await first.write(accepted(1, 1025, 'one'), accepted(2, 1025, 'two'));
  await first.write(accepted(3, 1025, 'three'));
  await first.storage.close();
  const [path] = segmentPaths(dataDir) as [string];
  flip(path, (offsetsOf(path, 'two') as [number])[0] + 64);
  const { storage, write } = await open(dataDir);
  const states = async () => (await storage.held.window({ fromSlot: 1, upToSlot: 3 })).map(({ state }) => state);
  expect(await states()).toEqual(['value', 'faulty', 'value']);
  expect(storage.held.firstHole(3)).toBe(2);
  await write(accepted(2, 2049, 'two'));
  expect(await states()).toEqual(['value', 'value', 'value']);
  await storage.close();
});

test('inspecting a range of log slots omits the trimmed ones', async () => {
  const { storage, write } = await open(dataDir);
  await write(accepted(1, 1025, 'one'), accepted(2, 1025, 'two'), { kind: 'decided', upTo: 2 });
  await storage.trimBelow(1, 0);
  expect(storage.firstSlot).toBe(2);
  expect((await storage.held.window({ fromSlot: 1, upToSlot: 2 })).map(({ slot }) => slot)).toEqual([2]);
  expect(await storage.held.entry(1)).toBeNull();
  await storage.close();
});
