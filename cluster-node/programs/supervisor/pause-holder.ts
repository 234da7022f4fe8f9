/**
 * `synod-node pause`: stops a node's process (SIGSTOP) and resumes it at a deadline. This process holds the pause: it
 * is started in a session of its own and needs neither the agent nor the SSH session nor the console. If it is killed,
 * the node's supervisor resumes the node (`pause-note.ts`), or systemd's watchdog restarts it.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { type NodePause, removeNodePauseFile, hostUptimeMs, writeNodePauseFile } from './pause-note.ts';
import {
  currentBootId,
  identifyProcess,
  isSameProcessAlive,
  type ProcessIdentity,
  signalProcess,
} from './process-identity.ts';

/** How often the holder checks that the node still exists. */
const POLL_INTERVAL_MS = 500;

/** The exit code if the pause file cannot be written: the node was not stopped. */
export const PAUSE_NOT_SAVED_EXIT_CODE = 3;

export interface NodePauseRequest extends Omit<NodePause, 'holder'> {
  /** Where the node's supervisor finds the pause file; null: systemd runs the node. */
  readonly nodeDir: string | null;
}

/** What follows the release on the command line of the holder. */
export function pauseHolderArguments({ faultId, node, untilUptimeMs, nodeDir }: NodePauseRequest): string[] {
  const { pid, startTime } = node;
  const words = ['pause', '--fault', faultId, '--pid', `${pid}`, '--start', startTime, '--until', `${untilUptimeMs}`];
  return nodeDir === null ? words : [...words, '--node-dir', nodeDir];
}

const argumentsSchema = z.object({
  fault: z.string().regex(/^f-[a-z0-9]{8}$/),
  pid: z.coerce.number().int().min(2),
  start: z.string().min(1),
  until: z.coerce.number().min(0),
  'node-dir': z.string().startsWith('/').optional(),
});

/** null: these are not the arguments of a pause. */
function parsePause(argv: readonly string[]): NodePauseRequest | null {
  try {
    const text = { type: 'string' } as const;
    const options = { fault: text, pid: text, start: text, until: text, 'node-dir': text };
    const { values } = parseArgs({ args: [...argv], options });
    const { fault, pid, start, until, 'node-dir': nodeDir = null } = argumentsSchema.parse(values);
    return { faultId: fault, node: { pid, startTime: start, bootId: currentBootId() }, untilUptimeMs: until, nodeDir };
  } catch {
    return null;
  }
}

/**
 * `argv` is what follows `pause`. Exit codes: 0 the node was resumed, 1 there was no such process, 2 usage error, 3
 * `PAUSE_NOT_SAVED_EXIT_CODE`.
 */
export async function runPauseHolder(argv: readonly string[]): Promise<number> {
  const pause = parsePause(argv);
  if (pause === null) {
    process.stderr.write(
      'usage: synod-node pause --fault ID --pid PID --start TICKS --until UPTIME_MS [--node-dir DIR]\n',
    );
    return 2;
  }
  const healed = new AbortController();
  // The host shuts down, the login's processes are ended, or somebody heals: in each case the node must be resumed
  // first.
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, () => healed.abort());
  const leftMs = () => pause.untilUptimeMs - hostUptimeMs();
  const { nodeDir, ...noted } = pause;
  const holder = identifyProcess(process.pid) as ProcessIdentity;
  try {
    if (nodeDir !== null) writeNodePauseFile(nodeDir, { ...noted, holder });
  } catch {
    return PAUSE_NOT_SAVED_EXIT_CODE;
  }
  try {
    if (!signalProcess(pause.node, 'SIGSTOP')) return 1;
    while (leftMs() > 0 && !healed.signal.aborted && isSameProcessAlive(pause.node))
      await delay(Math.min(POLL_INTERVAL_MS, leftMs()), undefined, { signal: healed.signal }).catch(() => undefined);
  } finally {
    signalProcess(pause.node, 'SIGCONT');
    if (nodeDir !== null) removeNodePauseFile(nodeDir, { holder });
  }
  return 0;
}

/** The holder that has paused this process or is about to; null: there is none. */
export function findNodePause(node: ProcessIdentity): NodePause | null {
  for (const entry of readdirSync('/proc')) {
    if (!/^\d+$/.test(entry)) continue;
    const pause = pauseOfCommandLine(entry);
    if (pause?.node.pid !== node.pid || pause.node.startTime !== node.startTime) continue;
    const holder = identifyProcess(Number(entry));
    if (holder) return { ...pause, holder };
  }
  return null;
}

function pauseOfCommandLine(pid: string): NodePauseRequest | null {
  try {
    const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').slice(0, -1);
    const at = words.indexOf('pause');
    return at === -1 || !isOfThisUser(pid) ? null : parsePause(words.slice(at + 1));
  } catch {
    // The process ended meanwhile, or it belongs to another user.
    return null;
  }
}

/**
 * Checks the process's owner, because any user can start a process with a holder's arguments. Uses the real UID, which
 * a setuid program inherits from its caller.
 */
function isOfThisUser(pid: string): boolean {
  const realUid = /^Uid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(realUid) === process.getuid?.();
}
