import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { until } from '../../../fixtures/until.ts';
import { nodeLayout } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  findNodePause,
  runPauseHolder,
  PAUSE_NOT_SAVED_EXIT_CODE,
  type NodePauseRequest,
  pauseHolderArguments,
} from '../../../../cluster-node/programs/supervisor/pause-holder.ts';
import { hostUptimeMs } from '../../../../cluster-node/programs/supervisor/pause-note.ts';
import {
  identifyProcess,
  isSameProcessAlive,
  isProcessSuspended,
  type ProcessIdentity,
} from '../../../../cluster-node/programs/supervisor/process-identity.ts';

let child: ChildProcess;
let node: ProcessIdentity;
let nodeDir: string;

beforeEach(async () => {
  nodeDir = mkdtempSync(join(tmpdir(), 'synod-pause-'));
  child = spawn('sleep', ['60'], { stdio: 'ignore' });
  await once(child, 'spawn');
  node = identifyProcess(child.pid as number) as ProcessIdentity;
});
afterEach(() => {
  child.kill('SIGKILL');
  rmSync(nodeDir, { recursive: true });
});

const hold = (pause: Partial<NodePauseRequest> = {}) => {
  const words = pauseHolderArguments({
    faultId: 'f-aaaaaaaa',
    node,
    untilUptimeMs: hostUptimeMs() + 600,
    nodeDir,
    ...pause,
  });
  return runPauseHolder(words.slice(1));
};

it("the fault injector's pause helper suspends a process, and resumes it at the deadline", async () => {
  const holding = hold();
  await until('the stop', () => isProcessSuspended(node));
  expect(existsSync(join(nodeDir, nodeLayout.pause))).toBe(true);
  expect(await holding).toBe(0);
  expect(existsSync(join(nodeDir, nodeLayout.pause))).toBe(false);
  await until('the end of the stop', () => !isProcessSuspended(node));
  expect(isSameProcessAlive(node)).toBe(true);
});

it("the fault injector's pause helper does not suspend another process that has reused the pid", async () => {
  const holding = hold({ node: { ...node, startTime: '1' } });
  expect(isProcessSuspended(node)).toBe(false);
  expect(await holding).toBe(1);
});

it("the fault injector's pause helper exits when the suspended process is killed", async () => {
  const holding = hold({ untilUptimeMs: hostUptimeMs() + 60_000 });
  await until('the stop', () => isProcessSuspended(node));
  child.kill('SIGKILL');
  expect(await holding).toBe(0);
});

it("the fault injector's pause helper suspends nothing if it cannot record the pause on disk", async () => {
  expect(await hold({ nodeDir: '/dev/null' })).toBe(PAUSE_NOT_SAVED_EXIT_CODE);
  expect(isProcessSuspended(node)).toBe(false);
});

it("the fault injector's pause helper exits with code 2 on invalid arguments", async () => {
  expect(await runPauseHolder(['--fault', 'f-aaaaaaaa', '--pid', '1', '--start', '1', '--until', '5'])).toBe(2);
  expect(findNodePause(node)).toBeNull();
});

it("another user's process with the same arguments is not mistaken for the pause helper", async ({ skip }) => {
  skip(process.getuid?.() !== 0, 'only root can start a process as another user');
  const words = pauseHolderArguments({ faultId: 'f-aaaaaaaa', node, untilUptimeMs: hostUptimeMs() + 60_000, nodeDir });
  const isFound = async (uid: number) => {
    const shell = spawn('sh', ['-c', 'echo; read line', ...words], { uid, cwd: '/' });
    await once(shell.stdout, 'data');
    const found = findNodePause(node);
    shell.stdin.end();
    await once(shell, 'exit');
    return found !== null;
  };
  expect([await isFound(65534), await isFound(0)]).toEqual([false, true]);
});
