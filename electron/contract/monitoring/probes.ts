/** Calls about the probes of client ports. Their results are in a cluster's view, under `clients`. */
import * as z from 'zod';
import { optionalClusterInputSchema, baseCall, optionalWhySchema } from '../model/call.ts';
import { clusterIdSchema } from '../model/model.ts';

export const probeCalls = {
  /** Returns when the console's own probes have a result. That takes some seconds if a path has begun to fail. */
  settle: baseCall.input(optionalClusterInputSchema).output(z.object({})),
  /** Stops monitoring the paths that are broken now, in the nodes and in this console. Returns their names. */
  unwatch: baseCall
    .input(z.object({ clusterId: clusterIdSchema, why: optionalWhySchema }))
    .output(z.object({ paths: z.array(z.string()) })),
};
