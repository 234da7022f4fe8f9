/** The service manager of one simulated host. It knows the nodes by their folders, in both places. */
import { posix } from 'node:path';
import {
  type HostPaths,
  hostPaths,
  type InstallMode,
  unitWantsLinkOf,
} from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { ServiceState } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { callFailedError } from '../../../../cluster-node/programs/supervisor/socket-call.ts';
import type { Machine } from './machine.ts';
import type { Binding } from './network.ts';
import type { NodeProcess, World } from './process.ts';
import { Service } from './service.ts';

const PLACES = ['home', 'system'] as const;

export class Keeper {
  readonly machine: Machine;
  /** Grows at each loss of power. Connections do not outlast that. */
  powerCuts = 0;
  readonly #world: World;
  readonly #services = new Map<string, Service>();

  constructor(world: World, machine: Machine) {
    this.#world = world;
    this.machine = machine;
  }

  place(name: InstallMode): HostPaths {
    return hostPaths(name, this.machine.home);
  }

  /** The nodes that have a configuration in this place. */
  nodeIdsIn(name: InstallMode): string[] {
    const { files } = this.machine;
    const place = this.place(name);
    return files
      .list(place.nodesDir)
      .filter((id) => id.startsWith('n-') && files.read(place.node(id).config) !== undefined);
  }

  /** Throws CallFailedError `notFound` for a node that neither runs nor has a configuration. */
  service(nodeId: string): Service {
    const { machine } = this;
    const placeOf = () => PLACES.find((name) => this.nodeIdsIn(name).includes(nodeId));
    if (!this.isRunning(nodeId) && placeOf() === undefined)
      throw callFailedError('notFound', `there is no node ${nodeId} on ${machine.name}`);
    const place = () => this.place(placeOf() ?? 'home').node(nodeId);
    const service = this.#services.get(nodeId) ?? new Service({ ...this.#world, machine, nodeId, place });
    this.#services.set(nodeId, service);
    return service;
  }

  process(nodeId: string): NodeProcess | null {
    return this.#services.get(nodeId)?.process ?? null;
  }

  state(nodeId: string): ServiceState {
    return this.#services.get(nodeId)?.state ?? { nodeId, state: 'stopped', pid: null, restarts: 0, reason: null };
  }

  isRunning(nodeId: string): boolean {
    return this.process(nodeId) !== null;
  }

  /** null: it does not run. */
  startedAtUnixMs(nodeId: string): number | null {
    return this.process(nodeId)?.deps.meters.startedAtUnixMs ?? null;
  }

  listeners(): (Binding & { readonly nodeId: string; readonly pid: number })[] {
    return [...this.#services].flatMap(([nodeId, { process }]) =>
      process === null ? [] : Object.values(process.ports).map((port) => ({ ...port, nodeId, pid: process.pid })),
    );
  }

  async start(nodeId: string): Promise<ServiceState> {
    return this.service(nodeId).start();
  }

  async restart(nodeId: string): Promise<ServiceState> {
    return this.service(nodeId).restart();
  }

  async stop(nodeId: string): Promise<ServiceState> {
    return this.#services.get(nodeId)?.stop() ?? this.state(nodeId);
  }

  powerOff(): void {
    this.powerCuts += 1;
    for (const service of this.#services.values()) service.powerOff();
  }

  /** Starts the nodes whose unit is enabled, also those that were stopped on request. */
  boot(): void {
    for (const name of PLACES)
      for (const nodeId of this.nodeIdsIn(name)) {
        const { unit } = this.place(name).node(nodeId);
        const isEnabled = this.machine.files.list(posix.dirname(unitWantsLinkOf(unit))).includes(unit.name);
        if (isEnabled && !this.isRunning(nodeId)) this.service(nodeId).launch();
      }
  }
}
