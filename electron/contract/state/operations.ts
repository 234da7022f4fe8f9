/** Operations: requests that are followed to their end. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { call, optionalWhySchema, ownData } from '../model/call.ts';
import { type Operation, operationIdSchema, operationSchema } from '../model/model.ts';
import type { Role } from '../model/person.ts';

/** Result of each call that starts an operation. */
export const operationStartedSchema = z.object({ operationId: operationIdSchema });

const STOPPED_BY_OPERATORS: ReadonlySet<Operation['kind']> = new Set([
  'nodeStart',
  'nodeRestart',
  'clusterRestart',
  'failover',
  'faultInject',
  'faultHeal',
  'clientLimit',
  'hostMaintenance',
  'hostReboot',
  'clusterBackup',
  'drillRun',
] as const);

/** An operator must not leave half done what only an admin can finish. */
export const roleToStop = (kind: Operation['kind']): Role => (STOPPED_BY_OPERATORS.has(kind) ? 'operator' : 'admin');

export const operationCalls = {
  get: call({ role: 'viewer', ...ownData })
    .input(z.object({ operationId: operationIdSchema }))
    .output(operationSchema),
  /** The operation, now and after each change, until it ends. */
  watch: call({ role: 'viewer', ...ownData })
    .input(z.object({ operationId: operationIdSchema }))
    .output(eventIterator(operationSchema)),
  /**
   * Stops the operation at a point from which it can continue, and returns it once it has stopped. One that has ended stays as it is.
   * A reason gets an entry of its own in the audit log. It also needs `roleToStop`.
   */
  stop: call({ role: 'operator', ...ownData })
    .input(z.object({ operationId: operationIdSchema, why: optionalWhySchema }))
    .output(operationSchema),
};
