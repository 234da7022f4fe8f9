/**
 * The pause file in the node's run folder. The pause's holder may be killed, and a stopped node cannot resume itself,
 * so the file tells its supervisor to resume it. Without the file, somebody else has stopped the node (a debugger,
 * say), and it stays stopped.
 */
import { readFileSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { hasProcessExited, isProcessSuspended, processIdentitySchema, signalProcess } from './process-identity.ts';
import { replaceJsonFile } from './run-records.ts';

/** A healthy holder resumes the node well within this time after the deadline. */
const LATE_MS = 500;

const heldPauseSchema = z.object({
  faultId: z.string(),
  node: processIdentitySchema,
  /** On the host's boot clock, which no change of the date moves. */
  untilUptimeMs: z.number(),
  /** The process that ends the pause. */
  holder: processIdentitySchema,
});
export type NodePause = Readonly<z.infer<typeof heldPauseSchema>>;

export function hostUptimeMs(): number {
  return uptime() * 1000;
}

function notePath(nodeDir: string): string {
  return join(nodeDir, nodeLayout.pause);
}

/** Must be written before the node is stopped. */
export function writeNodePauseFile(nodeDir: string, pause: NodePause): void {
  replaceJsonFile(notePath(nodeDir), pause);
}

/** Keeps the file if it belongs to another pause, which may have begun meanwhile. */
export function removeNodePauseFile(nodeDir: string, { holder }: Pick<NodePause, 'holder'>): void {
  const path = notePath(nodeDir);
  try {
    const noted = tryParseJson(heldPauseSchema, readFileSync(path, 'utf8'))?.holder;
    if (noted?.pid === holder.pid && noted.startTime === holder.startTime) rmSync(path, { force: true });
  } catch {
    // There is no pause file, or the disk failed. A leftover file whose processes have ended is harmless.
  }
}

/**
 * Resumes the node if Synod paused it and the holder is gone or has missed the deadline. Returns the pause that it
 * ended; null: there was none.
 */
export async function endAbandonedNodePause(nodeDir: string): Promise<NodePause | null> {
  const pause = tryParseJson(heldPauseSchema, await readFile(notePath(nodeDir), 'utf8').catch(() => ''));
  if (pause === null) return null;
  if (!hasProcessExited(pause.holder) && hostUptimeMs() < pause.untilUptimeMs + LATE_MS) return null;
  const wasStopped = isProcessSuspended(pause.node) && signalProcess(pause.node, 'SIGCONT');
  removeNodePauseFile(nodeDir, pause);
  return wasStopped ? pause : null;
}
