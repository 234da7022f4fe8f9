/** Each way in which a drill can end on real nodes: its faults are healed, and the console shows the result. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { openEngineSocket } from '../../../electron/serve/socket-server.ts';
import { isBuilt, startSynod } from '../../fixtures/cli/synod.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';
import { until } from '../../fixtures/until.ts';
import { DrilledCluster, drillOf } from './drilled-cluster.ts';
import { accepting, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import { type Client, ended } from '../../fixtures/engine/engine-under-test.ts';

describe('a fault drill', { timeout: 240_000 }, () => {
  const cluster = new DrilledCluster();
  beforeAll(() => cluster.begin(3), 240_000);
  afterAll(() => cluster.close(), 60_000);

  const LONG = drillOf(['isolate: leader, for: 5 min', 'wait: 4 min']);
  const faultHolds = () => until('the fault', async () => (await cluster.heldFaults()).includes('active'), 60_000);

  const healAll = async (by: Client) =>
    runChange(by, { kind: 'healAll', clusterId: (await cluster.view()).clusterId }, accepting(INTERRUPTION));

  /** Asks again while it is refused for another reason, such as an election. */
  async function isRefused(drill: string, reason: string): Promise<void> {
    const order = await cluster.orderOf(drill);
    await expect.poll(() => cluster.client.drills.run(order).catch(String), { timeout: 60_000 }).toContain(reason);
  }

  it('injects nothing if it is unsafe, or names an unknown node or host', async () => {
    await isRefused('full-disks', 'stops writes');
    await isRefused('replace-in-partition', 'deletes a node and its data');
    await isRefused(drillOf(['isolate: lader, for: 60 s']), 'Step 1: there is no node "lader"');
    await isRefused(drillOf(['add: nowhere']), 'Step 1: there is no host "nowhere"');
    expect((await cluster.view()).faults).toEqual([]);
  });

  it('fails if a measured result exceeds its expected limit, and if a paused lock holder writes without fencing', async () => {
    const steps = ['pause client: lock holder, for: 2 min, fencing: false', 'until: new lock holder'];
    const { summary, figures } = await cluster.run(drillOf(steps, 'expect: {write gap: 1 ms}'));
    expect(summary).toMatch(/^Failed: stale lock writes 1, wanted 0; write downtime .* wanted 1 ms/);
    expect(figures.counterexample.map(({ text }) => text.split(' ')[0])).toEqual(['take', 'take', 'write']);
  });

  it('is aborted when clients have waited for too long, and is compared with its last run', async () => {
    const drill = drillOf(['cut: all, for: 5 min', 'wait: 4 min'], 'abort: {write gap: 2 s}');
    const [last] = await cluster.client.drills.reports({ clusterId: null });
    const report = await cluster.run(drill, { mayStopWrites: true, why: 'ticket 7' });
    expect(report).toMatchObject({
      verdict: 'aborted',
      summary: expect.stringMatching(/^Aborted: nothing was written for 2 s\./),
      why: 'ticket 7',
    });
    expect(report.prediction).toMatchObject({ verdict: 'aborted' });
    expect(report.previous?.operationId).toBe(last?.operationId);
    expect(await cluster.heldFaults()).toEqual([]);
  });

  it('uses the same limit on write downtime in its preview, its simulated prediction and its pass/fail result', async () => {
    const text = drillOf(['wait: 100 ms'], 'expect: {write gap: 2 failovers}');
    const latencies = { syncMs: 1000, roundTripMs: 1000, clientRoundTripMs: 1000 };
    const { expects } = await cluster.client.drills.check(await cluster.orderOf(text, { latencies }));
    const { verdict, summary, expectations, prediction } = await cluster.run(text, { latencies });
    expect(verdict, summary).not.toBe('fail');
    const { wanted } = expectations.at(-1) ?? {};
    expect(wanted).toMatch(/^2\d(\.\d)? s /);
    expect(expects.at(-1)).toContain(wanted);
    expect(prediction).toMatchObject({ expectations: expect.arrayContaining([expect.objectContaining({ wanted })]) });
  });

  it('ends as "Not injected" if a fault has no visible effect', async () => {
    const drill = drillOf(['kill: node-3, for: 5 min', 'mute: node-3, for: 1 s', 'wait: 1 s']);
    const { summary } = await cluster.run(drill, { mayStopWrites: true });
    expect(summary).toMatch(/^Not injected: no effect was seen from /);
    expect(await cluster.heldFaults()).toEqual([]);
  });

  it('is aborted if an operator heals its fault', async () => {
    const operationId = await cluster.start(LONG);
    await faultHolds();
    const heal = await healAll(cluster.client);
    await ended(cluster.client, heal.operationId);
    const { outcome } = await ended(cluster.client, operationId);
    expect(outcome).toMatch(/^Aborted: an operator ran "Heal everything" during the drill\./);
  });

  it('finds watches and leases intact when the leader is killed under a load', async () => {
    const rest = 'load: {rate: 100, value size: 1 KiB}';
    // The kill also ends the first fault, which must not look like a heal from another console.
    const steps = [
      'slow disk: leader, delay: 10 ms, for: 1 min',
      'until: writes',
      'kill: same, for: 1 min',
      'until: writes',
    ];
    const { summary, figures } = await cluster.run(drillOf(steps, rest), { mayStopWrites: true });
    // A busy machine may not keep up with the rate.
    expect(summary).toMatch(/^(Passed|Unknown: this computer sent only)/);
    expect(figures).toMatchObject({ lostWrites: 0, linearizable: true, leases: { violations: 0 } });
    expect(figures.watches).toMatchObject({ violations: 0 });
    expect(figures.operations).toBeGreaterThan(0);
  });

  const file = (name: string) => join(cluster.stateDir, name);

  /** Runs `synod drill run` on the test's engine. */
  async function command(drills: readonly string[], ...options: string[]) {
    const socket = await openEngineSocket(cluster.under.engine, cluster.stateDir, {});
    const paths = drills.map((text, at) => {
      writeFileSync(file(`${at}.yaml`), text);
      return file(`${at}.yaml`);
    });
    const { exited, firstObject, said } = startSynod([
      '--state',
      cluster.stateDir,
      '--json',
      'drill',
      'run',
      ...paths,
      ...options,
    ]);
    const code = await exited.finally(() => socket.close());
    return { code, result: await firstObject, said: said() };
  }

  it('that fails lets the next drills of the batch run, but one whose fault another console lifts cancels them', async () => {
    const other = await cluster.otherConsole();
    const strict = drillOf(['until: writes'], 'expect: {write gap: 1 ms}');
    const files = ['--junit', file('out/drills.xml'), '--report', file('drills.html')];
    const running = command([strict, LONG, strict], '--yes', ...files);
    await faultHolds();
    // This is what a job that is killed now would leave behind.
    expect(readFileSync(file('drills.html'), 'utf8')).toMatch(/0 of 3 drill runs passed.*<td>Fail.*<td>No result/s);
    const heal = await healAll(other.client);
    await ended(other.client, heal.operationId);
    const drills = [
      { verdict: 'fail' },
      { verdict: 'aborted', summary: expect.stringContaining('another console healed') },
      { verdict: null, summary: 'Not run: mine was aborted.' },
    ];
    expect(await running).toMatchObject({ code: 1, result: { ok: false, report: { verdict: 'fail' }, drills } });
    expect(readFileSync(file('out/drills.xml'), 'utf8')).toMatch(/<testsuites .* failures="1" errors="2"/);
  });

  it('runs the shell commands of its health checks only with consent, and is aborted when such a check fails on a host', async () => {
    const gated = `if rm ${file('gate')} 2> /dev/null; then echo 'it is down' >&2; exit 7; fi`;
    const probes = `probes: [{name: db, on: host-2, every: 100 ms, timeout: 1 min, abort after: 0 s, run: "${gated}"}]`;
    await isRefused(LONG + probes, 'runs commands');
    await isRefused(LONG + probes.replace('host-2', 'nowhere'), 'Probe db: there is no host "nowhere"');
    expect(await command([`${LONG}probes: [{name: first, run: date}]`, LONG + probes], '--yes')).toMatchObject({
      code: 2,
      said: expect.stringContaining(`on host-2: ${gated}`),
    });
    const running = command([LONG + probes], '--yes', '--allow-commands', '--junit', file('probe.xml'));
    await faultHolds();
    writeFileSync(file('gate'), '');
    // On a busy machine, late answers add further outages.
    const down = expect.objectContaining({ state: 'bad', detail: 'exit code 7: it is down' });
    const figures = { probes: [{ afterHealing: 'good', outages: expect.arrayContaining([down]) }] };
    expect((await running).result).toMatchObject({
      report: { summary: expect.stringMatching(/^Aborted: probe db/), figures },
    });
    expect(readFileSync(file('probe.xml'), 'utf8')).toContain('name="probe db"><failure message="bad for ');
    expect(await cluster.heldFaults()).toEqual([]);
  });

  it('injects no fault if a health check of an application already fails', async () => {
    const drill = drillOf(
      ['isolate: leader, for: 1 s'],
      'probes: [{name: db, run: exit 4, every: 100 ms, timeout: 1 min}]',
    );
    expect(await cluster.run(drill, { allowCommands: true })).toMatchObject({
      summary: expect.stringContaining('Aborted: probe db did not succeed before the first fault (exit code 4)'),
      faults: [],
    });
  });

  it('runs a custom fault command only with consent, and counts the fault as lifted only after its undo command has succeeded', async () => {
    const { client } = cluster;
    const drill = drillOf([`run: "true", undo: "cat ${file('mended')}", on: leader, for: 5 min`, 'until: writes']);
    await isRefused(drill, 'runs commands');
    const { summary } = await cluster.run(drill, { allowCommands: true });
    expect(summary).toMatch(/^Aborted: the undo of "true" on .* may still be in effect.*exit code 1: cat/);
    const { diagnoses } = await cluster.view();
    expect(JSON.stringify(diagnoses)).toContain('The undo failed');
    const heal = async (by: typeof client) => ended(by, (await healAll(by)).operationId);
    expect(await heal(client)).toMatchObject({ state: 'failed', failure: { kind: 'stillHeld' } });
    const { client: other } = await cluster.otherConsole('third');
    await until(
      'another console lists it',
      async () => {
        await other.drills.findCommands();
        return (await other.fleet.get()).clusters[0]?.faults.some((fault) => fault.command?.failure);
      },
      60_000,
    );
    writeFileSync(file('mended'), '');
    await heal(other);
    await client.drills.findCommands();
    expect(await cluster.heldFaults()).toEqual([]);
  });

  it('does not pass if its custom fault command fails to stop the node that it should stop', async () => {
    const drill = drillOf(['run: true, undo: true, on: leader, stops: follower, for: 5 min', 'until: writes']);
    expect((await cluster.run(drill, { allowCommands: true })).summary).toMatch(/^Not injected: .* did not stop node-/);
  });

  it('file is not overwritten when it is passed to --junit by mistake', async () => {
    expect(await command([LONG], '--junit', file('0.yaml'))).toMatchObject({
      result: { error: { kind: 'cannotWrite' } },
    });
    expect(readFileSync(file('0.yaml'), 'utf8')).toBe(LONG);
  });

  it('shows its write downtime in the console, where stopping it heals it and gives a report', async ({ skip }) => {
    skip(!hasChromium || !isBuilt, 'needs Chromium and a build');
    const browser = await launchBrowser();
    const screen = await ConsoleInBrowser.open(browser, cluster.under);
    screen.page.setDefaultTimeout(120_000);
    onTestFinished(() => screen.close().finally(() => browser.close()), 60_000);
    await screen.page
      .getByRole('link', { name: (await cluster.view()).name })
      .first()
      .click();
    await screen.tab('Drills');
    await screen.shown(screen.at('drill-trends'), /mine\s+\d of \d+\s+write downtime\s+\d/);
    await screen.button('Do power cuts lose writes?').click();
    await screen.at('drill-run').click();
    await screen.shown(screen.dialog, /stops writes[^]*Accept that writes stop/);
    expect(await screen.at('preview-run').isDisabled()).toBe(true);
    await screen.closeDialog();
    await cluster.start(LONG);
    await faultHolds();
    await screen.at('drill-live').waitFor();
    await screen.shown(screen.at('drill-live'), /Longest write downtime\s+\d/);
    await screen.shown(screen.page.locator('header[data-status]'), /Drill \S+ is running, and has injected/);
    expect(await screen.at('heal-all').count()).toBe(0);
    await screen.button('Stop the drill').click();
    await screen.button('Open the report').click();
    await screen.shown(screen.dialog, /Aborted: the drill was stopped\.\n.*A write was acknowledged after healing/s);
    expect(await cluster.heldFaults()).toEqual([]);
    expect(screen.complaints).toEqual([]);
  });

  it('has its faults lifted and gets a report if the admin console closes in the middle', async () => {
    const operationId = await cluster.start(LONG);
    await faultHolds();
    await cluster.reopen();
    await until('no fault', async () => (await cluster.heldFaults()).length === 0, 60_000);
    expect(await cluster.client.drills.report({ operationId })).toMatchObject({ verdict: 'aborted' });
  });
});
