/**
 * All simulated nodes of one world. They run the node's real code, which uses the global timers and clocks: those must
 * be virtual, and follow the scheduler.
 */
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import type { AgentChannel } from '../../../../electron/engine/hosts/agents/agent-link.ts';
import type { EtcdChannel } from '../../../../electron/engine/hosts/etcd/client.ts';
import type { EtcdTimeouts } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import type { EtcdEndpoint } from '../../../../electron/engine/hosts/etcd/open-session.ts';
import { type ChannelOptions, openAgentChannel } from './agent-channel.ts';
import { type Origin, SimulatedEtcdChannel } from './etcd-channel.ts';
import { Keeper } from './keeper.ts';
import type { Machine } from './machine.ts';
import { Network } from './network.ts';
import type { NodeProcess, World } from './process.ts';

export class SimulatedNodes {
  readonly world: World;
  readonly #keepers = new Map<Machine, Keeper>();

  constructor({ scheduler, random }: { readonly scheduler: VirtualTimeScheduler; readonly random: Random }) {
    this.world = { scheduler, random, network: new Network() };
  }

  /** The machine's service manager. */
  on(machine: Machine): Keeper {
    const keeper = this.#keepers.get(machine) ?? new Keeper(this.world, machine);
    this.#keepers.set(machine, keeper);
    this.world.network.machines.add(machine);
    return keeper;
  }

  /** The nodes of all clusters and generations, in the order of their starts. */
  running(): NodeProcess[] {
    return [...this.world.network.processes];
  }

  /** For the engine's `OpenAgentChannel`. */
  agentChannel(machine: Machine, options: ChannelOptions): AgentChannel {
    return openAgentChannel(this.world.scheduler, this.on(machine), options);
  }

  /** For `EtcdClient.openChannel`. */
  etcdChannel(origin: Origin, endpoint: EtcdEndpoint, timeouts: EtcdTimeouts): EtcdChannel {
    return new SimulatedEtcdChannel(this.world, origin, { ...endpoint, ...timeouts });
  }
}
