/** Starts a lab and a daemon, prints what it has made, and hangs until its time is up. */
import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, test } from 'vitest';
import { labStatus, labUp } from '../../../electron/engine/hosts/lab/lab.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { dist } from '../../fixtures/built.ts';
import { ownProcessesFromNow } from '../process-marks.ts';

beforeAll(async () => {
  ownProcessesFromNow();
  mkdirSync(join(tmpdir(), 'closed'), { mode: 0 });
  const root = labRootFor(join(tmpdir(), 'a-state-folder-whose-path-is-too-long-to-hold-its-lab'));
  await labUp({ root, hosts: 1, server: { execPath: process.execPath, script: join(dist, 'lab/server.js') } });
  const daemon = spawn('/bin/sh', ['-c', 'trap "" TERM; exec sleep 600'], {
    detached: true,
    env: {},
    cwd: '/',
    stdio: 'ignore',
  });
  const pids = [process.pid, daemon.pid, (await labStatus(root)).serverPid];
  process.stdout.write(`${JSON.stringify({ folders: [tmpdir(), root], pids })}\n`);
}, 120_000);

// oxlint-disable-next-line vitest/expect-expect -- this sample exists to be interrupted
test('hangs', () => new Promise(() => {}));
