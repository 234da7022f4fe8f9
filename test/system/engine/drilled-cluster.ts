/** A cluster on hosts of this computer, on which tests run drills. */
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { DrillRequest, DrillReport } from '../../../electron/contract/drills/drills.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { EngineOptions, EngineResources } from '../../../electron/engine/engine.ts';
import { possiblyActiveFaults } from '../../../electron/engine/monitoring/status/observed-cluster.ts';
import { buildNodeBundle, type Sabotage } from '../../fixtures/node-bundle.ts';
import { until } from '../../fixtures/until.ts';
import {
  buildResources,
  type Client,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { trusted } from '../../fixtures/engine/two-consoles.ts';

export const drillOf = (steps: readonly string[], rest = ''): string =>
  `name: mine\nsteps:\n${steps.map((step) => `  - {${step}}`).join('\n')}\n${rest}`;

export class DrilledCluster {
  readonly stateDir = makeStateDir();
  #started: (EngineUnderTest & { resources: EngineResources }) | null = null;

  async begin(nodes: number, sabotage?: Sabotage | Sabotage[]): Promise<void> {
    const build = join(this.stateDir, 'build');
    const resources = withSmallRuntime(await buildResources(build), build);
    if (sabotage) await buildNodeBundle(build, { sabotage });
    this.#started = { ...(await startEngine(this.stateDir, resources)), resources };
    await succeeded(this.client, (await this.client.lab.createTrialCluster({ nodes })).operationId);
  }

  get under() {
    if (this.#started === null) throw new Error('it has not begun');
    return this.#started;
  }

  get client(): Client {
    return this.under.client;
  }

  /** Closes the console and starts another one on the same state folder. */
  async reopen(options: Partial<EngineOptions> = {}): Promise<void> {
    const { engine, resources } = this.under;
    await engine.close();
    this.#started = { ...(await startEngine(this.stateDir, resources, options)), resources };
  }

  /** A console with a state folder of its own that has adopted the cluster, until the test ends. */
  async otherConsole(folder = 'other'): Promise<EngineUnderTest> {
    const other = await startEngine(join(this.stateDir, folder), this.under.resources);
    onTestFinished(() => other.engine.close(), 60_000);
    const hostIds: string[] = [];
    for (const { name, address, port, user, auth } of (await this.client.fleet.get()).hosts)
      hostIds.push((await trusted(other.client, { name, address, port, user, auth })).hostId);
    const asked = { hostIds, cluster: null, authority: null };
    await other.client.clusters.adopt({
      ...asked,
      digest: (await other.client.clusters.previewAdoption(asked)).digest,
    });
    return other;
  }

  async view(): Promise<ClusterView> {
    const [cluster] = (await this.client.fleet.get()).clusters;
    if (cluster === undefined) throw new Error('there is no cluster');
    return cluster;
  }

  /** `drill`: a file's text, or the name of a shipped drill. */
  async orderOf(drill: string, more: Partial<DrillRequest> = {}) {
    const text = (await this.client.drills.list()).find(({ name }) => name === drill)?.text ?? drill;
    return {
      clusterId: (await this.view()).clusterId,
      text,
      source: 'mine.yaml',
      seed: 1,
      mayStopWrites: false,
      ...more,
    };
  }

  /** Waits for a moment at which all nodes work, because a busy machine causes elections. */
  async start(drill: string, more: Partial<DrillRequest> = {}): Promise<string> {
    const order = await this.orderOf(drill, more);
    const { drills } = this.client;
    const starts = async () => (await drills.check(order)).warnings.length === 0 && drills.run(order);
    return (await until('the drill starts', starts, 60_000)).operationId;
  }

  async run(drill: string, more: Partial<DrillRequest> = {}): Promise<DrillReport> {
    const operationId = await this.start(drill, more);
    const operation = await ended(this.client, operationId);
    const report = await this.client.drills.report({ operationId });
    expect(operation.state === 'succeeded').toBe(report.verdict === 'pass');
    return report;
  }

  /** The states of the faults that are not over. */
  async heldFaults(): Promise<string[]> {
    return possiblyActiveFaults((await this.view()).faults).map(({ state }) => state);
  }

  async close(): Promise<void> {
    await this.#started?.engine.close();
    await cleanUp(this.stateDir);
  }
}
