import { expect, test } from 'vitest';
import { withExitSignal } from './last-run.ts';

test.each([
  ['KILL', 2000],
  ['requested', 2000],
  ['1', undefined],
])("the exit status %s from systemd dates a node's unlogged kill: %s ms ago", (status, existedMsAgo) => {
  const exits = [
    { atUnixMs: 58_000, status },
    { atUnixMs: 59_000, status: 'KILL' },
  ];
  expect(withExitSignal({ way: 'killed', text: '', agoMs: 40_000 }, exits, 60_000).existedMsAgo).toBe(existedMsAgo);
});

test.each([
  ['SEGV', 20_000, { way: 'failed', exitReason: 'fatalSignal', text: 'crashed with SIGSEGV', lastError: 'SIGSEGV' }],
  ['ABRT', 21_000, { way: 'failed', exitReason: 'fatalSignal' }],
  ['ABRT', 50_000, { way: 'killed', existedMsAgo: 10_000 }],
  ['HUP', 20_000, { way: 'killed', lastError: 'SIGHUP' }],
])('a node that last logged at 20 s and got signal %s at %i ms ended as %j', (status, atUnixMs, end) => {
  const exits = [
    { atUnixMs: 19_000, status: '0' },
    { atUnixMs, status },
  ];
  expect(withExitSignal({ way: 'killed', text: '', agoMs: 40_000 }, exits, 60_000)).toMatchObject(end);
});
