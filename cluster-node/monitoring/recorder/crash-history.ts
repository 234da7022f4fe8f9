/** Counts a node's recent crashes across its runs, so that it can report a crash loop without a console. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { isCrash, type RunEnd } from '../../shared/contract/calls/recording.ts';
import type { RepeatedCrashes } from '../../shared/contract/calls/sample.ts';
import { writeFileDurably } from '../../storage/files.ts';
import { recorderFolder } from './format.ts';

/** This many crashes within the window are a crash loop. */
const REPEATED_CRASHES = 3;
const WINDOW_MS = 3_600_000;
/** The loop is over after twice the longest of its last intervals, and no sooner than this. */
const MIN_QUIET_MS = 300_000;

const crashesSchema = z.array(z.object({ atUnixMs: z.number(), text: z.string() }));

export class CrashHistory {
  readonly #path: string;
  readonly #clock: () => number;
  #crashes: z.infer<typeof crashesSchema> = [];

  constructor(dataDir: string, clock = Date.now) {
    this.#path = join(recorderFolder(dataDir), 'crashes.json');
    this.#clock = clock;
  }

  /**
   * Call this once the node serves, so that a series of failed starts counts once. An orderly stop resets the count,
   * and an injected fault leaves it as it is. Never rejects.
   */
  async noteStart(lastRun: RunEnd | undefined, { wasInjected }: { readonly wasInjected: boolean }): Promise<void> {
    const now = this.#clock();
    const stored = await readFile(this.#path, 'utf8')
      .then((text) => crashesSchema.parse(JSON.parse(text)))
      .catch(() => []);
    this.#crashes = stored.filter(({ atUnixMs }) => atUnixMs <= now && now - atUnixMs <= WINDOW_MS);
    if (lastRun === undefined || wasInjected) return;
    this.#crashes = isCrash(lastRun) ? [...this.#crashes, { atUnixMs: now, text: lastRun.text }] : [];
    if (stored.length + this.#crashes.length === 0) return;
    // A disk that takes no writes has an alarm of its own.
    await writeFileDurably(this.#path, Buffer.from(JSON.stringify(this.#crashes))).catch(() => undefined);
  }

  /** undefined: the node is not in a crash loop. */
  repeated(): RepeatedCrashes | undefined {
    const [first, last, count] = [this.#crashes[0], this.#crashes.at(-1), this.#crashes.length];
    if (first === undefined || last === undefined || count < REPEATED_CRASHES) return undefined;
    const intervals = this.#crashes
      .slice(-REPEATED_CRASHES)
      .map(({ atUnixMs }, at, all) => atUnixMs - (all[at - 1]?.atUnixMs ?? atUnixMs));
    const isOver = Math.abs(this.#clock() - last.atUnixMs) > Math.max(MIN_QUIET_MS, 2 * Math.max(...intervals));
    return isOver ? undefined : { count, withinMs: last.atUnixMs - first.atUnixMs, last: last.text };
  }
}
