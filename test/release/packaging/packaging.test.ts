/**
 * The packaged application is built with the real Electron, copied to another directory, and used by an ordinary user.
 * This tests its fuses, its resources and the hosts' runtime as a user gets them.
 */
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { listPackage } from '@electron/asar';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { addNodeJsRuntimes, keepElectronLicences } from '../../../electron/build/after-pack.ts';
import { nodeJsRuntimeResources } from '../../../electron/cli/starting/resources.ts';
import { HostRuntimes } from '../../../electron/engine/changes/install/host/runtimes.ts';
import { hostRuntimes } from '../../../electron/engine/state/computer/host-runtime.ts';
import { findProgram } from '../../../electron/engine/state/computer/programs.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { asOrdinaryUser, linkedInto } from '../../fixtures/desktop/ordinary-user.ts';
import { type PackagedApp, startPackaged } from '../../fixtures/desktop/packaged-app.ts';
import { Desk, electronDist, electronVersion, whatIsMissing } from '../../fixtures/desktop/real-electron.ts';
import { StandInBrowser } from '../../fixtures/desktop/stand-in-browser.ts';
import { ClusterOnScreen } from '../../fixtures/console/cluster-on-screen.ts';
import { until } from '../../fixtures/until.ts';
import { expectLicences } from '../../fixtures/packaging/licences.ts';
import { pathWithQuick7zip } from './quick-7zip.ts';
import { canThrowAway, ThrowAwayRoot } from './throw-away-root.ts';

const obstacle = whatIsMissing();
const canInstall = ['dpkg-deb', 'rpmbuild', '7zz'].every((name) => findProgram([name]) !== null) && canThrowAway();
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };

describe.skipIf(obstacle !== '')('the packaged application', () => {
  let output = '';
  let desk: Desk;
  let installed = '';
  let running: PackagedApp | null = null;

  beforeAll(async () => {
    output = mkdtempSync(join(tmpdir(), 'synod-packaging-'));
    const options = [`-c.electronDist=${electronDist}`, `-c.electronVersion=${electronVersion}`];
    const targets = canInstall ? ['deb', 'rpm', 'tar.gz'] : ['dir'];
    const PATH = pathWithQuick7zip(join(output, 'tools'));
    // Once the runtimes are here, the build needs no network.
    const runtimes = new HostRuntimes(nodeJsRuntimeResources(join(root, 'dist')));
    for (const machine of ['x86_64', 'aarch64']) await runtimes.pathFor(machine, 'A host');
    const offline = canInstall ? ['unshare', '--net'] : [];
    await promisify(execFile)(
      'env',
      [
        ...offline,
        process.execPath,
        'electron/build/package.ts',
        ...options,
        `-c.directories.output=${output}`,
        '--linux',
        ...targets,
      ],
      { cwd: root, env: { ...process.env, PATH, ELECTRON_BUILDER_COMPRESSION_LEVEL: '0' } },
    ).catch((error: { stdout: string; stderr: string }) => {
      throw new Error(`the packages were not built:\n${error.stdout}${error.stderr}`);
    });
    desk = await Desk.open();
    installed = linkedInto(desk.home, join(output, 'linux-unpacked'), 'Synod app');
  }, 400_000);
  afterAll(async () => {
    await running?.close();
    desk?.close();
    rmSync(output, { recursive: true, force: true });
  }, 60_000);

  it('contains the main process and the renderer, but no dependencies or sources', () => {
    const files = listPackage(join(installed, 'resources/app.asar'), { isPack: false });
    expect(files).toContain('/dist/desktop/main.js');
    expect(files).toContain('/dist/app/index.html');
    expect(files.filter((file) => /node_modules|\.tsx?$/.test(file))).toEqual([]);
    expect(existsSync(join(installed, 'resources/synod/simulator/drill.js'))).toBe(true);
  });

  it("includes the licences, and fails to build without Electron's", () => {
    expectLicences(join(installed, 'resources/synod'));
    expect(() => keepElectronLicences(output, output)).toThrow('This Electron lacks its file LICENSE');
  });

  it('fails to build without a Node.js runtime for hosts', async () => {
    const cache = join(output, 'synod/runtimes');
    mkdirSync(cache, { recursive: true });
    for (const { name, version } of Object.values(hostRuntimes))
      writeFileSync(join(cache, `${name}-${version}.tgz`), 'no archive');
    vi.stubEnv('XDG_CACHE_HOME', output);
    onTestFinished(() => void vi.unstubAllEnvs());
    const built = addNodeJsRuntimes(join(output, 'arm64'), { platform: 'linux', architecture: 'arm64' });
    await expect(built).rejects.toThrow('the Node runtime for it is not available');
  });

  it('creates and operates a cluster for an ordinary user, from another directory', async () => {
    running = await startPackaged(desk, join(installed, 'synod'));
    await new ClusterOnScreen(running.page).liveThrough();
    expect(existsSync(join(desk.home, '.local/state/synod/lab'))).toBe(false);
    await running.page.evaluate("location.hash = '#/about'");
    await running.page.getByText('ssh2', { exact: true }).click();
    expect(await running.page.locator('details[open]').innerText()).toContain('Copyright Brian White');
    await running.close();
    running = null;
  }, 300_000);

  it('opens in a browser instead of running with --no-sandbox', async () => {
    // As an AppImage does where user namespaces are forbidden.
    const browser = new StandInBrowser(desk);
    const started = desk.start(join(installed, 'synod'), ['--no-sandbox']);
    expect(await browser.page()).toContain('id="root"');
    browser.close();
    await once(started, 'exit');
    expect(started.exitCode).toBe(0);
  }, 60_000);

  it("has Electron's fuses set so that it cannot be made to run other code", () => {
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
    // The privileges of pages that are loaded from file: URLs.
    expect(fusesOf(readFileSync(binary))[7]).toBe('0');
  });

  describe.skipIf(!canInstall)('the Linux packages, installed in a temporary root file system', () => {
    let system: ThrowAwayRoot;
    const leftovers = () => system.run("cd /run/changes; find . -ipath '*synod*' ! -type c");
    /** Rejects unless the application in `folder` has the licences of the unpacked one. */
    const compareLicences = (folder: string) =>
      system.run(`cd ${folder}
        for file in LICENSE.electron.txt LICENSES.chromium.html resources/synod/{LICENSE,NOTICES.txt}
        do cmp $file /run/packages/linux-unpacked/$file; done`);
    beforeAll(async () => {
      system = await ThrowAwayRoot.open(output);
      return () => system.close();
    });

    it('the deb installs the desktop application and the command line, with every library that they need', async () => {
      await system.run('dpkg -i /run/packages/*.deb');
      expect(await system.asUser('synod --version')).toBe(version);
      await compareLicences('/opt/Synod');
      await system.asUser('cmp /usr/share/doc/synod/copyright /opt/Synod/resources/synod/NOTICES.txt');
      const entry = await system.run('cat /usr/share/applications/synod.desktop');
      expect(entry).toContain('Exec=/opt/Synod/synod %U');
      expect(entry).toContain('x-scheme-handler/synod');
      expect(await system.run('ls /usr/share/icons/hicolor/*/apps/synod.png')).not.toBe('');
      const wanted = await system.run('apt-cache depends --recurse --important --installed synod | grep -v "^ "');
      // The runtime uses libatomic if it is installed, but does not need it (ADR 36).
      const libraries = 'ldd /opt/Synod/synod; ldd /opt/Synod/resources/synod/runtime/bin/node | grep -v libatomic';
      const needed = await system.run(`for file in $({ ${libraries}; } |
        awk '$3 ~ /^\\/(usr|lib)/ {print $3}'); do echo {,/usr}"\${file#/usr}"; done | sort -u | xargs dpkg -S | cut -d: -f1`);
      expect(needed.split('\n')).toEqual(expect.arrayContaining(['libc6', 'libgbm1']));
      expect(wanted.split('\n')).toEqual(expect.arrayContaining(['libasound2', ...needed.split('\n')]));
    }, 120_000);

    it('an ordinary user starts the desktop application and creates a cluster, which outlives an upgrade', async () => {
      await system.run('setsid Xvfb :1 -nolisten tcp >/dev/null 2>&1 &');
      await until('the display', () => system.run('test -S /tmp/.X11-unix/X1'));
      // Saves the blank first start on this display, which test/release/desktop/graphics.test.ts covers.
      await system.asUser(`mkdir -p ~/.cache/synod; printf ${electronVersion} >~/.cache/synod/draws-without-driver`);
      await system.asUser('setsid synod start >/tmp/home/window.log 2>&1 & echo $! >/tmp/home/window.pid');
      await until('the window', () => system.asUser('xdotool search --onlyvisible --name Synod'), 90_000);
      await until('its engine', () => system.asUser('test -S ~/.local/state/synod/engine.sock'));
      await system.asUser('synod lab up --hosts 1; synod cluster create one --hosts host-1 --yes; synod kv put a b');
      const completing = 'COMP_WORDS=(synod status o); COMP_CWORD=2; _synod; echo "${COMPREPLY[@]}"';
      expect(await system.asUser(`set +eu; . /usr/share/bash-completion/completions/synod; ${completing}`)).toBe('one');
      await system.run('dpkg -i /run/packages/*.deb');
      expect(await system.asUser('synod kv get a')).toBe('b');
      await system.asUser('synod lab down --yes; kill $(cat /tmp/home/window.pid)');
    }, 240_000);

    it('purging the deb leaves no file behind', async () => {
      await system.run('dpkg --purge synod');
      expect(await leftovers()).toBe('');
    });

    it('the rpm keeps the synod command after a reinstall, and contains the pinned Node.js runtimes for hosts', async () => {
      await system.run('rpm -i --nodeps /run/packages/*.rpm; rpm --reinstall --nodeps /run/packages/*.rpm');
      expect(await system.asUser('synod --version')).toBe(version);
      const digests = await system.run('find /opt/Synod -name node -type f | xargs openssl dgst -sha256');
      // The package itself runs on the runtime of its architecture.
      for (const [architecture, { sha256, patchedSha256 }] of Object.entries(hostRuntimes))
        expect(digests).toContain(architecture === process.arch ? patchedSha256 : sha256);
      await compareLicences('/opt/Synod');
      await system.run('rpm -e synod');
      expect(await leftovers()).toBe('');
    }, 120_000);

    it('the tar archive has a working command line and the licences', async () => {
      await system.asUser('mkdir ~/"my programs"');
      await system.run('tar -xf /run/packages/*.tar.gz -C "/tmp/home/my programs"');
      expect(await system.asUser('ln -s ~/my*/*/resources/synod/bin/synod ~/link; ~/link --version')).toBe(version);
      await compareLicences('/tmp/home/my*/*');
    });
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
else if (!canInstall) it('skipped: installing packages needs root, dpkg-deb, rpmbuild and 7zz', ({ skip }) => skip());
