/**
 * The packaged application: built with the real Electron, copied to another folder, and started there by an ordinary user who does the main
 * job. So its fuses, its resources and the runtime for hosts are proven as a user gets them.
 */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listPackage } from '@electron/asar';
import { Arch, build, Platform } from 'electron-builder';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { root } from '../demo/synod.ts';
import { asOrdinaryUser, linkedInto } from '../desktop/ordinary-user.ts';
import { type PackagedApp, startPackaged } from '../desktop/packaged-app.ts';
import { Desk, electronDist, electronVersion, whatIsMissing } from '../desktop/real-electron.ts';
import { StandInBrowser } from '../desktop/stand-in-browser.ts';
import { ClusterOnScreen } from '../e2e/cluster-on-screen.ts';

const obstacle = whatIsMissing();

describe.skipIf(obstacle !== '')('the packaged application', () => {
  const output = mkdtempSync(join(tmpdir(), 'synod-packaging-'));
  let desk: Desk;
  let installed = '';
  let running: PackagedApp | null = null;

  beforeAll(async () => {
    await build({
      projectDir: root,
      publish: 'never',
      targets: Platform.LINUX.createTarget('dir', Arch.x64),
      config: {
        extends: join(root, 'electron-builder.yml'),
        electronDist,
        electronVersion,
        directories: { output },
      },
    });
    desk = await Desk.open();
    installed = linkedInto(desk.home, join(output, 'linux-unpacked'), 'Synod app');
  }, 180_000);
  afterAll(async () => {
    await running?.close();
    desk?.close();
    rmSync(output, { recursive: true, force: true });
  }, 60_000);

  it('packs the shell and the renderer, and neither dependencies nor sources', () => {
    const files = listPackage(join(installed, 'resources/app.asar'), { isPack: false });
    expect(files).toContain('/dist/desktop/main.js');
    expect(files).toContain('/dist/app/index.html');
    expect(files.filter((file) => /node_modules|\.tsx?$/.test(file))).toEqual([]);
    expect(existsSync(join(installed, 'resources/synod/simulator/drill.js'))).toBe(true);
  });

  it('does the main job from another folder, for an ordinary user', async () => {
    running = await startPackaged(desk, join(installed, 'synod'));
    await new ClusterOnScreen(running.page).liveThrough();
    expect(existsSync(join(desk.home, '.local/state/synod/lab'))).toBe(false);
    await running.close();
    running = null;
  }, 300_000);

  it('opens in a browser instead of without its sandbox', async () => {
    // As an AppImage does where user namespaces are forbidden.
    const browser = new StandInBrowser(desk);
    const started = desk.start(join(installed, 'synod'), ['--no-sandbox']);
    expect(await browser.page()).toContain('id="root"');
    browser.close();
    await once(started, 'exit');
    expect(started.exitCode).toBe(0);
  }, 60_000);

  it('has shut the ways to run other code in it', () => {
    const binary = join(installed, 'synod');
    const [program, ...words] = asOrdinaryUser(binary);
    const { stdout, error } = spawnSync(program, [...words, '-e', 'process.stdout.write("ran as Node")'], {
      env: { ...desk.env, ELECTRON_RUN_AS_NODE: '1' },
      timeout: 5000,
      encoding: 'utf8',
      // A display without a graphics driver makes Electron say much.
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    // It went on as the application until its time was over.
    expect(error).toMatchObject({ code: 'ETIMEDOUT' });
    expect(stdout).toBe('');
    // In this order: run as Node, encrypt cookies, NODE_OPTIONS, --inspect, check the archive's integrity, load only the archive.
    expect(fusesOf(readFileSync(binary)).slice(0, 6)).toBe('010011');
  });
});

/** "1" for each fuse that is on, as Electron documents their place in its binary. */
function fusesOf(binary: Buffer): string {
  const sentinel = 'dL7pKGdnNz796PbbjQWNKmHXBZaB9tsX';
  const at = binary.indexOf(sentinel) + sentinel.length;
  const count = binary[at + 1] ?? 0;
  return binary.subarray(at + 2, at + 2 + count).toString('latin1');
}

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
