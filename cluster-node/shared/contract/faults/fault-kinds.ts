/**
 * Each kind of fault, described once. The schemas of node and engine, the engine's actions, the console's forms, the
 * command line's options and help, and the steps of drills are derived from this file.
 */
import type {
  FaultDescription,
  FaultLayer,
  FaultSetting,
  LinkFaultDescription,
  NodeFaultDescription,
  FaultEffectCheck,
  TrafficFaultDescription,
} from './fault-description.ts';
import { formatBytes } from '../common/wording.ts';

/** The key is the name of the option, and of the entry in a drill's step. */
export const faultSettings = {
  delay: { field: 'delayMs', label: 'Delay', unit: 'ms', min: 1, max: 10_000, usual: 100 },
  jitter: { field: 'jitterMs', label: 'Jitter', unit: 'ms', min: 0, max: 10_000, usual: 0 },
  loss: { field: 'lossRatio', label: 'Loss', unit: 'ratio', min: 0.01, max: 0.99, usual: 0.1 },
  cpu: { field: 'cpuRatio', label: 'CPU left', unit: 'ratio', min: 0.02, max: 0.9, usual: 0.1 },
  up: { field: 'upMs', label: 'Time up', unit: 'ms', min: 100, max: 60_000, usual: 1000 },
  bandwidth: {
    field: 'bytesPerSecond',
    label: 'Bandwidth',
    unit: 'bytesPerSecond',
    min: 1 << 13,
    max: 1 << 30,
    usual: 1 << 17,
  },
  size: { field: 'packetBytes', label: 'Largest packet', unit: 'bytes', min: 100, max: 9000, usual: 1000 },
} as const satisfies Record<string, FaultSetting>;
export type FaultSettingName = keyof typeof faultSettings;
export type FaultSettingField<S extends FaultSettingName> = (typeof faultSettings)[S]['field'];

/** How long a fault of any kind lasts. */
export const faultTtlSetting: FaultSetting = {
  field: 'ttlMs',
  label: 'Heals automatically after',
  unit: 'ms',
  min: 1000,
  max: 3_600_000,
  usual: 60_000,
};

/** Wait only briefly for the effect, because an idle cluster writes nothing. */
const WRITE_MET: FaultEffectCheck = {
  withinMs: 300,
  seen: 'writes to the log are affected',
  unseen: 'nothing was written yet',
};

const ALL_LOST = { loses: () => 'all' as const };
const SOME_LOST = {
  figures: ({ lossRatio }: Numbers<'loss'>) => percent(lossRatio),
  loses: ({ lossRatio }: Numbers<'loss'>) => lossRatio,
};
/** The loss caused by these two faults depends on the load. A lost packet delays everything on its connection. */
const EXCESS_LOST = {
  figures: ({ bytesPerSecond }: Numbers<'bandwidth'>) => `${formatBytes(bytesPerSecond)}/s`,
  loses: () => 1,
};
const LARGE_LOST = { figures: ({ packetBytes }: Numbers<'size'>) => `over ${packetBytes} bytes`, loses: () => 1 };

export const faultDescriptions = {
  partition: withOwnAction('links', 'all messages on the links are lost'),
  slowLinks: onLinks(['delay', 'jitter'], {
    about: 'messages on the links arrive late',
    verb: 'Slow down',
    figures: delayFigures,
    does: 'delays the messages it sends on these links',
    impairs: ({ delayMs, jitterMs }) => ({ delayMs: delayMs + jitterMs, lossRatio: 0 }),
    proof: { withinMs: 1000, seen: 'messages are delayed', unseen: 'nothing was sent on these links yet' },
  }),
  lossyLinks: onLinks(['loss'], {
    about: 'the node discards some messages, which TCP does not resend',
    verb: 'Lose messages on',
    figures: ({ lossRatio }) => percent(lossRatio),
    does: 'drops some of the messages it sends on these links',
    impairs: ({ lossRatio }) => ({ delayMs: 0, lossRatio }),
    proof: { withinMs: 1000, seen: 'messages are dropped', unseen: 'no message was dropped yet' },
  }),
  dropPackets: onPackets([], {
    ...ALL_LOST,
    about: 'the kernel drops all packets, so connections hang',
    verb: 'Drop packets on',
  }),
  rejectPackets: onPackets([], {
    ...ALL_LOST,
    about: 'connections on the links are reset and refused',
    verb: 'Reject packets on',
  }),
  losePackets: onPackets(['loss'], {
    ...SOME_LOST,
    about: 'the kernel drops some packets, which TCP resends late',
    verb: 'Lose packets on',
  }),
  limitBandwidth: onPackets(['bandwidth'], {
    ...EXCESS_LOST,
    about: 'each link drops traffic above a bandwidth limit',
    verb: 'Limit the bandwidth of',
  }),
  dropLargePackets: onPackets(['size'], {
    ...LARGE_LOST,
    about: 'the links lose only large packets',
    verb: 'Drop large packets on',
  }),
  cutClients: onClients([], ['kernel', 'node'], { ...ALL_LOST, about: 'clients get no response', verb: 'Cut off' }),
  resetClients: onClients([], ['kernel', 'node'], {
    ...ALL_LOST,
    about: 'existing and new client connections are reset',
    verb: 'Reset',
  }),
  slowClients: onClients(['delay', 'jitter'], ['node'], {
    about: 'responses and events reach clients late',
    verb: 'Slow down',
    figures: delayFigures,
    // `etcdctl` gives up after 5 s, and a new connection incurs the delay twice.
    loses: ({ delayMs }) => (delayMs >= 2000 ? 1 : 0),
  }),
  loseClientPackets: onClients(['loss'], ['kernel'], {
    ...SOME_LOST,
    about: 'some client packets are lost',
    verb: 'Lose packets of',
  }),
  limitClientBandwidth: onClients(['bandwidth'], ['kernel'], {
    ...EXCESS_LOST,
    about: 'client traffic above a bandwidth limit is dropped',
    verb: 'Limit the bandwidth of',
  }),
  dropLargeClientPackets: onClients(['size'], ['kernel'], {
    ...LARGE_LOST,
    about: 'clients lose only large packets',
    verb: 'Drop large packets of',
  }),
  pause: withOwnAction('node', 'the node is paused (SIGSTOP); its connections stay open'),
  stop: onNodes([], {
    ...endedBy('SIGTERM'),
    about: 'the node gets SIGTERM and stays down until the fault ends',
    verb: 'Stop',
    does: 'gets SIGTERM and stays down',
  }),
  kill: onNodes([], {
    ...endedBy('SIGKILL'),
    about: 'the node gets SIGKILL and stays down until the fault ends',
    verb: 'Kill',
    does: 'gets SIGKILL and stays down',
  }),
  crashLoop: onNodes(['up'], {
    ...endedBy('SIGKILL'),
    about: 'the node is killed (SIGKILL) after each start',
    verb: 'Keep crashing',
    figures: ({ upMs }) => `up for ${upMs} ms`,
    does: 'gets SIGKILL, and again after each start',
    warnings: ({ upMs }) => [`A node runs for ${upMs} ms after each start. This estimate treats it as down.`],
  }),
  powerCut: onCluster([], {
    ...endedBy('SIGKILL'),
    about: 'all nodes are killed (SIGKILL) simultaneously',
    verb: 'Simulate a power cut of',
    does: 'gets SIGKILL together with the others and stays down',
    warnings: () => [
      'Only the processes die. A real power cut also loses unsynced data in the kernel and drive caches, which cannot be simulated without root.',
    ],
  }),
  slowDisk: onNodes(['delay'], {
    about: 'each write to the log takes longer',
    isOfDisk: true,
    verb: 'Slow down the disk of',
    figures: ({ delayMs }) => `${delayMs} ms per write`,
    does: 'delays each write to its log',
    // A put may wait for two writes of the log, and `etcdctl` gives up after 5 s.
    votesTooLate: ({ delayMs }) => delayMs >= 2000,
    warnings: ({ delayMs }, { hitsLeader, isInEveryQuorum }) => [
      ...(isInEveryQuorum ? [`Every quorum includes a slow disk, so each write takes at least ${delayMs} ms.`] : []),
      ...(hitsLeader
        ? ["A leader transfers leadership automatically if its disk is much slower than another voter's."]
        : []),
    ],
    proof: WRITE_MET,
  }),
  stalledDisk: onNodes([], {
    about: 'writes to the log hang',
    isOfDisk: true,
    verb: 'Stall the disk of',
    does: 'blocks all writes to its log',
    disables: 'votes',
    handsOverAfterHeartbeats: 20,
    warnings: () => ['A node with a stalled disk sends heartbeats, but does not vote.'],
    proof: WRITE_MET,
  }),
  fullDisk: onNodes([], {
    about: 'writes to the log fail with ENOSPC',
    isOfDisk: true,
    verb: 'Simulate a full disk on',
    does: 'fails each write to its log with ENOSPC',
    disables: 'votes',
    warnings: () => ['At its next write, a node raises an alarm and stops voting. The real disk is not filled.'],
    proof: WRITE_MET,
  }),
  failingDisk: onNodes([], {
    about: 'a write fails with EIO; the node stays down until the fault ends',
    isOfDisk: true,
    verb: 'Simulate a failing disk on',
    does: 'fails the next write to its log with EIO',
    disables: 'process',
    warnings: () => ['At its next write a node exits, and stays down until the fault ends. Its data is not damaged.'],
    proof: WRITE_MET,
  }),
  starvedCpu: onNodes(['cpu'], {
    about: 'the node runs for only part of the time',
    verb: 'Starve the CPU of',
    figures: ({ cpuRatio }) => `${percent(cpuRatio)} left`,
    does: 'stops its main thread for a part of each 100 ms',
    warnings: (_, { hitsLeader, isInEveryQuorum }) => [
      hitsLeader || isInEveryQuorum
        ? 'All writes take longer, and under load the leader may change.'
        : 'Clients of a starved node wait longer, and under load it falls behind.',
    ],
    proof: { withinMs: 3000, seen: 'the main thread is throttled', unseen: 'the main thread was not throttled yet' },
  }),
};

export type FaultKindName = keyof typeof faultDescriptions;
export const faultKinds = Object.keys(faultDescriptions) as FaultKindName[];

/** Returns the part of a fault's description that all kinds have in common. */
export function faultDescriptionOf(
  kind: FaultKindName,
): FaultDescription & { readonly settings: readonly FaultSettingName[] } {
  return faultDescriptions[kind];
}

export function faultLayersOf(kind: FaultKindName): readonly FaultLayer[] {
  return faultDescriptionOf(kind).layers ?? ['node'];
}

/** The kinds that can act in this layer. */
export type FaultKindInLayer<L extends FaultLayer> = {
  [K in FaultKindName]: L extends LayerOf<(typeof faultDescriptions)[K]> ? K : never;
}[FaultKindName];
type LayerOf<Description> = Description extends { layers: readonly (infer L)[] } ? L : 'node';

export function canActInLayer<L extends FaultLayer>(layer: L, kind: FaultKindName): kind is FaultKindInLayer<L> {
  return faultLayersOf(kind).includes(layer);
}

/** For the help and the forms. */
export function faultHelpText(kind: FaultKindName): string {
  return `${faultDescriptionOf(kind).about}${faultLayersOf(kind).includes('node') ? '' : '; needs root'}`;
}

type Numbers<S extends FaultSettingName> = Record<FaultSettingField<S>, number>;

/** Describes a fault whose action the engine implements in a separate file. */
function withOwnAction<On extends FaultDescription['on']>(on: On, about: string) {
  return { on, about, settings: [] };
}

function onLinks<S extends FaultSettingName>(settings: S[], rest: Omit<LinkFaultDescription<Numbers<S>>, 'on'>) {
  return { on: 'links' as const, settings, ...rest };
}

type OfTraffic<S extends FaultSettingName> = Omit<TrafficFaultDescription<Numbers<S>>, 'on' | 'layers'>;

function onPackets<S extends FaultSettingName>(settings: S[], rest: OfTraffic<S>) {
  return { on: 'links' as const, settings, layers: ['kernel'] as const, ...rest };
}

function onClients<S extends FaultSettingName, L extends FaultLayer>(settings: S[], layers: L[], rest: OfTraffic<S>) {
  return { on: 'clients' as const, settings, layers, ...rest };
}

function onNodes<S extends FaultSettingName>(settings: S[], rest: Omit<NodeFaultDescription<Numbers<S>>, 'on'>) {
  return { on: 'nodes' as const, settings, ...rest };
}

function onCluster<S extends FaultSettingName>(settings: S[], rest: Omit<NodeFaultDescription<Numbers<S>>, 'on'>) {
  return { on: 'cluster' as const, settings, ...rest };
}

function endedBy(signal: 'SIGTERM' | 'SIGKILL') {
  const proof = { withinMs: 10_000, seen: 'each process has exited', unseen: 'the process was not seen to exit' };
  return { signal, disables: 'process', proof } as const;
}

function delayFigures({ delayMs, jitterMs }: Numbers<'delay' | 'jitter'>): string {
  return jitterMs > 0 ? `${delayMs} ± ${jitterMs} ms` : `${delayMs} ms`;
}

function percent(ratio: number): string {
  return `${Number((ratio * 100).toFixed(1))} %`;
}
