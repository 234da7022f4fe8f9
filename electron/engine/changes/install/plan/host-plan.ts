/**
 * Computes the steps from the observed to the desired state of a host. Pure: the same input gives the same steps, and
 * no steps if the host is in that state. Steps never change foreign files. Those are obstacles (`obstacles.ts`), and a
 * plan with an obstacle is not applied.
 */
import { structuredPatch } from 'diff';
import { formatBytes } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { migrateNodeFileText, migrateSeedEntry } from '../../../migrations/host-files.ts';
import {
  observedChildPaths,
  type ObservedFileEntry,
  type ObservedHost,
  type ObservedService,
} from './observed-host.ts';
import {
  type FileOwnerAndMode,
  type FileResource,
  type HostResource,
  type ServiceResource,
  resourceLabel,
} from './resources.ts';
import { oldGenerationTargetDir } from './set-aside.ts';

/** Only compares this many lines. Configurations have some dozens. */
const MAX_LINES = 400;

export type ResourceChange = 'create' | 'update' | 'remove' | 'start' | 'restart' | 'stop';

export interface HostStep {
  readonly resource: HostResource;
  readonly change: ResourceChange;
  /** What changes: lines, modes, digests. Secrets appear only as digests. null: nothing more to show. */
  readonly diff: string | null;
  readonly why: string;
  /** For `setAside`: the folder that the data goes to. */
  readonly to?: string;
  /** For a `start`: the node is running, and only its supervisor is started. */
  readonly onlySupervises?: true;
}

/** Steps in the order in which they are executed. */
export function planHost(desired: readonly HostResource[], observed: ObservedHost): HostStep[] {
  const steps: HostStep[] = [];
  for (const resource of desired) {
    const step = stepFor(resource, observed, { desired, before: steps });
    if (step !== null) steps.push({ resource, ...step });
  }
  return steps;
}

type Found = Omit<HostStep, 'resource'>;

function stepFor(
  resource: HostResource,
  seen: ObservedHost,
  { desired, before }: { desired: readonly HostResource[]; before: readonly HostStep[] },
): Found | null {
  switch (resource.kind) {
    case 'user':
      return seen.users.has(resource.name) ? null : { change: 'create', diff: null, why: 'there is no such user' };
    case 'folder':
      return folderStep(resource, seen);
    case 'file':
      return fileStep(resource, seen, before);
    case 'link':
      return linkStep(resource, seen);
    case 'shipped':
      return shippedStep(resource, seen);
    case 'service':
      return serviceStep(resource, seen, { desired, before });
    case 'setAside': {
      const to = oldGenerationTargetDir(resource, seen);
      const why = 'it holds an earlier generation, which is set aside once the node is stopped';
      return to === null ? null : { change: 'update', diff: `+ ${to}`, why, to };
    }
    case 'linger': {
      const diff = `+ ${resource.bySudo ? 'sudo ' : ''}loginctl enable-linger ${resource.user}`;
      const why = 'the node must survive logout and reboot';
      return seen.entries.has(resource.path) ? null : { change: 'create', diff, why };
    }
    case 'noLinger': {
      const why = 'no node needs lingering for this user any more';
      const diff = `- loginctl enable-linger ${resource.user}`;
      return seen.entries.has(resource.path) ? { change: 'remove', diff, why } : null;
    }
    case 'cron':
      return cronStep(resource.line, seen.cronLine ?? null);
    case 'socket':
    case 'timer':
      return seen.services.get(resource.name)?.isRunning
        ? null
        : { change: 'start', diff: null, why: 'it is not active' };
    case 'noSocket':
      return noServiceStep(seen.services.get(resource.name));
    case 'noTimer':
      return noServiceStep(seen.services.get(resource.name)) ?? noServiceStep(seen.services.get(resource.service));
    case 'noService':
      return noServiceStep(seen.services.get(resource.nodeId));
    case 'noUser':
      return seen.users.has(resource.name)
        ? { change: 'remove', diff: null, why: 'no node on this host needs it any more' }
        : null;
    case 'noFile':
    case 'noTree':
      return seen.entries.has(resource.path) ? { change: 'remove', diff: null, why: 'it is to be removed' } : null;
    case 'noEmptyFolder':
      return emptiesWith(resource.path, seen, before)
        ? { change: 'remove', diff: null, why: 'it will be empty' }
        : null;
  }
}

function cronStep(wanted: string | null, found: string | null): Found | null {
  if (wanted === found) return null;
  const diff = lineDiff(found ?? '', wanted ?? '');
  if (wanted === null) return { change: 'remove', diff, why: 'the node is removed' };
  return { change: found === null ? 'create' : 'update', diff, why: 'the node must start after a reboot' };
}

function folderStep(resource: Extract<HostResource, { kind: 'folder' }>, seen: ObservedHost): Found | null {
  const entry = seen.entries.get(resource.path);
  const wanted = describeAccess(resource.access);
  if (!entry) return { change: 'create', diff: `+ ${wanted}`, why: 'it is missing' };
  if (!resource.withFiles) return accessStep(entry, resource.access, seen);
  const why = 'its files were kept from an earlier installation, where the user may have had another ID';
  return { change: 'update', diff: `+ ${wanted}, and the same owner for its files`, why };
}

function accessStep(entry: ObservedFileEntry, access: FileOwnerAndMode, seen: ObservedHost): Found | null {
  if (hasAccess(entry, access, seen)) return null;
  const is = describeAccess({
    owner: access.owner === null ? null : entry.owner,
    group: entry.group,
    mode: entry.mode,
  });
  return { change: 'update', diff: `- ${is}\n+ ${describeAccess(access)}`, why: 'its owner or mode differs' };
}

function hasAccess(entry: ObservedFileEntry, access: FileOwnerAndMode, seen: ObservedHost): boolean {
  const isOwner = entry.owner === (access.owner ?? seen.login);
  return isOwner && (access.group === null || entry.group === access.group) && entry.mode === access.mode;
}

function describeAccess({ owner, group, mode }: FileOwnerAndMode): string {
  const octal = mode.toString(8).padStart(4, '0');
  return owner === null ? octal : `${owner}:${group} ${octal}`;
}

function fileStep(resource: FileResource, seen: ObservedHost, before: readonly HostStep[]): Found | null {
  const { path, content, digest, secret, access, onlyWith } = resource;
  if (onlyWith !== undefined && !seen.entries.has(onlyWith)) return null;
  const entry = seen.entries.get(path);
  const is = seen.digests.get(path) ?? null;
  if (entry && digest !== null && is === digest) return accessStep(entry, access, seen);
  if (!entry)
    return { change: 'create', diff: secret ? newDigest(digest) : lineDiff('', content ?? ''), why: 'it is missing' };
  const found = seen.contents.get(path) ?? '';
  const text = migrateNodeFileText(found);
  // Obsolete lines are not worth a restart, so they go with the next one.
  if (text !== found && text === content)
    return before.some((step) => isReadAtStart(step.resource))
      ? { change: 'update', diff: null, why: 'it has an obsolete line' }
      : accessStep(entry, access, seen);
  const diff = secret ? `- ${describeDigest(is)}\n${newDigest(digest)}` : lineDiff(text, content ?? '');
  return { change: 'update', diff, why: 'its content differs' };
}

function newDigest(digest: string | null): string {
  return digest === null ? '+ generated when the plan is applied' : `+ ${describeDigest(digest)}`;
}

function describeDigest(digest: string | null): string {
  return digest === null ? 'unreadable' : `sha256 ${digest.slice(0, 16)}…`;
}

function linkStep(resource: { path: string; to: string }, seen: ObservedHost): Found | null {
  const is = seen.links.get(resource.path);
  if (is === resource.to) return null;
  if (is === undefined) return { change: 'create', diff: `+ → ${resource.to}`, why: 'it is missing' };
  return { change: 'update', diff: `- → ${is}\n+ → ${resource.to}`, why: 'it points to a different target' };
}

function shippedStep(resource: Extract<HostResource, { kind: 'shipped' }>, seen: ObservedHost): Found | null {
  if (resource.until !== undefined && seen.entries.has(resource.until)) return null;
  const entry = seen.entries.get(resource.path);
  const is = seen.digests.get(resource.path) ?? null;
  const size = formatBytes(resource.bytes);
  if (!entry) return { change: 'create', diff: `+ ${size}, ${describeDigest(resource.digest)}`, why: 'it is missing' };
  const { source, access } = resource;
  if (is === resource.digest)
    return accessStep(source === 'seed' ? migrateSeedEntry(entry, access) : entry, access, seen);
  return {
    change: 'update',
    diff: `- ${describeDigest(is)}\n+ ${describeDigest(resource.digest)}`,
    why: 'it is damaged',
  };
}

/** True if a node must be restarted when the resource changes. */
function isReadAtStart(resource: HostResource): boolean {
  return resource.kind === 'file' || resource.kind === 'link' ? !resource.needsNoRestart : resource.kind === 'shipped';
}

/** Difference that is allowed between the host's clock and times of its file system, in seconds. */
const SAME_TIME_SECONDS = 1;
/** A file must change this long after a node's start to count as newer. File times are rounded down to seconds. */
export const MIN_FILE_NEWER_GAP_SECONDS = SAME_TIME_SECONDS + 1.1;

function serviceStep(
  resource: ServiceResource,
  seen: ObservedHost,
  { desired, before }: { desired: readonly HostResource[]; before: readonly HostStep[] },
): Found | null {
  const service = seen.services.get(resource.nodeId);
  if (service?.isRunning !== true) return { change: 'start', diff: null, why: 'it is not running' };
  if (before.some((step) => step.resource.kind === 'setAside'))
    return { change: 'start', diff: null, why: 'it is stopped while its data is set aside' };
  const changing = before.filter((step) => isReadAtStart(step.resource)).map(targetOfStep);
  if (changing.length > 0)
    return { change: 'restart', diff: null, why: `files that it uses will change: ${changing.join(', ')}` };
  // An earlier run may have been interrupted after it had replaced files. Then the node still uses the old ones.
  const startedAtUnixSeconds = service.startedAtUnixSeconds ?? Number.POSITIVE_INFINITY;
  const newer = desired.filter(
    (one) =>
      isReadAtStart(one) &&
      (seen.entries.get(resourceLabel(one))?.changedAtUnixSeconds ?? 0) > startedAtUnixSeconds + SAME_TIME_SECONDS,
  );
  if (newer.length > 0)
    return {
      change: 'restart',
      diff: null,
      why: `it was started before these files changed: ${newer.map(resourceLabel).join(', ')}`,
    };
  if (service.needsReload) return { change: 'restart', diff: null, why: 'its unit was changed since it was started' };
  if (service.isUnsupervised)
    return { change: 'start', diff: null, why: 'it is running, but needs a new supervisor', onlySupervises: true };
  return null;
}

function noServiceStep(service: ObservedService | undefined): Found | null {
  if (service?.hasProcess) return { change: 'stop', diff: null, why: 'it is running, and is to be removed' };
  return service?.hasFailed ? { change: 'stop', diff: null, why: 'systemd would keep listing it as failed' } : null;
}

export function targetOfStep(step: HostStep): string {
  return resourceLabel(step.resource);
}

/** True if the earlier steps remove everything that is in the folder. */
function emptiesWith(folder: string, seen: ObservedHost, before: readonly HostStep[]): boolean {
  if (seen.entries.get(folder)?.type !== 'folder') return false;
  const gone = new Set(before.filter((step) => step.change === 'remove').map(targetOfStep));
  return observedChildPaths(folder, seen).every((path) => gone.has(path));
}

/** `- ` marks removed lines, `+ ` new ones, and two spaces one unchanged line before and after. */
function lineDiff(before: string, after: string): string {
  const head = (text: string) => text && `${text.replace(/\n$/, '').split('\n', MAX_LINES).join('\n')}\n`;
  const { hunks } = structuredPatch('', '', head(before), head(after), '', '', { context: 1 });
  return hunks.flatMap(({ lines }) => lines.map((line) => `${line[0]} ${line.slice(1)}`)).join('\n');
}
