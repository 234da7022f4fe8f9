import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { LogPage, LogPageRequest } from '../../shared/contract/calls/log-page.ts';
import { rotateLog } from '../supervisor/node-log.ts';
import { pageOfLogFile } from './log-file-pages.ts';

const START = Date.parse('2026-11-26T03:00:00.000Z');
let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'synod-pages-'));
  path = join(folder, 'node.log');
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** One line a second, numbered. */
const record = (number: number) =>
  `{"level":30,"time":"${new Date(START + number * 1000).toISOString()}","msg":"line ${number} of the löwe"}\n`;
const records = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, index) => record(from + index)).join('');
const page = (request: Partial<LogPageRequest>) =>
  pageOfLogFile(path, { from: { kind: 'end' }, take: 'before', lines: 100, ...request });
const numbers = ({ entries }: LogPage) => entries.map(({ line }) => Number(/line (\d+)/.exec(line)?.[1]));
const after = ({ entries }: LogPage) => ({ kind: 'entry' as const, position: entries.at(-1)?.position ?? '' });
const before = ({ entries }: LogPage) => ({ kind: 'entry' as const, position: entries[0]?.position ?? '' });
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index);

it("paging through a node's log file backwards and forwards returns each line once", async () => {
  writeFileSync(path, records(1, 5000));
  const last = await page({ lines: 300 });
  expect(numbers(last)).toEqual(range(4701, 5000));
  expect(last.entries[0]).toMatchObject({ level: 30, atUnixMs: START + 4_701_000 });
  const earlier = await page({ from: before(last), lines: 2000 });
  expect(numbers(earlier)).toEqual(range(2701, 4700));
  expect(numbers(await page({ from: after(earlier), take: 'after', lines: 5 }))).toEqual(range(4701, 4705));
});

it("following a node's log file returns the new lines, and counts those that it skips in a flood", async () => {
  writeFileSync(path, records(1, 10));
  const seen = await page({});
  expect(await page({ from: after(seen), take: 'newest' })).toEqual({ entries: [], skippedLines: 0 });
  appendFileSync(path, `${records(11, 12)}{"level":30,"ti`);
  const next = await page({ from: after(seen), take: 'newest' });
  expect(numbers(next)).toEqual([11, 12]);
  appendFileSync(path, `me":"2026-11-26T04:00:00.000Z","msg":"line 13"}\n${records(14, 10_000)}`);
  const flood = await page({ from: after(next), take: 'newest', lines: 50 });
  expect(numbers(flood)).toEqual(range(9951, 10_000));
  expect(flood.skippedLines).toBe(9938);
});

it('paging through a log file continues at its position after a rotation, and back into the older files', async () => {
  writeFileSync(path, records(1, 20));
  const seen = await page({ lines: 5 });
  appendFileSync(path, records(21, 22));
  await rotateLog(path, { fileBytes: 1, files: 3 });
  expect(numbers(await page({ from: after(seen), take: 'newest' }))).toEqual([21, 22]);
  appendFileSync(path, records(23, 24));
  expect(numbers(await page({ from: after(seen), take: 'newest' }))).toEqual(range(21, 24));
  expect(numbers(await page({ lines: 5 }))).toEqual(range(20, 24));
  expect(numbers(await page({ from: before(seen), lines: 3 }))).toEqual([13, 14, 15]);
});

it('paging through a log file from a given time finds the line in any of the rotated files', async () => {
  writeFileSync(`${path}.1`, records(1, 9000));
  writeFileSync(path, `a stack without a time\n${records(9001, 30_000)}`);
  const previous: Record<number, RegExp> = { 1: /^nothing$/, 9001: /^a stack/ };
  for (const number of [1, 2, 4500, 9000, 9001, 9002, 20_000, 30_000]) {
    const from = { kind: 'time' as const, unixMs: START + number * 1000 - 400 };
    const first = (await page({ from, take: 'after', lines: 3 })).entries.find(({ atUnixMs }) => atUnixMs !== null);
    expect(first?.line).toContain(`line ${number} `);
    const [last = 'nothing'] = (await page({ from, lines: 1 })).entries.map(({ line }) => line);
    expect(last).toMatch(previous[number] ?? new RegExp(`line ${number - 1} `));
  }
  const later = { kind: 'time' as const, unixMs: START + 1e9 };
  expect((await page({ from: later, take: 'after' })).entries).toEqual([]);
});

it('paging through a log file gives an empty page if the file is missing, is empty, or has only an unterminated line', async () => {
  for (const take of ['before', 'after', 'newest'] as const) {
    expect(await page({ take })).toEqual({ entries: [], skippedLines: 0 });
    writeFileSync(path, '');
    expect(await page({ take })).toEqual({ entries: [], skippedLines: 0 });
    writeFileSync(path, 'half a line');
    expect(await page({ take, from: { kind: 'time', unixMs: 0 } })).toEqual({ entries: [], skippedLines: 0 });
    rmSync(path);
  }
});
