/**
 * The node's side of faults that end its process. The node records the deadline and exits. Its supervisor or systemd
 * starts a new process as usual, and that one waits for the deadline before it opens a port or its data. So the fault
 * ends without anybody having to start the node.
 */
import { existsSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { AdminCallError } from '../../server/admin/admin-socket.ts';
import { faultName, type NodeFaultLease } from '../../shared/contract/faults/fault.ts';
import type { DowntimeFaultHolder } from '../../server/admin/effects.ts';
import { callSupervisor } from './control.ts';
import {
  type DowntimeFaultLease,
  hostMonotonicMs,
  readDowntimeFaultSync,
  remainingDowntimeMs,
} from './downtime-note.ts';
import { currentBootId, identifyProcess } from './process-identity.ts';
import { replaceJsonFile } from './run-records.ts';

const POLL_INTERVAL_MS = 50;
const SUPERVISOR_TIMEOUT_MS = 15_000;
/** A crash loop stops crashing the node this long before its deadline, because systemd takes a second to restart the node. */
const LAST_CRASH_MS = 1000;

interface DowntimeFaultOptions {
  readonly notePath: string;
  /** null: systemd runs the node. */
  readonly supervisorSocket: string | null;
  readonly logger: Logger;
}

export class DowntimeFault implements DowntimeFaultHolder {
  /** An injected fault ended the previous run. */
  readonly wasInjected: boolean;
  readonly #options: DowntimeFaultOptions;

  constructor(options: DowntimeFaultOptions) {
    this.#options = options;
    this.wasInjected = existsSync(options.notePath);
  }

  arm({ faultId, fault, ttlMs }: NodeFaultLease): void {
    const held = this.#note();
    if (held) {
      const message = `the node already has fault ${held.faultId} (${faultName(held.fault.kind)})`;
      throw new AdminCallError({ kind: 'refused', message, nextStep: 'heal that fault first' });
    }
    replaceJsonFile(this.#options.notePath, {
      faultId,
      fault,
      node: identifyProcess(process.pid),
      fromMs: hostMonotonicMs(),
      untilMs: hostMonotonicMs() + ttlMs,
    });
  }

  endProcess(signal: 'SIGTERM' | 'SIGKILL'): void {
    const { supervisorSocket, logger } = this.#options;
    // Send the answer to the injection first.
    setImmediate(() => {
      if (supervisorSocket === null) return void process.kill(process.pid, signal);
      // Let the supervisor send the signal, so that it restarts without back-off. If the supervisor is gone, keep running.
      callSupervisor(supervisorSocket, signal === 'SIGKILL' ? 'kill' : 'restart', SUPERVISOR_TIMEOUT_MS).catch(
        (err: unknown) => {
          logger.warn({ err }, 'abandoning the fault: the supervisor did not terminate this process');
          this.#removeNote();
        },
      );
    });
  }

  /** Resolves when no fault keeps the node from starting. */
  async waitOut(onProgress: (doing: string) => void): Promise<void> {
    const note = this.#note();
    if (note === null || note.fault.kind === 'crashLoop') return;
    const { logger } = this.#options;
    const doing = `fault ${note.faultId} (${faultName(note.fault.kind)}) keeps it down`;
    onProgress(doing);
    logger.warn({ remainingMs: Math.round(remainingDowntimeMs(note)) }, doing);
    while (this.#note()) await sleep(POLL_INTERVAL_MS);
    logger.info(`fault ${note.faultId} ended: ${remainingDowntimeMs(note) > 0 ? 'healed' : 'expired'}`);
  }

  /** Continues a crash loop, if there is one. Call this once the node has started. */
  async crashWhenDue(): Promise<void> {
    const note = this.#note();
    if (note?.fault.kind !== 'crashLoop') return;
    const dueMs = performance.now() + note.fault.upMs;
    while (this.#note()?.faultId === note.faultId) {
      if (performance.now() >= dueMs && remainingDowntimeMs(note) > LAST_CRASH_MS) return this.endProcess('SIGKILL');
      await sleep(POLL_INTERVAL_MS);
    }
  }

  /** Returns the downtime record, and removes it if it is no longer valid. */
  #note(): DowntimeFaultLease | null {
    const note = readDowntimeFaultSync(this.#options.notePath);
    if (note?.node.bootId === currentBootId()) return note;
    this.#removeNote();
    return null;
  }

  #removeNote(): void {
    try {
      rmSync(this.#options.notePath, { force: true });
    } catch (err) {
      this.#options.logger.warn({ err }, 'the record of a fault cannot be removed');
    }
  }
}
