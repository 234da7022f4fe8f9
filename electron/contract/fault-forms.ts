/** What a person chooses for each kind of fault. The console builds its forms from this, the command line its options. */
import type { Fault } from '../../cluster-node/contract/fault.ts';

/** Whole numbers, each with the field of the action that it fills. */
export const faultSettings = {
  delay: { field: 'delayMs', label: 'Delay', unit: 'ms', min: 1, max: 10_000, usual: 100 },
  jitter: { field: 'jitterMs', label: 'Jitter', unit: 'ms', min: 0, max: 10_000, usual: 0 },
  loss: { field: 'lossRatio', label: 'Loss', unit: 'percent', min: 1, max: 99, usual: 10 },
  cpu: { field: 'cpuRatio', label: 'CPU left', unit: 'percent', min: 2, max: 90, usual: 10 },
  up: { field: 'upMs', label: 'Time up', unit: 'ms', min: 100, max: 60_000, usual: 1000 },
} as const;
export type FaultSetting = keyof typeof faultSettings;

interface FaultForm {
  /** `node`: each action takes one node. */
  readonly on: 'links' | 'node' | 'nodes' | 'cluster';
  readonly settings: readonly FaultSetting[];
  readonly about: string;
}

export type FaultKindName = Fault['kind'];

export const faultForms: Readonly<Record<FaultKindName, FaultForm>> = {
  partition: { on: 'links', settings: [], about: 'all messages on the links are lost' },
  slowLinks: { on: 'links', settings: ['delay', 'jitter'], about: 'messages on the links arrive late' },
  lossyLinks: { on: 'links', settings: ['loss'], about: 'some messages on the links are lost' },
  pause: { on: 'node', settings: [], about: 'SIGSTOP; connections stay open' },
  stop: { on: 'nodes', settings: [], about: 'SIGTERM; down until the fault ends' },
  kill: { on: 'nodes', settings: [], about: 'SIGKILL; down until the fault ends' },
  crashLoop: { on: 'nodes', settings: ['up'], about: 'SIGKILL after each start' },
  powerCut: { on: 'cluster', settings: [], about: 'SIGKILL to all nodes at once' },
  slowDisk: { on: 'nodes', settings: ['delay'], about: 'each write of the log takes longer' },
  stalledDisk: { on: 'nodes', settings: [], about: 'no write of the log returns' },
  fullDisk: { on: 'nodes', settings: [], about: 'writes of the log fail with ENOSPC' },
  failingDisk: { on: 'nodes', settings: [], about: 'a write fails with EIO; down until the fault ends' },
  starvedCpu: { on: 'nodes', settings: ['cpu'], about: 'the node runs for only a share of the time' },
};

export const faultKinds = Object.keys(faultForms) as FaultKindName[];

/** The kind and the settings as fields of an action. A missing setting has its usual value. */
export function faultFields(
  kind: FaultKindName,
  given: Partial<Record<FaultSetting, number>>,
): Record<string, unknown> {
  const fields = faultForms[kind].settings.map((name) => {
    const { field, unit, usual } = faultSettings[name];
    return [field, (given[name] ?? usual) / (unit === 'percent' ? 100 : 1)];
  });
  return { kind, ...Object.fromEntries(fields) };
}
