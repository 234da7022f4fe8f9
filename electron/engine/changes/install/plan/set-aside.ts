/**
 * Decides whether a node's data folder still holds an earlier generation, which is then set aside. A node writes a
 * first-start record for each generation in which it runs. A reinstalled host has only the superblock.
 */
import * as z from 'zod';
import { parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import { firstStartPathOf, oldGenerationFolder } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { ObservedHost } from './observed-host.ts';
import type { GenerationDataDirResource } from './resources.ts';

const configuredSchema = z.object({ generation: z.object({ number: z.number() }).optional() });

/** The folder that the data goes to. null: the node is in the wanted generation, or was never installed. */
export function oldGenerationTargetDir(
  { path, node, generation }: GenerationDataDirResource,
  seen: ObservedHost,
): string | null {
  const hasRunIn = (one: number) => seen.entries.has(firstStartPathOf(node, one));
  const config = seen.contents.get(node.config);
  const named = seen.dataOwner && parseGenerationId(seen.dataOwner.clusterId).number;
  if (hasRunIn(generation) || (generationInConfig(config) ?? named) === generation) return null;
  if (config === undefined && !seen.filled.has(path)) return null;
  if (named !== null && named < generation) return oldGenerationFolder(path, named);
  let held = generation - 1;
  while (held > 1 && !hasRunIn(held)) held--;
  return oldGenerationFolder(path, held);
}

/** The generation in a node's configuration file. null: there is no file, or it is damaged. */
export function generationInConfig(config: string | undefined): number | null {
  const configured = tryParseJson(configuredSchema, config);
  return configured && (configured.generation?.number ?? 1);
}
