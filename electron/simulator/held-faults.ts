/** A drill's faults in the simulated world. Each step of time renews their effects, so ending one needs no undoing. */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import { faultEndsProcess, faultName } from '../../cluster-node/shared/contract/faults/fault.ts';
import { canActInLayer, faultDescriptionOf } from '../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { SimulatedNode } from '../../cluster-node/programs/simulator/node.ts';
import type { Action } from '../contract/changes/actions.ts';
import type { DrillOutcome } from '../contract/drills/drills.ts';
import { type SimulatedCluster, SIMULATION_STEP_MS } from './cluster.ts';

/** From the end of a fault until the node's new process works. */
export const SIMULATED_NODE_STARTUP_MS = 500;
const EFFECT_MS = 1.5 * SIMULATION_STEP_MS;
const CPU_PERIOD_MS = 100;
const NEVER_MS = 1e12;
const LINK_STREAM = 4;

type FaultAction = Extract<Action, { ttlMs: number }>;

/**
 * The simulator has no packets or connections, so it supports only those network faults that fully cut a link or all
 * clients. A link that loses large packets counts as cut if the values do not fit into a small packet.
 */
export function canSimulateFault(action: FaultAction, valueBytes: number): boolean {
  const { kind } = action;
  if (kind === 'dropLargePackets') return valueBytes > action.packetBytes;
  if (kind === 'cutClients' || kind === 'resetClients') return !action.clients?.length;
  return cutsPackets(kind) || (faultDescriptionOf(kind).on !== 'clients' && canActInLayer('node', kind));
}

function cutsPackets(kind: FaultAction['kind']): boolean {
  return kind === 'dropPackets' || kind === 'rejectPackets' || kind === 'dropLargePackets';
}

interface Held {
  readonly action: FaultAction;
  readonly holders: Set<number>;
  readonly period: DrillOutcome['faults'][number];
}

export class SimulatedFaults {
  readonly periods: DrillOutcome['faults'] = [];
  readonly #cluster: SimulatedCluster;
  readonly #random: Random;
  readonly #startsAtMs = new Map<number, number>();
  #held: Held[] = [];

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
    this.#random = cluster.world.stream(LINK_STREAM);
    cluster.world.linkDelayMs = (from, to) => this.#delayOn(from, to);
  }

  get isEmpty(): boolean {
    return this.#held.length === 0;
  }

  readonly isPaused = (member: number): boolean => this.holds(member, 'pause');

  holds(member: number, kind: FaultAction['kind']): boolean {
    return this.#held.some(({ action, holders }) => action.kind === kind && holders.has(member));
  }

  /** Returns the fault's title. */
  inject(action: FaultAction): string {
    const { nowMs } = this.#cluster.world;
    const holders = new Set(this.#holdersOf(action));
    const names = [...holders].map((member) => this.#cluster.nameOf(member)).join(', ');
    const title = `${'links' in action ? `${action.links.length} links` : names} (${faultName(action.kind)})`;
    const period = { title, fromMs: nowMs, toMs: nowMs + action.ttlMs };
    this.#held.push({ action, holders, period });
    this.periods.push(period);
    return title;
  }

  healAll(): void {
    for (const { period } of this.#held) period.toMs = Math.min(period.toMs, this.#cluster.world.nowMs);
  }

  renew(): void {
    const { world, nodes } = this.#cluster;
    const ended = this.#held.filter(({ period }) => period.toMs <= world.nowMs);
    this.#held = this.#held.filter((held) => !ended.includes(held));
    for (const node of nodes.values()) {
      if (ended.some(({ holders, action }) => !('links' in action) && holders.has(node.member))) node.calm();
      const own = this.#held.filter(({ holders }) => holders.has(node.member));
      if (node.isUp) for (const held of own) this.#strike(node, held);
      else this.#supervise(node, own);
    }
  }

  /** null: the message is lost. */
  #delayOn(from: number, to: number): number | null {
    let delayMs = 0;
    for (const { action, holders } of this.#held) {
      const has = (a: number, b: number) =>
        'links' in action && action.links.some((one) => one.from === a && one.to === b);
      if (cutsPackets(action.kind) && (has(from, to) || has(to, from))) return null;
      if (!has(from, to)) continue;
      if (!holders.has(from) && !(action.kind === 'partition' && holders.has(to))) continue;
      if (action.kind === 'slowLinks')
        delayMs += Math.max(0, action.delayMs + action.jitterMs * this.#random.between(-1, 1));
      else if (action.kind !== 'lossyLinks' || this.#random.chance(action.lossRatio)) return null;
    }
    return delayMs;
  }

  #holdersOf(action: FaultAction): number[] {
    if ('links' in action) return action.links.flatMap(({ from, to }) => [from, to]);
    if ('nodeId' in action) return [this.#cluster.slotOf(action.nodeId)];
    if ('nodeIds' in action) return action.nodeIds.map((nodeId) => this.#cluster.slotOf(nodeId));
    return this.#cluster.members.map(({ member }) => member);
  }

  #strike(node: SimulatedNode, { action, period }: Held): void {
    const { nowMs } = this.#cluster.world;
    const heldMs = nowMs - period.fromMs;
    switch (action.kind) {
      case 'pause':
        return node.pause(EFFECT_MS);
      case 'slowDisk':
        return node.strain.delayDisk(action.delayMs, EFFECT_MS);
      case 'stalledDisk':
        return node.strain.slowDisk(NEVER_MS, EFFECT_MS);
      case 'fullDisk':
        return node.strain.fillDisk(EFFECT_MS);
      case 'failingDisk':
        return node.failNextSync();
      case 'starvedCpu': {
        const stillMs = CPU_PERIOD_MS * (1 - action.cpuRatio);
        if (heldMs % CPU_PERIOD_MS < SIMULATION_STEP_MS) node.pause(stillMs);
        return node.strain.slowLoop(stillMs, EFFECT_MS);
      }
      case 'crashLoop':
        if (heldMs % (SIMULATED_NODE_STARTUP_MS + action.upMs) < SIMULATION_STEP_MS) node.crash();
        return;
      case 'stop':
      case 'kill':
      case 'powerCut':
        return node.crash();
      default:
        action satisfies { links: unknown } | { clients?: unknown };
    }
  }

  /** Starts a dead node again, unless a fault keeps it down. The faults in its memory have died with it. */
  #supervise(node: SimulatedNode, own: readonly Held[]): void {
    const { member } = node;
    const { world, nodes } = this.#cluster;
    const tellPeers = (isUp: boolean) => nodes.forEach((peer) => peer !== node && peer.hintLink(member, isUp));
    const startsAtMs = this.#startsAtMs.get(member);
    for (const { action, holders } of own) if (!faultEndsProcess(action.kind)) holders.delete(member);
    if (startsAtMs === undefined) tellPeers(false);
    if (startsAtMs === undefined || own.some(({ action }) => action.kind !== 'crashLoop'))
      this.#startsAtMs.set(member, world.nowMs + SIMULATED_NODE_STARTUP_MS);
    else if (world.nowMs >= startsAtMs) {
      this.#startsAtMs.delete(member);
      node.start();
      tellPeers(true);
    }
  }
}
