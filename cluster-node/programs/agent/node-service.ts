/** Operations on a node's service, whether a supervisor or systemd runs it. */
import type { LogPage, LogPageRequest } from '../../shared/contract/calls/log-page.ts';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';

export interface NodeService {
  /**
   * Never throws: a state that cannot be determined is `unknown`, with the reason. Only the sampler passes `timeoutMs`,
   * because samples must be on time. Callers that act on the state use the normal request timeout.
   */
  state(timeoutMs?: number): Promise<ServiceState>;
  /**
   * Starts the node if it is not running, and waits until it answers. A node that stayed alive and busy for the whole
   * wait without answering is `running`, with a reason. Throws CallFailedError with the reason and the last log lines.
   */
  start(): Promise<ServiceState>;
  /** Stops the node if it runs, then behaves like `start`. */
  restart(): Promise<ServiceState>;
  /** Resolves when the node's process is gone. */
  stop(): Promise<ServiceState>;
  /** SIGKILL to the node's process, which is then started again. */
  kill(): Promise<{ killedPid: number }>;
  /** The last lines of the node's log, at most `lines`, oldest first. */
  tailLog(lines: number): Promise<string[]>;
  logPage(request: LogPageRequest): Promise<LogPage>;
}
