/** The first start on displays without a graphics card, where Electron still tries its GPU driver. */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'vitest';
import { checkoutFor, Desk, graphics, whatIsMissing } from '../../fixtures/desktop/real-electron.ts';
import { StandInBrowser } from '../../fixtures/desktop/stand-in-browser.ts';

const obstacle = whatIsMissing();
const PATIENCE = { timeout: 120_000, interval: 500 };

describe.skipIf(obstacle !== '')(
  'the desktop application without a GPU',
  { concurrent: true, timeout: 200_000 },
  () => {
    it('shows the console on X11', async ({ expect, onTestFinished }) => {
      const { desk, appDir, electron } = await deskFor('x11', onTestFinished);
      desk.start(join(electron, 'electron'), [appDir]);
      await expect.poll(() => desk.showsConsole(), PATIENCE).toBe(true);
      const pid = Number(windowNamed(desk, 'Synod', 'getwindowpid'));
      // With this flag a restarted Electron crashes where its sandbox needs the setuid helper, as on Ubuntu.
      const flagOf = (one: number) => /^NoNewPrivs:.*/m.exec(readFileSync(`/proc/${one}/status`, 'utf8'))?.[0];
      expect(flagOf(pid)).toBe(flagOf(process.pid));
      await expect.poll(() => windowNamed(desk, 'No window yet'), PATIENCE).toBe('');
      process.kill(pid, 'SIGTERM');
      await expect.poll(() => windowNamed(desk, 'Synod'), PATIENCE).toBe('');
    });

    it('shows the console on Wayland, and keeps the demo running', async ({ expect, onTestFinished }) => {
      const { desk, appDir, electron } = await deskFor('wayland', onTestFinished);
      desk.env['ELECTRON_OVERRIDE_DIST_PATH'] = electron;
      const node = join(appDir, `node_modules/node-linux-${process.arch}/bin/node`);
      const demo = desk.start(node, [join(appDir, 'dist/cli/synod.js'), 'demo', '--nodes', '1']);
      let said = '';
      demo.stderr?.on('data', (text: Buffer) => (said += text.toString()));
      await expect.poll(() => said, PATIENCE).toContain('The console is open');
      await expect.poll(() => desk.showsConsole(), { ...PATIENCE, timeout: 60_000 }).toBe(true);
      expect(said).not.toContain('browser window instead');
      expect(demo.exitCode).toBeNull();
      demo.kill('SIGINT');
      await once(demo, 'exit');
      expect(demo.exitCode, said).toBe(0);
      await expect.poll(() => desk.showsConsole(), PATIENCE).toBe(false);
    });

    it('offers a browser when no window appears, and opens it', async ({ expect, onTestFinished }) => {
      const { desk, appDir, electron } = await deskFor('x11', onTestFinished);
      const browser = new StandInBrowser(desk);
      // With this switch the page's process waits for a debugger.
      const started = desk.start(join(electron, 'electron'), [appDir, ...graphics, '--renderer-startup-dialog']);
      const allEnded = once(started, 'close');
      await expect.poll(() => windowNamed(desk, 'No window yet'), PATIENCE).not.toBe('');
      windowNamed(desk, 'No window yet', 'windowactivate', '--sync');
      execFileSync('xdotool', ['key', 'Right', 'space'], { env: desk.env });
      expect(await browser.page()).toContain('id="root"');
      browser.close();
      await allEnded;
    });
  },
);

async function deskFor(kind: 'x11' | 'wayland', onTestFinished: TestContext['onTestFinished']) {
  const desk = await Desk.open({ kind, width: 1024, height: 640 });
  onTestFinished(() => desk.close());
  return { desk, ...checkoutFor(desk, 'light') };
}

/** The id of a visible window of X11, or what xdotool's `command` says about it. */
function windowNamed(desk: Desk, name: string, ...command: string[]): string {
  const words = ['search', '--onlyvisible', '--name', name, ...command];
  return spawnSync('xdotool', words, { env: desk.env, encoding: 'utf8' }).stdout.trim();
}

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
