/** Records the context of a period besides its metrics: the active alarms, and other programs on the host. */
import {
  type UntimedSample,
  type NeighbourProcess,
  describeNeighbourProcess,
} from '../../shared/contract/calls/recording.ts';
import type { Alarm } from '../../shared/contract/common/alarms.ts';
import { waitsForCpu } from '../../shared/judgement/detectors/shortage.ts';
import { programsCausingShortage } from './neighbours.ts';
import type { FlightRecorder } from './recorder.ts';

/** Active alarms are recorded again at this interval, so a reader need not search further back. */
const ALARMS_AGAIN_MS = 60_000;
const RECHECK_MS = 30_000;
/** The shortage must last this many samples, because one bad second does not justify scanning every process. */
const SHORT_FOR_SAMPLES = 2;

const isShortOf: Readonly<Record<NeighbourProcess['resource'], (measured: UntimedSample) => boolean>> = {
  cpu: waitsForCpu,
  disk: ({ longestSyncMs, longestPauseMs }) => (longestSyncMs ?? 0) - (longestPauseMs ?? 0) >= 50,
  memory: ({ memoryUsedRatio, isMemoryShort }) => (memoryUsedRatio ?? 0) >= 0.9 || isMemoryShort === 1,
};

export class HostContextRecorder {
  readonly #recorder: Pick<FlightRecorder, 'event'>;
  readonly #find: typeof programsCausingShortage;
  readonly #shortages = (['cpu', 'disk', 'memory'] as const).map((resource) => ({ resource, samples: 0, dueAtMs: 0 }));
  #alarmsDueAtMs = 0;
  #isChecking = false;

  constructor(recorder: Pick<FlightRecorder, 'event'>, find = programsCausingShortage) {
    this.#recorder = recorder;
    this.#find = find;
  }

  /** `nowMs` is monotonic. */
  onSample(measured: UntimedSample, alarms: readonly Alarm[], nowMs: number): void {
    if (nowMs >= this.#alarmsDueAtMs) {
      this.#alarmsDueAtMs = nowMs + ALARMS_AGAIN_MS;
      for (const { kind, memberSlot = null, text, systemError } of alarms)
        this.#recorder.event({ kind: 'alarmStands', alarm: { kind, isOver: false }, memberSlot, text, systemError });
    }
    for (const shortage of this.#shortages) {
      shortage.samples = isShortOf[shortage.resource](measured) ? shortage.samples + 1 : 0;
      if (shortage.samples < SHORT_FOR_SAMPLES || nowMs < shortage.dueAtMs || this.#isChecking) continue;
      shortage.dueAtMs = nowMs + RECHECK_MS;
      void this.#poll(shortage.resource);
    }
  }

  async #poll(resource: NeighbourProcess['resource']): Promise<void> {
    this.#isChecking = true;
    const neighbours = await this.#find(resource);
    this.#isChecking = false;
    for (const neighbour of neighbours)
      this.#recorder.event({
        kind: 'busyNeighbour',
        neighbour,
        text: `saw that ${describeNeighbourProcess(neighbour)}`,
      });
  }
}
