/**
 * Starts, stops and queries a node that the host's systemd runs, with the same calls as for a supervised node. systemd
 * finishes a request even if this agent dies.
 */

import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { CallError } from '../../shared/contract/calls/admin.ts';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { recordRequestedKill } from '../../monitoring/recorder/exit-log.ts';
import { logLineMessage } from '../supervisor/node-log.ts';
import {
  identifyProcess,
  isSameProcessAlive,
  type ProcessIdentity,
  signalProcess,
} from '../supervisor/process-identity.ts';
import { CallFailedError, callFailedError } from '../supervisor/socket-call.ts';
import { probeAdminSocket, STILL_LOADING_MESSAGE, unknownServiceState } from './answering.ts';
import { singleFlight, withTimeout } from '../../server/process/bounded.ts';
import { pageOfJournal, tailJournal } from './journal-pages.ts';
import { agentTimeoutsMs } from './limits.ts';
import type { SystemdNodeFolder } from './node-folders.ts';
import type { NodeService } from './node-service.ts';
import { isUsingCpu } from './still-working.ts';
import { runSystemctl } from './systemctl.ts';
import {
  parseSystemdUnitStatus,
  SYSTEMD_UNIT_PROPERTIES,
  serviceStateOf,
  type SystemdUnitStatus,
} from './unit-status.ts';
import type { ProcessLogEntry } from '../../shared/contract/calls/log-page.ts';
import { lastExitInLog } from './logged-exits.ts';
import { describeExitReason, readLastNodeRunEnd } from '../../monitoring/recorder/last-run.ts';
import { MAX_RESTART_ATTEMPT_MS } from '../supervisor/restart-policy.ts';

/** A node counts as failing once systemd has restarted it this many times since the start request. */
const FAILING_RESTARTS = 3;
const WORKING_FOR_MS = 500;
/** Polling systemd more often would load a busy host as much as the start itself. */
const ASK_WHILE_STARTING_INTERVAL_MS = 1_000;
const ASK_WHILE_ENDING_INTERVAL_MS = 200;
const ASK_NODE_INTERVAL_MS = 100;
/** systemd may have given up on a unit whose process does not exit, for example on a hanging disk. */
const ASK_OF_RUNNING_INTERVAL_MS = 10_000;
const REASON_LINES = 5;
/** Enough journal lines to find an exit and its stack trace behind the first lines of the next run. */
const EXIT_LINES = 100;
const FAILURE_LINES = 12;

export function systemdService(folder: SystemdNodeFolder): NodeService {
  return {
    state: (timeoutMs) => serviceState(folder, timeoutMs),
    start: () => startNode(folder),
    restart: () => restartNode(folder),
    stop: () => stopNode(folder),
    kill: () => killNode(folder),
    tailLog: (lines) => tailJournal(folder.unit, lines),
    logPage: (request) => pageOfJournal(folder.unit, request),
  };
}

interface SeenRunning {
  readonly process: ProcessIdentity;
  readonly state: ServiceState;
  /** Time from `performance.now()`. */
  readonly atMs: number;
}

/** Units last seen running. While the process lives the unit almost always still runs, so systemd need not be asked every second. */
const running = new Map<string, SeenRunning>();

/** Units last seen between two start attempts. systemd forgets how a run ended as soon as it starts the next. */
const failing = new Map<string, Omit<SeenRunning, 'process'>>();

async function serviceState(folder: SystemdNodeFolder, timeoutMs = agentTimeoutsMs.answer): Promise<ServiceState> {
  const known = running.get(folder.unit);
  if (known && performance.now() - known.atMs < ASK_OF_RUNNING_INTERVAL_MS && isSameProcessAlive(known.process))
    return known.state;
  running.delete(folder.unit);
  try {
    const status = await showUnit(folder, timeoutMs);
    const state = serviceStateOf(folder.nodeId, folder.unit, status);
    const process = status.state === 'running' && status.mainPid !== null ? identifyProcess(status.mainPid) : null;
    if (process !== null) running.set(folder.unit, { process, state, atMs: performance.now() });
    const failed = failing.get(folder.unit);
    const isNextTry = status.state === 'starting' && status.restarts > 1;
    if (isNextTry && failed && performance.now() - failed.atMs < MAX_RESTART_ATTEMPT_MS) return failed.state;
    failing.delete(folder.unit);
    if (isNextTry) return { ...state, ...(await whyTriedAgain(folder, status)) };
    if (status.state !== 'failed' && status.state !== 'restarting') return state;
    const down = { ...state, ...(await whyDown(folder, status)) };
    if (status.state === 'restarting') failing.set(folder.unit, { state: down, atMs: performance.now() });
    return down;
  } catch (error) {
    return unknownServiceState(folder.nodeId, `systemd cannot be queried: ${(error as Error).message}`);
  }
}

async function showUnit({ unit }: SystemdNodeFolder, timeoutMs: number): Promise<SystemdUnitStatus> {
  const shown = ['show', '--property', SYSTEMD_UNIT_PROPERTIES, unit];
  return parseSystemdUnitStatus(await systemctl(shown, timeoutMs));
}

function systemctl(words: readonly string[], timeoutMs: number): Promise<string> {
  return runSystemctl({ scope: 'system', arguments: words, timeoutMs });
}

/** The end of each unit's journal. It changes little within one state of a run, but is requested every second. */
const tails = new Map<string, { readonly of: string; readonly entries: readonly ProcessLogEntry[] }>();

async function tailOf(
  { unit }: SystemdNodeFolder,
  { state, invocation }: SystemdUnitStatus,
): Promise<readonly ProcessLogEntry[]> {
  const of = `${invocation} ${state}`;
  const known = tails.get(unit);
  if (known?.of === of) return known.entries;
  const page = await pageOfJournal(unit, { from: { kind: 'end' }, take: 'before', lines: EXIT_LINES }).catch(
    () => null,
  );
  const entries = page?.entries ?? [];
  tails.set(unit, { of, entries });
  return entries;
}

async function whyDown(folder: SystemdNodeFolder, status: SystemdUnitStatus): Promise<Partial<ServiceState>> {
  const entries = await tailOf(folder, status);
  const exit = lastExitInLog(entries);
  const forMemory = status.signal === undefined ? null : await endForMemory(folder);
  const logged = exit?.exitReason === status.exitReason ? exit : undefined;
  return {
    ...forMemory,
    reason: [
      (forMemory ?? status).reason,
      ...entries.slice(-REASON_LINES).map(({ line }) => logLineMessage(line)),
    ].join('\n'),
    systemError: logged?.systemError,
    lastError: logged?.lastError ?? status.signal,
  };
}

/** Checks the flight record for an out-of-memory kill. systemd detects those only with cgroup v2, which RHEL 8 does not use. */
async function endForMemory({
  dataDir,
}: SystemdNodeFolder): Promise<Pick<ServiceState, 'reason' | 'exitReason'> | null> {
  const end = await withTimeout(lastRunIn(dataDir), agentTimeoutsMs.diskInSample, null);
  return end?.dataDir === dataDir && end.way === 'outOfMemory'
    ? { reason: `the node ${end.text}`, exitReason: end.way }
    : null;
}

const lastRunIn = singleFlight(async (dataDir: string) => ({
  dataDir,
  ...(await readLastNodeRunEnd(dataDir).catch(() => null)),
}));

/** Reads from the journal why the unit restarted, if the agent missed the gap between two attempts. Empty: no recent failure. */
async function whyTriedAgain(folder: SystemdNodeFolder, status: SystemdUnitStatus): Promise<Partial<ServiceState>> {
  const exit = lastExitInLog(await tailOf(folder, status));
  if (exit === undefined || exit.exitReason === 'stopped' || Date.now() - exit.atUnixMs > MAX_RESTART_ATTEMPT_MS)
    return {};
  const { exitReason, systemError, lastError } = exit;
  return {
    state: 'restarting',
    pid: null,
    reason: `the node ${describeExitReason(exitReason)}`,
    exitReason,
    systemError,
    lastError,
  };
}

async function startNode(folder: SystemdNodeFolder): Promise<ServiceState> {
  const before = await showUnit(folder, agentTimeoutsMs.answer);
  await takeUpAgain(folder, before);
  await ask('start', folder);
  return waitUntilAnswering(folder, { restarts: before.state === 'running' ? before.restarts : 0, endedLife: null });
}

async function restartNode(folder: SystemdNodeFolder): Promise<ServiceState> {
  const before = await showUnit(folder, agentTimeoutsMs.answer);
  await takeUpAgain(folder, before);
  await ask('restart', folder);
  return waitUntilAnswering(folder, { restarts: 0, endedLife: before.invocation || null });
}

/** Clears the unit's failure count, since an operator requested this start. */
async function takeUpAgain(folder: SystemdNodeFolder, { state }: SystemdUnitStatus): Promise<void> {
  if (state === 'absent')
    throw callFailedError('failed', `systemd has no unit ${folder.unit}`, 'provision the node again');
  if (state === 'failed' || state === 'restarting') await ask('reset-failed', folder);
}

/** Returns when systemd has queued the request. */
async function ask(verb: 'start' | 'restart' | 'reset-failed', { unit }: SystemdNodeFolder): Promise<void> {
  running.delete(unit);
  const words = verb === 'reset-failed' ? [verb, unit] : [verb, '--no-block', unit];
  await systemctl(words, agentTimeoutsMs.answer);
}

interface Before {
  readonly restarts: number;
  /** The invocation of the unit that must have ended first. */
  readonly endedLife: string | null;
}

async function waitUntilAnswering(folder: SystemdNodeFolder, before: Before): Promise<ServiceState> {
  const deadline = performance.now() + agentTimeoutsMs.start;
  let firstPid: number | null = null;
  for (;;) {
    const status = await showUnit(folder, agentTimeoutsMs.answer);
    const { state, mainPid, invocation } = status;
    const isNewLife = invocation !== '' && invocation !== before.endedLife;
    const failedAgain = state === 'restarting' && status.restarts - before.restarts >= FAILING_RESTARTS;
    if ((state === 'failed' && isNewLife) || failedAgain)
      throw await startFailure(folder, whyFailing(status, failedAgain), {
        kind: 'failed',
        exitReason: status.exitReason,
      });
    firstPid ??= mainPid;
    const admin = isNewLife && mainPid !== null ? await probeAdminSocket(folder) : null;
    if (state === 'running' && admin?.starting === null) return serviceStateOf(folder.nodeId, folder.unit, status);
    if (performance.now() > deadline) {
      const running = serviceStateOf(folder.nodeId, folder.unit, status);
      // The node may have to wait for a snapshot from a peer, and reports that.
      if (admin?.starting) return { ...running, reason: admin.starting };
      // A long log takes time to read; the admin socket opens only afterwards.
      if (mainPid !== null && mainPid === firstPid && (await isUsingCpu(mainPid, WORKING_FOR_MS)))
        return { ...running, reason: STILL_LOADING_MESSAGE };
      const waited = `it did not respond on ${folder.adminSocket} within ${formatDuration(agentTimeoutsMs.start)}`;
      throw await startFailure(folder, status.reason ? `${waited}; ${status.reason}` : waited, {
        kind: 'timeout',
        exitReason: status.exitReason,
      });
    }
    // The process that is stopping may still answer.
    await (isNewLife ? untilAnswering(folder) : pause(ASK_WHILE_ENDING_INTERVAL_MS));
  }
}

/** Waits until the node answers, or until it is time to poll systemd again. */
async function untilAnswering(folder: SystemdNodeFolder): Promise<void> {
  const until = performance.now() + ASK_WHILE_STARTING_INTERVAL_MS;
  do await pause(ASK_NODE_INTERVAL_MS);
  while ((await probeAdminSocket(folder))?.starting !== null && performance.now() < until);
}

function whyFailing({ reason, restarts }: SystemdUnitStatus, failedAgain: boolean): string {
  const why = reason ?? 'for an unknown reason';
  return failedAgain ? `${why}; systemd has restarted it ${restarts} times in a row and keeps trying` : why;
}

async function startFailure(folder: SystemdNodeFolder, why: string, facts: Pick<CallError, 'kind' | 'exitReason'>) {
  const lines = await tailJournal(folder.unit, FAILURE_LINES).catch(() => []);
  const message = [
    `node ${folder.nodeId} did not start: ${why}`,
    'last lines of its log:',
    ...lines.map(logLineMessage),
  ].join('\n');
  const nextStep = `check 'journalctl -u ${folder.unit}', fix the cause, then start the node again`;
  return new CallFailedError({ ...facts, message, nextStep });
}

async function stopNode(folder: SystemdNodeFolder): Promise<ServiceState> {
  const { unit } = folder;
  if ((await showUnit(folder, agentTimeoutsMs.answer)).state !== 'absent') {
    await systemctl(['stop', unit], agentTimeoutsMs.stop);
    // The stop was requested, so do not leave the unit marked as failed.
    if ((await showUnit(folder, agentTimeoutsMs.answer)).state === 'failed') await ask('reset-failed', folder);
  }
  return serviceState(folder);
}

async function killNode(folder: SystemdNodeFolder): Promise<{ killedPid: number }> {
  const { mainPid } = await showUnit(folder, agentTimeoutsMs.answer);
  const node = mainPid === null ? null : identifyProcess(mainPid);
  if (node) recordRequestedKill(join(dirname(folder.downtimePath), nodeLayout.exits));
  if (!node || !signalProcess(node, 'SIGKILL')) {
    throw callFailedError('notRunning', `node ${folder.nodeId} is not running`, 'start it first');
  }
  return { killedPid: node.pid };
}
