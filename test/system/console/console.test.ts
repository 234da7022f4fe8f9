/**
 * The console's main tasks, in a real browser against real nodes: create a cluster, kill its leader, partition and heal
 * it, and then read its charts, logs and host pages.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { clusterTabs } from '../../../app/route/route.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { isBuilt, type RunningCommand, startSynod } from '../../fixtures/cli/synod.ts';
import { expectQuick } from '../../fixtures/measured.ts';
import {
  axeFindsInBothThemes,
  type ConsolePage,
  hasChromium,
  launchBrowser,
  openConsole,
} from '../../fixtures/console/browser.ts';
import { ClusterOnScreen, type NodeName, nodeNames } from '../../fixtures/console/cluster-on-screen.ts';
import { clientsOf, startWrites, type Writes } from '../../fixtures/console/writes.ts';

const runs = isBuilt && hasChromium;
const PATIENCE = { timeout: 30_000, interval: 200 };

describe.skipIf(!runs)('the web console', () => {
  const stateDir = mkdtempSync(join(tmpdir(), 'synod-console-'));
  let command: RunningCommand;
  let browser: Browser;
  let console: ConsolePage;
  let cluster: ClusterOnScreen;
  let writes: Writes;
  let reach: Parameters<typeof startWrites>[0];

  beforeAll(async () => {
    command = startSynod(['--state', stateDir, '--json', 'serve']);
    browser = await launchBrowser();
    const { url } = (await command.firstObject) as { url: string };
    console = await openConsole(browser, url, { colorScheme: 'dark', width: 1440, height: 1000 });
    cluster = new ClusterOnScreen(console.page);
  });

  afterAll(async () => {
    await writes?.stop();
    await browser.close();
    const down = startSynod(['--state', stateDir, '--json', 'lab', 'down', '--confirm', 'lab']);
    const result = await down.firstObject;
    command.process.kill('SIGINT');
    expect(await command.exited, command.said()).toBe(0);
    expect(result).toMatchObject({ ok: true, residue: [] });
    rmSync(stateDir, { recursive: true });
  }, 60_000);

  // A test that has failed may leave a dialog, a fault or a stopped node behind, which would fail the next tests too.
  afterEach(async ({ task }) => {
    if (task.result?.state !== 'fail') return;
    for (const words of [['fault', 'heal'], ...nodeNames.map((name) => ['node', 'start', name])])
      await startSynod(['--state', stateDir, ...words]).exited;
    await console.page.keyboard.press('Escape');
  });

  const at = (id: string): Locator => cluster.at(id);
  const tab = (name: string) => console.page.getByRole('link', { name: new RegExp(`^${name}`) });
  /** Waits until what is shown matches. */
  const shown = (locator: Locator, wanted: RegExp) => expect.poll(() => locator.innerText(), PATIENCE).toMatch(wanted);

  const decided = async (name: string) => Number(await at(`decided-${name}`).getAttribute('data-decided'));

  it('provisions a cluster from the empty state', () => cluster.createTrialCluster(), 180_000);

  it("shows every node's decided slot advancing while clients write", async () => {
    const access = startSynod(['--state', stateDir, '--json', 'cluster', 'access']);
    reach = (await access.firstObject) as unknown as typeof reach;
    writes = startWrites(reach, 60);
    await tab('Nodes').click();
    const before = await decided('node-1');
    for (const name of nodeNames) await expect.poll(() => decided(name), PATIENCE).toBeGreaterThan(before + 100);
    await tab('Overview').click();
    await shown(at('health-headline'), /Ready for writes/);
  }, 60_000);

  it('shows what each node holds in a Paxos log slot that is selected by keyboard', async () => {
    const { page } = console;
    await cluster.goTo('Paxos log');
    const lanes = at('slot-lanes');
    await expect
      .poll(() => lanes.getByRole('option', { name: /, chosen: node-1 applied, node-2 applied/ }).count(), PATIENCE)
      .toBeGreaterThan(20);
    await lanes.focus();
    await page.keyboard.press('End');
    await page.keyboard.press('ArrowLeft');
    await shown(at('slot-judgement'), /Chosen/);
    await shown(at('slot-detail'), /Committed between .*put load\//s);
    for (const name of nodeNames) await shown(at('slot-detail').getByRole('row', { name }), /applied\s+\d+\.\d/);
    const slot = Number(/\/log\/(\d+)$/.exec(page.url())?.[1]);
    await at('go-to-slot').fill(String(slot - 40));
    await page.keyboard.press('Enter');
    await expect.poll(() => page.url()).toMatch(new RegExp(`/log/${slot - 40}$`));
    await shown(at('slot-detail'), new RegExp(`Slot ${(slot - 40).toLocaleString('en-US')}`));
    // Out of sight, and asked for again.
    await at('follow-log').click();
    const chosen = lanes.getByRole('option', { selected: true });
    await expect.poll(() => chosen.count(), PATIENCE).toBe(0);
    await at('go-to-slot').press('Enter');
    await expect.poll(() => chosen.count(), PATIENCE).toBe(1);
  }, 60_000);

  /** Nothing that is broken here stops them. */
  async function expectWrites(): Promise<void> {
    const acknowledged = writes.acknowledged();
    await expect.poll(() => writes.acknowledged(), PATIENCE).toBeGreaterThan(acknowledged + 50);
  }

  it('kills the leader and shows the new one', async () => {
    await cluster.killLeader();
    await expectWrites();
  }, 90_000);

  it('pauses the leader under write load, shows when the pause ends, and resumes it', async () => {
    const paused = await cluster.pauseLeader();
    await expectWrites();
    await tab('Overview').click();
    await shown(
      console.page.locator('main'),
      new RegExp(`${paused} on host-\\d is paused until \\S+ \\d\\d:\\d\\d:\\d\\d UTC`),
    );
    await cluster.heal(paused);
  }, 90_000);

  it('injects a partition from the table of node-to-node links, marks the minority, and heals it under write load', async () => {
    const cutOff = await cluster.cutOffLeader();
    await expectWrites();
    // It is cut off from the others, not from the console: its disk is still read.
    await cluster.goTo('Paxos log');
    await shown(at('slot-lanes'), /its log ends [\d,]+ slots earlier/);
    await tab('Overview').click();
    await shown(at('health-headline'), /Ready for writes/);
    await cluster.heal(cutOff);
    await writes.stop();
    await expect.poll(async () => new Set(await Promise.all(nodeNames.map(decided))).size, PATIENCE).toBe(1);
  }, 120_000);

  it('moves the leader to a chosen node', () => cluster.failOver(), 60_000);

  it('warns before stopping a node loses the quorum, shows the outage, and ends it with one button', async () => {
    await tab('Nodes').click();
    await at('members-card').waitFor(PATIENCE);
    const running = await cluster.leader();
    const [first, second] = nodeNames.filter((name) => name !== running) as [NodeName, NodeName];
    await cluster.act('stop', first);
    await shown(at('preview-run'), new RegExp(`^Stop ${first}$`));
    await cluster.runPreviewed();
    await expect.poll(() => cluster.condition(first), PATIENCE).toContain('stopped');
    await cluster.act('stop', second);
    await shown(at('preview-run'), new RegExp(`^Stop ${second} and all writes$`));
    await cluster.runPreviewed();
    await shown(at('outage'), new RegExp(`Writes have stopped[^]*${first} and ${second} on .* are stopped`));
    await expect.poll(() => cluster.condition(running), PATIENCE).toBe('waiting for a quorum');
    await shown(at('operation-tray'), /^$/);
    expect(await axeFindsInBothThemes(console.page)).toEqual([]);
    await cluster.goTo('Audit');
    await shown(at('audit-table'), new RegExp(`Stop ${second}[^]*Start again`));
    await console.page.goBack();
    await at('outage-end').click();
    await shown(at('preview-run'), new RegExp(`^Start ${first} and ${second}$`));
    await cluster.runPreviewed();
    await expect.poll(() => at('outage').count(), PATIENCE).toBe(0);
    await shown(at('health-headline'), /Ready for writes/);
  }, 90_000);

  it('shows how much of the storage quota is used, and an alarm until a click or a command disarms it', async () => {
    await tab('Overview').click();
    await shown(console.page.getByLabel('Metrics', { exact: true }), /Quota used\s+\d+ %\s+of about [\d.]+ [MG]iB/);
    const [client] = clientsOf(reach) as [EtcdClient];
    onTestFinished(() => client.close());
    const arm = () =>
      client.alarm({ action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 1n });
    await arm();
    await shown(at('outage'), /Puts are refused[^]*an alarm that a client activated[^]*Disarm the alarm…/);
    await console.page.getByRole('button', { name: 'Disarm the alarm…' }).click();
    await shown(console.page.getByRole('dialog'), /Puts are accepted again/);
    await cluster.runPreviewed();
    await client.put('between', 'the alarms');
    await arm();
    const disarm = startSynod(['--state', stateDir, '--json', 'cluster', 'disarm', 'demo']);
    expect(await disarm.firstObject).toMatchObject({ ok: true, operation: { outcome: 'Disarmed NOSPACE.' } });
    await client.put('after', 'the alarm');
    await expect.poll(() => at('outage').count(), PATIENCE).toBe(0);
  }, 60_000);

  it('pauses its charts, zooms them by keyboard, and exports them as CSV and PNG', async () => {
    const { page } = console;
    const shownMs = () => {
      const shown = new URLSearchParams(page.url().split('?')[1]);
      return Date.parse(shown.get('to') ?? '') - Date.parse(shown.get('from') ?? '');
    };
    const take = (name: string) => page.getByRole('button', { name }).click();
    const saved = async (what: string) => {
      const [download] = await Promise.all([page.waitForEvent('download'), take(what)]);
      return { name: download.suggestedFilename(), content: readFileSync(await download.path()) };
    };
    await cluster.goTo('Charts');
    await at('charts-pause').click();
    await shown(at('charts-behind'), / ago/);
    // Until the paused period has loaded, a live sample that was on its way can still lengthen the axis under the keys.
    await at('charts').getByText('Loading…').first().waitFor({ state: 'detached' });
    // The axis of this young cluster begins at its birth. Two pages are a fifth of it.
    expect(shownMs()).toBeLessThanOrEqual(300_000);
    const edge = async (name: string) =>
      Number(await page.getByLabel('Time selected in all charts').getAttribute(name));
    const axisMs = async () => (await edge('max')) - (await edge('min'));
    await expect.poll(axisMs).toBe(shownMs());
    const closerMs = Math.max(10_000, Math.round(shownMs() / 5000) * 1000);
    await page.getByLabel('Time selected in all charts').focus();
    for (const key of ['Shift+PageUp', 'Shift+PageUp', 'Enter']) await page.keyboard.press(key);
    await expect.poll(shownMs).toBe(closerMs);
    await expect.poll(axisMs).toBe(closerMs);
    await page.keyboard.press('Escape');

    await take('Enlarge Requests');
    await take('Show as a table…');
    const rows = at('chart-table').locator('tbody tr');
    await rows.first().waitFor(PATIENCE);
    const count = await rows.count();
    await page.keyboard.press('Escape');
    await expect.poll(() => at('chart-table').count()).toBe(0);
    const figures = await saved('Save as CSV');
    expect(figures.name).toMatch(/^demo-requests-.*Z\.csv$/);
    const [head, ...lines] = figures.content.toString().trimEnd().split('\r\n');
    expect(head).toMatch(/^time \(UTC\),.*\(per second\)/);
    expect(lines).toHaveLength(count);
    expect(lines.some((line) => /^20\d\d-[\d-]+T[\d:.]+Z,.*[1-9]/.test(line))).toBe(true);
    const picture = await saved('Save as PNG');
    expect(picture.content.subarray(1, 4).toString()).toBe('PNG');
    expect([16, 20].map((offset) => picture.content.readUInt32BE(offset))).toEqual([2400, 800]);
    await page.keyboard.press('Escape');
    await expect.poll(() => at('charts-resume').count(), PATIENCE).toBe(1);
    await at('charts-resume').click();
    await at('charts-pause').waitFor(PATIENCE);
  }, 60_000);

  it('filters the merged logs of all nodes by included and excluded words', async () => {
    await cluster.goTo('Logs');
    await shown(at('journal-extent'), /^[\d,]+ lines since/);
    await at('journal-filter').fill('sees ballot -node-1');
    await shown(at('journal-extent'), /^[\d,]+ of [\d,]+ lines/);
    const lines = await at('journal-lines').getByRole('listitem').allInnerTexts();
    expect(lines.length).toBeGreaterThan(0);
    for (const line of lines) expect(line).toMatch(/^(?!.*node-1).*sees node-\d as leader/s);
    await at('journal-filter').fill('nobody wrote this');
    await shown(console.page.getByRole('region', { name: 'Logs' }), /No line matches the filter/);
  }, 60_000);

  it("shows a host's health, disks and node, and lists the checks that could not run", async () => {
    await tab('Fleet').first().click();
    await at('host-row-host-1').getByRole('link', { name: 'host-1' }).click();
    await shown(at('host-answer'), /Healthy|Needs attention|Critical/);
    await console.page.getByRole('button', { name: 'Not checked' }).click();
    await shown(at('not-checked'), /memory errors\s+\S/);
    await shown(at('disks'), /nodes' data/);
    await shown(console.page.getByLabel('Metrics', { exact: true }), /node-1\s+of demo/);
    await tab('Setup').click();
    await console.page.getByRole('button', { name: 'Check this host' }).click();
    await console.page.getByRole('list', { name: 'Check' }).waitFor(PATIENCE);
    await tab('Logs').click();
    await shown(console.page.getByRole('region', { name: 'Logs' }), /lines? since|There are no log lines yet/);
  }, 60_000);

  it('opens a shell on a host, and shows its exit code when it ends', async () => {
    const { page } = console;
    await at('host-terminal').click();
    const terminal = at('terminal');
    await expect.poll(() => terminal.getAttribute('data-state'), PATIENCE).toBe('open');
    await page.keyboard.type('echo $((6 * 7)) is the answer; exit 3\n');
    await shown(terminal, /42 is the answer[^]*The shell exited with code 3/);
    await terminal.getByRole('button', { name: 'Close' }).click();
    await expect.poll(() => at('terminal-dock').count()).toBe(0);
  }, 60_000);

  it('shows all states as unknown while its backend process is suspended but still connected', async () => {
    await tab('Fleet').first().click();
    await at('cluster-card').click();
    await shown(at('health-headline'), /Ready for writes/);
    try {
      command.process.kill('SIGSTOP');
      const frozenAtMs = performance.now();
      await shown(at('health-headline'), /^Unknown/);
      expectQuick('from a frozen engine to "Unknown"', performance.now() - frozenAtMs, { limitMs: 5000 });
      expect(await at('connection-lost').innerText()).toMatch(/The console's engine does not respond/);
      const conditions = () => Promise.all(nodeNames.map((name) => cluster.condition(name)));
      const unknownAtMs = performance.now();
      await expect.poll(conditions).toEqual(nodeNames.map(() => 'unknown'));
      expectQuick('from there to unknown nodes', performance.now() - unknownAtMs, { limitMs: 5000 });
      await tab('Fleet').first().click();
      await shown(at('cluster-card'), /leader\s+unknown\s+writes\s+unknown/);
    } finally {
      command.process.kill('SIGCONT');
    }
    await shown(at('cluster-card'), /Ready for writes/);
    expect(await at('connection-lost').count()).toBe(0);
  }, 60_000);

  it('has no axe accessibility violation on any screen, dark or light', async () => {
    const { page } = console;
    const expectNone = async (screen: string) => expect(await axeFindsInBothThemes(page), screen).toEqual([]);
    await tab('Fleet').first().click();
    await expectNone('Fleet');
    await at('cluster-card').click();
    for (const name of clusterTabs) {
      const link = page.locator(`main nav a[href*="/${name}"]`).first();
      await link.click();
      await link.and(page.locator('[aria-current=page]')).waitFor(PATIENCE);
      await expectNone(name);
    }
  }, 180_000);

  it('has logged no browser error or Content Security Policy violation in these tests', () => {
    expect(console.complaints).toEqual([]);
  });
});

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
