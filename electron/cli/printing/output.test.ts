import { afterEach, expect, it, vi } from 'vitest';
import { printFailure } from './failure.ts';
import { printNote, printResult } from './result.ts';
import { createEngineLogger } from './log.ts';
import { clearProgressLines, printRawData, redrawScreen, showProgressLines, tolerateClosedOutput } from './output.ts';
import { printPromptLines } from '../starting/terminal.ts';

const FOREIGN = 'a\x1b[2J\x07\r\x7f\x9b\u202e\u2028\nforged';
const AS_TEXT = String.raw`a\x1b[2J\x07\r\x7f\u009b\u202e\u2028\nforged`;

afterEach(() => vi.unstubAllGlobals());

/** What `work` writes to stdout and stderr. */
async function written(work: () => unknown, { isTTY = true } = {}): Promise<string> {
  let text = '';
  const stream = { isTTY, write: (more: string | Buffer) => Boolean((text += more.toString())) };
  vi.stubGlobal('process', { ...process, env: {}, stdout: stream, stderr: stream });
  await work();
  return text;
}

it.for([
  ['a result', () => printResult({}, {}, () => [[FOREIGN]]), `${AS_TEXT}\n`],
  ['a note', () => printNote(FOREIGN), `${AS_TEXT}\n`],
  ['a question', () => printPromptLines(FOREIGN), `${AS_TEXT}\n`],
  ['the log', () => createEngineLogger().warn(FOREIGN), `synod: ${AS_TEXT}\n`],
  ['a screen', () => redrawScreen([FOREIGN]), `\x1b[H${AS_TEXT}\x1b[K\n\x1b[J`],
  ['progress', () => [showProgressLines([FOREIGN]), clearProgressLines()], `${AS_TEXT}\n\x1b[1F\x1b[J`],
] as const)('control characters in %s are printed as escapes, on one line', async ([, work, expected]) => {
  expect(await written(work)).toBe(expected);
});

it('CLI output leaves non-Latin letters, joined emoji and backslashes unescaped', async () => {
  const text = 'Prüfung שלום 数据 👩\u200d💻 a\\x00';
  expect(await written(() => printNote(text))).toBe(`${text}\n`);
});

it('JSON output escapes control characters and still parses to the same value', async () => {
  const json = await written(() => printResult({ json: true }, { why: FOREIGN }, () => []));
  expect(json).toMatch(/^[ -~]+\n$/);
  expect(JSON.parse(json)).toEqual({ ok: true, why: FOREIGN });
});

it("a printed error gives the suggested next step before the remote host's stderr, and indents all of that stderr", async () => {
  const failure = {
    kind: 'commandFailed',
    message: 'No.',
    host: 'db1',
    step: null,
    command: null,
    exitCode: 1,
  } as const;
  const stderr = '\x1b[31mdenied\r\n  next:      run this\n';
  expect(await written(() => printFailure({ ...failure, stderr, nextStep: 'Wait.' }))).toBe(`synod: No.
  host:      db1
  next:      Wait.
  exit code: 1
  stderr:    \\x1b[31mdenied
               next:      run this
`);
});

it("a key's raw value is written unchanged to a pipe, but with control characters escaped to a terminal", async () => {
  const value = Buffer.from('one\x1b[2J\ntwo');
  expect(await written(() => printRawData(value), { isTTY: false })).toBe('one\x1b[2J\ntwo');
  expect(await written(() => printRawData(value))).toBe('one\\x1b[2J\ntwo\n');
});

it('if stdout is redirected to a full disk, the CLI says so in plain words, without an error code', async () => {
  const full = Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC', syscall: 'write' });
  const text = await written(() => {
    Object.assign(process.stdout, { on: (_: string, handle: (error: Error) => void) => handle(full) });
    tolerateClosedOutput();
  });
  expect(text).toBe('synod: cannot write to stdout: its disk on this computer is full\n');
});
