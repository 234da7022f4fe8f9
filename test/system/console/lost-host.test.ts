/** In the console, a node's host gets a new address, and is later lost permanently. Each step has a preview. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { labLayout } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { isBuilt } from '../../fixtures/cli/synod.ts';
import { acceptAndRun } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { hasChromium, launchBrowser } from '../../fixtures/console/browser.ts';
import { ConsoleInBrowser } from '../../fixtures/console/consoles-in-browser.ts';

const runs = isBuilt && hasChromium && process.platform === 'linux';
const PATIENCE = { timeout: 90_000 };

describe.skipIf(!runs)('the console, when hosts move or fail', { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  const addresses = new LabAddresses(stateDir);
  let under: EngineUnderTest;
  let browser: Browser;
  let here: ConsoleInBrowser;

  beforeAll(async () => {
    const dist = join(stateDir, 'dist');
    under = await startEngine(stateDir, withSmallRuntime(await buildResources(dist), dist), slowTimeouts);
    await succeeded(under.client, (await under.client.lab.createTrialCluster({ nodes: 3 })).operationId);
    browser = await launchBrowser();
    here = await ConsoleInBrowser.open(browser, under);
    await here.page
      .getByRole('link', { name: /host-3/ })
      .first()
      .click();
    await here.tab('Setup');
  });
  afterAll(async () => {
    await here?.close();
    await browser?.close();
    await under.engine.close();
    addresses.close();
    await cleanUp(stateDir);
  });

  it("changes a host's address after a preview of the rolling restart", async () => {
    const { address, port } = await addresses.answersAt('host-3', '127.67.0.3');
    await here.at('host-change').click();
    await here.dialog.getByLabel('Address').fill(address);
    await here.dialog.getByLabel('Port', { exact: true }).fill(String(port));
    await here.at('host-change-show').click();
    await here.shown(here.dialog, /need the new address\.[^]*restart the cluster's nodes one at a time/);
    await here.at('host-change-run').click();
    await here.succeeds(here.dialog, 150_000);
    await here.closeDialog();
  });

  it('removes a dead host only after its node is removed and its name typed', async () => {
    await addresses.cutPower('host-3');
    const cluster = async () => (await under.client.fleet.get()).clusters[0];
    await expect.poll(async () => (await cluster())?.quorum, PATIENCE).toMatchObject({ working: 2, tolerates: 0 });
    await here.at('host-remove').click();
    await here.shown(here.at('host-removal'), /Replace or remove the node first/);
    expect(await here.at('host-remove-run').isDisabled()).toBe(true);

    await here.button('Remove node-3…').click();
    await here.at('members-show').click();
    await here.shown(here.at('members-preview'), /after\s+2\s+2/);
    await here.page.getByLabel(/^Type .* to confirm/).fill('node-3');
    await here.at('members-run').click();
    await expect
      .poll(() => here.dialog.getByTestId('operation-state').innerText(), PATIENCE)
      .toMatch(/succeeded|failed/);
    expect(await here.dialog.innerText()).toMatch(/node-3 was removed from demo, but host-3 was not cleaned up/);
    await here.page.keyboard.press('Escape');

    await here.shown(here.at('host-removal'), /host-3 still has that node's files and data/);
    expect(await here.at('host-remove-run').isDisabled()).toBe(true);
    await here.page.getByLabel(/^Type host-3 to confirm/).fill('host-3');
    await here.at('host-remove-run').click();
    const hostNames = async () => (await under.client.fleet.get()).hosts.map(({ name }) => name);
    await expect.poll(hostNames, PATIENCE).toEqual(['host-1', 'host-2']);
    await expect.poll(async () => (await cluster())?.quorum, PATIENCE).toMatchObject({ voters: 2, working: 2 });
  });

  it("starts a disaster recovery from the outage banner when one of a cluster's two nodes has lost its disk", async () => {
    const [cluster] = (await under.client.fleet.get()).clusters;
    const at = { clusterId: cluster?.clusterId ?? '', nodeId: cluster?.nodes[1]?.nodeId ?? '' };
    await succeeded(under.client, (await acceptAndRun(under.client, { kind: 'nodeStop', ...at })).operationId);
    const home = labLayout(labRootFor(stateDir)).home('host-2');
    rmSync(hostPaths('home', home).node(at.nodeId).dataDir, { recursive: true });
    await ended(under.client, (await acceptAndRun(under.client, { kind: 'nodeStart', ...at })).operationId);
    await here.at('outage-recover').first().click(PATIENCE);
    await here.shown(here.at('recovery-preview'), /node-2\s+host-2\s+no data\s+serves[^]*Certainly chosen/);
    expect(await here.axeFinds()).toEqual([]);
    expect(await here.at('work-run').isDisabled()).toBe(true);
    await here.page.getByLabel('Type demo to confirm').fill('demo');
    await here.at('work-run').click();
    await here.succeeds(here.dialog, 150_000);
    await here.shown(here.dialog, /demo is serving again on node-1 and node-2/);
  });
});

if (!runs) it('skipped: needs a build and Chromium (Debian: chromium)', ({ skip }) => skip());
