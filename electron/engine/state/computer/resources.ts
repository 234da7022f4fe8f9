import type { RuntimePackage } from './host-runtime.ts';

/** Files that the engine ships to hosts or starts on this computer. */
export interface EngineResources {
  /** Name of the runtime's folder on hosts of any architecture. */
  readonly runtimeVersion: string;
  /** Paths of the available Node executables for hosts, by architecture in Node's names ("x64", "arm64"). */
  readonly runtimes: Readonly<Record<string, string>>;
  /** The runtimes' pinned digests and download sources. An architecture without an entry uses its file unverified. */
  readonly runtimePackages: Readonly<Record<string, RuntimePackage>>;
  /** Folder for downloaded runtimes. */
  readonly runtimeCacheDir: string;
  /** The bundle with node, agent and supervisor. Its version is the name of its folder on hosts. */
  readonly nodeBundlePath: string;
  readonly nodeBundleVersion: string;
  /** Program that runs the lab's hosts. null: the lab is not available. */
  readonly labServerPath: string | null;
  /** Program of the thread that stores history on disk. null: history is kept in memory only. */
  readonly historyThreadPath: string | null;
  /** Program that runs a drill in the simulator. */
  readonly simulatorPath: string;
  /** A Node that runs on this computer, for the lab, the simulator and ssh's questions. */
  readonly nodeExecutable: string;
}
