/** Counts a node's recent crashes across its runs, so that it can report a crash loop without a console. */
import { unlink } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { isCrash, type NodeRunEnd } from '../../shared/contract/calls/recording.ts';
import type { RepeatedCrashes } from '../../shared/contract/calls/sample.ts';
import { nodeExitCodes } from '../../shared/contract/common/exit-codes.ts';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';
import { type ExitFileEntry, readExitFile, exitFileBeside, signalOf } from './exit-log.ts';
import { recorderFolder } from './format.ts';
import { describeExitCode, describeSignal } from './last-run.ts';

/** This many crashes within the window are a crash loop. */
const REPEATED_CRASHES = 3;
const WINDOW_MS = 3_600_000;
/** A crash loop ends after a crash-free time of twice its longest recent interval, but at least this long. */
const MIN_QUIET_MS = 300_000;

const crashesSchema = z.array(z.object({ atUnixMs: z.number(), text: z.string() }));
type Crashes = z.infer<typeof crashesSchema>;

export class CrashHistory {
  readonly #file: StateFile<Crashes>;
  readonly #exitsPath: string;
  readonly #clock: () => number;
  #crashes: Crashes = [];
  #lastCrash: { fromUnixMs: number; toUnixMs: number } | undefined;
  #lastExit: { lastError: string; backAtUnixMs: number } | undefined;

  constructor(
    { dataDir, firstStartPath }: { readonly dataDir: string; readonly firstStartPath: string },
    clock = Date.now,
  ) {
    this.#file = new StateFile(join(recorderFolder(dataDir), 'crashes.json'), jsonCodec(crashesSchema));
    this.#exitsPath = exitFileBeside(firstStartPath);
    this.#clock = clock;
  }

  /**
   * Call this once the node serves. It counts the end of the last run that served, and the starts that crashed since.
   * An orderly stop resets the count, and an injected fault or an operator's kill leaves it as it is. Never rejects.
   */
  async noteStart(lastRun: NodeRunEnd | undefined, { wasInjected }: { readonly wasInjected: boolean }): Promise<void> {
    const exits = await readExitFile(this.#exitsPath);
    const stored = (await this.#file.read()) ?? [];
    const now = this.#clock();
    if (lastRun && isCrash(lastRun) && !wasInjected)
      this.#lastCrash = { fromUnixMs: Math.round(now - performance.now() - lastRun.agoMs), toUnixMs: now };
    const lastError = wasInjected ? undefined : lastErrorOf(lastRun, exits);
    if (lastError !== undefined) this.#lastExit = { lastError, backAtUnixMs: now };
    const all = wasInjected ? stored : withNewCrashes(stored, { lastRun, exits, now });
    this.#crashes = all.filter(({ atUnixMs }) => atUnixMs <= now && now - atUnixMs <= WINDOW_MS);
    // A write error is ignored here: a disk that rejects writes has its own alarm.
    if (all !== stored && stored.length + this.#crashes.length > 0)
      await this.#file.write(this.#crashes).catch(() => undefined);
    await unlink(this.#exitsPath).catch(() => undefined);
  }

  /** When the node was down. undefined: it has not just returned from a crash. */
  lastCrash() {
    return this.#clock() - (this.#lastCrash?.toUnixMs ?? 0) <= MIN_QUIET_MS ? this.#lastCrash : undefined;
  }

  /** Why the node was down. undefined: it has not just returned from an error. */
  lastExit() {
    return this.#clock() - (this.#lastExit?.backAtUnixMs ?? 0) <= MIN_QUIET_MS ? this.#lastExit : undefined;
  }

  /** undefined: the node is not in a crash loop. */
  repeated(): RepeatedCrashes | undefined {
    const [first, last, count] = [this.#crashes[0], this.#crashes.at(-1), this.#crashes.length];
    if (first === undefined || last === undefined || count < REPEATED_CRASHES) return undefined;
    const intervals = this.#crashes
      .slice(-REPEATED_CRASHES)
      .map(({ atUnixMs }, at, all) => atUnixMs - (all[at - 1]?.atUnixMs ?? atUnixMs));
    const isOver = Math.abs(this.#clock() - last.atUnixMs) > Math.max(MIN_QUIET_MS, 2 * Math.max(...intervals));
    if (isOver) return undefined;
    return { count, withinMs: last.atUnixMs - first.atUnixMs, last: last.text, lastError: this.#lastExit?.lastError };
  }
}

/** The flight record has the error of a run that could write to it. For the others, only the signal or code is known. */
function lastErrorOf(lastRun: NodeRunEnd | undefined, exits: readonly ExitFileEntry[]): string | undefined {
  const exit = exits.findLast(({ status }) => !['', '0', 'requested'].includes(status));
  return lastRun?.lastError ?? (exit && (signalOf(exit) ?? `exit status ${exit.status}`));
}

function withNewCrashes(
  stored: Crashes,
  { lastRun, exits, now }: { lastRun: NodeRunEnd | undefined; exits: readonly ExitFileEntry[]; now: number },
): Crashes {
  const [ofServing, ...ofStarts] = exits;
  const whileStarting = ofStarts.flatMap((exit) => {
    const text = describeStartCrash(exit);
    return text === null ? [] : { atUnixMs: exit.atUnixMs, text: `${text} while it was starting` };
  });
  if (ofServing !== undefined && whileStarting.length > 0) {
    // The flight record's last run may be one of those starts.
    if (ofServing.status === String(nodeExitCodes.stopped)) return whileStarting;
    const whileServing = ofServing.status === 'requested' ? [] : [{ atUnixMs: ofServing.atUnixMs, text: 'crashed' }];
    return [...stored, ...whileServing, ...whileStarting];
  }
  if (lastRun === undefined) return stored;
  if (!isCrash(lastRun)) return [];
  return ofServing?.status === 'requested' ? stored : [...stored, { atUnixMs: now, text: lastRun.text }];
}

/**
 * Returns a phrase to follow the node's name, or null if the start did not crash. A node that refuses to start, for
 * example because its port is in use, names the obstacle in its exit code, and is healthy as soon as the obstacle is
 * gone.
 */
function describeStartCrash(exit: ExitFileEntry): string | null {
  const signal = signalOf(exit);
  if (signal !== null) return describeSignal(signal);
  // A watchdog may send SIGTERM, after which the node exits with 0.
  const code = [nodeExitCodes.stopped, nodeExitCodes.crashed].find((one) => String(one) === exit.status);
  return code === undefined ? null : describeExitCode(code);
}
