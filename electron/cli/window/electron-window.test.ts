import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { WINDOW_LATE_AFTER_MS, WINDOW_STATUS_LINES, NO_GPU_DRIVER_SWITCH } from './electron-line.ts';
import { openElectronWindow } from './electron-window.ts';
import { openAppWindow } from './open-window.ts';

let folder = '';
let reported: string[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'synod-window-'));
  reported = [];
  vi.stubEnv('DISPLAY', ':0');
  vi.stubEnv('ELECTRON_OVERRIDE_DIST_PATH', folder);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});

/** A shell script plays Electron. */
async function open(script: string) {
  writeFileSync(join(folder, 'electron'), `#!/bin/sh\ncd '${folder}'\n${script}`, { mode: 0o755 });
  const events = { onDrawn: () => reported.push('drawn'), offerBrowser: () => reported.push('offer') };
  const window = await openElectronWindow(folder, join(folder, 'dist'), events);
  if (window === null) throw new Error('nothing was started');
  return window;
}

const WAIT = 'touch waiting; while [ -e waiting ]; do sleep 0.02; done';
const goOn = () => rmSync(join(folder, 'waiting'));
const notes = () => readFileSync(join(folder, 'notes'), 'utf8');
async function whenWaiting(): Promise<void> {
  // vitest's own polling would advance the fake clock.
  while (!existsSync(join(folder, 'waiting'))) await new Promise(setImmediate);
}

describe('the Electron process that a command starts', { timeout: 30_000 }, () => {
  it.each(['exit 0', 'exit 1', `echo ${WINDOW_STATUS_LINES.blank}; exit`])(
    'is given time to quit when it is closed: %s',
    async (end) => {
      const window = await open(`trap 'echo quit >>notes; ${end}' TERM; ${WAIT}`);
      await whenWaiting();
      await window.close();
      expect(notes()).toBe('quit\n');
      expect(await window.ended).toEqual({ exitCode: 0 });
    },
  );

  it('may still open its window long after the user was offered the web browser instead', async () => {
    const window = await open(`${WAIT}; echo ${WINDOW_STATUS_LINES.drawn}`);
    await whenWaiting();
    vi.advanceTimersByTime(WINDOW_LATE_AFTER_MS);
    expect(reported).toEqual(['offer']);
    vi.advanceTimersByTime(600_000);
    goOn();
    expect(await window.ended).toEqual({ exitCode: 0 });
    expect(reported).toEqual(['offer', 'drawn']);
  });

  it('counts as not started if it dies without a window, however late', async () => {
    const window = await open(`${WAIT}; echo '[1:1230/1.2:ERROR:gl.cc:9] no context' >&2; kill -9 $$`);
    await whenWaiting();
    vi.advanceTimersByTime(600_000);
    goOn();
    expect(await window.ended).toEqual({ obstacle: expect.stringContaining('no context') });
  });

  it('is killed within 10 s if it ignores SIGTERM before it has a window', async () => {
    const window = await open(`trap '' TERM; ${WAIT}`);
    await whenWaiting();
    void window.close();
    vi.advanceTimersByTime(10_000);
    expect(await window.ended).toEqual({ exitCode: 0 });
    expect(reported).toEqual([]);
  });

  it('restarts without the GPU driver and quits cleanly, even if it crashes at each exit', async () => {
    const window =
      await open(`case "$*" in *--${NO_GPU_DRIVER_SWITCH}*) echo ${WINDOW_STATUS_LINES.drawn};; *) echo ${WINDOW_STATUS_LINES.blank};; esac
      echo ${WINDOW_STATUS_LINES.quit}; kill -9 $$`);
    expect(await window.ended).toEqual({ exitCode: 0 });
    expect(reported).toEqual(['drawn']);
  });

  it.each([
    ['', 'wayland-0', 'wayland'],
    [':0', '', 'x11'],
    [':0', 'wayland-0', undefined],
  ])('uses the only available display: X11 "%s", Wayland "%s"', async (x11, wayland, platform) => {
    vi.stubEnv('DISPLAY', x11);
    vi.stubEnv('WAYLAND_DISPLAY', wayland);
    await (await open('echo "$@" >notes')).ended;
    expect(/--ozone-platform=(\w+)/.exec(notes())?.[1]).toBe(platform);
  });
});

it.each([
  ['true', null],
  ['false', 'The browser false failed (exit code 1).'],
  ['/no/browser', 'The browser cannot start: spawn /no/browser ENOENT.'],
])('opening the browser %s reports a problem only if it fails or cannot start', async (browser, obstacle) => {
  vi.spyOn(process, 'getuid').mockReturnValue(1000);
  vi.stubEnv('SYNOD_BROWSER', browser);
  expect(await openAppWindow('about:blank', () => {}).ended).toBe(obstacle);
});

it("a web browser gets the console's sign-in link through a private temporary file, not in its command-line arguments", async () => {
  const browser = join(folder, 'browser');
  const script = `cd ${folder}; echo "$@" >arguments; page=\${1#--app=file://}; cp -p "$page" page; echo "$page" >path`;
  writeFileSync(browser, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.spyOn(process, 'getuid').mockReturnValue(1000);
  vi.stubEnv('SYNOD_BROWSER', browser);
  await openAppWindow('http://127.0.0.1:1/?token=secret', () => {}).ended;
  const read = (name: string) => readFileSync(join(folder, name), 'utf8');
  expect(read('arguments')).not.toContain('secret');
  expect(read('page')).toContain('http://127.0.0.1:1/?token=secret');
  expect([statSync(join(folder, 'page')).mode & 0o077, existsSync(read('path').trim())]).toEqual([0, false]);
});
