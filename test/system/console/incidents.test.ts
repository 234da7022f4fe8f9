/**
 * Real nodes have an outage while no console runs. It is detected afterwards, explained in the console and on the
 * command line, and exported as a bundle that opens on a computer without the fleet.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readBundle } from '../../../electron/contract/incidents/bundle.ts';
import type { Incident, IncidentNote } from '../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { labDown } from '../../../electron/engine/hosts/lab/lab.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { isBuilt, type RunningCommand, startSynod } from '../../fixtures/cli/synod.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { lightCommand, slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { axeFinds, hasChromium, launchBrowser, openConsole, openTab } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';

const runs = isBuilt && hasChromium;
const PATIENCE = { timeout: 60_000, interval: 200 };
const [KEY, VALUE] = ['customers/acme', 'a-value-that-stays-home'];
const PREFIX = 'customers/';
const NOTE = '<b>paged</b> here';
const OUTAGE_MS = 8000;

describe.skipIf(!runs)('a cluster outage while no admin console is running', { timeout: 300_000 }, () => {
  const stateDir = makeStateDir();
  const saved = join(stateDir, 'saved.incident');
  const commands = new Synod(lightCommand, stateDir, stateDir);
  let resources: EngineResources;
  let under: EngineUnderTest | null = null;
  let cluster: ClusterView;
  let outage: Incident;
  let browser: Browser;
  let screen: ConsoleInBrowser | null = null;
  let viewer: RunningCommand | undefined;
  let drawn: string[];

  async function synod(...words: string[]) {
    const { exitCode, stdout, stderr } = await commands.callQuickly(['--json', ...words]);
    expect(exitCode, stderr).toBe(0);
    return JSON.parse(stdout) as Record<string, unknown>;
  }
  async function closeEngine(): Promise<void> {
    await screen?.close();
    await under?.engine.close();
    [screen, under] = [null, null];
  }
  /** The lines of a chart. Their points do not depend on the size of the window. */
  async function linesOf(page: Page): Promise<string[]> {
    const chart = page.getByRole('figure', { name: /^Host CPU/ }).last();
    // The cause moves the charts when it arrives.
    await page.getByTestId('cause-sentence').waitFor(PATIENCE);
    await page.getByLabel('Charts of').getByRole('button', { name: cluster.name }).click();
    const lines = chart.locator('path.recharts-curve');
    await expect.poll(() => chart.scrollIntoViewIfNeeded().then(() => lines.count()), PATIENCE).toBe(3);
    return Promise.all((await lines.all()).map(async (line) => (await line.getAttribute('d')) ?? ''));
  }

  beforeAll(async () => {
    const build = join(stateDir, 'build');
    resources = withSmallRuntime(await buildResources(build), build);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { client } = under;
    await succeeded(client, (await client.lab.createTrialCluster({ nodes: 3 })).operationId);
    await client.incidents.setThresholds({ lastsSeconds: 2 });
    const { clusterId } = (await client.fleet.get()).clusters[0]!;
    const put = { clusterId, key: KEY, value: btoa(VALUE), seenRevision: 0, why: null };
    await until('the key is written', () => client.keys.put(put), PATIENCE.timeout);
    const sinceUnixMs = Date.now();
    cluster = await until(
      'all nodes have worked for some samples',
      async () => {
        const [seen] = (await client.fleet.get()).clusters;
        return (
          seen?.quorum.working === 3 &&
          seen.nodes.every((node) => (node.observedAtUnixMs ?? 0) > sinceUnixMs + 3000) &&
          seen
        );
      },
      PATIENCE.timeout,
    );
    const period = { fromUnixMs: 0, toUnixMs: Date.now() };
    await until(
      'a flight record names the prefix',
      async () =>
        (await client.clients.traffic({ clusterId, period })).prefixes.some(({ prefix }) => prefix === PREFIX),
      PATIENCE.timeout,
    );
    await closeEngine();
  }, 180_000);

  afterAll(async () => {
    commands.close();
    viewer?.process.kill('SIGINT');
    await closeEngine();
    await browser?.close();
    await cleanUp(stateDir);
  }, 60_000);

  it("is found later in the nodes' own recordings of metrics and events, stored as an incident, and notified once", async () => {
    const pids = cluster.nodes.slice(1).map(({ sample }) => sample!.pid);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    const stoppedAtUnixMs = Date.now();
    try {
      browser = await launchBrowser();
      await until('the outage has lasted', () => Date.now() > stoppedAtUnixMs + OUTAGE_MS, PATIENCE.timeout);
    } finally {
      for (const pid of pids) process.kill(pid, 'SIGCONT');
    }
    const isIt = ({ kind, beganAtUnixMs, endedAtUnixMs }: Incident) =>
      kind === 'writesStopped' && beganAtUnixMs < stoppedAtUnixMs + OUTAGE_MS && (endedAtUnixMs ?? 0) > stoppedAtUnixMs;
    outage = await until(
      'it is listed as ended',
      async () => ((await synod('incident', 'list'))['incidents'] as Incident[]).find(isIt),
      120_000,
    );
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { incidents } = under.client;
    const news = async () =>
      (await incidents.takeNotifications()).filter(({ incidentId }) => incidentId === outage.incidentId);
    expect([(await news()).length, (await news()).length]).toEqual([1, 0]);
  });

  it('can be zoomed into on its incident page before the charts have loaded', async () => {
    const early = await ConsoleInBrowser.open(browser, under!);
    onTestFinished(() => early.close());
    const { page } = early;
    await page.getByRole('link', { name: /^Incidents( \d+ unread)?$/ }).click();
    const row = early.at('incident-list').getByRole('row').filter({ hasText: outage.title }).last();
    await row.waitFor();
    await page.evaluate(`new MutationObserver((_, observer) => {
      const button = document.querySelector('#period-charts [aria-label="Zoom in"]');
      if (button) observer.disconnect();
      button?.click();
    }).observe(document.body, { childList: true, subtree: true })`);
    await row.getByRole('link').click();
    await early.shown(page.locator('body'), /Explain the shown period/);
  });

  it('is explained on a page that keeps the selected period and time across navigation', async () => {
    screen = await ConsoleInBrowser.open(browser, under!);
    const { page } = screen;
    page.setDefaultTimeout(PATIENCE.timeout);
    const link = (name: string | RegExp) => page.getByRole('link', { name, exact: true });
    const setting = (name: string) => new URLSearchParams(page.url().split('?')[1]).get(name);
    const row = screen.at('incident-list').getByRole('row').filter({ hasText: outage.title }).last();
    const effect = page.getByLabel('Effect', { exact: true });
    // The incident can still grow while the flight records are searched, so each attempt reads both places anew.
    const began = await until(
      'the list and the page give the same times',
      async () => {
        await link(/^Incidents( \d+ unread)?$/).click();
        await row.waitFor();
        const [when = '', duration = ''] = await row.getByRole('cell').allInnerTexts();
        const clock = /\d\d:\d\d:\d\d/.exec(when)?.[0];
        await row.getByRole('link').click();
        await effect.getByText('Duration', { exact: true }).waitFor();
        return new RegExp(`Duration\\s*${duration}\\s*from ${clock}`, 'i').test(await effect.innerText()) && clock;
      },
      PATIENCE.timeout,
    );
    const title = await screen.at('incident-title').innerText();
    await screen.button('Zoom in').click();
    await link('Explain the shown period').waitFor();
    expect(await screen.at('incident-title').innerText()).toBe(title);
    expect(await effect.innerText()).toContain(began);
    expect(await page.getByRole('figure', { name: /^(Lag|Errors|Host memory|Node memory)/ }).count()).toBe(0);
    // The chart that proves the cause needs no click.
    await screen.at('evidence-chart').first().waitFor(PATIENCE);
    const named = async () => {
      // The cause of the period before may still be shown, so its list may have to be opened twice.
      await page.evaluate(`document.querySelector('[data-testid=cause] [aria-expanded=false]')?.click()`);
      return page.getByLabel('Evidence', { exact: true }).allInnerTexts();
    };
    await expect.poll(named, PATIENCE).toContainEqual(expect.stringMatching(/node-[23]/));
    await screen.at('cause').locator('a[href*="series="]').first().click();
    await screen.at('evidence-chart').first().waitFor(PATIENCE);
    // The period may still change with the cause, so both are read at once.
    const afterBeginMs = async () => {
      for (const key of ['Home', 'Enter']) await page.getByLabel('Time selected in all charts').press(key);
      return Date.parse(setting('at') ?? '') - Date.parse(setting('from') ?? '');
    };
    await expect.poll(afterBeginMs, PATIENCE).toBe(0);

    const [from, to, at] = [cluster.createdAtUnixMs, outage.seenAtUnixMs, outage.beganAtUnixMs].map((unixMs) =>
      new Date(unixMs).toISOString(),
    );
    await page.goto(`${page.url().split('?')[0]}?from=${from}&to=${to}&at=${at}`);
    await page.getByLabel('Note', { exact: true }).fill(NOTE);
    await screen.button('Add note').click();
    await screen.shown(page.getByLabel('List of events'), new RegExp(NOTE));
    await page.getByLabel('Compare with').getByRole('button', { name: '−1 h' }).click();
    await screen.shown(screen.at('charts'), /was unknown/);
    await page.getByLabel('Charts of').getByRole('button', { name: 'host-2' }).click();
    for (const name of ['Go to host-2', 'Explain this period', `Go to ${cluster.name}`]) await link(name).click();
    for (const name of ['Paxos log', 'Logs']) await openTab(page, name);
    await screen.at('journal-follow').waitFor(PATIENCE);
    await openTab(page, 'Overview');
    await link('Explain this period').click();
    await screen.button(/^Logs$/).click();
    await screen.shown(screen.at('journal-lines'), /node-\d/);
    expect(['from', 'to', 'at'].map(setting)).toEqual([from, to, at]);
    expect(screen.complaints).toEqual([]);
  });

  it('links to the key changes made during its period', async () => {
    const { page } = screen!;
    const address = page.url();
    const toUnixMs = Math.floor(Date.now() / 1000) * 1000;
    const period = `from=${new Date(toUnixMs - 60_000).toISOString()}&to=${new Date(toUnixMs).toISOString()}`;
    await page.goto(`${address.split('?')[0]}?${period}`);
    await page.reload();
    await screen!.button('Key changes').click();
    await screen!.button('Clear the filters').waitFor(PATIENCE);
    expect(decodeURIComponent(page.url())).toContain(`view=changes&${period}`);
    await page.goto(address);
  });

  it('can be turned into a fault drill with a button, which predicts the result for five nodes', async () => {
    const { page } = screen!;
    const address = page.url();
    await screen!.button('Create a drill').click();
    // A busy machine adds causes, so the figures are judged in the simulator's own tests.
    await screen!.at('what-if').getByRole('rowheader', { name: '5 nodes' }).waitFor(PATIENCE);
    await screen!.button('Open in Drills').click();
    await screen!.shown(screen!.at('drills'), /draft 1/);
    await page.goto(address);
  });

  it("can be exported as an incident file, which opens when it is dropped on the console's window", async () => {
    const { page } = screen!;
    await screen!.button('Export a bundle').click();
    await page.getByLabel('Include key names').check();
    const download = page.waitForEvent('download', PATIENCE);
    await screen!.button('Save the bundle').click();
    await (await download).saveAs(saved);
    await page.reload();
    drawn = await linesOf(page);
    expect(drawn.join()).toMatch(/L/);
    const drop = (base64: string) =>
      page.evaluate(`{
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File([Uint8Array.from(atob('${base64}'), (byte) => byte.charCodeAt(0))], 'file'));
        document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }));
      }`);
    await drop(btoa('a letter'));
    await screen!.shown(page.locator('main'), /not an incident bundle/);
    await drop(readFileSync(saved, 'base64'));
    await page.getByLabel('About the bundle').waitFor(PATIENCE);
    await screen!.button(/^Events$/).click();
    await screen!.shown(page.locator('main'), new RegExp(`Read-only[^]*Create ${KEY}`));
    await closeEngine();
  });

  it('is shown and exported on the command line, without secrets, values, keys or addresses', async () => {
    const { note } = (await synod(
      'incident',
      'note',
      'a mistake',
      '--at',
      new Date(outage.beganAtUnixMs).toISOString(),
    )) as {
      note: IncidentNote;
    };
    await synod('incident', 'remove-note', note.noteId);
    expect(await synod('incident', 'show', String(outage.incidentId))).toMatchObject({
      notes: [{ text: NOTE }],
      explanation: { verdict: 'explained' },
    });
    const ticket = await commands.callQuickly(['incident', 'show', String(outage.incidentId), '--markdown']);
    expect(ticket.stdout).toMatch(/^# Writes stopped: [^]*\n## Timeline\n/);
    const file = join(stateDir, 'public.incident');
    await synod('incident', 'export', '--from', '1h', '--out', file, '--replace-addresses');
    const { attachments } = await readBundle(new Blob([readFileSync(file)]));
    const ofNode = ['Configuration', 'Data directory', 'Recording'].map((part) => `${part} of node-3`);
    expect(attachments.map(({ name }) => name)).toEqual(expect.arrayContaining(['Versions', 'Plan', ...ofNode]));
    const digest = createHash('sha256').update(VALUE).digest('hex').slice(0, 16);
    const { address } = cluster.nodes[0]!;
    const foundIn = (path: string) =>
      ['PRIVATE KEY', VALUE, btoa(VALUE), digest, KEY, PREFIX, address].filter((text) =>
        gunzipSync(readFileSync(path)).includes(text),
      );
    expect([foundIn(file), foundIn(saved)]).toEqual([[], [KEY, PREFIX, address]]);
  });

  it('can be turned into a fault drill file on the command line', async () => {
    const file = join(stateDir, 'drill.yaml');
    await synod('incident', 'drill', String(outage.incidentId), '--out', file);
    expect(readFileSync(file, 'utf8')).toMatch(/- pause: node-[23]/);
  });

  it('does not keep "synod clients" from listing the clients of the past hour', async () => {
    expect(await synod('clients', '--from', '1h')).toMatchObject({
      clients: expect.arrayContaining([expect.objectContaining({ certificate: 'synod:console' })]),
      prefixes: expect.arrayContaining([expect.objectContaining({ prefix: PREFIX })]),
    });
  });

  it('shows the same charts, read-only, when its exported incident file is opened without access to any host', async () => {
    await labDown(labRootFor(stateDir));
    const elsewhere = join(stateDir, 'elsewhere');
    viewer = startSynod(['--state', elsewhere, '--json', 'incident', 'open', saved]);
    const { url } = (await viewer.firstObject) as { url: string };
    const { page, complaints } = await openConsole(browser, url, { colorScheme: 'light', width: 1280, height: 900 });
    expect(await linesOf(page)).toEqual(drawn);
    await page.getByRole('button', { name: 'Events', exact: true }).click();
    expect(await page.getByLabel('List of events').innerText()).toContain(NOTE);
    expect(await page.getByRole('button', { name: /^(Add note|Remove note|Export a)/ }).count()).toBe(0);
    expect(await axeFinds(page)).toEqual([]);
    expect([complaints, existsSync(elsewhere)]).toEqual([[], false]);
  });
});

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
