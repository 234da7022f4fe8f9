/** Who calls a cluster, and for which keys. Times are on the engine's clock. */
import * as z from 'zod';
import { prefixSizesSchema, trafficListsSchema } from '../../cluster-node/shared/contract/clients/traffic.ts';
import { call } from './call.ts';
import { clusterIdSchema, nodeIdSchema } from './model.ts';

const moment = z.number().min(0);
const periodSchema = z
  .object({ fromUnixMs: moment, toUnixMs: moment })
  .refine(({ fromUnixMs, toUnixMs }) => fromUnixMs <= toUnixMs, 'the period must not end before it starts');

const ofNodes = z.object({ clusterId: clusterIdSchema, /** Default: all. */ nodeId: nodeIdSchema.optional() });
/** Without a period: about the last minute, as the running nodes count it. With one: from their flight records. */
const trafficQuestionSchema = ofNodes.extend({ period: periodSchema.optional() });
export type TrafficQuestion = z.infer<typeof trafficQuestionSchema>;
export type SizesQuestion = z.infer<typeof ofNodes>;

/** What is missing and why, in sentences. */
const notKnown = z.array(z.string());

/** A request's `agoMs` counts back from `toUnixMs`. */
const trafficReportSchema = trafficListsSchema.extend({
  fromUnixMs: z.number(),
  toUnixMs: z.number(),
  /** The nodes whose calls are in the lists. Without any, empty lists say nothing. */
  countedBy: z.array(z.string()),
  notKnown,
});
export type TrafficReport = z.infer<typeof trafficReportSchema>;

/** null: no node could tell. */
const sizesReportSchema = z.object({ sizes: prefixSizesSchema.nullable(), notKnown });
export type SizesReport = z.infer<typeof sizesReportSchema>;

export const clientCalls = {
  /** A node that does not answer is named in `notKnown`. */
  traffic: call.input(trafficQuestionSchema).output(trafficReportSchema),
  /** One node, a follower if possible, goes through all its keys. */
  sizes: call.input(ofNodes).output(sizesReportSchema),
};
