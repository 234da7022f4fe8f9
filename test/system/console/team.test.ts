/**
 * A team at one console: real browsers behind nginx, a real OpenID provider, and a real cluster with markers in its keys
 * and secrets. With SYNOD_TEAM_PICTURES=FOLDER, it also saves a picture of every screen as each role.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { dataTabViews } from '../../../app/route/data-places.ts';
import { clusterTabs, hostTabs, type Route } from '../../../app/route/route.ts';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { AccessChange } from '../../../electron/contract/keys/users.ts';
import { serveConsole } from '../../../electron/serve/serve.ts';
import { dist } from '../../fixtures/built.ts';
import { axeFindsInBothThemes, hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ClusterOnScreen } from '../../fixtures/console/cluster-on-screen.ts';
import { PersonInBrowser, picturesFolder } from '../../fixtures/console/person-in-browser.ts';
import { accepting } from '../../fixtures/engine/changes.ts';
import { ended, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { hasNginx, startNginx } from '../../fixtures/serve/nginx.ts';
import { SignInProvider, SSO_CLIENT } from '../../fixtures/serve/sign-in-provider.ts';
import { until } from '../../fixtures/until.ts';
import { DrilledCluster, drillOf } from '../engine/drilled-cluster.ts';

const runs = hasChromium && hasNginx;
const PATIENCE = { timeout: 60_000, interval: 200 };
/** Its length is a multiple of three, so the base64 of a value that begins with it is recognisable too. */
const MARKER = 'zqxmarker';
const DRILL = drillOf(
  ['pause: follower, for: 2 min', 'wait: 25 s', 'heal: all', 'until: healthy'],
  'expect: {write gap: 30 s}',
);

describe.skipIf(!runs)('a console shared by a team', { timeout: 300_000 }, () => {
  const cluster = new DrilledCluster();
  const stack = new AsyncDisposableStack();
  const receiver = createServer((_, response) => response.end());
  let browser: Browser;
  let provider: SignInProvider;
  let origin: string;
  let clusterId: string;
  let hostId: string;
  let admin: PersonInBrowser;
  let operator: PersonInBrowser;
  let viewer: PersonInBrowser;

  beforeAll(async () => {
    stack.defer(() => cluster.close());
    await cluster.begin(3);
    const view = await cluster.view();
    [clusterId, hostId] = [view.clusterId, view.nodes[0]?.hostId ?? ''];
    const [port = 0, proxyPort = 0, providerPort = 0] = await freePorts(3);
    // Chromium resolves such a name to this computer.
    origin = `https://synod.localhost:${proxyPort}`;
    provider = new SignInProvider(providerPort, `${origin}/`);
    await provider.start();
    stack.defer(() => provider.stop());
    const groupRoles = new Map([['sre', 'operator' as const]]);
    const server = await serveConsole({
      engine: cluster.under.engine,
      appDir: join(dist, 'app'),
      port,
      url: new URL(origin),
      command: 'synod serve',
      sso: { issuer: new URL(provider.issuer), ...SSO_CLIENT, groupRoles, warn: () => {} },
    });
    stack.defer(server.close);
    stack.defer(await startNginx(cluster.stateDir, proxyPort, port));
    await once(receiver.listen(0, '127.0.0.1'), 'listening');
    stack.defer(() => receiver.close().closeAllConnections());
    browser = stack.use(await launchBrowser());
  }, 300_000);
  afterAll(() => stack.disposeAsync(), 90_000);

  async function signInWithSso(sub: string, groups: string[]): Promise<PersonInBrowser> {
    provider.account = { sub, email: `${sub}@example.org`, email_verified: true, groups };
    const person = await PersonInBrowser.open(browser, origin);
    await person.button('Sign in with single sign-on').click();
    await person.at('signed-in').waitFor();
    return person;
  }

  async function plantKey(name: string): Promise<void> {
    const value = btoa(`${MARKER}-value`);
    await cluster.client.keys.put({ clusterId, key: `/${MARKER}/${name}`, value, seenRevision: 0, why: null });
  }

  async function plantMarkers(): Promise<void> {
    const { client } = cluster;
    await plantKey('first');
    const permission = { right: 'read', scope: { kind: 'prefix', key: `/${MARKER}/` } } as const;
    const role: AccessChange = { kind: 'roleAdd', role: 'app', permissions: [permission] };
    await runChange(client, { kind: 'usersChange', clusterId, change: role });
    const user: AccessChange = { kind: 'userAdd', user: 'ann', hasPassword: true, roles: [] };
    await runChange(client, { kind: 'usersChange', clusterId, change: user, password: `${MARKER}-password` });
    const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/${MARKER}`;
    const add = { kind: 'add', receiver: { kind: 'webhook', url, token: `${MARKER}-token` } } as const;
    const added = await runChange(client, { kind: 'alertSettings', clusterId, changes: [add] }, accepting());
    await succeeded(client, added.operationId);
  }

  /** Every address, also those to which the role gets no link. A new screen does not compile without its line. */
  function allScreens(): string[] {
    const ofCluster = (tab: string) => `cluster/${clusterId}/${tab}`;
    const period = (query: string) => `incidents/${clusterId}?last=15m${query}`;
    const screens: Record<Route['screen'], string[]> = {
      fleet: ['fleet'],
      cluster: [...clusterTabs, ...dataTabViews.slice(1).map(({ value }) => `data?view=${value}`)].map(ofCluster),
      host: hostTabs.map((tab) => `host/${hostId}/${tab}`),
      incidents: ['incidents', ...['events', 'journal', 'actions'].map((list) => period(`&list=${list}`))],
      audit: ['audit'],
      people: ['people'],
      settings: ['settings'],
      about: ['about'],
      bundle: ['bundle'],
    };
    return Object.values(screens).flat();
  }

  /** Returns the labels of all buttons that open a dialog. */
  async function visitAllScreens(person: PersonInBrowser, role: string): Promise<string[]> {
    const labels = new Set<string>();
    for (const screen of allScreens()) {
      await person.visit(screen);
      expect.soft(await person.shownErrors(), screen).toEqual([]);
      for (const label of await person.page.locator('main button').allInnerTexts()) labels.add(label.trim());
      await person.picture(`${role}-${screen.replace(/\/[ch]-\w+|\?last=15m/g, '').replace(/\W+/g, '-')}`);
    }
    return [...labels].filter((label) => label.endsWith('…')).toSorted();
  }

  const markersIn = ({ received }: PersonInBrowser) =>
    received.flatMap((text) => text.match(new RegExp(`.{0,80}(${MARKER}|${btoa(MARKER)})`, 'gi')) ?? []);

  it('lets an admin add a viewer, whose link signs in a wall display', async () => {
    await cluster.client.people.add({ name: 'ada@example.org', role: 'admin' });
    admin = await signInWithSso('ada', []);
    await admin.page.getByRole('link', { name: 'People' }).click();
    await admin.button('Add a person…').click();
    await admin.dialog.getByLabel('Name').fill('wall');
    await admin.picture('dialog-add');
    await admin.dialog.getByRole('button', { name: 'Add', exact: true }).click();
    const link = await admin.at('personal-link').innerText();
    await admin.picture('dialog-link');
    await admin.button('Done').click();

    viewer = await PersonInBrowser.open(browser, link);
    await viewer.button('Sign in this browser').click();
    await expect.poll(() => viewer.at('signed-in').innerText(), PATIENCE).toMatch(/wall\s+viewer/);
    await expect.poll(() => admin.row('wall').innerText(), PATIENCE).toMatch(/viewer\s+in 1 browser\s+now/);
    await viewer.visit(`cluster/${clusterId}/alerts`);
    await plantMarkers();
  });

  it('lets an operator silence the alerts, fail over and write a note on the timeline, while the viewer watches', async () => {
    operator = await signInWithSso('otto', ['sre']);
    await operator.visit(`cluster/${clusterId}/alerts`);
    await operator.button('Silence…').click();
    await operator.dialog.getByRole('button', { name: 'Silence', exact: true }).click();
    await viewer.page.getByText('All alerts are silenced').waitFor();
    await operator.dialog.getByTestId('operation-state').filter({ hasText: 'succeeded' }).waitFor();
    await operator.page.keyboard.press('Escape');

    await viewer.visit(`cluster/${clusterId}/nodes`);
    const watched = new ClusterOnScreen(viewer.page);
    const before = await watched.leader();
    await new ClusterOnScreen(operator.page).failOver();
    await expect.poll(() => watched.leader(), PATIENCE).not.toBe(before);

    await operator.visit(`incidents/${clusterId}?last=5m`);
    await operator.page.getByLabel('Note', { exact: true }).fill('Failed over on purpose');
    await operator.button('Add note').click();
    await operator.page.getByText('noted by otto@example.org').waitFor();
  });

  it('offers the operator only what the role may do, on every screen', async () => {
    await viewer.visit('about');
    const labels = await visitAllScreens(operator, 'operator');
    const allowed =
      /^(Back up now|End|Export|Inject|Limit|Maintenance|Move the leader back|Restart nodes|Run on demo|Silence|What if|all|majority|minority)…$/;
    expect.soft(labels.filter((label) => !allowed.test(label))).toEqual([]);
    expect(labels).toEqual(expect.arrayContaining(['Back up now…', 'Maintenance…', 'Restart nodes…', 'Silence…']));
    expect(operator.refusals()).toEqual([]);
    // The search finds markers where a role may receive them.
    expect(markersIn(operator)).not.toEqual([]);
  });

  it('ends a running fault drill safely after an admin has removed the person who started it', async () => {
    const { client } = cluster;
    await client.drills.save({ text: DRILL, source: 'mine.yaml', replace: false });
    await viewer.visit(`cluster/${clusterId}/drills`);
    await admin.row('otto@example.org').waitFor();
    await admin.pictureInAllStyles('people');
    expect.soft(await axeFindsInBothThemes(admin.page)).toEqual([]);
    await admin.row('otto@example.org').getByRole('button', { name: 'Remove…' }).click();
    await admin.picture('dialog-remove');
    await operator.visit(`cluster/${clusterId}/drills`);
    await operator.page.getByRole('navigation', { name: 'Library of drills' }).getByText('mine').click();
    await operator.at('drill-run').click();
    await operator.at('preview-run').click();
    await until('the fault', async () => (await cluster.heldFaults()).includes('active'), PATIENCE.timeout);

    await admin.dialog.getByRole('button', { name: 'Remove', exact: true }).click();
    await operator.page.getByRole('heading', { name: 'Sign in to Synod' }).waitFor();
    const { operationId = '', state } =
      (await client.fleet.get()).operations.find((one) => one.kind === 'drillRun') ?? {};
    expect(state).toBe('running');
    await viewer.at('drill-live').waitFor();
    await viewer.page.getByText('“Stop the drill” needs the operator role.').waitFor();
    await viewer.pictureInAllStyles('viewer-in-drill');
    await operator.button('Sign in with single sign-on').click();
    await operator.page.getByText('otto@example.org has no role in this console').waitFor();
    expect(operator.refusals()).toEqual([]);
    await operator.close();

    await ended(client, operationId);
    expect(await client.drills.report({ operationId })).toMatchObject({ verdict: 'pass', who: 'otto@example.org' });
    expect(await cluster.heldFaults()).toEqual([]);
    await viewer.button('Open the report').click();
    await viewer.dialog.getByText(/otto@example\.org · seed/).waitFor();
    await viewer.picture('viewer-report');
    await viewer.page.keyboard.press('Escape');
  });

  it('names each person in the audit log, and filters it by person and period', async () => {
    await viewer.visit('audit');
    await viewer.pictureInAllStyles('audit');
    const rows = async () => (await viewer.at('audit-table').locator('tbody tr').allInnerTexts()).join('\n---\n');
    const shows = async (person: string, titles: RegExp, others: RegExp) => {
      await viewer.page.getByLabel('Person').fill(person);
      await expect.poll(rows, PATIENCE).toSatisfy((text: string) => titles.test(text) && !others.test(text));
    };
    await shows('otto', /mine[^]*leader[^]*Silence[^]*Sign in/i, /ada@|wall/);
    await shows('ada@example.org', /Remove otto@example\.org[^]*Add wall as viewer[^]*Sign in/, /Silence/);
    await shows('wall', /Sign in/, /ada@|otto@/);
    await viewer.page.getByLabel('To time').fill('-1h');
    await viewer.page.getByText('No entry matches the filter.').waitFor();
    await viewer.button('Clear the filter').click();
  });

  it('sends the viewer no key, value or secret on any screen, and shows no error or forbidden action', async () => {
    await viewer.visit('fleet');
    viewer.unreadResponses.length = 0;
    await viewer.page.reload();
    // The Clients screen shows the prefixes of the last minute.
    await plantKey('recent');
    expect.soft(await visitAllScreens(viewer, 'viewer')).toEqual([]);
    await viewer.visit(`cluster/${clusterId}/charts`);
    await viewer.button('Latest events').click();
    await viewer.at('events').getByRole('listitem').first().waitFor();
    await viewer.button('Search').click();
    await viewer.page.keyboard.type('restart');
    await viewer.settle();
    expect.soft(await viewer.at('palette').innerText()).not.toMatch(/Restart (all|node)/);
    await viewer.page.keyboard.press('Escape');

    expect.soft(markersIn(viewer)).toEqual([]);
    expect.soft(viewer.refusals()).toEqual([]);
    expect.soft(viewer.unreadResponses).toEqual([]);
    expect([...viewer.pageErrors, ...operator.pageErrors, ...admin.pageErrors]).toEqual([]);
    // Both kinds of traffic were recorded.
    expect(viewer.received.join()).toMatch(/<!doctype html>[^]*Failed over on purpose/i);
  });

  it("applies a person's new role to their open page, and keeps their preferences from the next person in that browser", async () => {
    await viewer.visit('settings');
    await viewer.button('Dark').click();
    await admin.row('wall').getByRole('button', { name: 'Set the role…' }).click();
    await admin.dialog.getByLabel('Role').selectOption('operator');
    await admin.dialog.getByRole('button', { name: 'Set the role' }).click();
    await expect.poll(() => viewer.at('signed-in').innerText(), PATIENCE).toMatch(/wall\s+operator/);
    const theme = () => viewer.page.locator('html').getAttribute('data-theme');
    expect(await theme()).toBe('dark');

    await viewer.button('Sign out').click();
    await viewer.page.getByRole('heading', { name: 'Sign in to Synod' }).waitFor();
    const { url } = await cluster.client.people.add({ name: 'next', role: 'viewer' });
    await viewer.page.goto(new URL(url, origin).href);
    await viewer.button('Sign in this browser').click();
    await viewer.at('cluster-card').waitFor();
    expect(await theme()).toBeNull();
    await viewer.close();
    if (picturesFolder !== undefined) await visitAllScreens(admin, 'admin');
  });
});

if (!runs) it('skipped: needs Chromium and nginx (Debian: chromium, nginx)', ({ skip }) => skip());
