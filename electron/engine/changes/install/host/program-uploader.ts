/**
 * The programs for each host: the Node runtime for its architecture with its library, and the release. Their digests are
 * computed once.
 */

import { dirname, join } from 'node:path';
import pLimit, { type LimitFunction } from 'p-limit';
import { SYSTEM_USER } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { HostCallOptions, HostAccess } from '../../../hosts/port/host-port.ts';
import type { UploadedFile } from '../../../hosts/port/transport.ts';
import { acquireConcurrencySlot } from '../../../hosts/ssh/basics/concurrency-limit.ts';
import { builtRuntimeLibraryOf } from '../../../state/computer/host-runtime.ts';
import type { EngineResources } from '../../../state/computer/resources.ts';
import type { DesiredStateInput } from '../plan/desired.ts';
import { runtimeArchitectures } from '../plan/platform.ts';
import type { UploadedResource } from '../plan/resources.ts';
import type { HostRuntimes } from './runtimes.ts';

export interface ProgramUploadOptions extends HostCallOptions {
  /** The host's name. */
  readonly host: string;
  /** Path of the snapshot for a restored cluster. null: none. */
  readonly seedPath: string | null;
  /** Output of `uname -m`. */
  readonly architecture: string;
  /** Part of the temporary file's name, because two consoles may send the same file. */
  readonly consoleId: string;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: { sentBytes: number; totalBytes: number }) => void;
}

export class ProgramUploader {
  readonly #resources: EngineResources;
  readonly #runtimes: HostRuntimes;
  /** Keyed by host and path. */
  readonly #limits = new Map<string, LimitFunction>();

  constructor(deps: { resources: EngineResources; runtimes: HostRuntimes }) {
    this.#resources = deps.resources;
    this.#runtimes = deps.runtimes;
  }

  /** The files for a host with this architecture. Throws FailureError `wrongArchitecture`. */
  async describe(architecture: string, host: string): Promise<DesiredStateInput['shipped']> {
    const [runtime, release] = await Promise.all([
      this.#runtimes.describe(architecture, host),
      this.#runtimes.factsOf(this.#resources.nodeBundlePath),
    ]);
    if (this.#runtimes.packageFor(architecture, host) === null) return { runtime, release };
    return { runtime, release, library: await this.#runtimes.factsOf(this.#libraryPath(architecture)) };
  }

  /**
   * Uploads a file. Does nothing if the host has it already. If several clusters are created on a host at the same
   * time, the second one waits and then finds the files. Throws SshError, and FailureError `noRuntime`.
   */
  async ship(
    port: Pick<HostAccess, 'upload'>,
    file: UploadedResource,
    options: ProgramUploadOptions,
  ): Promise<UploadedFile> {
    const place = `${options.login.hostId} ${file.path}`;
    const limit = this.#limits.getOrInsertComputed(place, () => pLimit(1));
    const release = await acquireConcurrencySlot(limit, options.signal);
    try {
      const pinned = file.source === 'runtime' ? this.#runtimes.packageFor(options.architecture, options.host) : null;
      const upload = {
        localPath: await this.#pathOf(file.source, options),
        patches: pinned?.patches ?? [],
        remotePath: file.path,
        partPath: `${file.path}.part-${options.consoleId}`,
        mode: file.access.mode,
        asNode: file.access.owner === SYSTEM_USER,
        sha256: file.digest,
        bytes: file.bytes,
        compress: file.source === 'seed' ? 'ifWorthIt' : 'always',
        onProgress: options.onProgress,
      } as const;
      return await port.upload(upload, options);
    } finally {
      release();
    }
  }

  async #pathOf(source: UploadedResource['source'], options: ProgramUploadOptions): Promise<string> {
    if (source === 'release') return this.#resources.nodeBundlePath;
    if (source === 'runtime') return this.#runtimes.pathFor(options.architecture, options.host);
    if (source === 'library') return this.#libraryPath(options.architecture);
    if (options.seedPath === null) throw new Error('there is no seed to ship');
    return options.seedPath;
  }

  #libraryPath(machine: string): string {
    return join(dirname(this.#resources.nodeBundlePath), builtRuntimeLibraryOf(runtimeArchitectures[machine] ?? ''));
  }
}
