/**
 * Finds the Node runtime for a host's architecture. Hosts may have no internet access, so it comes from this computer:
 * it is part of this installation, was downloaded before, or is downloaded now. It must have the pinned digest.
 * It is patched on its way to the host, unless it is the one that a desktop package runs on, which is patched already.
 */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { sha256OfFile } from '../../../hosts/ssh/upload.ts';
import type { RuntimePackage } from '../../../state/computer/host-runtime.ts';
import type { EngineResources } from '../../../state/computer/resources.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { runtimeArchitectures } from '../plan/platform.ts';

type Resources = Pick<EngineResources, 'runtimes' | 'runtimePackages' | 'runtimeCacheDir'>;

export interface FileDigest {
  readonly digest: string;
  readonly bytes: number;
}

const ASIDE = '.fetching-';
/** An active download, even another console's, never goes this long without writing. */
const ABANDONED_MS = 600_000;

export class HostRuntimes {
  readonly #resources: Resources;
  readonly #fetching = new Map<string, Promise<void>>();
  readonly #facts = new Map<string, { stamp: string; digest: Promise<string> }>();

  constructor(resources: Resources) {
    this.#resources = resources;
  }

  /** What a host must have. Needs no download. `machine`: output of `uname -m`. Throws FailureError `wrongArchitecture`. */
  async describe(machine: string, host: string): Promise<FileDigest> {
    const { pinned, installed } = this.#sourcesOf(machine, host);
    return pinned ? { digest: pinned.patchedSha256, bytes: pinned.bytes } : this.factsOf(installed ?? '');
  }

  /** null: the runtime is not a pinned one, and goes to the host as it is. Throws FailureError `wrongArchitecture`. */
  packageFor(machine: string, host: string): RuntimePackage | null {
    return this.#sourcesOf(machine, host).pinned ?? null;
  }

  /** The path of a runtime file with a verified digest. Throws FailureError `wrongArchitecture`, `noRuntime`. */
  async pathFor(machine: string, host: string): Promise<string> {
    const { pinned, installed } = this.#sourcesOf(machine, host);
    if (pinned === undefined) return installed ?? '';
    const cached = join(this.#resources.runtimeCacheDir, `${pinned.name}-${pinned.version}`, 'bin/node');
    await removeAbandoned(dirname(cached));
    const damage: string[] = [];
    for (const path of [installed, cached]) {
      if (path === undefined || !existsSync(path)) continue;
      const facts = await this.factsOf(path).catch(() => null);
      if (facts?.digest === pinned.sha256 || facts?.digest === pinned.patchedSha256) return path;
      damage.push(` ${path} ${facts === null ? 'cannot be read' : 'has the wrong digest and is not used'}.`);
    }
    const { runtimeDownloadUrl, unpackRuntime } = await import('./runtime-download.ts');
    const url = runtimeDownloadUrl(pinned);
    const brought = join(this.#resources.runtimeCacheDir, `${pinned.name}-${pinned.version}.tgz`);
    const from = existsSync(brought) ? brought : url;
    const fetching = this.#fetching.getOrInsertComputed(cached, () =>
      install(pinned, cached, (to) => unpackRuntime(from, pinned, to)),
    );
    try {
      await fetching;
      return cached;
    } catch (cause) {
      const { why, nextStep } = explained(cause as Error, { url, brought, isBrought: from === brought });
      throw new FailureError(
        {
          kind: 'noRuntime',
          host,
          message: `${host} is ${machine}, and the Node runtime for it is not available.${damage.join('')} ${why}`,
          nextStep: `${nextStep}, then run this again.`,
        },
        { cause },
      );
    } finally {
      this.#fetching.delete(cached);
    }
  }

  /** A file is read again only if it has changed. */
  async factsOf(path: string): Promise<FileDigest> {
    const { size, ctimeMs, mtimeMs } = await stat(path);
    const stamp = `${size} ${ctimeMs} ${mtimeMs}`;
    const known = this.#facts.get(path);
    const digest = known?.stamp === stamp ? known.digest : sha256OfFile(path);
    this.#facts.set(path, { stamp, digest });
    return { digest: await digest, bytes: size };
  }

  /** Returns the runtime's pinned package and installed file. At least one of them is defined. */
  #sourcesOf(machine: string, host: string): { pinned: RuntimePackage | undefined; installed: string | undefined } {
    const architecture = runtimeArchitectures[machine] ?? '';
    const { runtimes, runtimePackages } = this.#resources;
    const known = Object.keys({ ...runtimes, ...runtimePackages });
    if (known.includes(architecture))
      return { pinned: runtimePackages[architecture], installed: runtimes[architecture] };
    throw new FailureError({
      kind: 'wrongArchitecture',
      host,
      message: `${host} is ${machine}, but a runtime is available for ${formatList(known)} only.`,
      nextStep: 'Use a host with a supported architecture.',
    });
  }
}

function explained(
  { message, code, path }: NodeJS.ErrnoException,
  { url, brought, isBrought }: { url: URL | null; brought: string; isBrought: boolean },
): { why: string; nextStep: string } {
  if (code === 'ENOSPC' || code === 'EDQUOT' || (path !== undefined && path !== brought))
    return {
      why: `It cannot be stored: ${message}.`,
      nextStep: `Make sure that ${dirname(brought)} is a writable directory with free space and no conflicting files`,
    };
  const why = `${isBrought ? `${brought} cannot be used` : 'The download failed'}: ${message}.`;
  if (url === null) return { why, nextStep: `Correct npm's setting "registry", or save the package as ${brought}` };
  // Omits any credentials in the registry's URL.
  const address = `${url.origin}${url.pathname}`;
  return { why, nextStep: `Download ${address} on a computer with network access, save it here as ${brought}` };
}

/** Deletes what interrupted downloads have left. Never rejects. */
async function removeAbandoned(folder: string): Promise<void> {
  const names = await readdir(folder).catch(() => []);
  const remove = async (aside: string) => {
    const { mtimeMs } = await stat(join(aside, 'node')).catch(() => stat(aside));
    if (Date.now() - mtimeMs > ABANDONED_MS) await rm(aside, { recursive: true });
  };
  await Promise.allSettled(names.filter((name) => name.startsWith(ASIDE)).map((name) => remove(join(folder, name))));
}

/** The file gets its final name only when it is complete and its digest matches. */
async function install(pinned: RuntimePackage, path: string, write: (to: string) => Promise<void>): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  const aside = await mkdtemp(join(dirname(path), ASIDE));
  try {
    const file = join(aside, 'node');
    await write(file);
    const digest = await sha256OfFile(file);
    if (digest !== pinned.sha256) throw new Error(`its runtime has the digest ${digest}, not ${pinned.sha256}`);
    await rename(file, path);
  } finally {
    await rm(aside, { recursive: true, force: true });
  }
}
