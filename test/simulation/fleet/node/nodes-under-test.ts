/** Simulated nodes on bare machines, installed with the files of the engine's plan and watched by its real agent sessions. */
import { createHash } from 'node:crypto';
import { pino } from 'pino';
import type { AgentCall, AgentParams, AgentResult } from '../../../../cluster-node/shared/contract/calls/agent.ts';
import type { Generation } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import { hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { MemberAddress } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import {
  type DesiredStateInput,
  desiredHostResources,
} from '../../../../electron/engine/changes/install/plan/desired.ts';
import { AgentPool, agentTarget } from '../../../../electron/engine/hosts/agents/agents.ts';
import { type ClusterStatus, clusterStatusOf } from '../../../../electron/engine/monitoring/status/cluster-status.ts';
import type { NodeObservation } from '../../../../electron/engine/monitoring/status/observed-cluster.ts';
import { nodeIdOf, observedExample } from '../../../../electron/engine/monitoring/status/observed-under-test.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  operatorLeafRequest,
  peerLeafRequest,
} from '../../../../electron/engine/state/certificates/certificates.ts';
import { HostFiles } from '../host/files.ts';
import { BEGIN_UNIX_MS } from '../virtual/timers.ts';
import type { VirtualTime } from '../virtual/virtual-time.ts';
import type { Machine } from './machine.ts';
import { SimulatedNodes } from './nodes.ts';
import type { NodeProcess } from './process.ts';

export const CLUSTER = { clusterId: 'c-example1', name: 'orders', heartbeatMs: 500, electionTimeoutMs: 1500 };
const VERSIONS = { runtimeVersion: '1', releaseVersion: '1', place: 'home' } as const;
const place = hostPaths('home', '/home/synod');

export function memberOf(memberSlot: number): MemberAddress {
  const ports = { peerPort: 2380, clientPort: 2379 };
  return {
    memberSlot,
    nodeId: nodeIdOf(memberSlot),
    name: `node-${memberSlot}`,
    address: `10.0.0.${memberSlot}`,
    ...ports,
  };
}

export const placeOf = (slot: number) => place.node(nodeIdOf(slot));

async function createKeys() {
  const authority = await createCertificateAuthority(CLUSTER.clusterId, BEGIN_UNIX_MS);
  const keysOf = async ({ nodeId, address }: MemberAddress) => ({
    authority: authority.certificate,
    peer: await issueCertificate(authority, peerLeafRequest(nodeId, address), BEGIN_UNIX_MS),
    client: await issueCertificate(authority, clientApiLeafRequest(nodeId, address), BEGIN_UNIX_MS),
  });
  const nodes = await Promise.all([1, 2, 3, 4].map(memberOf).map(keysOf));
  return { authority, nodes, operator: await issueCertificate(authority, operatorLeafRequest(), BEGIN_UNIX_MS) };
}

/** Two authorities of the same name. */
export const KEYS = { own: await createKeys(), other: await createKeys() };

/** Hosts and nodes go by their member slots. */
export class NodesUnderTest {
  readonly time: VirtualTime;
  readonly nodes: SimulatedNodes;
  readonly #agents: AgentPool;
  readonly #machines = new Map<number, Machine & { isUp: boolean; isReachable: boolean; zone: number }>();
  readonly #observations = new Map<string, NodeObservation>();

  constructor(time: VirtualTime) {
    const { scheduler } = time;
    this.time = time;
    this.nodes = new SimulatedNodes({ scheduler, random: scheduler.stream(1) });
    this.#agents = new AgentPool({
      log: pino({ enabled: false }),
      clock: () => Date.now(),
      open: async ({ hostId }) =>
        this.nodes.agentChannel(this.machine(Number(hostId)), { place: 'home', isAlive: () => true }),
    });
    this.#agents.listen({
      onNodeEvents: () => undefined,
      onState: () => undefined,
      onSample: ({ sample, atUnixMs: observedAtUnixMs }) => {
        for (const { service, node } of sample.nodes) {
          const facts = { answeredPid: node?.pid ?? null, observedAtUnixMs, writesPerSecond: null };
          this.#observations.set(service.nodeId, { service, sample: node, ...facts });
        }
      },
    });
  }

  machine(slot: number) {
    const fresh = { name: `host-${slot}`, addresses: [memberOf(slot).address], home: '/home/synod' };
    const machine = this.#machines.get(slot) ?? {
      ...fresh,
      files: new HostFiles('synod'),
      isUp: true,
      isReachable: true,
      zone: 0,
    };
    this.#machines.set(slot, machine);
    return machine;
  }

  process(slot: number): NodeProcess {
    const process = this.nodes.on(this.machine(slot)).process(nodeIdOf(slot));
    if (process === null) throw new Error(`node ${slot} does not run`);
    return process;
  }

  /** The status of the first three nodes, as the engine judges their samples. */
  status(): ClusterStatus {
    return clusterStatusOf({
      ...observedExample({ voters: 3 }),
      nowUnixMs: Date.now(),
      observations: this.#observations,
    });
  }

  async install(
    slot: number,
    { generation, ...input }: Partial<DesiredStateInput> & { readonly generation?: Generation | undefined } = {},
    keys = KEYS.own,
  ): Promise<void> {
    const member = memberOf(slot);
    const program = { digest: '', bytes: 0 };
    const resources = desiredHostResources({
      place,
      member,
      members: [1, 2, 3].map(memberOf),
      joined: null,
      moved: [],
      dataFolder: null,
      seed: null,
      login: { user: 'ops', life: { lingering: 'on', isKilledAtLogout: false } },
      shipped: { runtime: program, release: program },
      keys: keys.nodes[slot - 1] ?? null,
      digest: (text) => createHash('sha256').update(text).digest('hex'),
      ...input,
      cluster: { ...CLUSTER, ...VERSIONS, generation },
    });
    const { files } = this.machine(slot);
    for (const resource of resources)
      if (resource.kind === 'file') files.write(resource.path, resource.content ?? '');
      else if (resource.kind === 'link') files.write(resource.path, '');
    this.#agents.attach(agentTarget({ hostId: String(slot), name: `host-${slot}` }, VERSIONS));
    await this.wait(100);
  }

  call<C extends AgentCall>(slot: number, call: C, params: Omit<AgentParams<C>, 'nodeId'>): Promise<AgentResult<C>> {
    return this.time.finish(
      this.#agents.call(String(slot), call, { ...params, nodeId: nodeIdOf(slot) } as AgentParams<C>),
    );
  }

  async wait(ms: number): Promise<void> {
    await this.time.runUntil(this.time.scheduler.nowMs + ms);
  }
}
