import { expect, it } from 'vitest';
import { parseSystemdUnitStatus, serviceStateOf } from './unit-status.ts';

const unit = 'synod-n-aaaaaaaa.service';

/** Output as systemd 252 writes it, with the fields that a test overrides. */
function shown(change: Record<string, string | number>): string {
  const healthy = {
    Restart: 'always',
    MainPID: 412,
    Result: 'success',
    ExecMainCode: 0,
    ExecMainStatus: 0,
    NRestarts: 0,
    StatusText: 'it answers',
    LoadState: 'loaded',
    ActiveState: 'active',
    SubState: 'running',
    InvocationID: '5f0c',
  };
  const lines = Object.entries({ ...healthy, ...change }).map(([name, value]) => `${name}=${value}`);
  return `${lines.join('\n')}\n`;
}

const state = (change: Record<string, string | number>) =>
  serviceStateOf('n-aaaaaaaa', unit, parseSystemdUnitStatus(shown(change)));

it('an active systemd unit is shown as running, with its pid and restarts', () => {
  const running = { nodeId: 'n-aaaaaaaa', state: 'running', pid: 412, restarts: 2, reason: null };
  expect(state({ NRestarts: 2 })).toEqual(running);
});

it('a starting systemd unit is shown with the progress that the node reports', () => {
  const starting = { ActiveState: 'activating', SubState: 'start', StatusText: 'it executes its log: slot 1 = 1 of 9' };
  expect(state(starting)).toMatchObject({ state: 'running', reason: 'it executes its log: slot 1 = 1 of 9' });
});

it('a failed systemd unit is shown with the reason for its exit', () => {
  const down = { ActiveState: 'failed', SubState: 'failed', MainPID: 0 };
  const why = (change: Record<string, string | number>) => state({ ...down, ...change });
  const exit = (status: number) => why({ Result: 'exit-code', ExecMainCode: 1, ExecMainStatus: status }).reason;
  expect(why({ Result: 'exit-code', ExecMainCode: 1, ExecMainStatus: 2 })).toMatchObject({
    state: 'failed',
    pid: null,
  });
  expect(exit(2)).toMatch(/code 2 \(badConfig\), which means that a restart cannot help/);
  expect(exit(3)).toBe('the node exited with code 3 (portUnavailable)');
  expect(exit(226)).toBe('systemd could not set up the mount namespace of the unit');
  expect(exit(203)).toMatch(/program/);
  expect(why({ Result: 'start-limit-hit' }).reason).toMatch(/too often/);
  expect(why({ Result: 'watchdog', ExecMainCode: 2, ExecMainStatus: 6 }).reason).toMatch(/watchdog/);
  expect(why({ Result: 'signal', ExecMainCode: 2, ExecMainStatus: 9 }).reason).toMatch(/SIGKILL/);
  expect(why({ Result: 'something-new' }).reason).toMatch(/something-new/);
});

it('a systemd unit that waits for its automatic restart is shown as restarting', () => {
  for (const SubState of ['auto-restart', 'auto-restart-queued'])
    expect(
      state({
        ActiveState: 'activating',
        SubState,
        MainPID: 0,
        Result: 'exit-code',
        ExecMainCode: 1,
        ExecMainStatus: 1,
      }),
    ).toMatchObject({ state: 'restarting', pid: null, reason: 'the node exited with code 1 (crashed)' });
});

it('a stopped unit is distinguished from a unit that systemd does not know', () => {
  const inactive = { ActiveState: 'inactive', SubState: 'dead', MainPID: 0 };
  expect(state(inactive)).toMatchObject({ state: 'stopped', reason: null });
  expect(state({ ...inactive, LoadState: 'not-found' })).toMatchObject({
    state: 'stopped',
    reason: `systemd has no unit ${unit}`,
  });
});

it('empty or incomplete systemctl output is an error, not a stopped node', () => {
  expect(() => parseSystemdUnitStatus('')).toThrow(/did not report/);
  expect(() => parseSystemdUnitStatus('MainPID=0\nLoadState=loaded\n')).toThrow(/did not report/);
});

it.each([
  [{ Result: 'exit-code', ExecMainCode: 1, ExecMainStatus: 5 }, 'dataRefused'],
  [{ Result: 'exit-code', ExecMainCode: 1, ExecMainStatus: 226 }, 'notStarted'],
  [{ Result: 'signal', ExecMainCode: 2, ExecMainStatus: 9 }, 'signal'],
  [{ Result: 'signal', ExecMainCode: 2, ExecMainStatus: 5 }, 'fatalSignal'],
  [{ Result: 'core-dump', ExecMainCode: 3, ExecMainStatus: 31 }, 'fatalSignal'],
  [{ Result: 'watchdog', ExecMainCode: 2, ExecMainStatus: 6 }, 'watchdog'],
  [{ Result: 'oom-kill' }, 'outOfMemory'],
  [{ Result: 'something-new' }, 'unknown'],
])('a failed systemd unit with %j has the exit reason %s', (change, exitReason) => {
  expect(state({ ActiveState: 'failed', SubState: 'failed', MainPID: 0, ...change }).exitReason).toBe(exitReason);
});

it('a systemd unit that ended by a fatal signal is shown as crashed, with the signal', () => {
  const crashed = state({ ActiveState: 'failed', SubState: 'failed', Result: 'signal', ExecMainStatus: 11 });
  expect(crashed).toMatchObject({ reason: 'the node crashed with SIGSEGV', lastError: 'SIGSEGV' });
});
