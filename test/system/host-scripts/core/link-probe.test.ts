/** Runs the link probe's listener and caller as real processes, in each language that a host may have. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import { NO_INTERPRETER_EXIT_CODE } from '../../../../electron/engine/hosts/registry/interpreted.ts';
import {
  type LinkProbeResult,
  linkProbeConnectCommand,
  linkProbeListenCommand,
  parseLinkProbeResults,
} from '../../../../electron/engine/changes/hosts/checks/probes/link-probe.ts';

const run = promisify(execFile);
const address = '127.0.0.31';
const folders: string[] = [];
const listeners: ChildProcess[] = [];

afterEach(() => {
  for (const listener of listeners.splice(0)) listener.kill();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

/** A PATH with only these programs, to test the other languages. */
function only(...programs: string[]): { PATH: string } {
  const folder = mkdtempSync(join(tmpdir(), 'synod-path-'));
  folders.push(folder);
  for (const program of programs) symlinkSync(join('/usr/bin', program), join(folder, program));
  return { PATH: folder };
}

async function listen(env: { PATH: string }, word: string, ports: readonly number[]): Promise<string[]> {
  const child = spawn('/bin/sh', ['-c', linkProbeListenCommand({ word, address, ports })], { env });
  listeners.push(child);
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line);
    if (line === 'ready') break;
  }
  return lines;
}

async function call(env: { PATH: string }, word: string, ports: readonly number[]): Promise<LinkProbeResult[]> {
  const targets = ports.map((port) => ({ address, port }));
  const { stdout } = await run('/bin/sh', ['-c', linkProbeConnectCommand(word, targets)], { env });
  return parseLinkProbeResults(stdout).sort((a, b) => a.port - b.port);
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, address);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
}

const languages = [
  ['python', only.bind(null, 'python3')],
  ['perl', only.bind(null, 'perl', 'uname')],
] as const;

describe.skipIf(process.platform !== 'linux')('the connectivity test between hosts', () => {
  for (const [language, path] of languages) {
    it(`distinguishes an open port, a closed one and another program, in ${language}`, async () => {
      const env = path();
      const [open, shut, silent] = [await freePort(), await freePort(), createServer().listen(0, address)];
      await once(silent, 'listening');
      const taken = (silent.address() as AddressInfo).port;
      expect(await listen(env, 'abc123', [open, taken])).toEqual([
        expect.stringMatching(`^taken ${taken} .*in use`),
        'ready',
      ]);
      const calls = await call(env, 'abc123', [open, shut, taken]);
      const stateOf = (port: number) => calls.find((one) => one.port === port)?.state;
      expect([stateOf(open), stateOf(shut), stateOf(taken)]).toEqual(['open', 'refused', 'other']);
      const trips = calls.find((one) => one.port === open)?.roundTripMs ?? [];
      expect(trips).toHaveLength(5);
      for (const trip of trips) expect(trip).toBeGreaterThan(0);
      // The listener of a different check does not count.
      expect((await call(env, 'xyz789', [open]))[0]?.state).toBe('other');
      silent.close();
      // The resolver refuses this name without asking a server.
      const { stdout } = await run(
        '/bin/sh',
        ['-c', linkProbeConnectCommand('abc123', [{ address: 'a..b', port: open }])],
        {
          env,
        },
      );
      expect(parseLinkProbeResults(stdout)).toMatchObject([{ state: 'unresolved' }]);
    });
  }

  it('reports each of 200 targets, even with unbuffered Python output', async () => {
    const ports = Array.from({ length: 200 }).fill(await freePort()) as number[];
    const env = { ...only('python3'), PYTHONUNBUFFERED: '1' };
    expect(await call(env, 'abc', ports)).toHaveLength(200);
  });

  it('stops its listener when standard input closes', async () => {
    const port = await freePort();
    await listen(only('perl'), 'abc', [port]);
    const [listener] = listeners;
    listener?.stdin?.end();
    expect(await once(listener as ChildProcess, 'exit')).toEqual([0, null]);
  });

  it('exits with a distinct code if the host has no interpreter', async () => {
    const failed = await run('/bin/sh', ['-c', linkProbeConnectCommand('abc', [])], { env: only() }).catch(
      (error) => error,
    );
    expect(failed).toMatchObject({ code: NO_INTERPRETER_EXIT_CODE });
  });
});
