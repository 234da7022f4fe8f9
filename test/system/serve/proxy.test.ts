/** Signing in with a real browser, through nginx with the manual's configuration. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { PersonView } from '../../../electron/contract/state/people.ts';
import { commandsIn, type RunningCommand, startSynod } from '../../fixtures/cli/synod.ts';
import { axeFinds, hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { hasNginx, startNginx } from '../../fixtures/serve/nginx.ts';
import { SignInProvider, SSO_CLIENT } from '../../fixtures/serve/sign-in-provider.ts';

describe.runIf(hasChromium && hasNginx)('the web console in a browser behind nginx', { timeout: 120_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'sy-'));
  const commands = commandsIn(folder);
  let browser: Browser;
  let provider: SignInProvider;
  let serve: RunningCommand;
  let stopNginx: () => Promise<void>;
  let origin: string;
  let flags: string;

  async function start(): Promise<void> {
    serve = startSynod(['--state', join(folder, 'state'), '--json', 'serve', ...flags.split(' ')]);
    await serve.firstObject;
  }

  async function stop(): Promise<void> {
    serve.process.kill('SIGTERM');
    await serve.exited;
  }

  beforeAll(async () => {
    const [port = 0, proxyPort = 0, providerPort = 0] = await freePorts(3);
    // Chromium resolves such a name to this computer, and the console takes it for any other name.
    origin = `https://synod.localhost:${proxyPort}`;
    provider = new SignInProvider(providerPort, `${origin}/`);
    writeFileSync(join(folder, 'secret'), SSO_CLIENT.clientSecret);
    flags = `--port ${port} --url ${origin} --oidc-issuer ${provider.issuer} --oidc-client-id synod --oidc-client-secret-file ${folder}/secret --oidc-role sre=operator`;
    stopNginx = await startNginx(folder, proxyPort, port);
    [browser] = await Promise.all([launchBrowser(), provider.start(), start()]);
  });
  afterAll(async () => {
    await Promise.all([browser.close(), stop(), stopNginx(), provider.stop()]);
    commands.close();
    rmSync(folder, { recursive: true });
  });

  async function open(url: string): Promise<Page> {
    const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
    await page.goto(url);
    return page;
  }

  async function connects(name: string): Promise<void> {
    const listed = async () => (await commands.run('people', 'list')).result['people'] as PersonView[];
    const connections = async () => (await listed()).find((one) => one.name === name)?.connections;
    await expect.poll(connections, { interval: 500 }).toBe(1);
  }

  it('uses up a sign-in link only on a click, reconnects after a server restart, and signs out a person who is removed', async () => {
    const link = (await commands.run('people', 'add', 'wall', '--role', 'viewer')).result['url'] as string;
    const signIn = (page: Page) => page.getByRole('button', { name: 'Sign in this browser' });
    const preview = await open(link);
    await signIn(preview).waitFor();
    expect(await axeFinds(preview)).toEqual([]);
    expect(readFileSync(join(folder, 'access.log'), 'utf8')).not.toContain('token');

    const wall = await open(link);
    await signIn(wall).click();
    await connects('wall');
    await signIn(preview).click();
    await preview.getByText('This link has been used').waitFor();

    await stop();
    await wall.getByTestId('connection-lost').waitFor();
    await start();
    await wall.getByTestId('connection-lost').waitFor({ state: 'detached' });
    await wall.goto('about:blank');
    await wall.goto(link);
    await wall.getByRole('navigation').first().waitFor();
    await connects('wall');

    await commands.run('people', 'remove', 'wall');
    await wall.getByRole('heading', { name: 'Sign in to Synod' }).waitFor();
    await Promise.all([wall.context().close(), preview.context().close()]);
  });

  it('returns from single sign-on to the screen that it had asked for', async () => {
    provider.account = { sub: 'b', email: 'bob@example.org', email_verified: true, groups: ['sre'] };
    const page = await open(`${origin}/#/audit`);
    await page.getByRole('button', { name: 'Sign in with single sign-on' }).click();
    await page.getByText('Sign in with single sign-on from 127.0.0.1').waitFor();
    expect(page.url()).toBe(`${origin}/#/audit`);
    await connects('bob@example.org');
    await page.context().close();
  });
});
