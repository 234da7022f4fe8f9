/** The lab: SSH hosts on this computer that Synod creates. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { call, fromHosts, ownData } from '../model/call.ts';
import { clusterIdSchema } from '../model/model.ts';
import { operationStartedSchema } from '../state/operations.ts';

export const labStatusSchema = z.object({
  running: z.boolean(),
  hosts: z.array(
    z.object({ name: z.string(), address: z.string(), port: z.number().int(), running: z.boolean(), home: z.string() }),
  ),
  /** Files and processes that a stopped lab left behind. */
  residue: z.array(z.string()),
  /** Present if this computer cannot be a host. */
  obstacle: z.object({ message: z.string(), nextStep: z.string() }).optional(),
});

export const labCalls = {
  status: call({ role: 'admin', ...ownData }).output(labStatusSchema),
  /** Creates lab hosts, adds them to the fleet and creates a cluster on them. */
  createTrialCluster: call({ role: 'admin', ...ownData })
    .input(z.object({ nodes: z.number().int().min(1).max(9) }))
    .output(operationStartedSchema),
  up: call({ role: 'admin', ...ownData })
    .input(z.object({ hosts: z.number().int().min(1).max(9) }))
    .output(operationStartedSchema),
  /** Writes and reads a few keys of a lab cluster until the caller cancels or the cluster is destroyed. Yields once, at the start. */
  load: call({ role: 'admin', ...fromHosts })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(eventIterator(z.null())),
  /** Deletes the lab's hosts with their nodes and data. */
  down: call({ role: 'admin', ...ownData })
    .input(z.object({ confirm: z.literal('lab') }))
    .output(operationStartedSchema),
};
