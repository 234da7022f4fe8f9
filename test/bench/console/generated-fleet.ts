/** Hosts and nodes that are not there: what their agents would say each second, and the clusters that they make. */
import type {
  DiskSample,
  HostSample,
  NodeSample,
  AgentSample,
} from '../../../cluster-node/shared/contract/calls/sample.ts';
import { observedExample } from '../../../electron/engine/monitoring/status/observed-under-test.ts';

const NODES_A_CLUSTER = 5;

export interface GeneratedHost {
  readonly hostId: string;
  readonly node: { readonly nodeId: string; readonly clusterId: string; readonly memberSlot: number } | null;
}

const id = (prefix: string, at: number) => `${prefix}-${String(at).padStart(8, '0')}`;
const template = observedExample({ voters: NODES_A_CLUSTER });
const templateSamples = [...template.observations.values()].flatMap(({ sample }) => sample ?? []);

/** The first `nodes` hosts carry one each. */
export function generateHosts(counts: { readonly hosts: number; readonly nodes: number }): GeneratedHost[] {
  return Array.from({ length: counts.hosts }, (_, at) => ({
    hostId: id('h', at),
    node:
      at < counts.nodes
        ? {
            nodeId: id('n', at),
            clusterId: id('c', Math.floor(at / NODES_A_CLUSTER)),
            memberSlot: (at % NODES_A_CLUSTER) + 1,
          }
        : null,
  }));
}

/** Figures move, so that nothing compresses that would not in life. */
export function sampleAt(host: GeneratedHost, at: { readonly second: number; readonly unixMs: number }): AgentSample {
  const wave = Math.sin(at.second / 60 + Number(host.hostId.slice(2)));
  const node = host.node && nodeSample(host.node, at.second, wave);
  return {
    capturedAtUnixMs: at.unixMs,
    host: hostSample(wave, at.second),
    nodes: node ? [{ service: service(node), node, hostFaults: [] }] : [],
  };
}

function service({ nodeId, pid }: NodeSample): AgentSample['nodes'][number]['service'] {
  return { nodeId, state: 'running', pid, restarts: 0, reason: null };
}

function nodeSample(node: NonNullable<GeneratedHost['node']>, second: number, wave: number): NodeSample {
  const base = templateSamples[node.memberSlot - 1] as NodeSample;
  const decidedUpTo = 1_000_000_000 + second * 3000;
  const latency = { p50Ms: 1 + wave / 10, p99Ms: 4 + wave, count: 3000 };
  return {
    ...base,
    nodeId: node.nodeId,
    decidedUpTo,
    appliedUpTo: decidedUpTo,
    acceptedUpTo: decidedUpTo,
    writesTotal: second * 600,
    commitLatency: latency,
    fsyncLatency: latency,
    peers: base.peers.map((peer) => ({ ...peer, roundTripMs: 0.4 + wave / 10 })),
  };
}

function hostSample(wave: number, second: number): HostSample {
  const pressure = { someAvg10: 3 + wave, fullAvg10: 1 };
  return {
    uptimeSeconds: second,
    cpuRatio: 0.4 + wave / 5,
    cpuCount: 8,
    load1: 2 + wave,
    memoryTotalBytes: 64 * 2 ** 30,
    memoryAvailableBytes: (32 + wave) * 2 ** 30,
    pressure: { cpu: pressure, memory: pressure, io: pressure },
    networkReceiveBytesPerSecond: 1e6 * (2 + wave),
    networkSendBytesPerSecond: 1e6 * (2 - wave),
    disks: [disk('/', false, wave), disk('/srv/data', true, wave)],
    hardware: null,
    drives: null,
  };
}

function disk(mountPoint: string, holdsData: boolean, wave: number): DiskSample {
  return {
    mountPoint,
    device: '/dev/nvme0n1p2',
    fileSystem: 'ext4',
    totalBytes: 2 ** 40,
    freeBytes: 2 ** 39 + wave * 2 ** 30,
    readLatencyMs: 0.2,
    writeLatencyMs: 0.5 + wave / 10,
    readBytesPerSecond: 1000,
    writeBytesPerSecond: 1e7 + wave * 1e6,
    busyRatio: 0.2,
    holdsData,
    name: 'nvme0n1p2',
    readOnly: false,
    inodesTotal: 6e7,
    inodesFree: 5e7,
    flushLatencyMs: 0.3,
    queueDepth: 0.5 + wave / 10,
  };
}
