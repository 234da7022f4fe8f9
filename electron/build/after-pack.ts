/**
 * electron-builder's hook, before signing: puts the Node runtimes into the application. A package without them could
 * provision no host without a network, so the build fails instead.
 */
import { chmodSync, copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type AfterPackContext, Arch } from 'electron-builder';
import { nodeJsRuntimeResources } from '../cli/starting/resources.ts';
import { HostRuntimes } from '../engine/changes/install/host/runtimes.ts';
import { hostRuntimes } from '../engine/state/computer/host-runtime.ts';
import { currentPlatformArch } from '../engine/state/computer/system.ts';
import { failureOf } from '../engine/state/failures/failure.ts';
import { copyPatchedRuntime } from './patched-runtime.ts';

export default async function afterPack(context: AfterPackContext): Promise<void> {
  const { appOutDir, electronPlatformName: platform, packager } = context;
  const architecture = Arch[context.arch];
  if (platform === 'linux') await refuseOtherElectron(join(appOutDir, 'synod'), architecture);
  const resources = packager.getResourcesDir(appOutDir);
  const given = packager.config.electronDist;
  keepElectronLicences(platform === 'darwin' ? resources : appOutDir, typeof given === 'string' ? given : null);
  const distDir = join(resources, 'synod');
  await addNodeJsRuntimes(distDir, { platform, architecture });
  // For the launcher of the command line.
  writeFileSync(join(distDir, 'package.json'), JSON.stringify({ type: 'module', version: packager.appInfo.version }));
}

/** `distDir`: the folder in the application that has the command line. */
export async function addNodeJsRuntimes(
  distDir: string,
  target: { platform: string; architecture: string },
): Promise<void> {
  const { platform, architecture } = target;
  const runtimes = new HostRuntimes(nodeJsRuntimeResources(join(import.meta.dirname, '../../dist')));
  const ownNode = join(distDir, 'runtime/bin', platform === 'win32' ? 'node.exe' : 'node');
  const isHostsRuntime = platform === 'linux' && architecture in hostRuntimes;
  if (!isHostsRuntime) copyProgram(nodeOfThisBuild(`${platform}-${architecture}`), ownNode);
  for (const [machine, { name }] of Object.entries(hostRuntimes)) {
    const source = await runtimes.pathFor(machine === 'x64' ? 'amd64' : machine, 'A host').catch((error: unknown) => {
      const { message, nextStep } = failureOf(error);
      throw new Error(`${message} ${nextStep}`);
    });
    if (isHostsRuntime && machine === architecture) copyPatchedRuntime(source, ownNode, machine);
    else copyProgram(source, join(distDir, 'hosts', name, 'bin/node'));
  }
}

/**
 * Ensures that Electron's licence files are packed, because electron-builder does not report missing ones. For macOS it
 * omits them if `electronDist` is a folder, from which it copies only Electron.app.
 */
export function keepElectronLicences(folder: string, electronDist: string | null): void {
  const names = { LICENSE: 'LICENSE.electron.txt', 'LICENSES.chromium.html': 'LICENSES.chromium.html' };
  for (const [original, packed] of Object.entries(names)) {
    if (existsSync(join(folder, packed))) continue;
    if (electronDist === null || !existsSync(join(electronDist, original)))
      throw new Error(`This Electron lacks its file ${original}. Build with one from the Electron project.`);
    copyFileSync(join(electronDist, original), join(folder, packed));
  }
}

function copyProgram(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to);
  chmodSync(to, 0o755);
}

/**
 * For macOS and Windows, the command line ships with the Node binary that runs the build, so the build must run on the
 * target platform.
 */
function nodeOfThisBuild(target: string): string {
  if (target !== currentPlatformArch)
    throw new Error(`Build the package for ${target} on such a computer, not on ${currentPlatformArch}.`);
  const shared = Object.entries(process.config.variables).filter(
    ([name, is]) => name.startsWith('node_shared') && is === true,
  );
  if (shared.length === 0) return process.execPath;
  throw new Error(`${process.execPath} needs libraries of this computer. Build with a Node from the Node.js project.`);
}

/** electron-builder does not check the architecture of the Electron that it is given. See `e_machine` in elf(5). */
async function refuseOtherElectron(program: string, architecture: string): Promise<void> {
  const file = await open(program);
  const { buffer } = await file.read(Buffer.alloc(2), 0, 2, 18).finally(() => file.close());
  const found = { 62: 'x64', 183: 'arm64' }[buffer.readUInt16LE()] ?? 'another architecture';
  if (found !== architecture) throw new Error(`The package is for ${architecture}, but this Electron is for ${found}.`);
}
