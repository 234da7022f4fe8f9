/** One line of the timeline. */
import * as z from 'zod';
import { clusterIdSchema, hostIdSchema, nodeIdSchema } from '../model/model.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const timelineEventSchema = z.object({
  eventId: z.number().int(),
  /** Time on the engine's clock. Times from hosts are corrected by their clock offset. */
  atUnixMs: z.number(),
  clusterId: clusterIdSchema.nullable(),
  hostId: hostIdSchema.nullable(),
  nodeId: nodeIdSchema.nullable(),
  level: z.enum(['info', 'leader', 'action', 'fault', 'warn', 'bad']),
  /** `subject` and `text` form one sentence; `subject` is shown in bold. */
  subject: stringOf('text'),
  text: stringOf('text'),
});
export type TimelineEvent = z.infer<typeof timelineEventSchema>;
