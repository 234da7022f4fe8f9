/** A simulated cluster with the size, timeouts and speed of a real one. */
import { ballotMemberSlot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { Configuration } from '../../cluster-node/shared/contract/cluster/configuration.ts';
import { exampleMember } from '../../cluster-node/programs/simulator/example-member.ts';
import { SimulatedNode } from '../../cluster-node/programs/simulator/node.ts';
import { SimulatedWorld } from '../../cluster-node/programs/simulator/world.ts';
import type { Labels } from '../contract/model/labels.ts';
import type { DrilledCluster } from '../engine/drills/file/actions.ts';
import type { ClusterModel } from '../engine/drills/library/simulator.ts';

/** Clients, faults and conditions are checked at this interval. */
export const SIMULATION_STEP_MS = 10;

export class SimulatedCluster {
  readonly world: SimulatedWorld;
  readonly nodes = new Map<number, SimulatedNode>();
  /** The highest ballot under which a node has led. */
  ballot = 0;
  leaderChanges = 0;
  readonly #model: ClusterModel;
  readonly #labels: Map<number, Labels | undefined>;

  constructor(model: ClusterModel, seed: number) {
    this.#model = model;
    this.#labels = new Map(model.voters.map(({ labels }, at) => [at + 1, labels]));
    this.world = new SimulatedWorld(seed, { ...model, memberCount: model.voters.length });
    for (const [at, { isDown }] of model.voters.entries()) if (!isDown) this.add(at + 1);
  }

  get configuration(): Configuration {
    return this.world.log.after().configuration;
  }

  /** The members, without those that were down from the start. */
  get members(): SimulatedNode[] {
    return this.configuration.members.flatMap(({ memberSlot }) => this.nodes.get(memberSlot) ?? []);
  }

  get leader(): SimulatedNode | undefined {
    const node = this.nodes.get(ballotMemberSlot(this.ballot));
    return node?.status()?.role === 'leader' ? node : undefined;
  }

  add(member: number): void {
    const node = new SimulatedNode(this.world, member);
    this.nodes.set(member, node);
    node.start();
  }

  /** Gives a new member its host's labels. Here the host of a node has that node's id. */
  place(member: number, host: string): void {
    const known = this.#model.hosts?.find(({ hostId, name }) => host === hostId || host === name);
    const before = [...this.#labels].find(([slot]) => exampleMember(slot).nodeId === host);
    this.#labels.set(member, known?.labels ?? before?.[1]);
  }

  nameOf(member: number): string {
    const { voters } = this.#model;
    // A real cluster never uses a number twice, so new names continue after the highest.
    const highest = Math.max(...voters.map(({ name }) => Number(/\d+$/.exec(name)?.[0] ?? voters.length)));
    return voters[member - 1]?.name ?? `node-${highest + member - voters.length}`;
  }

  slotOf(nodeId: string): number {
    return this.configuration.members.find((member) => member.nodeId === nodeId)?.memberSlot ?? 0;
  }

  drilled(isPaused: (member: number) => boolean): DrilledCluster {
    const nodes = this.configuration.members.map(({ nodeId, memberSlot, role }) => ({
      nodeId,
      memberSlot,
      name: this.nameOf(memberSlot),
      standing: role,
      hostId: nodeId,
      labels: this.#labels.get(memberSlot),
      alive: this.nodes.get(memberSlot)?.isUp === true && !isPaused(memberSlot),
    }));
    return { clusterId: 'c-00000000', nodes, leader: this.leader?.member ?? null };
  }

  advance(): void {
    this.world.runUntil(this.world.nowMs + SIMULATION_STEP_MS, () => false);
    for (const node of this.nodes.values()) {
      const status = node.status();
      if (status?.role !== 'leader' || status.promised <= this.ballot) continue;
      this.ballot = status.promised;
      this.leaderChanges += 1;
    }
  }
}
