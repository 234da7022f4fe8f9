/** What a fleet meets outside the lab. */
import type { Lab } from '../../lab/lab.ts';

export interface Condition {
  /** Each value has 1,500 bytes, which do not compress. */
  readonly keys: number;
  /** The size of an upload that is compared with plain ssh, where the line limits it. */
  readonly uploadBytes?: number;
  readonly begin: (lab: Lab) => Promise<unknown>;
}

/** Each way. A router holds about a second of it. */
const THIN_LINE = { kbitPerSecond: 1000, delayMs: 100, lossRatio: 0.01, queueFrames: 100 };

export const conditions: Readonly<Record<string, Condition>> = {
  far: { keys: 1000, uploadBytes: 5e6, begin: (lab) => lab.linkMachine({ in: THIN_LINE, out: THIN_LINE }) },
  busy: { keys: 10_000, begin: ({ hosts }) => Promise.all(hosts.map(({ limits }) => limits.limitCpu(10))) },
  large: {
    keys: 2_000_000,
    uploadBytes: 200e6,
    begin: ({ hosts }) => Promise.all(hosts.map((host) => host.limitRate(100_000))),
  },
};
