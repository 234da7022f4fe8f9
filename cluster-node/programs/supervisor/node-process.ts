/**
 * Keeps one node process running: starts it, notices its end, decides by the restart policy, stops it. Everything
 * happens on one thread and in response to three events: a request, the exit of a process, or the end of a back-off
 * delay.
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync } from 'node:fs';
import { join } from 'node:path';
import { exitReasonOf } from '../../shared/contract/common/exit-codes.ts';
import { toErrorLine } from '../../shared/contract/common/last-error.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { appendToExitFile } from '../../monitoring/recorder/exit-log.ts';
import { readOomKillCount } from '../../monitoring/recorder/host-figures.ts';
import type { SupervisorStatus } from './control.ts';
import { readDowntimeFaultSync } from './downtime-note.ts';
import { launchRelease, nodeProcessArguments, readLaunchConfig } from './launch.ts';
import {
  appendSupervisorLine,
  lastLogLinesSince,
  logLineMessage,
  logFileSize,
  openLogFile,
  type SupervisorMessage,
} from './node-log.ts';
import { identifyProcess, isSameProcessAlive, type ProcessIdentity, signalProcess } from './process-identity.ts';
import {
  decideRestart,
  MAX_RESTART_ATTEMPT_MS,
  describeExit,
  type NodeExit,
  type RestartDecision,
  restartAfterFastExit,
} from './restart-policy.ts';
import { removePidFile, writePidFile } from './run-records.ts';
import { callFailedError } from './socket-call.ts';
import { describeFatalOutput, exitInLogLine } from './fatal-line.ts';

/** Polling interval for an adopted node, which is not a child of this process. */
const ADOPTED_POLL_MS = 100;
/** The kernel counts OOM kills for the whole host, so only a kill within this time is attributed to the node. */
const OOM_POLL_MS = 60_000;
/** Time from SIGTERM to SIGKILL. A leader needs far less than this to hand over and sync. */
const STOP_GRACE_MS = 10_000;
const REASON_LINES = 5;
/** Enough to reach the lines before a stack trace. */
const OUTPUT_LINES = 300;
/** Temporary reasons why a process could not be started: out of memory, processes or file descriptors. */
const passingCodes: ReadonlySet<unknown> = new Set(['EAGAIN', 'ENOMEM', 'EMFILE', 'ENFILE']);

/** One process from its start to its end. */
interface Life {
  readonly identity: ProcessIdentity;
  readonly startedAtMs: number;
  /** Size of the log when the process started; everything after it is from this run. */
  readonly logOffset: number;
  readonly ended: Promise<void>;
  /** Its exit was requested. */
  endRequested: boolean;
}

export class NodeProcessManager {
  readonly #nodeDir: string;
  readonly #logPath: string;
  #life: Life | null = null;
  #state: SupervisorStatus['state'] = 'restarting';
  #reason: string | null = null;
  #exit: SupervisorStatus['triedAfter'];
  #restarts = 0;
  #fastExits = 0;
  #isFailing = false;
  #pause: NodeJS.Timeout | null = null;

  constructor(nodeDir: string) {
    this.#nodeDir = nodeDir;
    this.#logPath = join(nodeDir, nodeLayout.logFile);
  }

  status(): SupervisorStatus {
    const isYoung = this.#life !== null && performance.now() - this.#life.startedAtMs < MAX_RESTART_ATTEMPT_MS;
    return {
      supervisorPid: process.pid,
      state: this.#state,
      node: this.#life?.identity ?? null,
      restarts: this.#restarts,
      isFailing: this.#isFailing,
      reason: this.#reason,
      ...(this.#reason !== null && this.#exit),
      ...(isYoung && this.#fastExits > 1 && { triedAfter: this.#exit }),
    };
  }

  /** Takes over a node that an earlier supervisor left running. */
  adopt(identity: ProcessIdentity): void {
    this.#say('warn', `found the node already running as pid ${identity.pid}: monitoring it`);
    const ended = new Promise<void>((resolve) => {
      const poll = setInterval(() => {
        if (isSameProcessAlive(identity)) return;
        clearInterval(poll);
        resolve();
      }, ADOPTED_POLL_MS);
    });
    this.#begin(identity, ended, () => ({ code: null, signal: null }));
  }

  /**
   * Starts the node. A program that cannot be started leaves the state `failed` with the reason, unless the cause is
   * temporary.
   */
  start(): void {
    const nodeDir = this.#nodeDir;
    this.#pause = null;
    let child: ChildProcess;
    const output = openLogFile(this.#logPath);
    try {
      const launch = readLaunchConfig(nodeDir);
      this.#say('info', `starting ${launch.runtime} ${launch.release}`);
      child = launchRelease(launch, {
        nodeDir,
        arguments: nodeProcessArguments(nodeDir),
        output: output ?? 'ignore',
        detached: false,
      });
    } catch (error) {
      this.#failToStart(error as Error);
      return;
    } finally {
      if (output !== null) closeSync(output);
    }
    this.#watch(child);
  }

  /** SIGKILL to the node; it is started again at once. Throws CallFailedError when there is none. */
  kill(): number {
    const life = this.#life;
    if (!life) throw callFailedError('notRunning', 'the node is not running', 'start it first');
    life.endRequested = true;
    if (!signalProcess(life.identity, 'SIGKILL')) throw callFailedError('notRunning', 'the node had just exited');
    return life.identity.pid;
  }

  /** Stops the node if it runs and starts it again, with all counters at zero. */
  async restart(): Promise<SupervisorStatus> {
    if (this.#state === 'stopping')
      throw callFailedError('refused', 'the node is being stopped', 'start it afterwards');
    this.#cancelPause();
    this.#fastExits = 0;
    this.#isFailing = false;
    if (this.#life) await this.#terminate(this.#life);
    else this.start();
    this.#restarts = 0;
    return this.status();
  }

  /** Stops the node permanently. */
  async stop(): Promise<void> {
    this.#state = 'stopping';
    this.#cancelPause();
    if (this.#life) await this.#terminate(this.#life);
  }

  #watch(child: ChildProcess): void {
    let exit: Pick<NodeExit, 'code' | 'signal'> = { code: null, signal: null };
    const ended = new Promise<void>((resolve) => {
      child.once('exit', (code, signal) => {
        exit = { code, signal };
        resolve();
      });
    });
    child.once('error', (error) => {
      // Errors with a running child, such as a failed signal, are reported where the action was requested.
      if (child.pid === undefined) this.#failToStart(error);
    });
    if (child.pid === undefined) return;
    // A child stays in the process table, at least as a zombie, until this process reaps it, so its pid cannot have been
    // reused.
    const identity = identifyProcess(child.pid) ?? { pid: child.pid, startTime: 'ended at once', bootId: '' };
    this.#begin(identity, ended, () => exit);
  }

  #begin(identity: ProcessIdentity, ended: Promise<void>, exit: () => Pick<NodeExit, 'code' | 'signal'>): void {
    // The kernel counts an OOM kill before the process ends, so compare with the second to last reading.
    let oomKills = [readOomKillCount(), readOomKillCount()];
    const checking = setInterval(
      () => (oomKills = [...oomKills.slice(1), readOomKillCount()]),
      OOM_POLL_MS / 2,
    ).unref();
    const life: Life = {
      identity,
      startedAtMs: performance.now(),
      logOffset: logFileSize(this.#logPath),
      ended: ended.then(() => {
        clearInterval(checking);
        const isKilled = exit().signal === 'SIGKILL' && !life.endRequested;
        this.#end(life, {
          ...exit(),
          isOutOfMemory: isKilled && (readOomKillCount() ?? 0) > (oomKills[0] ?? Infinity),
        });
      }),
      endRequested: false,
    };
    this.#life = life;
    this.#state = 'running';
    this.#isFailing = false;
    this.#reason = null;
    try {
      writePidFile(this.#nodeDir, 'node', identity);
    } catch (error) {
      // The disk may be full. Without a pid file, the node is found by its command line.
      this.#say('warn', `the node's pid could not be recorded: ${(error as Error).message}`);
    }
  }

  #end(life: Life, exit: Pick<NodeExit, 'code' | 'signal' | 'isOutOfMemory'>): void {
    this.#life = null;
    removePidFile(this.#nodeDir, 'node');
    const status = life.endRequested ? 'requested' : String(exit.signal?.slice('SIG'.length) ?? exit.code ?? '');
    appendToExitFile(join(this.#nodeDir, nodeLayout.exits), { atUnixMs: Date.now(), status });
    if (this.#state === 'stopping') {
      this.#say('info', `stopped: ${describeExit(exit)}`);
      return;
    }
    const livedMs = performance.now() - life.startedAtMs;
    const lastLines = lastLogLinesSince(this.#logPath, life.logOffset, OUTPUT_LINES);
    const fault = readDowntimeFaultSync(join(this.#nodeDir, nodeLayout.downtime));
    const onRequest = life.endRequested || fault?.node.pid === life.identity.pid;
    const decision = decideRestart(this.#fastExits, { ...exit, livedMs, onRequest });
    const own = lastLines.map(exitInLogLine).findLast(Boolean);
    const how = onRequest ? null : (exit.signal ?? (exit.code ? `exit status ${exit.code}` : null));
    this.#exit = {
      exitReason: exit.isOutOfMemory ? 'outOfMemory' : exitReasonOf(exit),
      systemError: own?.systemError,
      lastError: own?.lastError ?? (how === null ? undefined : describeFatalOutput(how, lastLines)),
    };
    this.#carryOut(decision, lastLines.slice(-REASON_LINES).map(logLineMessage));
  }

  #failToStart(error: Error): void {
    if (this.#state === 'stopping') return;
    this.#exit = { exitReason: 'notStarted', lastError: toErrorLine(error.message) };
    const why = `the node cannot be started: ${error.message}`;
    if (!passingCodes.has((error as NodeJS.ErrnoException).code)) this.#fail(why);
    else this.#carryOut(restartAfterFastExit(this.#fastExits + 1, why), []);
  }

  #carryOut(decision: RestartDecision, lastLines: readonly string[]): void {
    const reason = [decision.why, ...lastLines].join('\n');
    if (decision.kind === 'giveUp') {
      this.#fail(reason);
      return;
    }
    this.#fastExits = decision.fastExits;
    this.#isFailing = decision.isFailing;
    this.#restarts += 1;
    this.#sayWithExit(decision.isFailing ? 'error' : 'warn', `${decision.why}; starting it in ${decision.afterMs} ms`);
    if (decision.afterMs === 0) {
      this.start();
      return;
    }
    this.#state = 'restarting';
    this.#reason = reason;
    this.#pause = setTimeout(() => this.start(), decision.afterMs);
  }

  async #terminate(life: Life): Promise<void> {
    life.endRequested = true;
    signalProcess(life.identity, 'SIGTERM');
    const impatience = setTimeout(() => {
      this.#say('warn', `the node did not exit within ${STOP_GRACE_MS} ms of SIGTERM: sending SIGKILL`);
      signalProcess(life.identity, 'SIGKILL');
    }, STOP_GRACE_MS);
    await life.ended;
    clearTimeout(impatience);
  }

  #fail(reason: string): void {
    this.#life = null;
    this.#state = 'failed';
    this.#reason = reason;
    this.#sayWithExit('error', `left down: ${reason}`);
  }

  /** Nothing is known about the exit of an adopted node. */
  #sayWithExit(level: 'warn' | 'error', msg: string): void {
    const isKnown = this.#exit?.exitReason !== 'unknown' || this.#exit.lastError !== undefined;
    this.#say(level, { msg, exit: isKnown ? this.#exit : undefined });
  }

  #cancelPause(): void {
    if (this.#pause) clearTimeout(this.#pause);
    this.#pause = null;
  }

  #say(level: 'info' | 'warn' | 'error', message: SupervisorMessage): void {
    appendSupervisorLine(this.#logPath, level, message);
  }
}
