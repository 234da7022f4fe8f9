/** Display servers without a screen, and what they show. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { PNG } from 'pngjs';
import { vi } from 'vitest';
import { asOrdinaryUser } from './ordinary-user.ts';

export interface Display {
  readonly server: ChildProcess;
  readonly env: Readonly<Record<string, string>>;
  /** Each pixel of the screen, as 0xRRGGBB. */
  pixels(): Promise<Uint32Array>;
}

interface Size {
  readonly width: number;
  readonly height: number;
}

export async function startXvfb(home: string, { width, height }: Size): Promise<Display> {
  const [program, ...words] = asOrdinaryUser('Xvfb');
  const screen = ['-screen', '0', `${width}x${height}x24`, '-fbdir', home, '-nolisten', 'tcp', '-displayfd', '3'];
  const server = spawn(program, [...words, ...screen], { stdio: ['ignore', 'ignore', 'ignore', 'pipe'] });
  const number = await new Promise<string>((resolve, reject) => {
    server.stdio[3]?.once('data', (data: Buffer) => resolve(data.toString().trim()));
    server.once('exit', (code) => reject(new Error(`Xvfb ended with ${code}`)));
  });
  const pixels = async () => {
    const data = readFileSync(join(home, 'Xvfb_screen0')).subarray(-4 * width * height);
    return new Uint32Array(width * height).map((_, at) => data.readUIntLE(4 * at, 3));
  };
  return { server, env: { DISPLAY: `:${number}` }, pixels };
}

/** It has no keyboard and no pointer. Without them Electron crashes at the end of its exit. */
export async function startWeston(home: string, { width, height }: Size): Promise<Display> {
  const env = { XDG_RUNTIME_DIR: home, XDG_SESSION_TYPE: 'wayland', WAYLAND_DISPLAY: 'screen' };
  const options = { env: { PATH: process.env['PATH'], HOME: home, ...env } };
  const [program, ...words] = asOrdinaryUser('weston');
  const screen = ['--backend=headless-backend.so', '--use-pixman', `--width=${width}`, `--height=${height}`];
  // --debug allows screenshots.
  const session = ['--socket=screen', '--idle-time=0', '--debug'];
  const server = spawn(program, [...words, ...screen, ...session], { ...options, stdio: 'ignore' });
  await vi.waitUntil(() => existsSync(join(home, 'screen')), 30_000);
  const pixels = async () => {
    const cwd = mkdtempSync(join(home, 'screenshot-'));
    await promisify(execFile)('weston-screenshooter', { ...options, cwd, timeout: 30_000 });
    const { data } = PNG.sync.read(readFileSync(join(cwd, ...readdirSync(cwd))));
    return new Uint32Array(width * height).map((_, at) => data.readUIntBE(4 * at, 3));
  };
  return { server, env, pixels };
}
