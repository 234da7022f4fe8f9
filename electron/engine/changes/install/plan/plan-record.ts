/**
 * A plan in the form in which it is shown, stored and compared: for each host, the relevant observations and the
 * steps. Pure.
 */
import * as z from 'zod';
import { clusterSettingsSchema } from '../../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { clusterTimeoutsSchema } from '../../../../contract/changes/clusters.ts';
import { hostNetworkSchema } from '../../../../contract/model/host-network.ts';
import {
  clusterIdSchema,
  folderSchema,
  hostIdSchema,
  nameSchema,
  nodeIdSchema,
  installModeSchema,
} from '../../../../contract/model/model.ts';
import { planStepSchema } from '../../../../contract/changes/plan.ts';
import type { HostStep } from './host-plan.ts';
import type { ObservedHost } from './observed-host.ts';
import { type HostResource, resourceLabel } from './resources.ts';

export const storedHostPlanSchema = z.object({
  hostId: hostIdSchema,
  host: z.string(),
  /** Observed state of each resource in the plan, as text. */
  seen: z.record(z.string(), z.string()),
  steps: z.array(planStepSchema),
});
export type StoredHostPlan = z.infer<typeof storedHostPlanSchema>;

/** The requested cluster. */
export const clusterDraftSchema = z.object({
  name: nameSchema,
  clusterId: clusterIdSchema,
  place: installModeSchema,
  settings: clusterSettingsSchema.optional(),
  timeouts: clusterTimeoutsSchema.optional(),
  /** The name of the cluster's intermediate CA. */
  ca: nameSchema.optional(),
  /** As PEM. */
  clientCas: z.array(z.string()).optional(),
  members: z.array(
    z.object({
      hostId: hostIdSchema,
      nodeId: nodeIdSchema,
      name: nameSchema,
      address: z.string(),
      ...hostNetworkSchema.omit({ peerAddress: true }).shape,
      peerPort: z.number().int(),
      clientPort: z.number().int(),
      dataFolder: folderSchema.nullable(),
    }),
  ),
});
export type ClusterDraft = z.infer<typeof clusterDraftSchema>;

export const storedPlanSchema = z.object({
  hash: z.string(),
  name: nameSchema,
  /** null: the cluster already exists. */
  draft: clusterDraftSchema.nullable(),
  hosts: z.array(storedHostPlanSchema),
});
export type StoredPlan = z.infer<typeof storedPlanSchema>;

export function storedHostPlanOf(
  host: { hostId: string; name: string },
  inspected: { resources: readonly HostResource[]; observed: ObservedHost; steps: readonly HostStep[] },
): StoredHostPlan {
  return {
    hostId: host.hostId,
    host: host.name,
    seen: Object.fromEntries(
      inspected.resources.map((resource) => [resourceLabel(resource), seenOf(resource, inspected.observed)]),
    ),
    steps: inspected.steps.map(({ resource, change, diff, why }) => ({
      phase: resource.phase,
      kind: resource.kind,
      target: resourceLabel(resource),
      change,
      diff,
      why,
    })),
  };
}

function seenOf(resource: HostResource, observed: ObservedHost): string {
  switch (resource.kind) {
    case 'user':
    case 'noUser':
      return observed.users.has(resource.name) ? 'there' : 'absent';
    case 'service':
    case 'noService':
      return observed.services.get(resource.nodeId)?.isRunning ? 'running' : 'not running';
    case 'socket':
    case 'timer':
    case 'noSocket':
    case 'noTimer':
      return observed.services.get(resource.name)?.isRunning ? 'active' : 'not active';
    case 'cron':
      return observed.cronLine ?? 'absent';
    default: {
      const entry = observed.entries.get(resource.path);
      if (!entry) return 'absent';
      const what = observed.digests.get(resource.path) ?? observed.links.get(resource.path) ?? '';
      return `${entry.type} ${entry.owner}:${entry.group} ${entry.mode.toString(8)} ${what}`.trimEnd();
    }
  }
}

const MAX_NAMED = 5;

/** Describes what has changed since the plan. */
export function describePlanDrift(planned: readonly StoredHostPlan[], now: readonly StoredHostPlan[]): string {
  const changes = now.flatMap((host) => {
    const before = planned.find((one) => one.hostId === host.hostId);
    if (!before) return [`${host.host} was not in the plan`];
    const targets = [...new Set([...Object.keys(before.seen), ...Object.keys(host.seen)])];
    return targets
      .filter((target) => before.seen[target] !== host.seen[target])
      .map((target) => `${host.host}: ${target} was ${say(before.seen[target])}, is now ${say(host.seen[target])}`);
  });
  if (changes.length === 0) return 'the desired state has changed (another version of Synod, other certificates)';
  const more = changes.length - MAX_NAMED;
  return `${changes.slice(0, MAX_NAMED).join('; ')}${more > 0 ? `; and ${more} more` : ''}`;
}

function say(seen: string | undefined): string {
  return (seen ?? 'not in the plan').replace(/\b([0-9a-f]{8})[0-9a-f]{56}\b/, '$1…');
}
