/** Who calls a cluster, and for which keys. Times are on the engine's clock. */
import * as z from 'zod';
import { prefixSizesSchema, trafficListsSchema } from '../../../cluster-node/shared/contract/clients/traffic.ts';
import { call } from '../model/call.ts';
import { clusterIdSchema, nodeIdSchema } from '../model/model.ts';

const time = z.number().min(0);
const periodSchema = z
  .object({ fromUnixMs: time, toUnixMs: time })
  .refine(({ fromUnixMs, toUnixMs }) => fromUnixMs <= toUnixMs, 'the period must not end before it starts');

const ofNodes = z.object({ clusterId: clusterIdSchema, /** Default: all nodes. */ nodeId: nodeIdSchema.optional() });
/** Without a period: about the last minute, as the running nodes count it. With one: from their flight records. */
const trafficQuerySchema = ofNodes.extend({ period: periodSchema.optional() });
export type ClientTrafficQuery = z.infer<typeof trafficQuerySchema>;
export type PrefixSizesQuery = z.infer<typeof ofNodes>;

/** What is missing and why, in sentences. */
const notKnown = z.array(z.string());

/** A request's `agoMs` counts back from `toUnixMs`. */
const trafficReportSchema = trafficListsSchema.extend({
  fromUnixMs: z.number(),
  toUnixMs: z.number(),
  /** The nodes whose calls are in the lists. If there are none, empty lists do not mean that there was no traffic. */
  countedBy: z.array(z.string()),
  notKnown,
});
export type ClientTrafficReport = z.infer<typeof trafficReportSchema>;

/** null: no node could tell. */
const prefixSizesReportSchema = z.object({ sizes: prefixSizesSchema.nullable(), notKnown });
export type PrefixSizesReport = z.infer<typeof prefixSizesReportSchema>;

export const clientUsageCalls = {
  /** A node that does not answer is named in `notKnown`. */
  traffic: call({ role: 'viewer', whenBehind: 'answered', beforeUpgrade: 'refused' })
    .input(trafficQuerySchema)
    .output(trafficReportSchema),
  /** One node, a follower if possible, scans all its keys. */
  sizes: call({ role: 'operator', whenBehind: 'answered', beforeUpgrade: 'refused' })
    .input(ofNodes)
    .output(prefixSizesReportSchema),
};
