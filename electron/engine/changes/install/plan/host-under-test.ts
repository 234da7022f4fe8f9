/** For tests: a simulated host that executes steps like the script. */
import { type HostPaths, hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type DesiredStateInput, desiredHostResources } from './desired.ts';
import type { HostStep } from './host-plan.ts';
import type { ObservedFileEntry, ObservedHost, ObservedService } from './observed-host.ts';
import type { FileOwnerAndMode } from './resources.ts';

export const homePath = '/home/ops';
export const nodeId = 'n-aaaaaaaa';
const keyPair = (name: string) => ({ certificate: `${name} certificate\n`, key: `${name} key\n` });

export function desiredInput(place: HostPaths, change: Partial<DesiredStateInput> = {}): DesiredStateInput {
  const member = { memberSlot: 1, nodeId, name: 'node-1', address: '192.0.2.1', peerPort: 2380, clientPort: 2379 };
  return {
    place,
    cluster: {
      clusterId: 'c-aaaaaaaa',
      name: 'orders',
      runtimeVersion: 'node-24',
      releaseVersion: '0.1.0',
      heartbeatMs: 50,
      electionTimeoutMs: 300,
    },
    member,
    members: [member],
    joined: null,
    moved: [],
    login: { user: 'ops', life: { lingering: 'off', isKilledAtLogout: false } },
    dataFolder: null,
    seed: null,
    shipped: {
      runtime: { digest: 'a'.repeat(64), bytes: 120 << 20 },
      release: { digest: 'b'.repeat(64), bytes: 2 << 20 },
    },
    keys: { authority: 'authority\n', peer: keyPair('peer'), client: keyPair('client') },
    // Not SHA-256, but also different for different texts.
    digest: (text) => Buffer.from(text).toString('hex').padEnd(64, '0'),
    ...change,
  };
}

export const placeOf = (name: 'home' | 'system') =>
  name === 'home' ? hostPaths('home', homePath) : hostPaths('system');

export function desired(name: 'home' | 'system', change: Partial<DesiredStateInput> = {}) {
  return desiredHostResources(desiredInput(placeOf(name), change));
}

export class HostUnderTest implements ObservedHost {
  readonly login = 'ops';
  readonly entries = new Map<string, ObservedFileEntry>();
  readonly digests = new Map<string, string>();
  readonly identities = new Map<string, string>();
  readonly contents = new Map<string, string>();
  readonly links = new Map<string, string>();
  readonly filled = new Set<string>();
  dataOwner: ObservedHost['dataOwner'] = null;
  readonly users = new Map<string, { comment: string; shell: string }>();
  readonly groupMembers: string[] = [];
  readonly services = new Map<string, ObservedService>();
  readonly firewalls: string[] = [];
  /** Seconds since 1970. */
  now = 1000;

  entry(
    path: string,
    type: ObservedFileEntry['type'],
    access: FileOwnerAndMode = { owner: null, group: null, mode: 0o644 },
  ): void {
    const owner = access.owner ?? this.login;
    const group = access.group ?? this.login;
    this.entries.set(path, { type, owner, group, mode: access.mode, bytes: 1, changedAtUnixSeconds: this.now });
  }

  carryOut(steps: readonly HostStep[]): void {
    for (const step of steps) this.#do(step);
  }

  #do({ resource }: HostStep): void {
    switch (resource.kind) {
      case 'user':
        this.users.set(resource.name, { comment: '', shell: '/usr/sbin/nologin' });
        break;
      case 'folder':
        this.entry(resource.path, 'folder', resource.access);
        break;
      case 'file':
      case 'shipped':
        this.entry(resource.path, 'file', resource.access);
        this.digests.set(resource.path, resource.digest ?? '');
        if (resource.kind === 'file') this.contents.set(resource.path, resource.content ?? '');
        break;
      case 'link':
        this.entry(resource.path, 'link');
        this.links.set(resource.path, resource.to);
        break;
      case 'service':
      case 'socket':
      case 'timer':
        this.services.set(resource.kind !== 'service' ? resource.name : resource.nodeId, {
          isRunning: true,
          hasProcess: true,
          hasFailed: false,
          needsReload: false,
          startedAtUnixSeconds: this.now,
        });
        break;
      case 'setAside':
        this.filled.delete(resource.path);
        this.dataOwner = null;
        break;
      case 'noService':
        this.services.delete(resource.nodeId);
        break;
      case 'noSocket':
      case 'noTimer':
        this.services.delete(resource.name);
        break;
      case 'cron':
        break;
      case 'noUser':
        this.users.delete(resource.name);
        break;
      default:
        for (const path of this.entries.keys())
          if (path === resource.path || (resource.kind === 'noTree' && path.startsWith(`${resource.path}/`)))
            this.entries.delete(path);
    }
  }
}
