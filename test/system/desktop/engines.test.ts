/** The desktop application shares a state directory with other programs, and warns before it quits. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ElectronApplication, JSHandle } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ClusterOnScreen } from '../../fixtures/console/cluster-on-screen.ts';
import { asOrdinaryUser } from '../../fixtures/desktop/ordinary-user.ts';
import {
  checkoutFor,
  Desk,
  type RunningApp,
  startFromCheckout,
  whatIsMissing,
} from '../../fixtures/desktop/real-electron.ts';

const obstacle = whatIsMissing();
const PATIENCE = { timeout: 30_000, interval: 200 };

describe.skipIf(obstacle !== '')('the desktop application beside other programs', { timeout: 180_000 }, () => {
  let desk: Desk;
  let checkout: ReturnType<typeof checkoutFor>;
  let running: RunningApp | null = null;

  beforeAll(async () => {
    desk = await Desk.open();
    checkout = checkoutFor(desk);
  }, 60_000);
  afterEach(async () => {
    await running?.app.close();
    running = null;
  }, 30_000);
  afterAll(() => desk?.close());

  /** `synod` of the same checkout, by the same user. */
  function synod(...args: string[]): ChildProcess {
    const [program, ...words] = asOrdinaryUser(
      join(checkout.appDir, `node_modules/node-linux-${process.arch}/bin/node`),
    );
    const command = [...words, join(checkout.appDir, 'dist/cli/synod.js'), ...args];
    return spawn(program, command, { env: desk.env, cwd: desk.home, stdio: ['ignore', 'pipe', 'ignore'] });
  }

  it('uses an already running backend process, starts its own when that exits, and closes cleanly at Ctrl-C', async () => {
    const serve = synod('--json', 'serve');
    await once(serve.stdout as NodeJS.ReadableStream, 'data');
    running = await startFromCheckout(desk, checkout);
    const { app, page } = running;
    await page.getByRole('link', { name: 'Preferences' }).click(PATIENCE);
    await page.getByText('synod --json serve').waitFor(PATIENCE);
    serve.kill();
    await page.getByText('the desktop application').first().waitFor(PATIENCE);
    await expect.poll(() => page.getByTestId('connection-lost').count(), PATIENCE).toBe(0);
    const closed = app.waitForEvent('close', PATIENCE);
    // As a terminal does: to each process of the application.
    process.kill(-(app.process().pid as number), 'SIGINT');
    await closed;
    running = null;
    expect(readdirSync(join(desk.home, '.local/state/synod')).filter((name) => /-wal$|\.sock$/.test(name))).toEqual([]);
  });

  it('offers to quit or retry while the already running backend process does not respond', async () => {
    const serve = synod('--json', 'serve');
    await once(serve.stdout as NodeJS.ReadableStream, 'data');
    serve.kill('SIGSTOP');
    const { app } = await startFromCheckout(desk, checkout);
    const closed = app.waitForEvent('close', PATIENCE);
    await app.evaluate((electron) => electron.app.quit());
    await closed;

    running = await startFromCheckout(desk, checkout);
    const asked = await answerDialogs(running.app, ['Try again']);
    await expect.poll(() => asked.jsonValue(), PATIENCE).toEqual([expect.stringMatching(/does not respond/)]);
    serve.kill('SIGCONT');
    await running.page.getByRole('link', { name: 'Fleet' }).click(PATIENCE);
    await running.page.getByTestId('try-it').waitFor(PATIENCE);
    serve.kill();
    await once(serve, 'exit');
  });

  it('says before it quits what will keep running, and removes the local trial cluster on request', async () => {
    running = await startFromCheckout(desk, checkout);
    const { app, page } = running;
    const asked = await answerDialogs(app, ['Stay', 'Cancel', 'Remove it and quit']);
    const quit = () => app.evaluate((electron) => electron.app.quit());
    const cluster = new ClusterOnScreen(page);
    await cluster.beginTrial();
    await page.getByTestId('cluster-card').waitFor(PATIENCE);
    await quit();
    await expect.poll(() => asked.jsonValue(), PATIENCE).toEqual([expect.stringMatching(/is still running/)]);
    await cluster.goTo('Audit');
    await expect.poll(() => cluster.at('operation-tray').innerText(), { timeout: 90_000 }).toBe('');
    await expect.poll(() => cluster.at('audit-table').innerText(), PATIENCE).toMatch(/succeeded/);
    await quit();
    await expect.poll(() => asked.jsonValue(), PATIENCE).toHaveLength(2);
    const closed = app.waitForEvent('close', { timeout: 60_000 });
    await quit();
    await closed;
    running = null;
    const left = synod('--json', 'lab', 'status');
    const [said] = (await once(left.stdout as NodeJS.ReadableStream, 'data')) as [Buffer];
    expect(JSON.parse(said.toString())).toMatchObject({ running: false, residue: [] });
  });
});

/** Answers the dialogs of the shell one after the other by the names of their buttons; gives what they said. */
function answerDialogs(app: ElectronApplication, buttons: string[]): Promise<JSHandle<string[]>> {
  return app.evaluateHandle(({ dialog }, answers) => {
    const said: string[] = [];
    const show = async (...given: unknown[]) => {
      const { message, buttons: offered } = given.at(-1) as { message: string; buttons: string[] };
      said.push(message);
      return { response: offered.indexOf(answers.shift() ?? ''), checkboxChecked: false };
    };
    dialog.showMessageBox = show;
    return said;
  }, buttons);
}

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
