import { expect, it } from 'vitest';
import { parseNodeLogLine } from './log-line.ts';

it("a node's JSON log line is parsed into its message and its other fields", () => {
  const raw =
    '{"level":30,"time":"2026-11-23T13:23:38.672Z","nodeId":"n-j206o2nq","node":"node-3","event":"electionStarted","sequence":3,"ballot":1027,"memberSlot":null,"msg":"started an election"}';
  expect(parseNodeLogLine(raw)).toEqual({
    message: 'started an election',
    fields: [
      ['event', 'electionStarted'],
      ['ballot', '1.3'],
    ],
  });
});

it("an error in a node's log line is shown by its message, without its stack", () => {
  const raw = '{"level":50,"time":1,"err":{"type":"Error","message":"disk full","stack":"…"},"msg":"stalled"}';
  expect(parseNodeLogLine(raw)?.fields).toEqual([['err', 'disk full']]);
});

it.each(['Killed', '{"level":30', '{"a":1}', ''])("the line %j is not parsed as a node's log record", (raw) => {
  expect(parseNodeLogLine(raw)).toBeNull();
});
