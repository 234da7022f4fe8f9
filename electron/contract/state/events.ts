/** The timeline of events on clusters, hosts and nodes. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { clusterIdSchema } from '../model/model.ts';
import { timelineEventSchema } from './timeline-event.ts';

export const eventCalls = {
  /** The last `limit` events, oldest first, then each new one. */
  watch: call({ role: 'viewer', ...ownData })
    .input(z.object({ clusterId: clusterIdSchema.nullable(), limit: z.number().int().min(0).max(500) }))
    .output(eventIterator(z.array(timelineEventSchema))),
};
