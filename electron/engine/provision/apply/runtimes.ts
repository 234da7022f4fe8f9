/**
 * Finds the Node runtime for a host's architecture. Hosts may have no internet access, so all files come from this
 * computer. The runtime is part of this installation, was downloaded before, or is downloaded now with npm. Version
 * and digest must be the ones of this build.
 */
import { listed } from '../../../../cluster-node/contract/wording.ts';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { EngineResources } from '../../computer/resources.ts';
import { FailureError } from '../../failures/failure.ts';
import { runtimeArchitectures } from '../plan/platform.ts';

const run = promisify(execFile);
const FETCH_TIMEOUT_MS = 180_000;

export class Runtimes {
  readonly #resources: Pick<EngineResources, 'runtimes' | 'runtimePackages' | 'runtimeCacheDir'>;
  readonly #fetching = new Map<string, Promise<string>>();

  constructor(resources: Pick<EngineResources, 'runtimes' | 'runtimePackages' | 'runtimeCacheDir'>) {
    this.#resources = resources;
  }

  /** `machine`: output of `uname -m`. Throws FailureError `wrongArchitecture`, `noRuntime`. */
  async pathFor(machine: string, host: string): Promise<string> {
    const architecture = runtimeArchitectures[machine];
    const { runtimes, runtimePackages } = this.#resources;
    const known = [...new Set([...Object.keys(runtimes), ...Object.keys(runtimePackages)])];
    if (architecture === undefined || !known.includes(architecture))
      throw new FailureError({
        kind: 'wrongArchitecture',
        host,
        message: `${host} is ${machine}, and there is a runtime for ${listed(known)} only.`,
        nextStep: 'Use a host of another architecture.',
      });
    const atHand = runtimes[architecture] ?? null;
    if (atHand !== null) return atHand;
    const cached = join(this.#folderOf(architecture), 'bin/node');
    if (existsSync(cached)) return cached;
    const fetching = this.#fetching.get(architecture) ?? this.#fetch(architecture);
    this.#fetching.set(architecture, fetching);
    try {
      return await fetching;
    } catch (cause) {
      throw this.#notAtHand({ architecture, machine, host, cause });
    } finally {
      this.#fetching.delete(architecture);
    }
  }

  #folderOf(architecture: string): string {
    const { name, version } = this.#packageOf(architecture);
    return join(this.#resources.runtimeCacheDir, `${name}-${version}`);
  }

  #packageOf(architecture: string): { name: string; version: string; integrity: string } {
    const found = this.#resources.runtimePackages[architecture];
    if (found === undefined) throw new Error(`no package holds a runtime for ${architecture}`);
    return found;
  }

  async #fetch(architecture: string): Promise<string> {
    const { name, version, integrity } = this.#packageOf(architecture);
    const folder = this.#folderOf(architecture);
    await mkdir(this.#resources.runtimeCacheDir, { recursive: true });
    const aside = await mkdtemp(join(this.#resources.runtimeCacheDir, '.fetching-'));
    try {
      // Also accepts a file that a person has copied here, if its digest is right.
      const brought = join(this.#resources.runtimeCacheDir, `${name}-${version}.tgz`);
      if (!existsSync(brought))
        await run('npm', ['pack', `${name}@${version}`, '--pack-destination', aside, '--ignore-scripts'], {
          timeout: FETCH_TIMEOUT_MS,
          cwd: aside,
        });
      const archive = existsSync(brought) ? brought : join(aside, `${name}-${version}.tgz`);
      const digest = `sha512-${createHash('sha512')
        .update(await readFile(archive))
        .digest('base64')}`;
      if (digest !== integrity) throw new Error(`${archive} has the digest ${digest}, not ${integrity}`);
      await run('tar', ['-xzf', archive, '-C', aside, '--strip-components=1', 'package/bin/node']);
      await rm(join(aside, `${name}-${version}.tgz`), { force: true });
      await rename(aside, folder);
      return join(folder, 'bin/node');
    } finally {
      await rm(aside, { recursive: true, force: true });
    }
  }

  #notAtHand(at: { architecture: string; machine: string; host: string; cause: unknown }): FailureError {
    const { name, version } = this.#packageOf(at.architecture);
    const why = whyNot(at.cause);
    return new FailureError(
      {
        kind: 'noRuntime',
        host: at.host,
        command: `npm pack ${name}@${version}`,
        message: `${at.host} is ${at.machine}, and the Node runtime for it is not available: ${why}.`,
        nextStep: `Run \`npm pack ${name}@${version}\` on a computer with network access, put the file into ${this.#resources.runtimeCacheDir}, then run this again.`,
      },
      { cause: at.cause },
    );
  }
}

/** npm's first error message, if there is one. */
function whyNot(cause: unknown): string {
  const said = (cause as { stderr?: unknown }).stderr;
  const line =
    typeof said === 'string' ? said.split('\n').find((one) => /^npm (error|ERR!) [^c]/.test(one)) : undefined;
  return line?.replace(/^npm (error|ERR!) /, '') ?? (cause instanceof Error ? cause.message : String(cause));
}
