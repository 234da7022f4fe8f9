/** Asks each probe of the operator's application again and again, one attempt at a time, while a drill runs. */
import { setTimeout as delay } from 'node:timers/promises';
import type { DrillReport, ProbeMetrics } from '../../../contract/drills/drills.ts';
import type { AppProbe } from '../file/app-probes.ts';
import { DRILL_RECOVERY_TIMEOUT_MS } from '../file/actions.ts';
import { Ended } from '../file/verdict.ts';
import { type AppProbeAnswer, AppProbeAnswerLog } from './answer-log.ts';

/** A first attempt may fail because something is cold. */
const FIRST_ATTEMPTS = 3;

interface ApplicationProberDeps {
  readonly ask: (probe: AppProbe, stopped: AbortSignal) => Promise<AppProbeAnswer>;
  readonly nowMs: () => number;
}

interface Asked {
  readonly probe: AppProbe;
  readonly log: AppProbeAnswerLog;
  /** When the running attempt began. */
  askedAtMs: number | null;
  afterHealing: ProbeMetrics['afterHealing'];
}

export class ApplicationProber {
  readonly #asked: readonly Asked[];
  readonly #stopped = new AbortController();
  readonly #nowMs: () => number;
  #hasBegun = false;

  /** Starts asking. */
  constructor(probes: readonly AppProbe[], deps: ApplicationProberDeps) {
    this.#nowMs = deps.nowMs;
    this.#asked = probes.map((probe) => ({
      probe,
      log: new AppProbeAnswerLog(probe),
      askedAtMs: null,
      afterHealing: null,
    }));
    for (const asked of this.#asked) void this.#keepAsking(asked, deps);
  }

  get notGoodMs(): Map<string, number> {
    return new Map(this.#asked.map((asked) => [asked.probe.name, asked.log.notGoodMsDuring(this.#waitOf(asked))]));
  }

  /** How long to wait for good answers after the healing. */
  get patienceMs(): number {
    const each = this.#asked.map(
      ({ probe }) => Math.max(DRILL_RECOVERY_TIMEOUT_MS, probe.mayFailMs) + probe.everyMs + probe.timeoutMs,
    );
    return this.#hasBegun ? Math.max(0, ...each) : 0;
  }

  /** Starts counting outages if all probes succeed now, and returns true. Throws Ended if one keeps failing. */
  tryToBegin(): boolean {
    for (const { probe, log } of this.#asked)
      if (log.falseStarts >= FIRST_ATTEMPTS && log.last?.state !== 'good')
        throw new Ended(
          'aborted',
          `probe ${probe.name} did not succeed before the first fault (${log.last?.detail}). No steps were run. Check the application and the probe on line ${probe.line}`,
        );
    this.#hasBegun = this.isGoodSince(0);
    if (this.#hasBegun) for (const { log } of this.#asked) log.begin();
    return this.#hasBegun;
  }

  isGoodSince(ms: number): boolean {
    return this.#asked.every(({ log: { last } }) => last?.state === 'good' && last.fromMs >= ms);
  }

  /** Stops probing, and reports the application's state. `hasWaited` false: it was given no time to recover. */
  finish({ healedAtMs, hasWaited }: { healedAtMs: number; hasWaited: boolean }): DrillReport['healing'] {
    this.close();
    if (!this.#hasBegun) return [];
    return this.#asked.map((asked) => {
      const { probe, log } = asked;
      const wait = this.#waitOf(asked);
      if (wait !== null) log.addWait(wait);
      const last = log.last !== null && log.last.fromMs >= healedAtMs ? log.last : null;
      asked.afterHealing = last !== null && (hasWaited || last.state === 'good') ? last.state : 'unknown';
      return asked.afterHealing === 'good'
        ? { holds: true, text: `Probe ${probe.name} succeeded after healing.` }
        : {
            holds: false,
            text: `Probe ${probe.name} was not seen to succeed after healing${last ? ` (${last.detail})` : ''}.`,
          };
    });
  }

  figures(): ProbeMetrics[] {
    return this.#asked.map(({ probe: { name }, log, afterHealing }) =>
      Object.assign({ name, afterHealing }, log.figures()),
    );
  }

  close(): void {
    this.#stopped.abort();
  }

  #waitOf({ askedAtMs }: Asked) {
    return askedAtMs === null ? null : { fromMs: askedAtMs, toMs: this.#nowMs() };
  }

  async #keepAsking(asked: Asked, { ask, nowMs }: ApplicationProberDeps): Promise<void> {
    const { probe, log } = asked;
    // Each probe gets its own signal, because Node warns if one signal has more than ten listeners.
    const signal = AbortSignal.any([this.#stopped.signal]);
    while (!signal.aborted) {
      const fromMs = nowMs();
      asked.askedAtMs = fromMs;
      const answer = await ask(probe, signal);
      asked.askedAtMs = null;
      if (signal.aborted) return;
      log.add({ ...answer, fromMs, toMs: nowMs() });
      await delay(Math.max(0, fromMs + probe.everyMs - nowMs()), undefined, { signal }).catch(() => undefined);
    }
  }
}
