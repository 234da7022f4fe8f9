/** Operations: requests that are followed to their end. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { baseCall, optionalWhySchema } from '../model/call.ts';
import { operationIdSchema, operationSchema } from '../model/model.ts';

/** Result of each call that starts an operation. */
export const operationStartedSchema = z.object({ operationId: operationIdSchema });

export const operationCalls = {
  get: baseCall.input(z.object({ operationId: operationIdSchema })).output(operationSchema),
  /** The operation, now and after each change, until it ends. */
  watch: baseCall.input(z.object({ operationId: operationIdSchema })).output(eventIterator(operationSchema)),
  /**
   * Stops the operation at a point from which it can continue, and returns it once it has stopped. One that has ended stays as it is.
   * A reason gets an entry of its own in the audit log.
   */
  stop: baseCall.input(z.object({ operationId: operationIdSchema, why: optionalWhySchema })).output(operationSchema),
};
