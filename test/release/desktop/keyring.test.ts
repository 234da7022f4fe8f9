/** A host's password is saved only in the desktop's keyring. Without a keyring, it is not saved. */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Locator } from 'playwright-core';
import ssh2 from 'ssh2';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { serveLabSshSession } from '../../../electron/engine/hosts/lab/host-session.ts';
import { generateSshKeyPair } from '../../../electron/engine/hosts/ssh/keys/key-pair.ts';
import { connectToEngine, type EngineClient } from '../../../electron/serve/engine-socket.ts';
import { asOrdinaryUser } from '../../fixtures/desktop/ordinary-user.ts';
import {
  checkoutFor,
  Desk,
  type RunningApp,
  startFromCheckout,
  whatIsMissing,
} from '../../fixtures/desktop/real-electron.ts';

const programs = ['dbus-daemon', 'gnome-keyring-daemon'];
const missing = programs.filter((program) => spawnSync('which', [program]).status !== 0);
const obstacle = whatIsMissing({ [`no ${missing.join(' or ')}`]: missing.length === 0 });
const PATIENCE = { timeout: 30_000 };
const PASSWORD = 'correct horse battery staple';

describe.skipIf(obstacle !== '')("a host's password", { timeout: 90_000 }, () => {
  let desk: Desk;
  let checkout: ReturnType<typeof checkoutFor>;
  let running: RunningApp | null = null;
  let host: ssh2.Server;

  beforeAll(async () => {
    desk = await Desk.open();
    checkout = checkoutFor(desk);
    host = await passwordHost(desk.home);
  }, 60_000);
  afterEach(async () => {
    await running?.app.close();
    running = null;
  }, 30_000);
  afterAll(() => {
    host?.close();
    desk?.close();
  });

  /** The application with the host in its fleet, about to log in to it; `login` gives how the host is reached then. */
  async function start(): Promise<{ dialog: Locator; login: Promise<string> }> {
    running = await startFromCheckout(desk, checkout);
    await running.page.getByRole('heading', { name: 'Fleet', level: 1 }).waitFor(PATIENCE);
    const engine = await connectToEngine(join(desk.home, '.local/state/synod'));
    if (engine === null) throw new Error('the application has no engine');
    const { client, close } = engine;
    const login = logIn(client, (host.address() as AddressInfo).port).finally(close);
    return { dialog: running.page.getByTestId('prompt'), login };
  }

  it('works for the login without a keyring, but cannot be saved', async () => {
    const { dialog, login } = await start();
    await dialog.getByLabel('Password').fill(PASSWORD, PATIENCE);
    await dialog.getByText('No keyring is available').waitFor();
    await running?.page.getByTestId('prompt-answer').click();
    expect(await login).toBe('reachable');
  });

  it('is saved encrypted with a keyring, and not asked for again after a restart', async () => {
    await openKeyring(desk);
    const first = await start();
    await first.dialog.getByLabel('Password').fill(PASSWORD, PATIENCE);
    await first.dialog.getByLabel(/Save the secret/).check();
    await running?.page.getByTestId('prompt-answer').click();
    expect(await first.login).toBe('reachable');
    expect(readFileSync(join(desk.home, '.local/state/synod/secrets.json'), 'utf8')).not.toContain(PASSWORD);
    await running?.app.close();

    const second = await start();
    expect(await second.login).toBe('reachable');
    expect(await second.dialog.count()).toBe(0);
  });
});

/** Adds the host where it is not in the fleet, trusts its key, and connects; gives how it is reached. */
async function logIn(client: EngineClient, port: number): Promise<string> {
  const known = (await client.fleet.get()).hosts[0];
  if (known !== undefined) return (await client.hosts.check({ hostId: known.hostId })).host.reachability.state;
  const address = { name: 'db-1', address: '127.0.0.1', port, user: 'ops', auth: { kind: 'password' as const } };
  const { hostId, reachability } = await client.hosts.add({ ...address, alias: null, via: null, transport: 'builtin' });
  const fingerprint = reachability.offeredKey?.fingerprint ?? '';
  return (await client.hosts.trustKey({ hostId, fingerprint })).reachability.state;
}

/** A session bus with an unlocked keyring. */
async function openKeyring(desk: Desk): Promise<void> {
  const address = `unix:path=${desk.home}/bus`;
  desk.env['XDG_RUNTIME_DIR'] = desk.home;
  desk.env['DBUS_SESSION_BUS_ADDRESS'] = address;
  desk.start('dbus-daemon', ['--session', '--nofork', `--address=${address}`]);
  await expect.poll(() => existsSync(`${desk.home}/bus`), PATIENCE).toBe(true);
  const [program, ...words] = asOrdinaryUser('gnome-keyring-daemon');
  const unlock = [...words, '--unlock', '--components=secrets'];
  execFileSync(program, unlock, { env: desk.env, input: 'keyring', stdio: ['pipe', 'ignore', 'ignore'] });
}

async function passwordHost(home: string): Promise<ssh2.Server> {
  const key = generateSshKeyPair();
  const server = new ssh2.Server({ hostKeys: [key.private] }, (client) => {
    client.on('error', () => {});
    client.on('authentication', (context) =>
      context.method === 'password' && context.password === PASSWORD ? context.accept() : context.reject(['password']),
    );
    client.on('session', (accept) =>
      serveLabSshSession(accept(), { home, environment: { PATH: process.env['PATH'] ?? '', HOME: home } }),
    );
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

if (obstacle !== '') it(`skipped: ${obstacle}`, ({ skip }) => skip());
