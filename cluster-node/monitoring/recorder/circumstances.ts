/** Records what explains a period but is no figure: the alarms that stand, and who else uses the host. */
import { type Measurement, type Neighbour, neighbourInWords } from '../../shared/contract/calls/recording.ts';
import type { Alarm } from '../../shared/contract/common/alarms.ts';
import { waitsForCpu } from '../../shared/judgement/stalls.ts';
import { busiestNeighbours } from './neighbours.ts';
import type { Recorder } from './recorder.ts';

/** A reader of any period finds its alarms within this time before it. */
const ALARMS_AGAIN_MS = 60_000;
const LOOK_AGAIN_MS = 30_000;
/** One bad second is not worth a look at every process. */
const SHORT_FOR_SAMPLES = 2;

const isShortOf: Readonly<Record<Neighbour['resource'], (measured: Measurement) => boolean>> = {
  cpu: waitsForCpu,
  disk: ({ longestSyncMs, longestPauseMs }) => (longestSyncMs ?? 0) - (longestPauseMs ?? 0) >= 50,
  memory: ({ memoryUsedRatio, isMemoryShort }) => (memoryUsedRatio ?? 0) >= 0.9 || isMemoryShort === 1,
};

export class Circumstances {
  readonly #recorder: Pick<Recorder, 'event'>;
  readonly #find: typeof busiestNeighbours;
  readonly #shortages = (['cpu', 'disk', 'memory'] as const).map((resource) => ({ resource, samples: 0, dueAtMs: 0 }));
  #alarmsDueAtMs = 0;
  #isLooking = false;

  constructor(recorder: Pick<Recorder, 'event'>, find = busiestNeighbours) {
    this.#recorder = recorder;
    this.#find = find;
  }

  /** `nowMs` is monotonic. */
  onSample(measured: Measurement, alarms: readonly Alarm[], nowMs: number): void {
    if (nowMs >= this.#alarmsDueAtMs) {
      this.#alarmsDueAtMs = nowMs + ALARMS_AGAIN_MS;
      for (const { kind, memberSlot = null, text, systemError } of alarms)
        this.#recorder.event({ kind: 'alarmStands', alarm: { kind, isOver: false }, memberSlot, text, systemError });
    }
    for (const shortage of this.#shortages) {
      shortage.samples = isShortOf[shortage.resource](measured) ? shortage.samples + 1 : 0;
      if (shortage.samples < SHORT_FOR_SAMPLES || nowMs < shortage.dueAtMs || this.#isLooking) continue;
      shortage.dueAtMs = nowMs + LOOK_AGAIN_MS;
      void this.#look(shortage.resource);
    }
  }

  async #look(resource: Neighbour['resource']): Promise<void> {
    this.#isLooking = true;
    const neighbours = await this.#find(resource);
    this.#isLooking = false;
    for (const neighbour of neighbours)
      this.#recorder.event({ kind: 'busyNeighbour', neighbour, text: `saw that ${neighbourInWords(neighbour)}` });
  }
}
