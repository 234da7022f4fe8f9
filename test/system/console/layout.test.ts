/** Checks what fits into a window of 1280 by 800 without scrolling, with fake clusters of five nodes. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { root } from '../../fixtures/cli/synod.ts';
import { axeFindsInBothThemes, hasChromium, launchBrowser, openConsole } from '../../fixtures/console/browser.ts';
import { serveFakeEngine } from '../../fixtures/fake-engine/serve.ts';
import type { Scenario } from '../../fixtures/fake-engine/world.ts';

const app = join(root, 'dist/app');
const runs = hasChromium && existsSync(join(app, 'index.html'));
const PATIENCE = { timeout: 20_000 };
const AT = Date.UTC(2026, 0, 2, 14, 30, 5);
const [width, height] = [1280, 800];

describe.skipIf(!runs)('the console in a window of 1280 by 800', { timeout: 90_000 }, () => {
  let browser: Browser;
  beforeAll(async () => void (browser = await launchBrowser()));
  afterAll(() => browser?.close());

  async function open(scenario: Scenario, tab: string): Promise<Page> {
    const engine = await serveFakeEngine({ app, port: 0, scenario, stillAtUnixMs: AT });
    const look = { colorScheme: 'dark', width, height, timezoneId: 'UTC', stillAtUnixMs: AT } as const;
    const { page, context, complaints } = await openConsole(browser, `${engine.url}/#/cluster/c-orders01/${tab}`, look);
    onTestFinished(async () => {
      await context.close();
      await engine.close();
      expect(complaints).toEqual([]);
    });
    return page;
  }

  /** `bottom`: where something else begins to cover the page. */
  async function expectInWindow(element: Locator, bottom = height): Promise<void> {
    const box = (await element.boundingBox(PATIENCE))!;
    const beyond = [-box.x, -box.y, box.x + box.width - width, box.y + box.height - bottom];
    expect(Math.max(...beyond), String(element)).toBeLessThanOrEqual(0);
  }

  const excessWidth = (page: Page) =>
    page.evaluate(`[document.querySelector('main'), document.body].map((e) => e.scrollWidth - e.clientWidth)`);

  async function expectTidy(page: Page): Promise<void> {
    expect(await excessWidth(page)).toEqual([0, 0]);
    expect(await axeFindsInBothThemes(page)).toEqual([]);
  }

  it.for(['nodes', 'faults'])('gives the link table in the %s tab equal columns in a partition', async (tab) => {
    const page = await open('partition', tab);
    const headers = page.locator('table', { hasText: 'from↓' }).locator('thead th', { hasText: 'node-' });
    await headers.first().waitFor(PATIENCE);
    const widths = await Promise.all((await headers.all()).map(async (one) => (await one.boundingBox())!.width));
    expect(widths).toHaveLength(5);
    expect(Math.max(...widths) - Math.min(...widths)).toBeLessThan(2);
  });

  it('shows every node, the leader and the advised next step during a partition, and each tooltip whole', async () => {
    const page = await open('partition', 'overview');
    await page.getByTestId('plot').first().waitFor(PATIENCE);
    const nodes = page.getByRole('region', { name: 'Nodes' });
    expect(await nodes.getByRole('rowheader').count()).toBe(5);
    for (const element of [nodes, page.getByRole('figure', { name: 'Leader: node-2' }), page.getByTestId('heal-all')])
      await expectInWindow(element);
    await expectTidy(page);
    const tooltip = page.getByTestId('chart-values');
    for (const name of [/^Requests,/, /^Request latency/, /^Host CPU/]) {
      const chart = page.getByRole('figure', { name });
      await chart.scrollIntoViewIfNeeded();
      const plot = (await chart.getByTestId('crosshair').boundingBox())!;
      for (const share of [0.02, 0.35, 0.65, 0.98]) {
        await page.mouse.move(plot.x + plot.width * share, plot.y + plot.height / 2);
        await expectInWindow(tooltip);
        expect(await excessWidth(page)).toEqual([0, 0]);
      }
    }
    expect((await tooltip.innerText()).match(/node-\d on host-\d/g)).toHaveLength(5);
    expect(await page.getByTestId('limit').last().innerText()).toMatch(/^busy from \d+ %$/);
  });

  it('shows a warning that affects no client in one line, and its reason after one click', async () => {
    const page = await open('busyHost', 'nodes');
    const header = page.getByTestId('status');
    await header.getByText('host-2 is short of CPU.').waitFor(PATIENCE);
    expect((await header.boundingBox())?.height).toBeLessThan(90);
    await expectTidy(page);
    await page.getByTestId('status-details').click();
    expect(await page.getByRole('dialog').innerText()).toMatch(/short of CPU[^]*using the CPU[^]*Go to the host/);
    await page.getByRole('link', { name: /^Fleet/ }).click();
    await page.getByTestId('cluster-card').getByText('host-2 is short of CPU.').waitFor(PATIENCE);
  });

  it('shows an outage once, lists it as a firing alert, and repeats its cause and action buttons on its incident page', async () => {
    const page = await open('lost', 'overview');
    const outage = page.getByRole('figure', { name: /^Clients: not served/ }).getByRole('link');
    await outage.waitFor(PATIENCE);
    expect(await page.getByTestId('charts').getByText('has no quorum').count()).toBe(1);
    const header = page.locator('header[data-status]');
    const headline = await page.getByTestId('health-headline').innerText();
    const cause = await page.getByTestId('status-cause').innerText();
    const start = await header.getByTestId('outage-end').innerText();
    await page.evaluate("location.hash = '#/cluster/c-orders01/alerts'");
    await page
      .getByTestId('firing')
      .getByRole('link', { name: /has no quorum/ })
      .click();
    const plot = page.getByRole('figure', { name: /^Client requests/ }).getByTestId('plot');
    await plot.waitFor(PATIENCE);
    await page.getByRole('button', { name: 'Missing evidence (1)' }).waitFor(PATIENCE);
    const [happened, affected, next] = ['cause-sentence', 'client-experience', 'cause-next-step'].map((id) =>
      page.getByTestId(id),
    ) as [Locator, Locator, Locator];
    expect(await page.getByTestId('incident-title').innerText()).toBe(headline);
    expect(await happened.innerText()).toBe(`Cause: 3 nodes stopped on request.\n\n${cause}`);
    expect(await next.getByRole('button').first().innerText()).toBe(start);
    const listings = (await page.getByRole('region', { name: 'Events, logs and actions' }).boundingBox())!;
    for (const element of [happened, affected, next, plot]) await expectInWindow(element, listings.y);
    await expectTidy(page);
  });

  it('keeps a button with a long host name inside its panel in a small window', async () => {
    const page = await open('lost', 'overview');
    await page.getByRole('link', { name: 'Open the incident' }).click(PATIENCE);
    await page.setViewportSize({ width: 960, height: 600 });
    const next = page.getByTestId('cause-next-step');
    await next.getByRole('button').first().waitFor(PATIENCE);
    const excess = await page.evaluate(`{
      const answer = document.querySelector('[data-testid=cause-next-step]');
      answer.querySelector('button').textContent = 'Go to fra1-rack12-database-primary-001.example.org';
      answer.scrollWidth - answer.clientWidth;
    }`);
    expect(excess).toBe(0);
  });

  it("shows a closed incident's cause, effect and chart, and its advice once for all hosts", async () => {
    const page = await open('recovered', 'overview');
    await page.getByRole('link', { name: /^Last incident/ }).click();
    const plot = page.getByRole('figure', { name: /^Client requests/ }).getByTestId('plot');
    await plot.waitFor(PATIENCE);
    const next = page.getByTestId('cause-next-step');
    await next.getByText('Check the disk of host-1, host-2 and host-3,').waitFor(PATIENCE);
    expect(await page.getByText('Check the disk').count()).toBe(1);
    const listings = (await page.getByRole('region', { name: 'Events, logs and actions' }).boundingBox())!;
    for (const element of [page.getByTestId('cause-sentence'), page.getByTestId('client-experience'), next, plot])
      await expectInWindow(element, listings.y);
    await expectTidy(page);
  });

  it("begins a fault drill's report with pass or fail and a chart that labels its lines and the injected fault", async () => {
    const page = await open('recovered', 'drills');
    await page.getByTestId('drill-reports').getByRole('button').click();
    const report = page.getByRole('region', { name: 'Report', exact: true });
    const chart = report.getByTestId('drill-throughput');
    await chart.getByTestId('plot').waitFor(PATIENCE);
    expect(await report.innerText()).toMatch(/^Passed[^]*Fault: [^]*acknowledged writes[^]*failed requests/);
    expect(await report.innerText()).not.toContain('write gap');
    const footer = (await page.getByRole('dialog').locator('footer').boundingBox())!;
    for (const element of [report.getByTestId('drill-verdict'), chart]) await expectInWindow(element, footer.y);
    expect(await report.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
    await expectTidy(page);
  });

  it('shows a running fault drill with its current step, and offers to stop it instead of healing its fault', async () => {
    const page = await open('drill', 'drills');
    const chart = page.getByTestId('drill-throughput');
    await chart.getByText('Fault: 4 links (partition)').waitFor(PATIENCE);
    await expect.poll(() => chart.locator('path.recharts-curve').count(), PATIENCE).toBeGreaterThan(1);
    const current = page.locator('[aria-current=step]');
    expect(await current.innerText()).toContain('wait 2 to 3 s');
    expect(await page.getByTestId('drill-live').innerText()).toMatch(/Time left\s+at least 00:05/);
    for (const element of [chart, current, page.getByRole('button', { name: 'Stop the drill' })])
      await expectInWindow(element);
    await expectTidy(page);
    await page.getByTestId('status-details').click();
    await page.getByRole('dialog').waitFor(PATIENCE);
    expect(await page.getByRole('button', { name: 'Heal everything' }).count()).toBe(0);
  });
});

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
