/** Finds the files that the engine installs on hosts or starts. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { installedPackage } from '../../build/installed.js';
import type { EngineResources } from '../../engine/engine.ts';
import { cacheDir } from '../../engine/state/computer/folders.ts';
import { HOST_RUNTIME_VERSION, hostRuntimes } from '../../engine/state/computer/host-runtime.ts';
import { executableName } from '../../engine/state/computer/programs.ts';
import { currentPlatformArch } from '../../engine/state/computer/system.ts';

const buildRecordSchema = z.object({ nodeBundle: z.object({ version: z.string() }) });

/** `synod start` sets this variable to tell the desktop application which Node to use, if none is packaged. */
export const NODEJS_BINARY_VARIABLE = 'SYNOD_NODE';

/** `distDir`: `dist/`, or the folder of the packaged application. Throws if the build is incomplete. */
export function loadEngineResources(distDir: string): EngineResources {
  const record = buildRecordSchema.parse(JSON.parse(readFileSync(join(distDir, 'build.json'), 'utf8')));
  return {
    runtimeVersion: `node-${HOST_RUNTIME_VERSION}`,
    ...nodeJsRuntimeResources(distDir),
    nodeBundlePath: join(distDir, 'node/synod-node.cjs'),
    nodeBundleVersion: record.nodeBundle.version,
    labServerPath: join(distDir, 'lab/server.js'),
    historyThreadPath: join(distDir, 'history/thread.js'),
    simulatorPath: join(distDir, 'simulator/drill.js'),
    nodeExecutable: ownNode(distDir),
  };
}

/**
 * Finds the runtimes for hosts. A packaged application includes them, and on Linux runs on one of them itself. npm
 * installs only the runtime that this computer can run, if any.
 */
export function nodeJsRuntimeResources(distDir: string) {
  const present = Object.entries(hostRuntimes).flatMap(([architecture, { name }]) => {
    const packaged = join(distDir, currentPlatformArch === `linux-${architecture}` ? 'runtime' : `hosts/${name}`);
    const folder = existsSync(packaged) ? packaged : installedPackage(dirname(distDir), name);
    return folder === null ? [] : [[architecture, join(folder, 'bin/node')] as const];
  });
  return {
    runtimes: Object.fromEntries(present),
    runtimePackages: hostRuntimes,
    runtimeCacheDir: join(cacheDir(), 'runtimes'),
  };
}

/** A Node that runs on this computer. Electron's own program is unusable, because it refuses to run scripts. */
function ownNode(distDir: string): string {
  if (process.versions['electron'] === undefined) return process.execPath;
  const packaged = join(distDir, 'runtime/bin', executableName('node'));
  if (existsSync(packaged)) return packaged;
  // This one is not patched, so it needs libatomic, which this computer may lack.
  const installed = installedPackage(dirname(distDir), `node-${currentPlatformArch}`);
  return process.env[NODEJS_BINARY_VARIABLE] ?? (installed === null ? 'node' : join(installed, 'bin/node'));
}
