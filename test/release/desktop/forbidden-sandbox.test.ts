/** `synod start` where the system forbids user namespaces to ordinary programs, as Ubuntu does from 24.04 on. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asOrdinaryUser } from '../../fixtures/desktop/ordinary-user.ts';
import { checkoutFor, Desk, whatIsMissing } from '../../fixtures/desktop/real-electron.ts';
import { StandInBrowser } from '../../fixtures/desktop/stand-in-browser.ts';

/** Runs its arguments where no further user namespace can be made. */
const FORBIDDING =
  'echo 0 > /proc/sys/user/max_user_namespaces && exec setpriv --ambient-caps=-all --inh-caps=-all "$@"';
const [program, ...words] = asOrdinaryUser('unshare');
const confined = [...words, '--user', '--map-current-user', '--keep-caps', 'sh', '-c', FORBIDDING, 'sh'];
const canForbid = spawnSync(program, [...confined, 'true']).status === 0;
const obstacle = whatIsMissing({ 'no way to forbid user namespaces': canForbid });

describe.skipIf(obstacle !== '')('synod start without user namespaces', () => {
  let desk: Desk;
  beforeAll(async () => {
    desk = await Desk.open();
  });
  afterAll(() => desk?.close());

  it('says why Electron does not start, and opens the console in a browser', async () => {
    const { appDir, electron } = checkoutFor(desk);
    // The other way into the sandbox: a helper that root has given its rights to. A copy has lost them.
    execFileSync('cp', [join(electron, 'chrome-sandbox'), join(electron, 'copy')]);
    execFileSync('mv', [join(electron, 'copy'), join(electron, 'chrome-sandbox')]);
    chmodSync(join(electron, 'chrome-sandbox'), 0o755);
    const browser = new StandInBrowser(desk);
    const node = join(appDir, `node_modules/node-linux-${process.arch}/bin/node`);
    const command = [...confined, node, join(appDir, 'dist/cli/synod.js'), 'start'];
    const env = { ...desk.env, ELECTRON_OVERRIDE_DIST_PATH: electron };
    const started = spawn(program, command, { env, cwd: desk.home, stdio: ['ignore', 'ignore', 'pipe'] });
    let said = '';
    started.stderr.on('data', (text: Buffer) => (said += text.toString()));
    expect(await browser.page()).toContain('id="root"');
    expect(said).toMatch(
      /does not allow unprivileged user namespaces[^]*sudo chmod 4755 '.*chrome-sandbox'[^]*opens in a browser window instead/,
    );
    browser.close();
    await once(started, 'exit');
    expect(started.exitCode).toBe(0);
  }, 60_000);
});

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
