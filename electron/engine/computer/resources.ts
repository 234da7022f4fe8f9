/** Files that the engine ships to hosts or starts on this computer. */
export interface EngineResources {
  /** Name of the runtime's folder on hosts of any architecture. */
  readonly runtimeVersion: string;
  /** Paths of the available Node executables for hosts, by architecture in Node's names ("x64", "arm64"). */
  readonly runtimes: Readonly<Record<string, string>>;
  /** npm packages with the executables for other architectures. `integrity` is as in package-lock.json. */
  readonly runtimePackages: Readonly<
    Record<string, { readonly name: string; readonly version: string; readonly integrity: string }>
  >;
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
  /** The Node executable that runs the lab and the simulator. */
  readonly nodeExecutable: string;
}
