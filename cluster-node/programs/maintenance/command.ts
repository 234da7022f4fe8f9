/** `synod-node maintenance`: takes and releases this host's maintenance lock through its own nodes, with no console. */
import { homedir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { callNodeAdmin } from '../agent/ask-node.ts';
import { type FoundNodeFolder, listNodeFolders } from '../agent/node-folders.ts';
import { hostPaths } from '../../shared/contract/host/host-layout.ts';
import {
  retryLockCall,
  type NodeMaintenanceLock,
  releaseMaintenanceLocks,
  acquireMaintenanceLocks,
} from '../../shared/contract/services/host-locks.ts';
import {
  DEFAULT_MAINTENANCE_TTL_MS,
  MAINTENANCE_CALL_TIMEOUT_MS,
  type MaintenanceLockResult,
  maintenanceTtlBounds,
  lockWaitBounds,
} from '../../shared/contract/services/maintenance.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { CallFailedError } from '../supervisor/socket-call.ts';

const USAGE = `usage: synod-node maintenance enter [--for 1h] [--wait 0s] [--allow-degraded] [--place home|system]
       synod-node maintenance exit [--wait 10m] [--force] [--place home|system]
exit codes: 0 done, 1 a node cannot be queried, 2 usage error, 3 another host holds the maintenance lock, 4 not safe, 5 not caught up`;

const exitCodes: Readonly<Record<MaintenanceLockResult['kind'] | 'wrongUse', number>> = {
  done: 0,
  noAnswer: 1,
  wrongUse: 2,
  held: 3,
  wouldLoseQuorum: 4,
  degraded: 4,
  tooFewVoters: 4,
  stillLeads: 4,
  notLevel: 5,
};
const CATCH_UP_MS = 600_000;
const unitMs: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

const duration = ({ min, max }: typeof maintenanceTtlBounds) =>
  z
    .string()
    .regex(/^\d+[smhd]$/, 'specify a whole number and a unit, such as 90s, 30m or 2h')
    .transform((text) => Number.parseInt(text, 10) * (unitMs[text.slice(-1)] ?? 0))
    .refine((ms) => ms >= min && ms <= max, `specify ${formatDuration(min)} to ${formatDuration(max)}`);
const placeSchema = z.enum(['home', 'system']).optional();
const orderSchema = z.discriminatedUnion('command', [
  z.strictObject({
    command: z.literal('enter'),
    place: placeSchema,
    wait: duration(lockWaitBounds).default(0),
    for: duration(maintenanceTtlBounds).default(DEFAULT_MAINTENANCE_TTL_MS),
    'allow-degraded': z.boolean().default(false),
  }),
  z.strictObject({
    command: z.literal('exit'),
    place: placeSchema,
    wait: duration(lockWaitBounds).default(CATCH_UP_MS),
    force: z.boolean().default(false),
  }),
]);
type Order = z.infer<typeof orderSchema>;

export async function runMaintenanceCommand(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) return end('done', USAGE);
  const order = orderIn(argv);
  if (typeof order === 'string') return end('wrongUse', `${order}\n${USAGE}`);
  const isOfSystem = hostPaths('system').roots.some((root) => process.argv[1]?.startsWith(`${root}/`));
  const place = hostPaths(order.place ?? (isOfSystem ? 'system' : 'home'), homedir());
  const found = await listNodeFolders(place).catch(() => []);
  // Fail if no node is found. Otherwise a user who cannot see this host's nodes would be allowed to reboot it.
  if (found.length === 0)
    return end(
      'noAnswer',
      `No node was found in ${place.nodesDir}. Run this as ${place.name === 'system' ? 'root' : "the nodes' login user"}.`,
    );
  const result = await carryOut(order, found.map(lockOf));
  if (result.kind !== 'done') return end(result.kind, result.reason);
  if (order.command === 'exit') return end('done', 'This host is not in maintenance.');
  return end('done', `This host is in maintenance for ${formatDuration(order.for)} and may go down during that time.`);
}

/** Returns an error message as a string if the arguments are invalid. */
function orderIn([command, ...args]: readonly string[]): Order | string {
  if (command !== 'enter' && command !== 'exit') return 'Specify enter or exit.';
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  try {
    const { values } = parseArgs({
      args,
      options: { place: text, wait: text, for: text, 'allow-degraded': flag, force: flag },
    });
    return orderSchema.parse({ command, ...values });
  } catch (error) {
    if (!(error instanceof z.ZodError)) return (error as Error).message;
    const say = (issue: z.core.$ZodIssue) =>
      issue.code === 'unrecognized_keys'
        ? `${command} does not take --${issue.keys.join(', --')}.`
        : `--${String(issue.path[0])}: ${issue.message}.`;
    return error.issues.map(say).join('\n');
  }
}

function carryOut(order: Order, locks: readonly NodeMaintenanceLock[]): Promise<MaintenanceLockResult> {
  const attempt = () =>
    order.command === 'enter'
      ? acquireMaintenanceLocks(locks, { forMs: order.for, allowsDegraded: order['allow-degraded'] })
      : releaseMaintenanceLocks(locks, order.force);
  let reported = '';
  return retryLockCall(attempt, {
    waitMs: order.wait,
    nowMs: () => performance.now(),
    pause: ({ kind, reason }) => {
      if (kind !== reported) process.stderr.write(`Waiting: ${reason}\n`);
      reported = kind;
      return sleep(500 + 1500 * Math.random());
    },
  });
}

function lockOf(found: FoundNodeFolder): NodeMaintenanceLock {
  const { nodeId } = found;
  const ask = async (call: 'takeTurn' | 'releaseTurn', params: object): Promise<MaintenanceLockResult> => {
    if (found.folder === null) return { kind: 'noAnswer', reason: found.why };
    try {
      return await callNodeAdmin(found.folder, {
        call,
        params: { forNodeId: nodeId, ...params },
        timeoutMs: MAINTENANCE_CALL_TIMEOUT_MS,
      });
    } catch (error) {
      if (!(error instanceof CallFailedError)) throw error;
      return { kind: 'noAnswer', reason: `${nodeId} cannot be queried: ${error.message}.` };
    }
  };
  return {
    take: (request) => ask('takeTurn', request),
    release: (isForced, turnId) => ask('releaseTurn', { isForced, turnId }),
  };
}

function end(kind: keyof typeof exitCodes, text: string): number {
  process[kind === 'done' ? 'stdout' : 'stderr'].write(`${text}\n`);
  return exitCodes[kind];
}
