/** Manages data, access, alarms and drills in the real Electron on Wayland. etcdctl checks what a client sees. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { axeFinds } from '../../../fixtures/console/browser.ts';
import { ClusterOnScreen } from '../../../fixtures/console/cluster-on-screen.ts';
import { ETCDCTL } from '../../../fixtures/etcd/real-etcd.ts';
import { asOrdinaryUser } from '../../../fixtures/desktop/ordinary-user.ts';
import {
  checkoutFor,
  Desk,
  type RunningApp,
  startFromCheckout,
  whatIsMissing,
} from '../../../fixtures/desktop/real-electron.ts';

const obstacle = whatIsMissing({ 'no etcdctl': existsSync(ETCDCTL) });
const PATIENCE = { timeout: 30_000, interval: 200 };
const PASSWORD = 'correct horse battery';

describe.skipIf(obstacle !== '')('the desktop application', { timeout: 120_000 }, () => {
  let desk: Desk;
  let appDir: string;
  let running: RunningApp;
  let page: Page;
  let here: ClusterOnScreen;
  /** etcdctl's options, as the tab Access shows them. */
  let connection: string[];
  const lockers: ChildProcess[] = [];

  const dialog = () => page.getByRole('dialog');
  const shown = (locator: Locator, wanted: RegExp) => expect.poll(() => locator.innerText(), PATIENCE).toMatch(wanted);
  const patient = ['--dial-timeout=20s', '--command-timeout=20s'];
  const etcdctl = async (...words: string[]) =>
    (await promisify(execFile)(ETCDCTL, [...connection, ...patient, ...words])).stdout.trim();

  /** The command line, which joins the application's engine. */
  async function synod(words: string, stdin = ''): Promise<string> {
    const [command, ...before] = asOrdinaryUser(join(appDir, `node_modules/node-linux-${process.arch}/bin/node`));
    const call = promisify(execFile)(command, [...before, join(appDir, 'dist/cli/synod.js'), ...words.split(' ')], {
      env: desk.env,
      cwd: desk.home,
    });
    call.child.stdin?.end(stdin);
    return (await call).stdout;
  }

  async function connectionIn(where: Locator): Promise<string[]> {
    const options = { endpoints: 'endpoints', cacert: 'CA', cert: 'certificate', key: 'key' };
    return Promise.all(
      Object.entries(options).map(
        async ([option, term]) => `--${option}=${await where.getByTestId(`connect-${term}`).innerText()}`,
      ),
    );
  }

  async function confirm(): Promise<void> {
    await here.at('key-change').click();
    await dialog().waitFor({ state: 'detached' });
  }

  beforeAll(async () => {
    desk = await Desk.open({ kind: 'wayland', width: 1366, height: 900 });
    const checkout = checkoutFor(desk, 'light');
    ({ appDir } = checkout);
    running = await startFromCheckout(desk, checkout);
    ({ page } = running);
    here = new ClusterOnScreen(page);
  }, 60_000);
  afterAll(async () => {
    for (const locker of lockers) locker.kill('SIGKILL');
    try {
      await synod('lab down --yes');
    } finally {
      await running?.app.close();
      desk?.close();
    }
  }, 120_000);

  it('starts a trial cluster, and shows how a client connects', { timeout: 240_000 }, async () => {
    await expect.poll(() => desk.showsConsole(), PATIENCE).toBe(true);
    await here.createTrialCluster();
    await here.goTo('Access');
    connection = await connectionIn(here.at('connect'));
    expect(await etcdctl('put', 'greeting', 'hello')).toBe('OK');
  });

  it('restores a deleted key from its history', async () => {
    for (const perSecond of [100, 250]) await etcdctl('put', 'config/limits', JSON.stringify({ perSecond }));
    await etcdctl('del', 'config/limits');
    await here.goTo('Data');
    await page.getByLabel('Deleted keys').check();
    await page.getByRole('option', { name: 'config/limits' }).click();
    await page.getByRole('button', { name: /^Compare with revision/ }).click();
    await shown(here.at('key-difference'), /- +"perSecond": 100\s+\+ +"perSecond": 250/);
    expect(await axeFinds(page)).toEqual([]);
    await here.at('key-restore').click();
    await confirm();
    expect(await etcdctl('get', 'config/limits', '--print-value-only')).toBe('{"perSecond":250}');
  });

  it("finds a lock's holder and revokes its lease, so that the next waiter gets the lock", async () => {
    // etcdctl prints its key once it has the lock.
    const lock = () => {
      const locker = spawn(ETCDCTL, [...connection, ...patient, 'lock', 'migrate'], {
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      lockers.push(locker);
      return new Promise<string>((resolve) => locker.stdout.once('data', (text) => resolve(String(text))));
    };
    const leaseIn = (printed: string) => /migrate\/(\w+)/.exec(printed)?.[1]?.padStart(16, '0') ?? 'none';
    const holder = leaseIn(await lock());
    const next = lock();
    await page.getByRole('button', { name: 'Locks and elections' }).click();
    await page.getByRole('option', { name: 'migrate' }).click();
    await shown(
      here.at('lock-detail'),
      new RegExp(`Holder\\s+operator at \\S+\\s+lease ${holder}[^]*Next\\s+operator at \\S+\\s+lease`),
    );
    await page.getByRole('button', { name: `Revoke lease ${holder}` }).click();
    await shown(dialog(), /The lock migrate passes to lease/);
    const preview = await dialog().innerText();
    expect(await here.at('key-change').isDisabled()).toBe(true);
    await dialog().getByLabel('to confirm').fill(holder.slice(-4));
    await confirm();
    expect(preview).toContain(`passes to lease ${leaseIn(await next)}`);
    expect(await etcdctl('lease', 'timetolive', holder)).toMatch(/expired/);
    expect(JSON.parse(await synod('locks --json'))).toMatchObject({
      locks: [{ holder: { lease: leaseIn(await next) }, waiting: 0 }],
    });
    for (const locker of lockers) locker.kill('SIGINT');
  });

  it('disarms a NOSPACE alarm, so that puts work again', async () => {
    const { members } = JSON.parse(
      (await etcdctl('member', 'list', '-w', 'json')).replace(/"ID":(\d+)/g, '"ID":"$1"'),
    ) as { members: { ID: string }[] };
    await raiseNoSpace(connection, members[0]?.ID ?? '');
    await expect(etcdctl('put', 'k', 'v')).rejects.toThrow(/space exceeded/);
    await page.getByRole('button', { name: 'Disarm the alarm…' }).click();
    await here.runPreviewed();
    expect(await etcdctl('put', 'k', 'v')).toBe('OK');
  });

  it('creates a role and a user, and turns authentication on after showing which clients would be refused', async () => {
    await here.goTo('Access');
    await here.at('role-add').click();
    await dialog().getByLabel('Name').fill('app');
    await dialog().getByLabel('Prefix').fill('app/');
    await shown(here.at('access-preview'), /read and write keys that start with app\//);
    await confirm();
    await shown(here.at('roles'), /app\//);
    await here.at('user-add').click();
    await dialog().getByLabel('Name').fill('ann');
    await dialog().getByLabel('Password', { exact: true }).fill(PASSWORD);
    await dialog().getByLabel('Repeat the password').fill(PASSWORD);
    await dialog().getByLabel('app', { exact: true }).check();
    await confirm();
    await here.at('auth-switch').click();
    await shown(here.at('access-callers'), /operator at [\d.]+\s+\d+\s+refused/);
    await dialog()
      .getByLabel(/^Accept that clients are locked out/)
      .check();
    await confirm();
    await shown(here.at('auth-state'), /is on/);
    expect(await axeFinds(page)).toEqual([]);

    expect(await etcdctl(`--user=ann:${PASSWORD}`, 'put', 'app/x', '1')).toBe('OK');
    await expect(etcdctl(`--user=ann:${PASSWORD}`, 'put', 'other', '1')).rejects.toThrow(/permission denied/);
    await expect(etcdctl('put', 'app/x', '2')).rejects.toThrow(/user name is empty/);
  });

  it("issues a user's certificate, and the command line sets a password", async () => {
    await page.getByRole('button', { name: 'Change the user ann' }).click();
    await page.getByRole('menuitem', { name: 'Issue a certificate…' }).click();
    await dialog().getByRole('button', { name: 'Issue' }).click();
    connection = await connectionIn(dialog());
    await dialog().getByRole('button', { name: 'Done' }).click();
    await shown(here.at('certificates'), /user ann/);
    expect(await etcdctl('get', 'app/x', '--print-value-only')).toBe('1');
    await synod('auth user passwd ann --yes --refuse-clients', 'another battery\n');
    expect(await etcdctl('--user=ann:another battery', 'put', 'app/x', '2')).toBe('OK');
    expect(await synod('kv get app/x')).toBe('2');
  });

  it('writes, saves and runs a fault drill, while authentication is on', async () => {
    await here.goTo('Drills');
    await here.at('drill-new').click();
    await page.getByRole('heading', { name: 'draft 1' }).waitFor();
    await page.getByRole('textbox', { name: 'Drill file' }).fill('name: mine\nsteps:\n  - wait: 1 s\n');
    await here.at('drill-save').click();
    await shown(here.at('drill-save'), /Saved/);
    await here.at('drill-run').click();
    await here.at('preview-run').click();
    await expect
      .poll(() => here.at('drill-verdict').innerText(), { timeout: 90_000, interval: 500 })
      .toMatch(/^Passed/);
    expect(await synod('drill list')).toMatch(/^mine\b/m);
  });

  it('has written each change to the audit log, and stored no password', async () => {
    const audit = await synod('audit --json');
    for (const title of [
      'Restore config/limits',
      'Revoke lease',
      'Add the role app',
      'Add the user ann',
      'Turn authentication on',
      'Change the password of ann',
    ])
      expect(audit).toContain(title);
    const passwords = ['-e', PASSWORD, '-e', 'another battery'];
    await expect(
      promisify(execFile)('grep', ['-rlF', '--devices=skip', ...passwords, join(desk.home, '.local/state/synod')]),
    ).rejects.toMatchObject({ code: 1 });
  });
});

/** etcdctl cannot raise an alarm, so this uses the JSON gateway. */
async function raiseNoSpace(connection: readonly string[], memberID: string): Promise<void> {
  const [endpoints = '', ...files] = connection.map((option) => option.replace(/^--\w+=/, ''));
  const [ca, cert, key] = files.map((path) => readFileSync(path));
  const call = request(`${endpoints.split(',')[0]}/v3/maintenance/alarm`, {
    method: 'POST',
    ca,
    cert,
    key,
    agent: false,
  });
  call.end(JSON.stringify({ action: 'ACTIVATE', alarm: 'NOSPACE', memberID }));
  const [answer] = (await once(call, 'response')) as [IncomingMessage];
  expect(answer.resume().statusCode).toBe(200);
}

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
