/** The drill editor under the page's content security policy, with the engine's own parser and simulator behind it. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isBuilt, root } from '../../fixtures/cli/synod.ts';
import { serveFakeEngine } from '../../fixtures/fake-engine/serve.ts';
import { axeFinds, hasChromium, launchBrowser, openConsole, openTab } from '../../fixtures/console/browser.ts';

const PATIENCE = { timeout: 30_000 };

describe.skipIf(!isBuilt || !hasChromium)("the console's editor for fault drills", { timeout: 120_000 }, () => {
  it('autocompletes a step, marks the line of an error, predicts the result, and keeps the draft', async ({
    onTestFinished,
  }) => {
    const engine = await serveFakeEngine({ app: join(root, 'dist/app'), port: 0, scenario: 'healthy' });
    onTestFinished(() => engine.close());
    await using browser = await launchBrowser();
    const address = `${engine.url}/#/cluster/c-orders01/drills`;
    const { page, complaints } = await openConsole(browser, address, { colorScheme: 'dark', width: 1280, height: 800 });
    const editor = page.getByRole('textbox', { name: 'Drill file' });
    const marked = async () => (await editor.locator('.cm-lintRange-error').allTextContents()).join('');
    const lines = () => editor.locator('.cm-line').allTextContents();
    const write = async (text: string) => {
      await editor.press('Control+a');
      await page.keyboard.insertText(text);
    };
    await page.getByRole('button', { name: 'Do power cuts lose writes?' }).click();
    await page.getByRole('heading', { name: 'power-cut' }).waitFor();
    expect(await editor.count()).toBe(0);
    await page.getByTestId('drill-new').click();
    await page.getByRole('heading', { name: 'draft 1' }).waitFor();
    await editor.press('Control+a');
    await page.keyboard.type('name: over');
    await expect.poll(lines).toEqual(['name: over']);
    await write('name: mine\nsteps:\n  - ');
    await page.keyboard.press('Control+Space');
    await page.getByRole('listbox').waitFor();
    expect(await axeFinds(page)).toEqual([]);
    // These letters are also shortcuts to other tabs.
    await editor.pressSequentially('slow d');
    await page.getByRole('option', { name: /^slow disk/ }).click();
    await expect
      .poll(lines)
      .toEqual(['name: mine', 'steps:', '  - slow disk: leader', '    for: 60 s', '    delay: 100 ms']);
    await page.keyboard.type('node-9');
    await expect.poll(marked, PATIENCE).toBe('- slow disk: node-9');

    await write('name: mine\nsteps:\n  - wait: 1 s\n  - wait: soon');
    await expect
      .poll(() => page.getByTestId('drill-problem').innerText(), PATIENCE)
      .toMatch(/line 4: "wait" must be a duration/);
    await expect.poll(marked).toBe('- wait: soon');
    expect(await page.getByTestId('drill-run').isDisabled()).toBe(true);

    await write('name: mine\nsteps:\n  - wait: 2 s');
    await expect
      .poll(() => page.getByTestId('drill-prediction').innerText(), PATIENCE)
      .toMatch(/Passed.*1\. wait 2 s/s);
    expect(await axeFinds(page)).toEqual([]);
    await page.getByTestId('drill-run').click();
    await expect.poll(() => page.getByRole('dialog').innerText(), PATIENCE).toMatch(/Run mine on .*1\. wait 2 s/s);
    expect(await axeFinds(page)).toEqual([]);
    await page.getByRole('button', { name: 'Cancel' }).click();
    await page.getByRole('link', { name: /^Nodes/ }).click();
    await editor.waitFor({ state: 'detached' });
    await openTab(page, 'Drills');
    await expect.poll(lines, PATIENCE).toEqual(['name: mine', 'steps:', '  - wait: 2 s']);
    expect(complaints).toEqual([]);
  });
});
