/**
 * The end of a day: faults strike several hosts at once, while the nodes send alerts and a console keeps incidents.
 * Status, incident and alert must all tell what the writer has seen.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Alerter } from '../../../cluster-node/services/alerts/alerter.ts';
import { alertSendFailure } from '../../../cluster-node/services/alerts/dispatcher.ts';
import { alertItemOf } from '../../../cluster-node/services/alerts/message.ts';
import { nodeVitalsOf } from '../../../cluster-node/services/alerts/report.ts';
import { isOutage } from '../../../cluster-node/shared/contract/common/conditions.ts';
import { ClusterTrend } from '../../../cluster-node/shared/judgement/cluster-trend.ts';
import { incidentThresholdsSchema } from '../../../electron/contract/incidents/incidents.ts';
import { IncidentLog } from '../../../electron/engine/incidents/tracking/pure/incident-log.ts';
import { currentProblems } from '../../../electron/engine/incidents/tracking/pure/troubles.ts';
import type { LiveFleet } from '../../../electron/engine/live-fleet.ts';
import { reaches } from './node/network.ts';
import type { NodeProcess } from './node/process.ts';
import { NEAR_WRITER } from './verdicts.ts';
import { CLUSTER, type World } from './world.ts';

const PAGES_AFTER_MS = 15_000;
/** Between the two, an outage may or may not be reported. */
const UNNOTICED_MS = 4000;
const RESOLVED_WITHIN_SECONDS = 45;
const SENDER = { clusterId: '', cluster: CLUSTER, node: '', consoleUrl: undefined };
const thresholds = incidentThresholdsSchema.parse({});

const isConnected = ({ machine }: NodeProcess) => reaches({ isReachable: true }, machine);

export class Incident {
  readonly #world: World;
  readonly #fleet: LiveFleet;
  readonly #alerters = new Map<string, { readonly process: NodeProcess; readonly alerter: Alerter }>();
  readonly #log = new IncidentLog();
  readonly #trend = new ClusterTrend(null);
  /** The critical alerts at a receiver in the writer's network. */
  readonly #pages: { state: 'firing' | 'resolved'; isCutOff: boolean }[] = [];
  /** The nodes that reached the receiver a second ago. In its first second back, a node may repeat another's page. */
  #connected: readonly NodeProcess[] = [];
  /** The critical alerts that are not resolved, by their labels. */
  readonly #firing = new Set<string>();
  #redSeconds = 0;
  /** The receiver is on another network, which hosts reach even while they are cut off from their peers. */
  #isReachedByAll = false;

  constructor(world: World, fleet: LiveFleet) {
    this.#world = world;
    this.#fleet = fleet;
  }

  async play(): Promise<void> {
    const { random, scheduler, clients, story } = this.#world;
    if (this.#fleet.clusterViews()[0]?.health.level !== 'ok') return;
    await this.#pass(2);
    this.#isReachedByAll = random.chance(0.5);
    const fromMs = scheduler.nowMs;
    // One node stays, or nobody could send an alert.
    const [, ...others] = random.shuffled(this.#voters());
    const seconds = random.integer(14, 26);
    for (const process of others.slice(0, random.integer(1, others.length + 1)))
      this.#world.strike(process, seconds * 1000);
    await this.#pass(seconds + 3);
    const isOver = () => {
      const outages = this.#log.incidents.filter(isOutage);
      return (
        this.#firing.size === 0 && this.#pages.length >= 2 * outages.length && outages.every((one) => one.endedAtUnixMs)
      );
    };
    for (let left = RESOLVED_WITHIN_SECONDS; left > 0 && !isOver(); left--) await this.#pass(1);
    if (this.#firing.size > 0)
      story.fail('the verdict is what clients see', `never resolved: ${[...this.#firing].join()}`);
    const acks = clients.acknowledged.filter(({ key, atMs }) => key.startsWith(`${NEAR_WRITER}/`) && atMs > fromMs);
    const times = [fromMs, ...acks.map(({ atMs }) => atMs), scheduler.nowMs];
    const gapMs = Math.max(...times.map((atMs, at) => atMs - (times[at - 1] ?? atMs)));
    // The gap includes the writer's own pauses.
    const wasOut = Math.min(gapMs, seconds * 1000) > PAGES_AFTER_MS;
    if (gapMs > UNNOTICED_MS && !wasOut) return;
    story.count(wasOut ? 'incidents with an outage' : 'incidents without an outage');
    // Both sides of a cut may page, which the receiver merges. Without an outage, only the side that is cut off may.
    const counted = this.#pages.filter(({ state, isCutOff }) => wasOut || (state === 'firing' && !isCutOff));
    const states = (this.#isReachedByAll ? counted : this.#pages).map(({ state }) => state);
    const pages = states.filter((state, at) => !this.#isReachedByAll || state !== states[at - 1]);
    const told = `pages [${pages.join()}], ${this.#log.incidents.filter(isOutage).length} incidents, ${this.#redSeconds * 1000 > UNNOTICED_MS ? 'red' : 'not red'}`;
    if (told !== (wasOut ? 'pages [firing,resolved], 1 incidents, red' : 'pages [], 0 incidents, not red'))
      story.fail('the verdict is what clients see', `the writer waited for ${Math.round(gapMs)} ms: ${told}`);
  }

  #voters(): NodeProcess[] {
    const voters = this.#fleet.clusterViews()[0]?.nodes.filter(({ standing }) => standing === 'voter') ?? [];
    return this.#world.nodes.running().filter(({ node }) => voters.some(({ nodeId }) => nodeId === node.self.nodeId));
  }

  async #pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      await sleep(1000);
      const snapshot = this.#fleet.snapshot();
      const [cluster] = snapshot.clusters;
      const look = currentProblems(snapshot, [], {
        observedOf: ({ clusterId }) => this.#fleet.observed(clusterId),
        trendOf: () => this.#trend,
        thresholds,
      });
      this.#log.change((symptoms) => symptoms.take(look, thresholds.lastsSeconds * 1000));
      if (cluster?.health.level === 'bad') this.#redSeconds += 1;
      this.#world.story.note(cluster?.health.headline ?? '');
      this.#gossip(
        this.#world.nodes
          .running()
          .filter(({ node }) => cluster?.nodes.some(({ nodeId }) => nodeId === node.self.nodeId)),
      );
    }
  }

  #gossip(running: readonly NodeProcess[]): void {
    for (const process of running) {
      const { node, machine, deps } = process;
      const vitals = nodeVitalsOf(process.glance(), node.config.electionTimeoutMs);
      const gossip = this.#alerterOf(process).poll({
        // Sums of fractions may fall just short of a limit, which would delay an alert by a look.
        monotonicMs: Math.round(performance.now()),
        unixMs: Date.now(),
        vitals,
        members: deps.membership.members,
      });
      for (const other of running)
        if (gossip !== null && other !== process && reaches(machine, other.machine))
          this.#alerterOf(other).hear(node.self.memberSlot, gossip);
    }
    this.#connected = running.filter(isConnected);
  }

  #alerterOf(process: NodeProcess): Alerter {
    const { self, config } = process.node;
    const known = this.#alerters.get(self.nodeId);
    if (known?.process === process) return known.alerter;
    const alerter = new Alerter({
      cluster: { clusterId: config.clusterId, name: CLUSTER },
      self: self.memberSlot,
      kept: known?.alerter.kept.text() ?? null,
      send: async (_, notices) => {
        const isCutOff = !isConnected(process) || !this.#connected.includes(process);
        if (isCutOff && !this.#isReachedByAll) return alertSendFailure('refused', 'no route');
        for (const { labels, isFiring, summary } of notices.map((notice) => alertItemOf(notice, SENDER))) {
          this.#world.story.tell(`${self.name} sends: ${isFiring ? labels['severity'] : 'resolved'} ${summary}`);
          if (labels['severity'] !== 'critical') continue;
          if (isCutOff) this.#world.story.count('pages from a node that is cut off');
          this.#pages.push({ state: isFiring ? 'firing' : 'resolved', isCutOff });
          this.#firing[isFiring ? 'add' : 'delete'](JSON.stringify(labels));
        }
        return null;
      },
    });
    alerter.configure({ receivers: [{ name: 'pager', kind: 'webhook', origin: '' }], silences: [] }, 1);
    this.#alerters.set(self.nodeId, { process, alerter });
    return alerter;
  }
}
