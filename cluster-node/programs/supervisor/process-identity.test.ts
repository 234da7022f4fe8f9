import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { identifyProcess, isSameProcessAlive, parseProcessStat, signalProcess } from './process-identity.ts';

// `cat /proc/self/stat`, Linux 6.18.44.
const captured =
  '11001 (cat) R 10988 10988 6195 0 -1 4194304 103 0 0 0 0 0 0 0 20 0 1 0 181549 3133440 416 18446744073709551615 ' +
  '94035898855424 94035898875305 140733837258656 0 0 0 0 0 0 0 0 0 17 1 0 0 0 0 0 0';

it('the /proc stat parser reads the state and start time from a captured line', () => {
  expect(parseProcessStat(captured)).toEqual({ state: 'R', flags: 4194304, cpuTicks: 0, startTime: '181549' });
});

it('the /proc stat parser is not misled by brackets and spaces in the command', () => {
  expect(parseProcessStat(captured.replace('(cat)', '(a) S 1 (b)'))).toEqual({
    state: 'R',
    flags: 4194304,
    cpuTicks: 0,
    startTime: '181549',
  });
});

it('the /proc stat parser adds user and system time', () => {
  expect(parseProcessStat(captured.replace('103 0 0 0 0 0', '103 0 0 0 7 2'))?.cpuTicks).toBe(9);
});

it('the /proc stat parser returns null for an empty or truncated line', () => {
  expect(parseProcessStat('')).toBeNull();
  expect(parseProcessStat('1 (init) S 0')).toBeNull();
});

it('a signal is never sent to a process with the same pid but another start time or boot', async () => {
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
  try {
    const identity = identifyProcess(child.pid ?? 0);
    if (!identity) throw new Error('the child is not alive');
    expect(isSameProcessAlive(identity)).toBe(true);
    expect(signalProcess({ ...identity, startTime: '1' }, 'SIGKILL')).toBe(false);
    expect(signalProcess({ ...identity, bootId: 'an earlier boot' }, 'SIGKILL')).toBe(false);
    expect(isSameProcessAlive(identity)).toBe(true);
    expect(signalProcess(identity, 'SIGKILL')).toBe(true);
    await once(child, 'exit');
    expect(isSameProcessAlive(identity)).toBe(false);
  } finally {
    child.kill('SIGKILL');
  }
});
