import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { until } from '../../../test/fixtures/until.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import {
  endAbandonedNodePause,
  type NodePause,
  removeNodePauseFile,
  hostUptimeMs,
  writeNodePauseFile,
} from './pause-note.ts';
import { identifyProcess, isProcessSuspended, type ProcessIdentity } from './process-identity.ts';

let nodeDir: string;
let child: ChildProcess;
let node: ProcessIdentity;
const self = identifyProcess(process.pid) as ProcessIdentity;
const gone: ProcessIdentity = { ...self, startTime: '1' };

beforeEach(async () => {
  nodeDir = mkdtempSync(join(tmpdir(), 'synod-pause-'));
  child = spawn('sleep', ['60'], { stdio: 'ignore' });
  await once(child, 'spawn');
  node = identifyProcess(child.pid as number) as ProcessIdentity;
  child.kill('SIGSTOP');
  await until('the stop', () => isProcessSuspended(node));
});
afterEach(() => {
  child.kill('SIGKILL');
  rmSync(nodeDir, { recursive: true });
});

const note = (pause: Partial<NodePause>) =>
  writeNodePauseFile(nodeDir, {
    faultId: 'f-aaaaaaaa',
    node,
    untilUptimeMs: hostUptimeMs() + 60_000,
    holder: self,
    ...pause,
  });
const isNoted = () => existsSync(join(nodeDir, nodeLayout.pause));

it('a node suspended by fault injection is not resumed while the process that suspended it lives, or if no suspension is recorded', async () => {
  expect(await endAbandonedNodePause(nodeDir)).toBeNull();
  note({});
  expect(await endAbandonedNodePause(nodeDir)).toBeNull();
  expect(isProcessSuspended(node)).toBe(true);
  expect(isNoted()).toBe(true);
});

it.each<[string, Partial<NodePause>]>([
  ['its holder is gone', { holder: gone }],
  ['its holder has missed the deadline', { untilUptimeMs: hostUptimeMs() - 1000 }],
])('a node whose process was suspended by a fault injector (its holder) is resumed when %s', async (_, pause) => {
  note(pause);
  expect(await endAbandonedNodePause(nodeDir)).toMatchObject({ faultId: 'f-aaaaaaaa' });
  await until('the end of the stop', () => !isProcessSuspended(node));
  expect(isNoted()).toBe(false);
});

it('a node suspended by fault injection is resumed when the process that suspended it was killed and is still freeing its memory', async () => {
  // Freeing a large buffer keeps a process in this state for some tens of milliseconds.
  const large = spawn('dd', ['if=/dev/zero', 'bs=400M'], { stdio: ['ignore', 'pipe', 'ignore'] });
  await once(large.stdout, 'readable');
  note({ holder: identifyProcess(large.pid as number) as ProcessIdentity });
  large.kill('SIGKILL');
  while (readFileSync(`/proc/${large.pid}/cmdline`).length > 0);
  expect(await endAbandonedNodePause(nodeDir)).toMatchObject({ faultId: 'f-aaaaaaaa' });
});

it('resuming a node that a dead fault injector left suspended does not resume another process that has reused the pid', async () => {
  note({ holder: gone, node: { ...node, startTime: '1' } });
  expect(await endAbandonedNodePause(nodeDir)).toBeNull();
  expect(isProcessSuspended(node)).toBe(true);
  expect(isNoted()).toBe(false);
});

it("the file that records a node's suspension by fault injection is removed only for the process that wrote it", () => {
  note({});
  removeNodePauseFile(nodeDir, { holder: gone });
  expect(isNoted()).toBe(true);
  removeNodePauseFile(nodeDir, { holder: self });
  expect(isNoted()).toBe(false);
});
