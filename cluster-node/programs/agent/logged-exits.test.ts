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

test('a run without a recorded end counts as failed if its log says so, with the first specific reason', () => {
  expect(ended('killed', { 110: fatal(1), 111: fatal(11), 112: fatal(3) })).toEqual({
    way: 'failed',
    text: 'exited with an error (disk read only)',
    exitReason: 'diskReadOnly',
    agoMs: 60_000,
  });
});

test('exits of other runs, signals and torn log lines do not change how a run ended', () => {
  const signal = "synod-n.service: Failed with result 'signal'.";
  expect(ended('killed', { 90: fatal(6), 101: signal, 102: '{"exitCode":', 170: fatal(6) }).way).toBe('killed');
});

test.for([
  ['synod-n.service: Watchdog timeout (limit 30s)!', { way: 'failed', exitReason: 'watchdog' }],
  ['synod-n.service: Main process exited, code=exited, status=203/EXEC', { way: 'failed', exitReason: 'notStarted' }],
  ["synod-n.service: Failed with result 'oom-kill'.", { way: 'outOfMemory' }],
] as const)("an exit that the node cannot log is taken from systemd's line: %s", ([line, end]) => {
  expect(ended('killed', { 130: line })).toMatchObject(end);
});

test('a failed restart counts as a failure, and a start that fails long after a stop is reported separately', () => {
  expect(ended('stopped', { 101: fatal(13) })).toMatchObject({ way: 'failed', exitReason: 'keyUnreadable' });
  expect(ended('stopped', { 140: fatal(13) })).toMatchObject({
    way: 'stopped',
    failedStart: { exitReason: 'keyUnreadable', agoMs: 20_000 },
  });
});

test('a start that times out is dated at its beginning, and a stop that times out at its end', () => {
  const [starting, timeout] = ['Starting synod-n.service...', "synod-n.service: Failed with result 'timeout'."];
  expect(ended('stopped', { 101: starting, 159: timeout })).toMatchObject({ way: 'failed', exitReason: 'timeout' });
  expect(ended('stopped', { 120: starting, 159: timeout }).failedStart?.agoMs).toBe(40_000);
  expect(ended('stopped', { 159: starting, 161: 'Started synod-n.service.', 200: timeout })).toEqual({
    way: 'stopped',
    text: '',
    agoMs: 60_000,
  });
});

test('a start that fails after a kill is not why the run ended', () => {
  const result = (word: string) => `synod-n.service: Failed with result '${word}'.`;
  expect(ended('killed', { 101: result('signal'), 159: result('timeout') })).toMatchObject({
    way: 'killed',
    failedStart: { exitReason: 'timeout' },
  });
});

test('a reboot after a failure is not reported as the reason why the run ended', () => {
  expect(ended('hostRestarted', { 105: fatal(11) }, 150).way).toBe('failed');
  expect(ended('hostRestarted', { 155: fatal(11) }, 150).way).toBe('hostRestarted');
});

test("the system error is taken from the node's own log line, and only for that exit", () => {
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
