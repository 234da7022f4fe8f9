import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { until } from '../../../test/fixtures/until.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { endAbandonedPause, type HeldPause, removePauseFile, uptimeMs, writePauseFile } from './pause-note.ts';
import { identifyProcess, isStopped, type ProcessIdentity } from './process-identity.ts';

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
  await until('the stop', () => isStopped(node));
});
afterEach(() => {
  child.kill('SIGKILL');
  rmSync(nodeDir, { recursive: true });
});

const note = (pause: Partial<HeldPause>) =>
  writePauseFile(nodeDir, { faultId: 'f-aaaaaaaa', node, untilUptimeMs: uptimeMs() + 60_000, holder: self, ...pause });
const isNoted = () => existsSync(join(nodeDir, nodeLayout.pause));

it('leaves a node stopped that is held, or that somebody else has stopped', async () => {
  expect(await endAbandonedPause(nodeDir)).toBeNull();
  note({});
  expect(await endAbandonedPause(nodeDir)).toBeNull();
  expect(isStopped(node)).toBe(true);
  expect(isNoted()).toBe(true);
});

it.each<[string, Partial<HeldPause>]>([
  ['its holder is gone', { holder: gone }],
  ['its holder has missed the deadline', { untilUptimeMs: uptimeMs() - 1000 }],
])('lets a node go on when %s', async (_, pause) => {
  note(pause);
  expect(await endAbandonedPause(nodeDir)).toMatchObject({ faultId: 'f-aaaaaaaa' });
  await until('the end of the stop', () => !isStopped(node));
  expect(isNoted()).toBe(false);
});

it('lets a node go on when its holder was killed and is still giving back its memory', async () => {
  // Freeing a large buffer keeps a process in this state for some tens of milliseconds.
  const large = spawn('dd', ['if=/dev/zero', 'bs=400M'], { stdio: ['ignore', 'pipe', 'ignore'] });
  await once(large.stdout, 'readable');
  note({ holder: identifyProcess(large.pid as number) as ProcessIdentity });
  large.kill('SIGKILL');
  while (readFileSync(`/proc/${large.pid}/cmdline`).length > 0);
  expect(await endAbandonedPause(nodeDir)).toMatchObject({ faultId: 'f-aaaaaaaa' });
});

it('leaves another process alone that has got the pid meanwhile', async () => {
  note({ holder: gone, node: { ...node, startTime: '1' } });
  expect(await endAbandonedPause(nodeDir)).toBeNull();
  expect(isStopped(node)).toBe(true);
  expect(isNoted()).toBe(false);
});

it('removes only the note of the pause that is named', () => {
  note({});
  removePauseFile(nodeDir, { holder: gone });
  expect(isNoted()).toBe(true);
  removePauseFile(nodeDir, { holder: self });
  expect(isNoted()).toBe(false);
});
