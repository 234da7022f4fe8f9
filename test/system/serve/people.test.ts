/** `synod serve` and `synod people` as processes, with a real engine and a real OpenID provider. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SsoStart } from '../../../electron/shared/browser-session.ts';
import { commandsIn, type RunningCommand, startSynod } from '../../fixtures/cli/synod.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { connectTab, useLink } from '../../fixtures/serve/browser-client.ts';
import { writeCertificate } from '../../fixtures/serve/nginx.ts';
import { SignInProvider, SSO_CLIENT, type SsoAccount } from '../../fixtures/serve/sign-in-provider.ts';

/** A state directory of its own for a `describe`. */
function useStateDir() {
  const folder = mkdtempSync(join(tmpdir(), 'sy-'));
  const commands = commandsIn(folder);
  const running: RunningCommand[] = [];
  const stop = async (serve: RunningCommand) => {
    serve.process.kill('SIGTERM');
    await serve.exited;
  };
  afterAll(async () => {
    for (const serve of running.toReversed()) await stop(serve);
    commands.close();
    rmSync(folder, { recursive: true });
  });
  return {
    folder,
    run: commands.run,
    stop,
    async serve(...flags: string[]) {
      const serve = startSynod(['--state', join(folder, 'state'), '--json', 'serve', ...flags]);
      running.push(serve);
      return { ...serve, url: (await serve.firstObject)['url'] as string };
    },
    add: async (name: string, role: string) =>
      (await commands.run('people', 'add', name, '--role', role)).result['url'] as string,
  };
}

describe.each(['its own engine', "another process's engine"])('a shared web console with %s', (engine) => {
  const state = useStateDir();
  let other: RunningCommand | null;
  let serve: RunningCommand & { url: string };
  let origin: string;
  const start = async () => (serve = await state.serve('--port', new URL(origin).port, '--url', origin));

  beforeAll(async () => {
    origin = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    other = engine === 'its own engine' ? null : await state.serve();
    await start();
  });

  it("prints its address without an admin's sign-in link", () => expect(serve.url).toBe(`${origin}/`));

  it('gives a browser the name and the role of its sign-in link', async () => {
    const { client, socket } = await connectTab(origin, await useLink(await state.add('wall', 'viewer')));
    expect(await client.console.me()).toEqual({ name: 'wall', role: 'viewer' });
    await expect(client.people.add({ name: 'eve', role: 'admin' })).rejects.toMatchObject({
      data: { kind: 'roleNeeded' },
    });
    const { people } = (await state.run('people', 'list')).result;
    expect(people).toMatchObject([{ name: 'wall', sessions: 1, connections: 1 }]);
    socket.close();
  });

  it('ends open streams within a second when a role is lowered, and when the person is removed', async () => {
    const admin = await connectTab(origin, await useLink(await state.add('ada', 'admin')));
    const secret = await useLink((await admin.client.people.add({ name: 'bob', role: 'admin' })).url);
    for (const [role, change] of [
      ['admin', () => admin.client.people.setRole({ name: 'bob', role: 'viewer' })],
      ['viewer', () => admin.client.people.remove({ name: 'bob' })],
    ] as const) {
      const bob = await connectTab(origin, secret);
      expect((await bob.client.console.me()).role).toBe(role);
      await (await bob.client.fleet.changes()).next();
      await change();
      const changedAtMs = performance.now();
      await bob.closed;
      expect(performance.now() - changedAtMs).toBeLessThan(1000);
    }
    await expect(connectTab(origin, secret)).rejects.toThrow(/403/);
    const entries = await admin.client.audit.list({ limit: 4 });
    expect(entries.map(({ kind, who }) => `${who} ${kind}`)).toEqual([
      'ada personRemove',
      'ada personRole',
      'bob signIn',
      'ada personAdd',
    ]);
    admin.socket.close();
  });

  it('keeps a session when the server process is killed, until the person signs out', async () => {
    const secret = await useLink(await state.add('cy', 'operator'));
    const killed = other ?? serve;
    killed.process.kill('SIGKILL');
    await killed.exited;
    if (killed === serve) await start();
    const ask = (method: string) => fetch(`${origin}/session`, { method, headers: { 'synod-session': secret } });
    const statusOf = async () => (await ask('POST')).status;
    await expect.poll(statusOf).not.toBe(503);
    const tab = await connectTab(origin, secret);
    expect(await tab.client.console.me()).toEqual({ name: 'cy', role: 'operator' });
    await ask('DELETE');
    await tab.closed;
    expect(await statusOf()).toBe(403);
  });
});

describe('single sign-on', () => {
  const state = useStateDir();
  let provider: SignInProvider;
  let serve: RunningCommand;
  let origin: string;
  let addresses = 0;

  /** As through a proxy, and by default each time from another address. */
  const post = (path: string, attempt = '', address = `192.0.2.${++addresses}`) =>
    fetch(origin + path, { method: 'POST', headers: { 'synod-attempt': attempt, 'x-forwarded-for': address } });

  async function authorize(account: SsoAccount) {
    provider.account = account;
    const { url, attempt } = (await (await post('/sso/start')).json()) as SsoStart;
    return { path: `/sso/finish${await provider.visit(url)}`, attempt };
  }

  /** Returns the person, or the refusal. */
  async function signIn(account: SsoAccount, address?: string): Promise<unknown> {
    const { path, attempt } = await authorize(account);
    const answer = await post(path, attempt, address);
    if (!answer.ok) return await answer.json();
    const { client, socket } = await connectTab(origin, await answer.text());
    return await client.console.me().finally(() => socket.close());
  }

  const ada = { sub: 'A1', email: 'Ada@example.org', email_verified: true };

  beforeAll(async () => {
    const [port = 0, providerPort = 0] = await freePorts(2);
    origin = `http://127.0.0.1:${port}`;
    provider = new SignInProvider(providerPort, `${origin}/`);
    const secretFile = join(state.folder, 'secret');
    writeFileSync(secretFile, `${SSO_CLIENT.clientSecret}\n`);
    serve = await state.serve(
      ...`--port ${port} --url ${origin} --oidc-issuer ${provider.issuer} --oidc-client-id synod`.split(' '),
      ...`--oidc-client-secret-file ${secretFile} --oidc-role dev=viewer --oidc-role cn=sre=operator`.split(' '),
    );
  });
  afterAll(() => provider.stop());

  it('reports a provider that is down, keeps personal links working, and recovers without a restart', async () => {
    expect(await (await post('/sso/start')).json()).toEqual({ reason: 'providerDown', hasSso: true, command: null });
    await expect.poll(serve.said).toMatch(/ECONNREFUSED/);
    await useLink(await state.add('ada@example.org', 'admin'));
    await provider.start();
    await expect.poll(async () => (await post('/sso/start', '', '192.0.2.0')).status, { interval: 500 }).toBe(200);
  });

  it('admits a listed, verified email address, or a member with the highest role of their groups', async () => {
    expect(await signIn(ada)).toEqual({ name: 'ada@example.org', role: 'admin' });
    const bob = { sub: 'b', email: 'bob@example.org', email_verified: true, groups: ['cn=sre', 'dev', 'sales'] };
    expect(await signIn(bob)).toEqual({ name: 'bob@example.org', role: 'operator' });
  });

  it('refuses a person without a role, and never uses an unverified email address as a name', async () => {
    const eve = { sub: 'e', email: 'eve@example.org', email_verified: true, groups: ['sales'] };
    expect(await signIn(eve)).toMatchObject({ reason: 'noRole', name: 'eve@example.org' });
    const impostor = { ...ada, sub: 'X', email_verified: false };
    expect(await signIn(impostor)).toMatchObject({ reason: 'noRole', name: 'sso:%58' });
    expect(await signIn({ ...impostor, groups: ['dev'] })).toEqual({ name: 'sso:%58', role: 'viewer' });
  });

  it('finishes a sign-in once, and only in the tab that began it', async () => {
    const [first, second] = [await authorize(ada), await authorize(ada)];
    expect((await post(first.path, second.attempt)).status).toBe(403);
    expect((await post(first.path, first.attempt)).status).toBe(200);
    expect((await post(first.path, first.attempt)).status).toBe(403);
    expect(serve.said()).not.toContain(SSO_CLIENT.clientSecret);
  });

  it('rate-limits failed sign-ins per client address, but not if the proxy forwards no address', async () => {
    for (const address of ['198.51.100.1', ''])
      for (let failures = 0; failures < 20; failures++) await post('/sso/finish?code=x&state=y', '', address);
    expect(await signIn(ada, '198.51.100.1')).toMatchObject({ reason: 'tooManyFailures' });
    for (const address of ['198.51.100.2', '']) expect(await signIn(ada, address)).toMatchObject({ role: 'admin' });
  });
});

describe('synod serve', () => {
  const state = useStateDir();

  it.each([
    ['--listen 0.0.0.0', /needs --tls-cert/],
    ['--listen :: --port 1 --url https://synod.test', /needs --tls-cert/],
    ['--listen synod.test', /IP address/],
    ['--port 1 --url http://synod.test', /must begin with https/],
    ['--port 1 --url https://synod.test/console', /cannot have a path/],
    ['--url https://synod.test', /needs --port/],
    ['--tls-cert /dev/null', /need each other/],
    ['--tls-cert /dev/null --tls-key /dev/null', /in PEM/],
    ['--oidc-role dev=viewer', /single sign-on needs/],
  ])('refuses the options %s', async (flags, message) => {
    const { code, result } = await state.run('serve', ...flags.split(' '));
    expect({ code, result }).toMatchObject({ code: 2, result: { error: { message: expect.stringMatching(message) } } });
  });

  it('serves TLS under the name in --url, and reports a port that is in use', async () => {
    const { cert, key } = writeCertificate(state.folder, 'synod.test');
    const port = String((await freePorts(1))[0]);
    const origin = `https://synod.test:${port}`;
    const flags = ['--port', port, '--listen', '127.0.0.1', '--url', origin, '--tls-cert', cert, '--tls-key', key];
    await state.serve(...flags);
    const link = new URL(await state.add('ada', 'admin'));
    expect(link.origin).toBe(origin);
    const tls = { ca: readFileSync(cert), servername: 'synod.test', headers: { host: link.host, origin } };
    const asked = request(`https://127.0.0.1:${port}/session?${link.hash.slice(1)}`, { ...tls, method: 'POST' }).end();
    const secret = await text((await once(asked, 'response'))[0]);
    const { client, socket } = await connectTab(`https://127.0.0.1:${port}`, secret, { ...tls, origin });
    expect((await client.console.me()).name).toBe('ada');
    socket.close();
    expect((await state.run('serve', ...flags)).result).toMatchObject({ error: { kind: 'portInUse' } });
  });
});
