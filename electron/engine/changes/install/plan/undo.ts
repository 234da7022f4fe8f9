/**
 * Computes how to undo a plan, as far as that is safe: restores replaced configuration files and version links. New
 * folders, users and programs stay, because they do no harm. Keys are never restored. Plans never change a node's
 * data.
 */
import type { HostStep } from './host-plan.ts';
import type { ObservedHost } from './observed-host.ts';

/** `seen`: the host before the steps. Returns [] if there is nothing to restore. */
export function undoStepsFor(steps: readonly HostStep[], seen: ObservedHost): HostStep[] {
  return steps
    .filter((step) => step.change === 'update')
    .flatMap(({ resource }): HostStep[] => {
      const back = { change: 'update', diff: null, why: 'the node does not come up with the new version' } as const;
      if (resource.kind === 'link') {
        const to = seen.links.get(resource.path);
        return to === undefined ? [] : [{ ...back, resource: { ...resource, to } }];
      }
      if (resource.kind !== 'file' || resource.secret) return [];
      const content = seen.contents.get(resource.path);
      const digest = seen.digests.get(resource.path) ?? null;
      return content === undefined ? [] : [{ ...back, resource: { ...resource, content, digest } }];
    });
}
