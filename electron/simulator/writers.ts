/** The writers of a drill's probe, in the simulated world. A swap is a read followed by a write. */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { SimulatedClientOperation } from '../../cluster-node/programs/simulator/world.ts';
import { countLateWrites } from '../engine/drills/checker/late-writes.ts';
import {
  PROBE_CALL_TIMEOUT_MS,
  meanCallIntervalMs,
  PROBE_KEY_COUNT,
  probeOperationOfRound,
  randomThinkTimeMs,
} from '../engine/drills/probe/load.ts';
import { ProbeCallStats } from '../engine/drills/probe/probe-log.ts';
import { type WriterCursor, WriterRotation } from '../engine/drills/probe/writer-rotation.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedFaults } from './held-faults.ts';

const WRITER_STREAM = 3;

export class SimulatedWriters {
  readonly log: ProbeCallStats;
  readonly #cluster: SimulatedCluster;
  readonly #faults: SimulatedFaults;
  readonly #attempts = new WriterRotation();
  /** When each failed call ended. */
  readonly #failedAtMs = new Map<SimulatedClientOperation, number>();
  /** Each writer yields when it waits for the next step of time. */
  readonly #writers: readonly Generator<void>[];

  constructor(cluster: SimulatedCluster, faults: SimulatedFaults, thinkMs: number) {
    this.#faults = faults;
    this.#cluster = cluster;
    this.log = new ProbeCallStats(() => cluster.world.nowMs, meanCallIntervalMs(thinkMs));
    const random = cluster.world.stream(WRITER_STREAM);
    this.#writers = this.#attempts.all.map((own) => this.#work(own, thinkMs, random.fork()));
  }

  get lateWrites(): number {
    const { history, log } = this.#cluster.world;
    const ended = history.flatMap((call) => {
      const failedAt = this.#failedAtMs.get(call) ?? null;
      if (call.writes === null || (call.returned === null && failedAt === null)) return [];
      return { key: call.key, calledAt: call.calledAtMs, failedAt, position: log.slotOf(call.writes) };
    });
    return countLateWrites(ended);
  }

  advance(): void {
    for (const writer of this.#writers) writer.next();
  }

  *#work(own: WriterCursor, thinkMs: number, random: Random): Generator<void> {
    const { world } = this.#cluster;
    const firstAttempt = own.attempt;
    for (let round = 1; ; round++) {
      const { attempt } = own;
      const kind = probeOperationOfRound(firstAttempt + round);
      const key = random.integer(1, PROBE_KEY_COUNT);
      const isDone =
        (yield* this.#call(attempt, key, kind === 'put')) &&
        (kind !== 'cas' || (yield* this.#call(attempt, key, true)));
      this.#attempts.note(own, { isAnswered: isDone, nodes: this.#cluster.members.length });
      const nextAtMs = world.nowMs + randomThinkTimeMs(thinkMs, random);
      while (world.nowMs < nextAtMs) yield;
    }
  }

  /** Returns true if the call was answered. */
  *#call(attempt: number, key: number, isWrite: boolean): Generator<void, boolean> {
    const { world, members } = this.#cluster;
    const node = members[attempt % members.length];
    if (!node?.isUp || this.#faults.holds(node.member, 'resetClients')) {
      this.log.failed({ kind: 'notSent', message: 'cannot connect' }, world.nowMs);
      return false;
    }
    if (this.#faults.holds(node.member, 'cutClients')) {
      const calledAtMs = world.nowMs;
      while (world.nowMs < calledAtMs + PROBE_CALL_TIMEOUT_MS) yield;
      this.log.failed({ kind: 'timeout', message: 'no response' }, calledAtMs);
      return false;
    }
    const call = node.call(key, isWrite);
    while (
      call.returned === null &&
      !call.isRefused &&
      node.isUp &&
      world.nowMs < call.calledAtMs + PROBE_CALL_TIMEOUT_MS
    )
      yield;
    node.abandon(call);
    if (call.returned === null) this.#failedAtMs.set(call, world.nowMs);
    if (call.returned) this.log.answered({ calledAt: call.calledAtMs, returnedAt: call.returned.atMs, isWrite });
    else if (call.isRefused) this.log.failed({ kind: 'unavailable', message: 'no leader' }, call.calledAtMs);
    else this.log.failed({ kind: 'timeout', message: 'no response' }, call.calledAtMs);
    return call.returned !== null;
  }
}
