/**
 * The file of the operation lock, one for each cluster on each of its hosts. It prevents two consoles from changing a
 * cluster at the same time. Its time is measured by the host's boot clock, which nobody can set. The first lines are
 * read and written by the host's shell (`host-scripts.ts`), so each of these fields is on its own line.
 */
import * as z from 'zod';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';

/**
 * Seconds until the lock expires, unless it is renewed. Long enough for a laptop that sleeps briefly, or a slow host.
 */
export const OPERATION_LOCK_TTL_SECONDS = 90;

export const operationLockOwnerSchema = z.object({
  who: z.string(),
  consoleId: z.string(),
  operationId: z.string(),
  title: z.string(),
  /** On that console's clock. */
  sinceUnixMs: z.number(),
});
export type OperationLockOwner = z.infer<typeof operationLockOwnerSchema>;

const lockFileSchema = z.object({
  formatVersion: z.literal(1),
  /** Identifies the boot that `expiresUptimeSeconds` belongs to. */
  bootId: z.string(),
  expiresUptimeSeconds: z.number(),
  ttlSeconds: z.number(),
  /** Result of `consoleLockHolderId` for the console. It may take over its own lock at any time. */
  holder: z.string(),
  /** Identifies the operation that holds the lock. Only that operation can renew or release it. */
  token: z.string(),
  owner: operationLockOwnerSchema,
});
type LockFile = z.infer<typeof lockFileSchema>;

/** The part that the console provides. It follows the host's lines. */
export function lockFileLines(lock: Omit<LockFile, 'formatVersion' | 'bootId' | 'expiresUptimeSeconds'>): string {
  return `${JSON.stringify(lock, null, 2).split('\n').slice(1).join('\n')}\n`;
}

/** null: not a lock of Synod. */
export function parseOperationLockOwner(text: string): OperationLockOwner | null {
  return tryParseJson(lockFileSchema, text)?.owner ?? null;
}
