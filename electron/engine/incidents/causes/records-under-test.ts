/** Flight records of three healthy nodes, and ways to put trouble into them. */
import { clientEventKinds } from '../../../../cluster-node/shared/contract/clients/client-events.ts';
import { probePathStates } from '../../../../cluster-node/shared/contract/clients/probes.ts';
import {
  type RecordedSample,
  type NodeRunEnd,
  recordedSampleSchema,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import {
  incidentExplanationSchema,
  type IncidentFacts,
  type NodeRecording,
} from '../../../contract/incidents/causes.ts';
import { isSeriesKey } from '../../../contract/monitoring/metrics.ts';
import { explainIncident } from './explain.ts';

/** Records of a minute from 14:02:00. Troubles last from second 20 to second 30. */
export const at = (second: number) => Date.UTC(2026, 2, 1, 14, 2, second);
const isInTrouble = ({ atUnixMs }: RecordedSample) => atUnixMs > at(20) && atUnixMs <= at(30);
export const slots = [1, 2, 3];

export function healthyRecording(memberSlot: number): NodeRecording {
  const peers = slots
    .filter((slot) => slot !== memberSlot)
    .map((slot) => ({
      memberSlot: slot,
      silentMs: 55,
      heartbeats: 20,
      roundTripMs: 1,
      probe: probePathStates.indexOf('ok'),
    }));
  const protocol = { believedLeader: 1, hasQuorum: 1, writes: 10, commitP99Ms: 4, fsyncP50Ms: 1, longestSyncMs: 2 };
  const process = { lateMs: 0, longestPauseMs: 1, cpuRunMs: 20, cpuWaitMs: 1 };
  const host = {
    memoryUsedRatio: 0.3,
    cgroupMemoryRatio: 0,
    tcpRetransmits: 0,
    tcpOutOfOrder: 0,
    diskUsedRatio: 0.4,
    deviceWriteMs: 0.5,
    deviceBusyRatio: 0.02,
  };
  const clients = {
    ...Object.fromEntries(clientEventKinds.map((kind) => [kind, 0])),
    okCalls: 10,
    limitedCalls: 0,
    servedClients: 1,
    connections: 1,
    sentBytes: 900,
    receivedBytes: 900,
    isMemoryShort: 0,
  };
  const samples = Array.from({ length: 61 }, (_, second) =>
    recordedSampleSchema.parse({
      atUnixMs: at(second),
      spanMs: 1000,
      decidedUpTo: second * 30,
      appliedUpTo: second * 30,
      ...protocol,
      ...process,
      ...host,
      ...clients,
      peers,
    }),
  );
  const names = {
    nodeId: `n-0000000${memberSlot}`,
    name: `node-${memberSlot}`,
    hostId: `h-0000000${memberSlot}`,
    hostName: `db${memberSlot}`,
  };
  return { ...names, memberSlot, samples, events: [], readAtUnixMs: at(60), lastRun: null, problem: null };
}

function calmFacts(): IncidentFacts {
  const timing = { fromUnixMs: at(15), toUnixMs: at(40), heartbeatMs: 50, electionTimeoutMs: 300 };
  return {
    clusterId: 'c-00000001',
    clusterName: 'orders',
    ...timing,
    nodes: slots.map(healthyRecording),
    acts: [],
    faults: [],
  };
}

export let facts = calmFacts();

/** Call it before each test, even one that only reads `facts`, because test files share their modules. */
export function calmDown(): void {
  facts = calmFacts();
}

export const node = (slot: number) => facts.nodes[slot - 1] as NodeRecording;

export function suffer(among: readonly number[], figures: Partial<RecordedSample>): void {
  for (const slot of among) for (const sample of node(slot).samples.filter(isInTrouble)) Object.assign(sample, figures);
}

type Heard = (second: number) => Partial<RecordedSample['peers'][number]>;
export const nothing: Heard = (second) => ({ heartbeats: 0, silentMs: (second + 1) * 1000, roundTripMs: null });

export function hear(sender: number, heard: Heard, receivers = slots): void {
  for (const slot of receivers)
    for (const [second, { peers }] of node(slot).samples.filter(isInTrouble).entries())
      Object.assign(peers.find(({ memberSlot }) => memberSlot === sender) ?? {}, heard(second));
}

export function end(slot: number, way: NodeRunEnd['way'], more: Partial<NodeRunEnd> = {}): void {
  node(slot).samples = node(slot).samples.filter((sample) => !isInTrouble(sample));
  node(slot).events.push({
    atUnixMs: at(30),
    kind: 'runBegan',
    text: '',
    lastRun: { way, text: `was ${way}`, agoMs: 10_000, ...more },
  });
  hear(slot, nothing);
}

/** Each cause with the member slots that it names. Checks that each has valid charts and something to do. */
export function named(): string[] {
  const { causes: found } = incidentExplanationSchema.parse(explainIncident(facts));
  const keys = found.flatMap(({ evidence }) =>
    evidence.flatMap(({ link }) => (link.kind === 'chart' ? link.keys : [])),
  );
  const unknown = keys.find((key) => !isSeriesKey(key));
  if (unknown !== undefined) throw new Error(`there is no series ${unknown}`);
  const idle = found.find(({ nextStep, remedies }) => !nextStep || remedies?.[0]?.cluster !== 'orders');
  if (idle !== undefined) throw new Error(`${idle.cause} does not say what to do`);
  return found.map(({ cause, nodeIds }) => [cause, ...nodeIds.map((nodeId) => nodeId.at(-1))].join(' '));
}

/** What the console sees of a healthy node. */
export const present: NonNullable<NodeRecording['present']> = {
  isSilent: false,
  alarms: [],
  writePendingMs: 0,
  isDiskReadOnly: false,
  certificatesExpireAtUnixMs: null,
};
