/**
 * Resolves a step's roles and time ranges into an action with concrete nodes and milliseconds, just before the step
 * runs. The preview, the real run and the simulator all use this, so they interpret a file and a seed in the same way.
 */
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { Action } from '../../../contract/changes/actions.ts';
import type { NodeView } from '../../../contract/model/model.ts';
import { findTargetNodes } from '../../../shared/targets.ts';

export const drillEvents = ['writes', 'no writes', 'new leader', 'healthy', 'new lock holder'] as const;
export type DrillEvent = (typeof drillEvents)[number];
/** `until: no writes` waits for a write gap of this length. */
export const NO_WRITES_THRESHOLD_MS = 1000;
/** A refused step is tried again for this long, because the step before may have caused an election or a restart. */
export const DRILL_STEP_RETRY_TIMEOUT_MS = 20_000;
/** How long a cluster may take to recover after the last step. */
export const DRILL_RECOVERY_TIMEOUT_MS = 60_000;

/** As it is written in a `run` step. */
export interface CustomFaultCommand {
  readonly run: string;
  readonly undo: string;
  readonly on: string;
}

interface CommandMove extends CustomFaultCommand {
  readonly kind: 'command';
  readonly clusterId: string;
  readonly hostId: string;
  readonly ttlMs: number;
  /** The nodes that go down, according to the file. */
  readonly stops: readonly DrilledNode[];
}

export type DrillAction =
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: 'until'; readonly event: DrillEvent }
  | { readonly kind: 'act'; readonly action: Action }
  | { readonly kind: 'heal' }
  | CommandMove
  | { readonly kind: 'pauseClient'; readonly ms: number; readonly isFenced: boolean }
  /** With both `leaves` and `comesOn`, the node is replaced. `comesOn` is a host's name or id. */
  | { readonly kind: 'members'; readonly leaves: DrilledNode | null; readonly comesOn: string | null };
export type DrillActionOf<K extends DrillAction['kind']> = Extract<DrillAction, { kind: K }>;

export interface DrilledNode
  extends Pick<NodeView, 'nodeId' | 'name' | 'memberSlot' | 'standing' | 'hostId' | 'labels'> {
  readonly alive: boolean | null;
}

/** The cluster when a step begins. */
export interface DrilledCluster {
  readonly clusterId: string;
  readonly nodes: readonly DrilledNode[];
  /** Member slot. null: no leader is known. */
  readonly leader: number | null;
}

export type FleetHosts = readonly { readonly hostId: string; readonly name: string }[];

export interface DrillStepContext extends DrilledCluster {
  /** Missing in the simulator, which has no fleet. */
  readonly hosts?: FleetHosts | undefined;
  readonly random: Random;
  /** Returns an error message if there are no such nodes. */
  readonly find: (targets: string) => DrilledNode[] | string;
}

/** Returns an error message if the step is currently impossible. */
export type DrillStepPlanner = (context: DrillStepContext) => DrillAction | string;

export interface DrillStep {
  readonly verb: string;
  /** "2. isolate leader for 10 s". */
  readonly name: string;
  /** The step's line in the file. */
  readonly line: number;
  readonly plan: DrillStepPlanner;
  readonly command?: CustomFaultCommand;
}

/** Generates the actions of one run. Each step has its own seed, so trying it again changes no other step. */
export class DrillActionGenerator {
  readonly #seeds: ReadonlyMap<DrillStep, number>;
  /** The nodes of the last step that named any. */
  #same: string | null = null;
  readonly #hosts: FleetHosts | undefined;

  constructor(steps: readonly DrillStep[], seed: number, hosts?: FleetHosts) {
    this.#hosts = hosts;
    const random = new Random(seed);
    this.#seeds = new Map(steps.map((step) => [step, random.integer(0, 0xffffffff)]));
  }

  of(step: DrillStep, drilled: DrilledCluster): DrillAction | string {
    const random = new Random(this.#seeds.get(step) ?? 0);
    const picking = random.fork();
    const find = (targets: string) => {
      const text = targets.toLowerCase() === 'same' ? this.#same : targets;
      if (text === null) return '"same" needs an earlier step that names nodes';
      const found = findTargetNodes(text, {
        ...drilled,
        runs: ({ alive }) => alive === true,
        pick: (all) => picking.pick(all),
      });
      if (typeof found !== 'string') this.#same = found.map(({ name }) => name).join(',');
      return found;
    };
    return step.plan({ ...drilled, random, find, hosts: this.#hosts });
  }
}
