/** The form in which fault-kinds.ts describes a kind of fault. `F` has the numbers that a fault of the kind carries. */

/** A number that a person chooses for a fault. Limits and default are in the unit of the field. */
export interface FaultSetting {
  /** The field of the fault that it fills. */
  readonly field: string;
  readonly label: string;
  /** People write a ratio in percent. The others are whole numbers. */
  readonly unit: 'ms' | 'ratio' | 'bytes' | 'bytesPerSecond';
  readonly min: number;
  readonly max: number;
  /** The default in forms and options. A drill may leave a setting out only if this is 0. */
  readonly usual: number;
}

/** Where a fault of the network acts: on packets, with nftables and root, or inside the node's process. */
export const faultLayers = ['kernel', 'node'] as const;
export type FaultLayer = (typeof faultLayers)[number];
export const faultLayerLabels: Readonly<Record<FaultLayer, string>> = {
  kernel: 'in the kernel',
  node: 'inside the node',
};

export interface FaultDescription {
  /** The fault's target. `node`: each action takes one node. `clients`: the clients of some nodes. */
  readonly on: 'links' | 'node' | 'nodes' | 'cluster' | 'clients';
  /** Where the fault can act, best first. Default: inside the node. */
  readonly layers?: readonly FaultLayer[];
  /** The fault affects the node's disk, not its process. */
  readonly isOfDisk?: true;
  /** For the help and the form. */
  readonly about: string;
  /** `votes`: the node runs, but cannot write its votes. `process`: a supervisor or systemd must start a new process. */
  readonly disables?: 'process' | 'votes';
  /** The node receives this signal as soon as the fault begins. */
  readonly signal?: 'SIGTERM' | 'SIGKILL';
}

/** How the engine reports whether a fault has had an effect. */
export interface FaultEffectCheck {
  readonly withinMs: number;
  /** Text if the fault had an effect: "messages are delayed". */
  readonly seen: string;
  /** Text if the fault had no effect: "no message was delayed yet". */
  readonly unseen: string;
}

/** The engine makes a fault's action from these. */
interface ActionDescription extends FaultDescription {
  /** Start of the title, followed by the nodes or the number of links: "Slow down the disk of". */
  readonly verb: string;
  /** What a node does after it has set the deadline: "delays each write of its log". */
  readonly does: string;
  readonly proof: FaultEffectCheck;
}

/** A fault that impairs links without cutting them. The sender of each link holds it. */
export interface LinkFaultDescription<F = object> extends ActionDescription {
  readonly on: 'links';
  /** Formats the fault's settings for its title: "100 ± 20 ms". */
  figures(fault: F): string;
  /** The fault's worst-case effect on a link. */
  impairs(fault: F): { delayMs: number; lossRatio: number };
}

/** A fault that nodes inject into their own disk, processor time or process. */
export interface NodeFaultDescription<F = object> extends ActionDescription {
  readonly on: 'nodes' | 'cluster';
  /** Formats the fault's settings for its title: "200 ms per write". */
  figures?(fault: F): string;
  /** The nodes vote, but perhaps too late for clients. */
  votesTooLate?(fault: F): boolean;
  /** A disabled leader hands over after this many heartbeats. Default: the others elect a new one. */
  readonly handsOverAfterHeartbeats?: number;
  /** `isInEveryQuorum`: the other nodes cannot decide without these. */
  warnings?(fault: F, at: { hitsLeader: boolean; isInEveryQuorum: boolean }): string[];
}

/** A fault of the packets between nodes, or of the connections between clients and nodes. */
export interface TrafficFaultDescription<F = object> extends FaultDescription {
  readonly on: 'links' | 'clients';
  readonly layers: readonly FaultLayer[];
  /** Start of the title, followed by the clients or the number of links. */
  readonly verb: string;
  /** Formats the fault's settings for its title. */
  figures?(fault: F): string;
  /** The share of the traffic that may be lost. `all`: all traffic is certain to be lost. */
  loses(fault: F): number | 'all';
}
