import { expect, it } from 'vitest';
import { crc32Of } from '../basics/digest.ts';
import { type ArchivedSegment, archivedSegmentName, parseArchivedSegmentName } from '../contract/services/segments.ts';
import { FILE_END_MARKER, MultiFileStreamReader, fileStreamPartHeader } from './file-stream.ts';
import { type SegmentFormatError, ArchivedSegmentReader, ArchivedSegmentWriter } from './segment-format.ts';

const segment = {
  generationId: 'c-test0001/2/17',
  firstSlot: 5,
  lastSlot: 8,
  revision: 9,
  untilUnixMs: 1_766_745_000_123,
};
const head = { ...segment, checksum: 2 ** 53 - 1 };
const entries = ['one', '', 'two', 'x'.repeat(40)].map((text, at) => {
  const value = Buffer.from(text);
  return { slot: 5 + at, value, digest: crc32Of(value) };
});
const writer = new ArchivedSegmentWriter(head);
const whole = Buffer.concat([writer.start, ...entries.map((one) => Buffer.from(writer.add([one])))]);

const split = (bytes: Uint8Array, every: number) =>
  Array.from({ length: Math.ceil(bytes.length / every) }, (_, at) => bytes.subarray(at * every, (at + 1) * every));

function flawOf(bytes: Uint8Array, named: ArchivedSegment = segment) {
  try {
    const reader = new ArchivedSegmentReader(named);
    reader.add(bytes);
    reader.end();
    return null;
  } catch (error) {
    return (error as SegmentFormatError).flaw;
  }
}

it.each([1, 3, 7, 50, 1000])('an archived segment reads back unchanged, in chunks of %i bytes', (every) => {
  const reader = new ArchivedSegmentReader(segment);
  const found = split(whole, every).flatMap((chunk) => reader.add(chunk));
  expect(found.map(({ slot, value }) => [slot, [...value]])).toEqual(
    entries.map(({ slot, value }) => [slot, [...value]]),
  );
  expect(reader.end()).toEqual(head);
});

it('an archived log segment is refused if it is truncated, has any changed byte, or has trailing bytes', () => {
  for (let at = 0; at < whole.length; at++) {
    expect(flawOf(whole.subarray(0, at))).toBe('cut');
    expect(flawOf(whole.map((byte, index) => (index === at ? byte ^ 4 : byte)))).not.toBeNull();
  }
  expect(flawOf(Buffer.concat([whole, Buffer.alloc(1)]))).toBe('damaged');
});

it('an archived log segment is refused if its body is zeros, reordered entries, or entries of another segment', () => {
  const other = new ArchivedSegmentWriter({ ...head, checksum: 1 });
  const bodies = [Buffer.alloc(32), Buffer.from(writer.add(entries.toReversed())), other.add(entries)];
  for (const body of bodies) expect(flawOf(Buffer.concat([writer.start, body]))).toBe('damaged');
});

it('an archived log segment whose content does not match its file name is refused', () => {
  const names = [{ generationId: 'c-other001/2/17' }, { generationId: 'c-test0001/2/18' }, { untilUnixMs: 1 }];
  expect(names.map((one) => flawOf(whole, { ...segment, ...one }))).toEqual([
    'otherCluster',
    'otherGeneration',
    'renamed',
  ]);
  expect(flawOf(Buffer.from('a letter that somebody has put here'))).toBe('notASegment');
});

it('the file names of archived log segments parse back to their fields, and other names are not taken for segments', () => {
  for (const one of [segment, { ...segment, generationId: 'c-test0001', lastSlot: 4 }])
    for (const isEncrypted of [true, false]) {
      const name = archivedSegmentName(one, { isEncrypted });
      expect(parseArchivedSegmentName(name)).toEqual({ ...one, name, isEncrypted });
      for (const odd of [`${name}.0123abcd.part`, `../${name}`, name.replace('.s5-', '.s50-')])
        expect(parseArchivedSegmentName(odd)).toBeNull();
    }
});

it.each([1, 5, 1000])('a stream of several files is split into its files, in chunks of %i bytes', (every) => {
  const stream = Buffer.concat([
    fileStreamPartHeader(whole.length),
    whole,
    fileStreamPartHeader(2),
    FILE_END_MARKER,
    FILE_END_MARKER,
    FILE_END_MARKER,
  ]);
  const reader = new MultiFileStreamReader();
  const found = split(stream, every).flatMap((chunk) => reader.add(chunk));
  expect(found.flatMap((part) => (part === null ? [null] : [...part]))).toEqual([
    ...whole,
    ...FILE_END_MARKER,
    null,
    null,
  ]);
});
