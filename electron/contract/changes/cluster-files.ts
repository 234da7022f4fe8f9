/** Calls that write a cluster as a file, and bring a cluster to what a file says. */
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { MAX_CLUSTER_FILE_CHARACTERS } from './cluster-file-format.ts';
import { clusterPlanSchema } from './clusters.ts';
import { membershipPreviewSchema } from './members.ts';
import { clusterIdSchema, hostViewSchema, nameSchema } from '../model/model.ts';
import { changePreviewSchema } from './preview.ts';

const clusterFileInputSchema = z.object({
  text: z.string().max(MAX_CLUSTER_FILE_CHARACTERS),
  /** Name of the file in messages. */
  source: z.string().max(4096),
  /** The folder on the engine's computer at which relative paths start. Missing: they are refused. */
  folder: z.string().max(4096).optional(),
});
export type ClusterFileInput = z.infer<typeof clusterFileInputSchema>;

export const applyClusterFileRequestSchema = clusterFileInputSchema.extend({
  /** The hash of the preview. A run needs it, and is refused if the plan has changed since. */
  plan: z.string().max(64).optional(),
});
export type ApplyClusterFileRequest = z.infer<typeof applyClusterFileRequestSchema>;

/** One step, which is an ordinary change with its preview. Its quorums assume that the earlier steps are done. */
const clusterFileStepSchema = membershipPreviewSchema.pick({
  title: true,
  runs: true,
  quorums: true,
  stopsWrites: true,
});
export type ClusterFileStep = z.infer<typeof clusterFileStepSchema>;

/** `path`: the file on the engine's computer. `goesTo`: the server to which the nodes present the file's secret. */
const secretFileSchema = z.object({ path: z.string(), goesTo: z.string() });
export type ReferencedSecretFile = z.infer<typeof secretFileSchema>;

export const clusterFilePlanSchema = changePreviewSchema.extend({
  name: nameSchema,
  /** null: the cluster does not exist yet. */
  clusterId: clusterIdSchema.nullable(),
  /** Hosts that `addHosts` must bring into the fleet first. Only then can the steps on them be checked. */
  newHosts: z.array(z.object({ name: nameSchema, login: z.string(), fingerprint: z.string().nullable() })),
  /** In execution order. Without steps and new hosts, there is nothing to do. */
  steps: z.array(clusterFileStepSchema),
  /** Each file that a secret was read from. */
  secretFiles: z.array(secretFileSchema).optional(),
  /** The changes of files and processes, if the hosts were examined for a step. */
  onHosts: clusterPlanSchema.nullable(),
  stopsWrites: z.boolean(),
  /** The fault tolerance of a cluster on the file's hosts. */
  survival: clusterPlanSchema.shape.survival,
  /** Identifies the plan. null when there are refusals. */
  hash: z.string().nullable(),
});
export type ClusterFilePlan = z.infer<typeof clusterFilePlanSchema>;

export const isClusterFilePlanEmpty = ({ steps, newHosts }: ClusterFilePlan): boolean =>
  steps.length + newHosts.length === 0;

export function describeSecretFiles({ secretFiles = [] }: ClusterFilePlan): string[] {
  return secretFiles.map(
    ({ path, goesTo }) => `The secret in ${path} is sent to the hosts, which use it for ${goesTo}.`,
  );
}

/** Calls that read a file fail with `badClusterFile`. */
export const clusterFileCalls = {
  /** The wanted state as YAML, without secrets. Contacts no host. */
  write: call({ role: 'admin', whenBehind: 'refused', beforeUpgrade: 'refused' })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(z.object({ text: z.string() })),
  /**
   * Adds the file's hosts that the fleet lacks, and trusts the keys whose fingerprints the file gives. Returns those of
   * them that wait for an answer about their key or login. A host that cannot be reached, or has another key, is not
   * added, and the call fails.
   */
  addHosts: call({ role: 'admin', ...ownData })
    .input(clusterFileInputSchema)
    .output(z.object({ waiting: z.array(hostViewSchema) })),
};
