import { appendFileSync, closeSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  appendSupervisorLine,
  lastLogLinesSince,
  logLineMessage,
  logFileSize,
  openLogFile,
  rotateLog,
} from './node-log.ts';

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'synod-log-'));
  path = join(folder, 'log', 'node.log');
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const bounds = { fileBytes: 100, files: 3 };

it('log rotation keeps at most three files, and the writer keeps using its descriptor', async () => {
  const fd = openLogFile(path);
  if (fd === null) throw new Error('no log');
  for (let round = 1; round <= 5; round++) {
    writeSync(fd, `round ${round}\n${'x'.repeat(100)}\n`);
    expect(await rotateLog(path, bounds)).toBe(true);
  }
  writeSync(fd, 'after\n');
  closeSync(fd);
  expect(readdirSync(join(folder, 'log')).sort()).toEqual(['node.log', 'node.log.1', 'node.log.2']);
  expect(readFileSync(path, 'utf8')).toBe('after\n');
  expect(readFileSync(`${path}.1`, 'utf8')).toMatch(/^round 5\n/);
  expect(readFileSync(`${path}.2`, 'utf8')).toMatch(/^round 4\n/);
  expect(await rotateLog(path, bounds)).toBe(false);
});

it("the lines of a node's log file since an offset are returned, also if the file was rotated since", async () => {
  appendSupervisorLine(path, 'info', 'before');
  const offset = logFileSize(path);
  appendFileSync(path, 'one\ntwo\nthree\n');
  expect(lastLogLinesSince(path, offset, 2)).toEqual(['two', 'three']);
  appendFileSync(path, 'x'.repeat(200));
  await rotateLog(path, bounds);
  appendFileSync(path, 'later\n');
  expect(lastLogLinesSince(path, offset, 2)).toEqual(['later']);
  expect(lastLogLinesSince(join(folder, 'absent'), 0, 2)).toEqual([]);
});

it('the message is extracted from a JSON log line, and any other line is left as it is', () => {
  appendSupervisorLine(path, 'warn', 'it is cold');
  expect(logLineMessage(readFileSync(path, 'utf8'))).toBe('it is cold');
  for (const line of ['plain', 'null', '{"half', '{"msg":5}']) expect(logLineMessage(line)).toBe(line);
});
