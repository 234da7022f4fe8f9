/** The timeline of events on clusters, hosts and nodes. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { baseCall } from '../model/call.ts';
import { clusterIdSchema } from '../model/model.ts';
import { timelineEventSchema } from './timeline-event.ts';

const eventQuerySchema = z.object({
  /** null: of all clusters. */
  clusterId: clusterIdSchema.nullable(),
  /** Only events before this one. null: start with the newest. */
  beforeEventId: z.number().int().nullable(),
  limit: z.number().int().min(1).max(500),
});
export type TimelineEventQuery = z.infer<typeof eventQuerySchema>;

export const eventCalls = {
  /** Newest first. The console itself calls `watch`; this call is kept for other clients. */
  list: baseCall.input(eventQuerySchema).output(z.array(timelineEventSchema)),
  /** The last `limit` events, oldest first, then each new one. */
  watch: baseCall
    .input(z.object({ clusterId: clusterIdSchema.nullable(), limit: z.number().int().min(0).max(500) }))
    .output(eventIterator(z.array(timelineEventSchema))),
};
