/**
 * A resource is one thing that a host should have, or that should be gone. Resources are plain data, in the order in
 * which they are created or removed. `host-plan.ts` compares them with the observed host (`observed-host.ts`) and
 * returns steps, which `step-script.ts` executes. Creating, changing and removing nodes only differ in the list of
 * resources.
 */
import type { NodePaths, NodeSystemdUnit } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';

export const installPhases = [
  'System user',
  'Runtime',
  'Node program',
  'Certificates',
  'Configuration',
  'Start node',
] as const;
export const removalPhases = ['Stop node', 'Remove data', 'Remove programs'] as const;
/** All steps of a phase appear as one step of the operation. */
export type HostPhase = (typeof installPhases)[number] | (typeof removalPhases)[number];

/** A null owner means the SSH user. That user's umask and group are then ignored. */
export interface FileOwnerAndMode {
  readonly owner: string | null;
  readonly group: string | null;
  /** Permission bits, such as 0o750. */
  readonly mode: number;
}

export interface FileResource {
  readonly phase: HostPhase;
  readonly kind: 'file';
  readonly path: string;
  readonly access: FileOwnerAndMode;
  /** null: created when the plan is applied, such as the certificates of a new cluster. */
  readonly content: string | null;
  /** SHA-256 of `content` as lower-case hex. null: no content yet. */
  readonly digest: string | null;
  /** The content is never shown. */
  readonly secret: boolean;
  /** A running node reloads the file automatically, or does not use it. */
  readonly needsNoRestart?: boolean;
  /** The file is only needed on a host that has this path. */
  readonly onlyWith?: string;
}

export interface UploadedResource {
  readonly phase: HostPhase;
  readonly kind: 'shipped';
  readonly path: string;
  readonly access: FileOwnerAndMode;
  readonly source: 'runtime' | 'library' | 'release' | 'seed';
  readonly digest: string;
  readonly bytes: number;
  /** The resource is no longer needed when this path exists. */
  readonly until?: string;
}

export interface ServiceResource {
  readonly phase: HostPhase;
  /** A running service. */
  readonly kind: 'service';
  readonly nodeId: string;
  readonly name: string;
}

/** A data folder that holds no data of an earlier generation, except in its set-aside folders. */
export interface GenerationDataDirResource {
  readonly phase: HostPhase;
  readonly kind: 'setAside';
  /** The data folder. */
  readonly path: string;
  readonly node: NodePaths;
  /** The wanted generation. */
  readonly generation: number;
}

export type HostResource =
  | FileResource
  | UploadedResource
  | ServiceResource
  | GenerationDataDirResource
  | ({ readonly phase: HostPhase } & Other);

type Other =
  | { readonly kind: 'user'; readonly name: string; readonly home: string }
  /** `withFiles`: the files in the folder get the same owner. */
  | { readonly kind: 'folder'; readonly path: string; readonly access: FileOwnerAndMode; readonly withFiles?: boolean }
  | { readonly kind: 'link'; readonly path: string; readonly to: string; readonly needsNoRestart?: boolean }
  /** An active timer of the host's systemd. */
  | { readonly kind: 'timer'; readonly name: string }
  /** A timer that is stopped, together with the service that it starts. */
  | { readonly kind: 'noTimer'; readonly name: string; readonly service: string }
  /** A socket on which the host's systemd listens. */
  | { readonly kind: 'socket'; readonly name: string }
  | { readonly kind: 'noSocket'; readonly name: string }
  /** Enabled systemd lingering. `path`: logind's file. `note`: the marker file that shows that Synod enabled it. */
  | {
      readonly kind: 'linger';
      readonly path: string;
      readonly note: string;
      readonly user: string;
      readonly bySudo: boolean;
      readonly needsPassword?: boolean;
    }
  /** Disables lingering that Synod enabled. `path`: Synod's marker file. */
  | { readonly kind: 'noLinger'; readonly path: string; readonly user: string; readonly needsPassword?: boolean }
  /** The node's line in the login's crontab. null: it has none. */
  | { readonly kind: 'cron'; readonly nodeId: string; readonly line: string | null }
  /** A service that is stopped and disabled. */
  | { readonly kind: 'noService'; readonly nodeId: string; readonly unit: NodeSystemdUnit }
  /** A file or link of Synod to delete. */
  | { readonly kind: 'noFile'; readonly path: string }
  /** A folder of Synod to delete with its content. */
  | {
      readonly kind: 'noTree';
      readonly path: string;
      /** The folder's files record nftables tables whose names have this prefix. Those tables are deleted first. */
      readonly tablePrefix?: string;
    }
  /** A folder to delete if it is empty. */
  | { readonly kind: 'noEmptyFolder'; readonly path: string }
  | { readonly kind: 'noUser'; readonly name: string };

/** Text for people: a path, a user or a node. */
export function resourceLabel(resource: HostResource): string {
  switch (resource.kind) {
    case 'user':
    case 'noUser':
      return `user ${resource.name}`;
    case 'service':
    case 'socket':
    case 'timer':
    case 'noSocket':
    case 'noTimer':
      return resource.name;
    case 'noService':
      return resource.nodeId;
    case 'cron':
      return 'the crontab';
    default:
      return resource.path;
  }
}

/** The units that a resource starts or stops, other than the node's own unit. */
export function resourceUnitsOf(resource: HostResource): string[] {
  const { kind } = resource;
  if (kind === 'noTimer') return [resource.name, resource.service];
  return kind === 'timer' || kind === 'socket' || kind === 'noSocket' ? [resource.name] : [];
}
