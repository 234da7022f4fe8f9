import { expect, test } from 'vitest';
import type { NodeRunEnd } from '../../shared/contract/calls/recording.ts';
import { errorExitsInLog, lastExitInLog, withExitReasons } from './logged-exits.ts';

const fatal = (exitCode: number) => JSON.stringify({ level: 60, exitCode, msg: 'in any words' });

/** The record ended at second 100. It is now second 160. */
function ended(way: NodeRunEnd['way'], lines: Record<number, string>, bootSecond = 0): NodeRunEnd {
  const entries = Object.entries(lines).map(([at, line]) => ({ position: at, atUnixMs: +at * 1000, level: 0, line }));
  const times = { atUnixMs: 160_000, bootUnixMs: bootSecond * 1000 };
  return withExitReasons({ way, text: '', agoMs: 60_000 }, errorExitsInLog(entries), times);
}

test('a node process that left no record of its end is reported as failed if its log says so, with the first specific reason', () => {
  expect(ended('killed', { 110: fatal(1), 111: fatal(11), 112: fatal(3) })).toEqual({
    way: 'failed',
    text: 'exited with an error (disk read only)',
    exitReason: 'diskReadOnly',
    agoMs: 60_000,
  });
});

test('the reported end of a node process is not affected by log lines about other runs or signals, or by torn lines', () => {
  const signal = "synod-n.service: Failed with result 'signal'.";
  expect(ended('killed', { 90: fatal(6), 101: signal, 102: '{"exitCode":', 170: fatal(6) }).way).toBe('killed');
});

test.for([
  ['synod-n.service: Watchdog timeout (limit 30s)!', { way: 'failed', exitReason: 'watchdog' }],
  ['synod-n.service: Main process exited, code=exited, status=203/EXEC', { way: 'failed', exitReason: 'notStarted' }],
  ["synod-n.service: Failed with result 'oom-kill'.", { way: 'outOfMemory' }],
] as const)("an exit reason that the node cannot log is taken from systemd's log line: %s", ([line, end]) => {
  expect(ended('killed', { 130: line })).toMatchObject(end);
});

test('a node whose restart fails is reported as failed, but a start that fails long after a stop is reported separately from the stop', () => {
  expect(ended('stopped', { 101: fatal(13) })).toMatchObject({ way: 'failed', exitReason: 'keyUnreadable' });
  expect(ended('stopped', { 140: fatal(13) })).toMatchObject({
    way: 'stopped',
    failedStart: { exitReason: 'keyUnreadable', agoMs: 20_000 },
  });
});

test("a node's start that systemd times out is dated at its beginning, and a stop that times out at its end", () => {
  const [starting, timeout] = ['Starting synod-n.service...', "synod-n.service: Failed with result 'timeout'."];
  expect(ended('stopped', { 101: starting, 159: timeout })).toMatchObject({ way: 'failed', exitReason: 'timeout' });
  expect(ended('stopped', { 120: starting, 159: timeout }).failedStart?.agoMs).toBe(40_000);
  expect(ended('stopped', { 159: starting, 161: 'Started synod-n.service.', 200: timeout })).toEqual({
    way: 'stopped',
    text: '',
    agoMs: 60_000,
  });
});

test('a killed node is still reported as killed when its next start fails, and the failed start is reported separately', () => {
  const result = (word: string) => `synod-n.service: Failed with result '${word}'.`;
  expect(ended('killed', { 101: result('signal'), 159: result('timeout') })).toMatchObject({
    way: 'killed',
    failedStart: { exitReason: 'timeout' },
  });
});

test("a host reboot after a node has failed is not reported as the reason why the node's process ended", () => {
  expect(ended('hostRestarted', { 105: fatal(11) }, 150).way).toBe('failed');
  expect(ended('hostRestarted', { 155: fatal(11) }, 150).way).toBe('hostRestarted');
});

test("the errno and path of a node's failure are taken from its own log line, and only for the exit that the line belongs to", () => {
  const systemError = { code: 'EACCES', path: '/data' };
  const own = JSON.stringify({ exitCode: 15, systemError });
  expect(ended('killed', { 101: own })).toMatchObject({ exitReason: 'accessDenied', systemError });
  const before = (status: number) => {
    const lines = [own, `synod-n.service: Main process exited, code=exited, status=${status}/n/a`];
    return lastExitInLog(lines.map((line) => ({ position: '', atUnixMs: 1, level: 0, line })))?.systemError;
  };
  expect([before(15), before(203)]).toEqual([systemError, undefined]);
});

test('a node whose later starts fail for another reason is reported with both reasons', () => {
  const readOnly = JSON.stringify({ exitCode: 11, systemError: { code: 'EROFS' } });
  expect(ended('killed', { 101: fatal(3), 140: readOnly, 150: readOnly })).toMatchObject({
    exitReason: 'portUnavailable',
    failedStart: { exitReason: 'diskReadOnly', agoMs: 20_000 },
  });
});

const ofUnit = (text: string) => `synod-n.service: ${text}`;
const mainExit = (how: string) => ofUnit(`Main process exited, ${how}`);
const inOrder = (lines: readonly string[]) => Object.fromEntries(lines.map((line, at) => [101 + at / 100, line]));
const crashByV8 = [
  'Starting synod-n.service...',
  '{"level":30,"msg":"starting"}',
  '#',
  '# Fatal error in , line 0',
  '# Check failed: 12 == (*__errno_location ()).',
  '#FailureMessage Object: 0x7ffd1a2b',
  '----- Native stack trace -----',
  ' 1: 0x10d5a11  [node]',
  'a line after the trace',
  mainExit('code=killed, status=5/TRAP'),
  ofUnit("Failed with result 'signal'."),
];
const endedWith = (way: NodeRunEnd['way'], lines: readonly string[]) => ended(way, inOrder(lines));

test.for(['killed', 'stopped'] as const)(
  'a node that crashes after it was last %s is reported with the signal and the fatal log lines',
  (way) => {
    expect(endedWith(way, crashByV8)).toEqual({
      way: 'failed',
      text: 'crashed',
      exitReason: 'fatalSignal',
      lastError: 'SIGTRAP: Fatal error in , line 0; Check failed: 12 == (*__errno_location ()).',
      agoMs: 60_000,
    });
  },
);

test("a node whose process systemd cannot set up is reported with systemd's exit status and reason", () => {
  const reason = 'Failed to set up mount namespacing: /srv/gone: No such file or directory';
  const lines = ['Starting synod-n.service...', ofUnit(reason), mainExit('code=exited, status=226/NAMESPACE')];
  expect(endedWith('stopped', lines).lastError).toBe(`exit status 226/NAMESPACE: ${reason}`);
});

test("a node that systemd's watchdog ends with SIGABRT is reported as a watchdog timeout, not as a crash", () => {
  const lines = [ofUnit('Watchdog timeout (limit 30s)!'), mainExit('code=killed, status=6/ABRT')];
  const last = lastExitInLog(lines.map((line) => ({ position: '', atUnixMs: 1, level: 0, line })));
  expect(last).toMatchObject({ exitReason: 'watchdog', lastError: 'Watchdog timeout (limit 30s)!' });
});

test('a node that aborts with a full heap is reported as out of memory, not as a crash, with its fatal log line', () => {
  const lines = ['<--- Last few GCs --->', '[1:0x2] 9 ms: Mark-Compact', 'FATAL ERROR: Reached heap limit'];
  expect(endedWith('outOfMemory', [...lines, mainExit('code=killed, status=6/ABRT')])).toEqual({
    way: 'outOfMemory',
    text: '',
    lastError: 'SIGABRT: FATAL ERROR: Reached heap limit',
    agoMs: 60_000,
  });
});

test("the exit reason of a node process that could log nothing is taken from its supervisor's log line", () => {
  const exit = { exitReason: 'fatalSignal', lastError: 'SIGSEGV' };
  expect(ended('stopped', { 101: JSON.stringify({ name: 'supervisor', exit }) })).toMatchObject(exit);
});
