/** A display that takes no drawing by its graphics driver: Xvfb, with Electron left to try. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkoutFor, Desk, whatIsMissing } from './real-electron.ts';

const obstacle = whatIsMissing();

describe.skipIf(obstacle !== '')('on a display without a graphics driver', () => {
  let desk: Desk;
  let appDir = '';
  let electron = '';
  beforeAll(async () => {
    desk = await Desk.open();
    ({ appDir, electron } = checkoutFor(desk, 'light'));
  });
  afterAll(() => desk?.close());

  it('shows a window all the same', async () => {
    desk.start(join(electron, 'electron'), [appDir]);
    const search = ['search', '--onlyvisible', '--name', 'Synod'];
    const shown = () => spawnSync('xdotool', search, { env: desk.env, encoding: 'utf8' }).stdout.trim();
    await expect.poll(shown, { timeout: 80_000, interval: 500 }).toMatch(/^\d+$/);
    const pid = () => spawnSync('xdotool', [...search, 'getwindowpid'], { env: desk.env, encoding: 'utf8' }).stdout;
    process.kill(Number(pid()), 'SIGTERM');
    await expect.poll(shown, { timeout: 15_000 }).toBe('');
  }, 110_000);

  it('keeps the demo that opened it', async () => {
    rmSync(join(desk.home, '.cache'), { recursive: true, force: true });
    desk.env['ELECTRON_OVERRIDE_DIST_PATH'] = electron;
    const node = join(appDir, `node_modules/node-linux-${process.arch}/bin/node`);
    const demo = desk.start(node, [join(appDir, 'dist/cli/synod.js'), 'demo', '--nodes', '1']);
    let said = '';
    demo.stderr?.on('data', (text: Buffer) => (said += text.toString()));
    const shown = () =>
      spawnSync('xdotool', ['search', '--onlyvisible', '--name', 'Synod'], { env: desk.env, encoding: 'utf8' }).stdout;
    await expect.poll(shown, { timeout: 100_000, interval: 500 }).toMatch(/\d/);
    expect(demo.exitCode).toBeNull();
    demo.kill('SIGINT');
    await once(demo, 'exit');
    expect(demo.exitCode, said).toBe(0);
    expect(shown()).toBe('');
  }, 150_000);
});

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
