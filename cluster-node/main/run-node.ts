/** `synod-node run`: the process around a node. It ends on SIGTERM, or when continuing would be unsafe. */
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { crc32 } from 'node:zlib';
import { lendDigest } from '../shared/basics/digest.ts';
import { handleViolations } from '../shared/basics/invariant.ts';
import { exitReasonOf, type NodeExitCode, nodeExitCodes } from '../shared/contract/common/exit-codes.ts';
import { nodeLayout } from '../shared/contract/host/host-layout.ts';
import { Downtime } from '../programs/supervisor/downtime.ts';
import { diskExitsPathOf, noteDiskExit } from '../monitoring/recorder/disk-exits.ts';
import { InjectedDiskError } from '../storage/disk-gate.ts';
import { downtimePathOf } from '../programs/supervisor/downtime-note.ts';
import { startNode } from './start-node.ts';
import { type Exit, exitForConfig, exitForDisk, exitForStart, exitForViolation } from './exits.ts';
import { keepCompiled } from '../server/process/compiled-code.ts';
import { createLogger } from '../server/process/logger.ts';
import { ConfigError, type LoadedConfig, loadConfig } from '../server/birth/load-config.ts';
import { rehearseElections } from '../server/birth/rehearsal.ts';
import { serviceManagerOf } from '../server/process/service-manager.ts';
import { VERSION } from '../shared/basics/version.ts';
import { type SystemError, systemErrorOf } from '../shared/contract/common/system-error.ts';
import type { FatalLine } from '../programs/supervisor/fatal-line.ts';

/**
 * How often a function is called before V8 optimizes it. The quick compiler (Maglev) starts early, so that a node that
 * has just started, or has just begun to lead, soon runs compiled code. The expensive one (TurboFan) starts late: it
 * would take a quarter of the node's CPU during its first load. This is set after the start, because compiling code
 * that runs only once does not pay.
 */
const COMPILE_THRESHOLDS = [
  '--invocation-count-for-maglev=100',
  '--minimum-invocations-after-ic-update=100',
  '--invocation-count-for-turbofan=20000',
];
/**
 * Runs a full collection when heap and buffers together have grown to four times the heap. By default V8 often allows
 * much less growth. A node's heap is small compared with what passes through its buffers, so under load V8 would
 * collect twice a second.
 */
const RARE_FULL_COLLECTIONS = '--heap-growing-percent=300';
/**
 * Frees the buffers of past requests after 16 MiB instead of 64. The C library keeps as much as they ever took. Set at
 * run time, this leaves the size of the young generation as it is.
 */
const EARLY_FREEING = '--scavenger-max-new-space-capacity-mb=4';
/** Once a flag has changed, V8 rejects the code that Node brings compiled. So the log's thread should have loaded by then. */
const LOADED_AFTER_MS = 1000;
/** The real election and the clients that have waited come first. */
const REHEARSE_AFTER_MS = 1500;

function tuneV8(flags: readonly string[]): void {
  void keepCompiled();
  for (const flag of flags) setFlagsFromString(flag);
}

/** Resolves with the exit code once the node has stopped on request. When the node cannot continue, this ends the process itself. */
export async function runNode(configPath: string): Promise<number> {
  process.umask(0o077);
  lendDigest(crc32);
  setTimeout(() => tuneV8([RARE_FULL_COLLECTIONS, EARLY_FREEING]), LOADED_AFTER_MS).unref();
  const logger = createLogger();
  // Node would print these as plain text. Experimental calls are no news: the runtime is shipped with the program.
  process.removeAllListeners('warning').on('warning', (err) => {
    if (err.name !== 'ExperimentalWarning') logger.warn({ err }, 'a warning of the runtime');
  });
  let loaded: LoadedConfig;
  try {
    loaded = loadConfig(configPath);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    logger.fatal(
      { exitCode: exitForConfig(error), systemError: systemErrorOf(error) } satisfies FatalLine,
      error.message,
    );
    return exitForConfig(error);
  }
  const { config, self } = loaded;
  const nodeLogger = logger.child({ nodeId: config.nodeId, node: self.name });
  let systemError: SystemError | undefined;
  const end = (code: NodeExitCode, error: unknown, message: string): never => {
    systemError = systemErrorOf(error);
    nodeLogger.fatal({ exitCode: code, systemError, err: error }, message);
    process.exit(code);
  };
  const endWith = ({ code, text }: Exit, error: unknown) => end(code, error, text);
  handleViolations((error) => endWith(exitForViolation(error), error));
  process.on('uncaughtException', (error) => end(nodeExitCodes.crashed, error, 'a bug: the node stops to be safe'));
  const stopAsked = new Promise<string>((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => resolve(signal));
  });
  process.on('SIGHUP', () => undefined);
  nodeLogger.info({ version: VERSION, pid: process.pid, cluster: config.clusterName }, 'starting');
  const serviceManager = serviceManagerOf(process.env, nodeLogger);
  let doing = 'it starts';
  serviceManager.starting(() => doing);
  const downtime = new Downtime({
    notePath: downtimePathOf(loaded.birthPath),
    supervisorSocket: process.env['NOTIFY_SOCKET'] ? null : join(dirname(configPath), nodeLayout.supervisorSocket),
    logger: nodeLogger,
  });
  const hooks = {
    downtime,
    fatalError: () => systemError,
    logger: nodeLogger,
    onProgress: (text: string) => {
      doing = text;
    },
    onTicked: () => serviceManager.alive(performance.now()),
    onDiskFailed: (error: unknown) => {
      const exit = exitForDisk(loaded.dataDir, error);
      const exitReason = exitReasonOf({ code: exit.code, signal: null });
      if (!(error instanceof InjectedDiskError))
        noteDiskExit(diskExitsPathOf(loaded.birthPath), {
          exitReason,
          systemError: systemErrorOf(error),
          atUnixMs: Date.now(),
        });
      return endWith(exit, error);
    },
    onStateDiverged: (reason: string) => end(nodeExitCodes.stateDiverged, null, `${reason}; a restart rebuilds it`),
    onSuperseded: (error: Error) => end(nodeExitCodes.superseded, null, error.message),
    onEntryDamaged: (error: Error) =>
      end(nodeExitCodes.entryDamaged, error, `${error.message}; starting again repairs it from the peers`),
  };
  const starting = downtime
    .waitOut(hooks.onProgress)
    .then(() => startNode(loaded, hooks))
    .catch((error: unknown) => endWith(exitForStart(loaded.dataDir, error), error));
  // An interrupted start leaves no more behind than a crash does, and the next start handles that.
  const node = await Promise.race([starting, stopAsked.then(() => null)]);
  if (node !== null) {
    tuneV8(COMPILE_THRESHOLDS);
    serviceManager.ready();
    void downtime.crashWhenDue();
    sleep(REHEARSE_AFTER_MS, null, { ref: false })
      .then(rehearseElections)
      .catch((error: unknown) => nodeLogger.warn({ err: error }, 'the rehearsal of an election failed'));
  }
  const signal = await stopAsked;
  serviceManager.stopping();
  if (node === null) {
    nodeLogger.info({ signal }, 'stopped before it had started');
    return nodeExitCodes.stopped;
  }
  nodeLogger.info({ signal }, 'stopping');
  try {
    await node.stop();
  } catch (error) {
    return end(nodeExitCodes.crashed, error, `the node did not stop cleanly: ${(error as Error).message}`);
  }
  nodeLogger.info('stopped');
  return nodeExitCodes.stopped;
}
