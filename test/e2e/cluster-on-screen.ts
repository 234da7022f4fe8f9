/** A cluster of three nodes as a person works with it in the console, whatever shell the page is in. */
import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import { openTab, STOP_SPINNERS } from './browser.ts';

export const nodeNames = ['node-1', 'node-2', 'node-3'] as const;
export type NodeName = (typeof nodeNames)[number];

const PATIENCE = { timeout: 30_000, interval: 200 };

export class ClusterOnScreen {
  readonly #page: Page;

  constructor(page: Page) {
    this.#page = page;
  }

  at(id: string): Locator {
    return this.#page.getByTestId(id);
  }

  goTo(tab: string): Promise<void> {
    return openTab(this.#page, tab);
  }

  async beginTrial(): Promise<void> {
    await this.at('try-it').waitFor();
    await this.#page.evaluate(STOP_SPINNERS);
    await this.at('try-it').click();
  }

  /** From the empty state to the cluster's screen, which opens with a load. That is switched off. */
  async tryIt(): Promise<void> {
    await this.beginTrial();
    // Uploads take their time on a busy machine.
    await this.at('trial-steps').waitFor({ timeout: 150_000 });
    const headline = () => this.at('health-headline').innerText();
    await expect.poll(headline, PATIENCE).toMatch(/Ready for writes/);
    await this.#page.getByLabel('Light load').uncheck();
  }

  /** The main job: from the empty state through what is broken and healed, and back to the empty state. */
  async liveThrough(): Promise<void> {
    await this.tryIt();
    await this.failOver();
    await this.killLeader();
    await this.heal(await this.cutOffLeader());
    await this.removeTrial();
  }

  /** Agrees to what is previewed, and waits for its good end. */
  async runPreviewed(): Promise<void> {
    await this.at('preview-run').click(PATIENCE);
    const dialog = this.#page.getByRole('dialog');
    const state = dialog.getByTestId('operation-state');
    await expect.poll(() => state.innerText(), PATIENCE).toMatch(/succeeded|failed|unknown/i);
    expect(await state.innerText(), await dialog.innerText()).toMatch(/succeeded/i);
    await this.#page.getByRole('button', { name: 'Close' }).first().click();
  }

  /** Chooses it in the menu of the node's row; needs the tab Nodes. */
  async act(verb: string, name: NodeName): Promise<void> {
    await this.at(`actions-${name}`).click();
    await this.at(`action-${verb}-${name}`).click();
  }

  /** Needs the tab Nodes. */
  async condition(name: NodeName): Promise<string> {
    return (await this.at(`node-condition-${name}`).innerText()).trim();
  }

  /** Waits until one leads; needs the tab Nodes. */
  async leader(): Promise<NodeName> {
    let found: NodeName | undefined;
    const find = async () => {
      const conditions = await Promise.all(nodeNames.map((name) => this.condition(name)));
      found = nodeNames.find((_, index) => conditions[index]?.includes('leader'));
      return found;
    };
    await expect.poll(find, PATIENCE).toBeDefined();
    return found as NodeName;
  }

  async failOver(): Promise<void> {
    await this.goTo('Nodes');
    const before = await this.leader();
    const target = nodeNames.find((name) => name !== before) as NodeName;
    await this.act('failover', target);
    await this.runPreviewed();
    await expect.poll(() => this.leader(), PATIENCE).toBe(target);
  }

  async killLeader(): Promise<void> {
    await this.goTo('Nodes');
    const killed = await this.leader();
    await this.act('kill', killed);
    await this.runPreviewed();
    await expect.poll(() => this.leader(), PATIENCE).not.toBe(killed);
    await expect.poll(() => this.condition(killed), PATIENCE).toContain('follower');
  }

  /** Cuts the leader off by the matrix of links; gives its name. */
  async cutOffLeader(): Promise<NodeName> {
    await this.goTo('Nodes');
    const cutOff = await this.leader();
    await this.goTo('Faults');
    for (const other of nodeNames.filter((name) => name !== cutOff))
      await this.at(`matrix-cell-${cutOff}-${other}`).click();
    await this.at('inject').click();
    await this.runPreviewed();
    await this.at('fault-banner').waitFor(PATIENCE);
    await this.goTo('Nodes');
    await expect.poll(() => this.condition(cutOff), PATIENCE).toContain('minority');
    expect(await this.leader()).not.toBe(cutOff);
    return cutOff;
  }

  /** Gives its name. */
  async pauseLeader(): Promise<NodeName> {
    await this.goTo('Nodes');
    const paused = await this.leader();
    await this.goTo('Faults');
    const faults = this.at('node-faults');
    await faults.getByLabel('Heals by itself after').selectOption('1 minute');
    await faults.getByRole('button', { name: `Pause ${paused}` }).click();
    await this.runPreviewed();
    await this.at('fault-banner').waitFor(PATIENCE);
    await this.goTo('Nodes');
    await expect.poll(() => this.condition(paused), PATIENCE).toContain('paused');
    expect(await this.leader()).not.toBe(paused);
    return paused;
  }

  async heal(cutOff: NodeName): Promise<void> {
    await this.at('heal-all').click();
    await this.runPreviewed();
    await expect.poll(() => this.at('fault-banner').count(), PATIENCE).toBe(0);
    await this.goTo('Nodes');
    await expect.poll(() => this.condition(cutOff), PATIENCE).toContain('follower');
  }

  /** Removes the trial with its hosts, back to the empty state. */
  async removeTrial(): Promise<void> {
    await this.goTo('Fleet');
    await this.at('fleet-menu').click();
    await this.at('fleet-stopLab').click();
    await this.#page.getByLabel('Type trial to confirm').fill('trial');
    await this.#page.getByRole('button', { name: 'Delete the trial' }).click();
    await this.at('try-it').waitFor({ timeout: 60_000 });
  }
}
