/**
 * The two large files for each host: the Node runtime for its architecture, and the release. Their digests are
 * computed once.
 */
import { open } from 'node:fs/promises';
import { deflateSync } from 'node:zlib';
import type { EngineResources } from '../../computer/resources.ts';
import { ConcurrencyLimit } from '../../ssh/basics/concurrency-limit.ts';
import type { Executor } from '../../ssh/elevation.ts';
import { type UploadResult, upload } from '../../ssh/upload.ts';
import type { ShippedResource } from '../plan/resources.ts';
import type { FileFacts, Runtimes } from './runtimes.ts';

export type ShippedFacts = Readonly<Record<'runtime' | 'release', FileFacts>>;

export interface ShipOptions {
  /** Path of the snapshot for a restored cluster. null: none. */
  readonly seedPath: string | null;
  /** Output of `uname -m`. */
  readonly architecture: string;
  /** Part of the temporary file's name, because two consoles may send the same file. */
  readonly consoleId: string;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: { sentBytes: number; totalBytes: number }) => void;
}

export class Shipping {
  readonly #resources: EngineResources;
  readonly #runtimes: Runtimes;
  /** Keyed by host and path. */
  readonly #turns = new Map<string, ConcurrencyLimit>();

  constructor(parts: { resources: EngineResources; runtimes: Runtimes }) {
    this.#resources = parts.resources;
    this.#runtimes = parts.runtimes;
  }

  /** The files for a host with this architecture. Throws FailureError `wrongArchitecture`. */
  async describe(architecture: string, host: string): Promise<ShippedFacts> {
    const [runtime, release] = await Promise.all([
      this.#runtimes.describe(architecture, host),
      this.#runtimes.factsOf(this.#resources.nodeBundlePath),
    ]);
    return { runtime, release };
  }

  /**
   * Uploads a file. Does nothing if the host has it already. If several clusters are created on a host at the same
   * time, the second one waits and then finds the files. Throws SshError, and FailureError `noRuntime`.
   */
  async ship(executor: Executor, file: ShippedResource, options: ShipOptions): Promise<UploadResult> {
    const place = `${executor.label} ${file.path}`;
    const turn = this.#turns.get(place) ?? new ConcurrencyLimit(1);
    this.#turns.set(place, turn);
    const release = await turn.enter(options.signal);
    try {
      const localPath = await this.#pathOf(file.source, executor.label, options);
      return await upload(executor, {
        source: { localPath },
        remotePath: file.path,
        partPath: `${file.path}.part-${options.consoleId}`,
        mode: file.access.mode,
        sha256: file.digest,
        onProgress: options.onProgress,
        alsoAt: localPath,
        compress: file.source !== 'seed' || (await isCompressible(localPath)),
        signal: options.signal,
      });
    } finally {
      release();
    }
  }

  async #pathOf(source: ShippedResource['source'], host: string, options: ShipOptions): Promise<string> {
    if (source === 'release') return this.#resources.nodeBundlePath;
    if (source === 'runtime') return this.#runtimes.pathFor(options.architecture, host);
    if (options.seedPath === null) throw new Error('there is no seed to ship');
    return options.seedPath;
  }
}

const SAMPLES = 8;
const SAMPLE_BYTES = 32 * 1024;

/** Values may be encrypted or compressed already. Compressing those only costs time, while the cluster may be down. */
async function isCompressible(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const sample = Buffer.alloc(SAMPLES * SAMPLE_BYTES);
    for (let at = 0; at < SAMPLES; at++)
      await file.read(sample, at * SAMPLE_BYTES, SAMPLE_BYTES, Math.floor((size * at) / SAMPLES));
    return deflateSync(sample, { level: 1 }).length < 0.8 * sample.length;
  } finally {
    await file.close();
  }
}
