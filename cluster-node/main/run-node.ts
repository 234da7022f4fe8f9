/** `synod-node run`: the process around a node. It ends on SIGTERM, or when continuing would be unsafe. */
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { setNativeCrc32 } from '../shared/basics/digest.ts';
import { setInvariantHandler } from '../shared/basics/invariant.ts';
import { type NodeExitCode, nodeExitCodes } from '../shared/contract/common/exit-codes.ts';
import type { NodeExitDetails } from '../shared/contract/common/error-kinds.ts';
import { nodeLayout } from '../shared/contract/host/host-layout.ts';
import { DowntimeFault } from '../programs/supervisor/downtime.ts';
import { diskErrorExitsPathOf, recordDiskErrorExit } from '../monitoring/recorder/disk-exits.ts';
import { InjectedDiskError } from '../storage/disk-gate.ts';
import { downtimeFaultPathOf } from '../programs/supervisor/downtime-note.ts';
import type { SynodNode } from './node.ts';
import { startNode } from './start-node.ts';
import {
  type NodeExitStatus,
  exitDetailsOf,
  exitForConfigError,
  exitForDiskError,
  exitForStartError,
  exitForInvariantError,
} from './exits.ts';
import { tuneV8Compilers, tuneV8Heap } from '../server/process/v8-tuning.ts';
import { createLogger } from '../server/process/logger.ts';
import { ConfigError, type LoadedNodeConfig, loadNodeConfig } from '../server/startup/load-config.ts';
import { warmUpElections } from '../server/startup/rehearsal.ts';
import { serviceManagerOf } from '../server/process/service-manager.ts';
import { VERSION } from '../shared/basics/version.ts';
import { announceFailedStart } from '../services/alerts/fallback-channel.ts';
import type { FatalLogLine } from '../programs/supervisor/fatal-line.ts';

/** The warm-up is delayed so that the real election and waiting clients go first. */
const REHEARSE_AFTER_MS = 1500;

/** Resolves with the exit code once the node has stopped on request. When the node cannot continue, this ends the process itself. */
export async function runNode(configPath: string): Promise<number> {
  process.umask(0o077);
  setNativeCrc32(crc32);
  tuneV8Heap();
  const logger = createLogger();
  // Node.js would print warnings as plain text. Experimental APIs need no warning: the runtime ships with Synod.
  process.removeAllListeners('warning').on('warning', (err) => {
    if (err.name !== 'ExperimentalWarning') logger.warn({ err }, 'runtime warning');
  });
  let loaded: LoadedNodeConfig;
  try {
    loaded = loadNodeConfig(configPath);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const exitCode = exitForConfigError(error);
    const { systemError, lastError } = exitDetailsOf({ code: exitCode, text: error.message }, error);
    logger.fatal({ exitCode, systemError, lastError } satisfies FatalLogLine, error.message);
    return exitCode;
  }
  const { config, self } = loaded;
  const nodeLogger = logger.child({ nodeId: config.nodeId, node: self.name });
  let fatalExit: NodeExitDetails | undefined;
  let running: SynodNode | undefined;
  const logExit = (status: NodeExitStatus, error: unknown): NodeExitDetails => {
    fatalExit = exitDetailsOf(status, error);
    const { systemError, lastError } = fatalExit;
    nodeLogger.fatal({ exitCode: status.code, systemError, lastError, err: error }, status.text);
    return fatalExit;
  };
  const endWith = (status: NodeExitStatus, error: unknown): never => {
    const exit = logExit(status, error);
    try {
      // The peers could not tell an injected failure from a real one.
      if (!(error instanceof InjectedDiskError)) running?.announceExit(exit);
    } finally {
      process.exit(status.code);
    }
  };
  const end = (code: NodeExitCode, error: unknown, text: string) => endWith({ code, text }, error);
  setInvariantHandler((error) => endWith(exitForInvariantError(error), error));
  process.on('uncaughtException', (error) =>
    end(nodeExitCodes.crashed, error, 'the node hit a bug and is stopping as a precaution'),
  );
  const stopAsked = new Promise<string>((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => resolve(signal));
  });
  process.on('SIGHUP', () => undefined);
  nodeLogger.info({ version: VERSION, pid: process.pid, cluster: config.clusterName }, 'starting');
  const serviceManager = serviceManagerOf(process.env, nodeLogger);
  let doing = 'it is initializing';
  serviceManager.starting(() => doing);
  const downtime = new DowntimeFault({
    notePath: downtimeFaultPathOf(loaded.firstStartPath),
    supervisorSocket: process.env['NOTIFY_SOCKET'] ? null : join(dirname(configPath), nodeLayout.supervisorSocket),
    logger: nodeLogger,
  });
  const hooks = {
    downtime,
    fatalExit: () => fatalExit,
    logger: nodeLogger,
    onProgress: (text: string) => {
      doing = text;
    },
    onTicked: () => serviceManager.alive(performance.now()),
    onDiskFailed: (error: unknown) => {
      const exit = { ...exitForDiskError(loaded.dataDir, error), place: loaded.dataDir };
      if (!(error instanceof InjectedDiskError))
        recordDiskErrorExit(diskErrorExitsPathOf(loaded.firstStartPath), {
          ...exitDetailsOf(exit, error),
          atUnixMs: Date.now(),
        });
      return endWith(exit, error);
    },
    onStateDiverged: (reason: string) =>
      end(nodeExitCodes.stateDiverged, null, `${reason}; a restart rebuilds the state`),
    onSuperseded: (error: Error) => end(nodeExitCodes.superseded, null, error.message),
    onSnapshotStored: () =>
      end(
        nodeExitCodes.snapshotStored,
        null,
        "restarting to load a peer's snapshot, which does not fit into memory beside the old state",
      ),
    onEntryDamaged: (error: Error) =>
      end(nodeExitCodes.entryDamaged, error, `${error.message}; starting again repairs it from the peers`),
  };
  const starting = downtime
    .waitOut(hooks.onProgress)
    .then(() => startNode(loaded, hooks))
    .catch(async (error: unknown) => {
      const status = { ...exitForStartError(loaded.dataDir, error), place: loaded.dataDir };
      await announceFailedStart(loaded, logExit(status, error));
      process.exit(status.code);
    });
  // An interrupted start leaves no more behind than a crash does, and the next start handles that.
  const node = await Promise.race([starting, stopAsked.then(() => null)]);
  if (node !== null) {
    running = node;
    tuneV8Compilers();
    serviceManager.ready();
    void downtime.crashWhenDue();
    sleep(REHEARSE_AFTER_MS, null, { ref: false })
      .then(warmUpElections)
      .catch((error: unknown) => nodeLogger.warn({ err: error }, 'the rehearsal of an election failed'));
    node.warmUp.run().then(
      (outcome) => nodeLogger.info(outcome, 'the warm-up has ended'),
      (error: unknown) => nodeLogger.warn({ err: error }, 'the warm-up failed'),
    );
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
