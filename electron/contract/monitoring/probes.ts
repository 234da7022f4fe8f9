/** Calls about the probes of client ports. Their results are in a cluster's view, under `clients`. */
import * as z from 'zod';
import { call, fromHosts, optionalClusterInputSchema, optionalWhySchema, ownData } from '../model/call.ts';
import { clusterIdSchema } from '../model/model.ts';

export const probeCalls = {
  /** Returns when the console's own probes have a result. That takes some seconds if a path has begun to fail. */
  settle: call({ role: 'viewer', ...ownData })
    .input(optionalClusterInputSchema)
    .output(z.object({})),
  /** Stops monitoring the paths that are broken now, in the nodes and in this console. Returns their names. */
  unwatch: call({ role: 'admin', ...fromHosts })
    .input(z.object({ clusterId: clusterIdSchema, why: optionalWhySchema }))
    .output(z.object({ paths: z.array(z.string()) })),
};
