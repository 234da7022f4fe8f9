import { oc } from '@orpc/contract';
import * as z from 'zod';
import { clusterIdSchema, failureSchema } from './model.ts';

/** The input of a call that waits for hosts. With a cluster, it waits only for that cluster's hosts. */
export const optionalClusterInputSchema = z.object({ clusterId: clusterIdSchema.optional() }).nullish();

/** The reason for a change, for the audit log. */
export const optionalWhySchema = z.string().max(500).nullish();

/** Every failed call reports this error, with host, command, cause and next step. */
export const baseCall = oc.errors({
  FAILED: { message: 'The engine could not complete the request', data: failureSchema },
});
