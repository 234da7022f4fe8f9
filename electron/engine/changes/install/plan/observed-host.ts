/**
 * The output of the script that examines a host (`host/observe-script.ts`): Synod's folders to a small depth, and
 * all paths that a plan needs. The output consists of lines with tabs. Other lines are ignored, because a login shell
 * may print text before.
 */
import * as z from 'zod';
import type { DataFolderOwner } from '../../../../../cluster-node/shared/formats/superblock-format.ts';
import { parseDataOwner } from './data-owner.ts';

export interface ObservedFileEntry {
  readonly type: 'folder' | 'file' | 'link' | 'other';
  readonly mode: number;
  readonly owner: string;
  readonly group: string;
  readonly bytes: number;
  /** Time of the last change of any kind, in seconds since 1970, rounded down. */
  readonly changedAtUnixSeconds: number;
}

export interface ObservedService {
  /** The node's unit is active, or the node or its supervisor is running. */
  readonly isRunning: boolean;
  /** The node is running, but its supervisor is not. */
  readonly isUnsupervised?: true;
  /** Any process of the node is running, even one that is being stopped. */
  readonly hasProcess: boolean;
  /** systemd reports the unit as failed. It also does that if the unit's file is missing. */
  readonly hasFailed: boolean;
  /** The unit's file has changed since systemd read it. */
  readonly needsReload: boolean;
  /** When its process started, in seconds since 1970. null: unknown, or not running. */
  readonly startedAtUnixSeconds: number | null;
  /** Seconds since the process started. */
  readonly ageSeconds?: number;
}

export interface ObservedHost {
  /** User name of the login. */
  readonly login: string;
  /** Keyed by absolute path. A path without an entry does not exist on the host. */
  readonly entries: ReadonlyMap<string, ObservedFileEntry>;
  /** SHA-256 of regular files. */
  readonly digests: ReadonlyMap<string, string>;
  /** Device, inode, size and times of a large file. If they are unchanged, its known digest is still valid. */
  readonly identities: ReadonlyMap<string, string>;
  readonly contents: ReadonlyMap<string, string>;
  readonly links: ReadonlyMap<string, string>;
  /** Folders that are not empty, among those that were checked. */
  readonly filled: ReadonlySet<string>;
  /** The owner according to the data folder's superblock. null: there is no intact superblock. */
  readonly dataOwner: DataFolderOwner | null;
  readonly users: ReadonlyMap<string, { readonly comment: string; readonly shell: string }>;
  /** The users in the group of the system user. */
  readonly groupMembers: readonly string[];
  /** Nodes by their id, other units by their name. */
  readonly services: ReadonlyMap<string, ObservedService>;
  /** Active firewalls: `firewalld`, `ufw`, `nft`. Empty: none was found. */
  readonly firewalls: readonly string[];
  /** The node's line in the login's crontab. */
  readonly cronLine?: string | undefined;
}

const types: Readonly<Record<number, ObservedFileEntry['type']>> = { 4: 'folder', 8: 'file', 10: 'link' };
const hex = z.string().regex(/^[0-9a-f]{1,8}$/);
const digestSchema = z.string().regex(/^[0-9a-f]{64}$/);

/** Throws if this is not the output of `observeHostScript`. */
export function parseObservedHost(stdout: string, login: string): ObservedHost {
  const lines = stdout.split('\n').map((line) => line.split('\t'));
  const of = (key: string) => lines.filter((fields) => fields[0] === key);
  const byPath = (key: string) => new Map(of(key).map(([, path = '', value = '']) => [path, value]));
  return {
    login,
    entries: new Map(of('e').map(([, path = '', ...fields]) => [path, entryOf(fields)])),
    digests: new Map([...byPath('d')].map(([path, digest]) => [path, digestSchema.parse(digest)])),
    identities: byPath('i'),
    contents: new Map([...byPath('c')].map(([path, text]) => [path, Buffer.from(text, 'base64').toString('utf8')])),
    links: byPath('l'),
    filled: new Set(of('n').map(([, path = '']) => path)),
    dataOwner: parseDataOwner(stdout),
    users: new Map(of('u').map(([, name = '', comment = '', shell = '']) => [name, { comment, shell }])),
    groupMembers: [...new Set(of('g').map(([, name = '']) => name))],
    services: new Map(
      of('s').map(([, nodeId = '', active = '', reload = '', startedAtUnixSeconds = '', age]) => [
        nodeId,
        // A unit that is starting or waiting for a restart must not be started again.
        {
          isRunning: ['active', 'activating', 'reloading', 'orphan'].includes(active),
          ...(active === 'orphan' && { isUnsupervised: true }),
          hasProcess: !['', 'inactive', 'failed'].includes(active),
          hasFailed: active === 'failed',
          needsReload: reload === 'yes',
          startedAtUnixSeconds: startedAtUnixSeconds === '' ? null : Number(startedAtUnixSeconds),
          ...(age && { ageSeconds: Number(age) }),
        },
      ]),
    ),
    firewalls: of('w').map(([, name = '']) => name),
    cronLine: of('k')[0]?.slice(1).join('\t'),
  };
}

function entryOf([
  raw = '',
  owner = '',
  group = '',
  bytes = '',
  changedAtUnixSeconds = '',
]: string[]): ObservedFileEntry {
  const mode = Number.parseInt(hex.parse(raw), 16);
  return {
    type: types[mode >> 12] ?? 'other',
    mode: mode & 0o7777,
    owner,
    group,
    bytes: Number(bytes),
    changedAtUnixSeconds: Number(changedAtUnixSeconds),
  };
}

export function observedChildPaths(folder: string, { entries }: ObservedHost): string[] {
  return [...entries.keys()].filter((path) => path !== folder && parentPathOf(path) === folder);
}

export function parentPathOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}
