/** A cluster for tests of planned stops. It reports what the test says, and time passes only in waits. */
import type { MaintenanceLockResult } from '../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { type Change, type Example, NOW, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { LeaderChanges } from '../../monitoring/telemetry/leader-changes.ts';
import { ObservationStore } from '../../monitoring/telemetry/observations.ts';

export const down = (state: 'stopped' | 'restarting'): Change => ({ service: { state, pid: null }, sample: false });

export class ScriptedCluster implements NodeAccess {
  /** Calls to agents, waits, and what the test adds. */
  readonly happened: string[] = [];
  readonly observations = new ObservationStore();
  readonly clock = () => this.nowUnixMs;
  readonly leaders = new LeaderChanges(this.clock);
  nowUnixMs = NOW;
  example: Example;
  /** What it is like after the next wait. */
  next: Example | undefined;
  /** What the nodes say when they are asked for the turn. */
  answer = (): MaintenanceLockResult => ({ kind: 'done', isChanged: true, turnId: 't' });

  readonly agents = {
    call: async (_hostId: string, name: string) => {
      this.happened.push(name);
      return this.answer();
    },
  } as NodeAccess['agents'];

  constructor(example: Example) {
    this.example = example;
    this.observations.waitFor = async (probe, wait) => {
      const found = probe();
      if (found !== null) return found;
      this.happened.push('waits');
      this.nowUnixMs += wait.timeoutMs;
      this.example = this.next ?? this.example;
      return probe() ?? (wait.hasProgressed?.() ? this.observations.waitFor(probe, wait) : null);
    };
  }

  readonly status = (): ClusterStatus => {
    const observed = observedExample(this.example);
    const { nowUnixMs } = this;
    const seen = [...observed.observations].map(([nodeId, one]) => {
      return [nodeId, { ...one, observedAtUnixMs: one.observedAtUnixMs + nowUnixMs - NOW }] as const;
    });
    return clusterStatusOf({ ...observed, nowUnixMs, observations: new Map(seen) });
  };
}
