/** Finds a file's hosts in the fleet, and adds those that are missing. */
import { isAbsolute, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type ClusterFileHostEntry, clusterFileNetworkKeys } from '../../../contract/changes/cluster-file-format.ts';
import { hostNetworkFields, hostNetworkOf } from '../../../contract/model/host-network.ts';
import { applyLabelsChange } from '../../../contract/model/labels.ts';
import type { HostAuth } from '../../../contract/model/login.ts';
import type { Failure, HostAddress, HostView } from '../../../contract/model/model.ts';
import { duplicateHostsOf } from '../../hosts/registry/duplicate-host.ts';
import { expandTilde } from '../../hosts/ssh/config/tokens.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredHost } from '../../state/store/records.ts';
import type { ClusterFilePlanContext } from './parts.ts';
import type { ParsedClusterFile } from './read-file.ts';

export interface ClusterFileHost {
  readonly entry: ClusterFileHostEntry;
  /**
   * Omitted login fields come from the fleet, or for a new host from the SSH configuration. Stored labels and extra
   * addresses are kept only if the entry has no address; an entry with an address describes the host completely.
   */
  readonly login: HostAddress;
  /** null: it is not in the fleet. */
  readonly stored: StoredHost | null;
}

/** `folder`: where relative paths start. Contacts no host. Throws FailureError `badClusterFile`, SshError. */
export async function resolveClusterFileHosts(
  deps: ClusterFilePlanContext,
  read: ParsedClusterFile,
  folder: string | undefined,
): Promise<ClusterFileHost[]> {
  const { file, refuse } = read;
  const fleet = deps.store.listHosts().map((host) => withNodeAddress(deps, host));
  const unnamed = fleet.filter((host) => !file.hosts.some(({ name }) => name === host.name));
  const found: ClusterFileHost[] = [];
  for (const [at, entry] of file.hosts.entries()) {
    const key = entry.key === undefined ? undefined : resolveFilePath(deps, entry.key, folder);
    if (key === null) refuse(['hosts', at, 'key'], '"key": specify a path that begins with / or ~.');
    const auth: HostAuth | undefined = key ? { kind: 'key', path: key } : entry.login && { kind: entry.login };
    const named = fleet.find(({ name }) => name === entry.name);
    const asNew = loginOf(entry, auth, named ?? (await configuredLogin(deps, entry)));
    // The fleet may know the same login by another name. Its node stays, and the host is renamed.
    const stored = named ?? duplicateHostsOf(asNew, unnamed)[0] ?? null;
    const login = stored === null ? asNew : loginOf(entry, auth, stored);
    const twin = found.find((other) => duplicateHostsOf(login, [other.login]).length > 0);
    if (twin) refuse(['hosts', at], `${entry.name} has the same address, port and user as ${twin.entry.name}.`);
    found.push({ entry, login, stored });
  }
  return found;
}

/** After an adoption, the console's SSH address for a host may differ from the address of the host's nodes. */
export function withNodeAddress({ store }: ClusterFilePlanContext, host: StoredHost): StoredHost {
  const { peerAddress = host.address } = host;
  const other = store
    .listMembersOnHost(host.hostId)
    .find(({ address, isLeaving }) => !isLeaving && address !== peerAddress);
  return other === undefined ? host : { ...host, peerAddress: other.address };
}

/** null: the path is relative, and the file's folder is not known. */
export function resolveFilePath(
  { world }: Pick<ClusterFilePlanContext, 'world'>,
  written: string,
  folder: string | undefined,
): string | null {
  const path = expandTilde(written, world);
  return isAbsolute(path) ? path : folder === undefined ? null : resolve(folder, path);
}

async function configuredLogin({ hosts }: ClusterFilePlanContext, entry: ClusterFileHostEntry): Promise<HostAddress> {
  const { name } = entry;
  const alias = entry.alias ?? (entry.address === undefined ? name : null);
  const { address, port, user } = await hosts.targets.resolve(alias ?? entry.address ?? name);
  return { name, alias, address, port, user, auth: { kind: 'default' }, via: null, transport: 'builtin' };
}

function loginOf(entry: ClusterFileHostEntry, auth: HostAuth | undefined, before: HostAddress): HostAddress {
  const { name, address = before.address, port = before.port, user = before.user } = entry;
  const { alias = before.alias, via = before.via, transport = before.transport } = entry;
  const kept = entry.address === undefined ? before : null;
  const network = hostNetworkFields.map((field) => [field, entry[clusterFileNetworkKeys[field]] ?? kept?.[field]]);
  return {
    name,
    address,
    port,
    user,
    auth: auth ?? before.auth,
    alias,
    via: via === 'configured' ? null : via,
    transport,
    labels: applyLabelsChange(entry.labels ?? kept?.labels, {}),
    ...hostNetworkOf(Object.fromEntries(network)),
  };
}

/** Returns the hosts that wait for an answer. Throws the failure of a new host that cannot be used, and removes that host. */
export async function addClusterFileHosts(
  deps: ClusterFilePlanContext,
  wanted: readonly ClusterFileHost[],
): Promise<HostView[]> {
  const { calls, hosts } = deps;
  const waiting: HostView[] = [];
  // Sequentially, because the hosts may share a jump host whose key becomes trusted during the first login.
  for (const { entry, login, stored } of wanted) {
    // The console has never logged in to the host, or has forgotten its host key.
    const isOpen = stored === null || stored.facts === null || isHostKeyUnknown(deps, stored);
    if (!isOpen || (stored !== null && loginsDiffer(stored, login))) continue;
    const { hostId } = stored ?? (await calls.hosts.add(login));
    try {
      if (stored !== null) await hosts.gather(hostId).catch(() => null);
      const view = await trustGiven(deps, hosts.view(hostId), entry);
      const { state, failure } = view.reachability;
      if (state === 'hostKeyUnknown' || state === 'authFailed') waiting.push(view);
      else if (failure !== null) throw new FailureError(stored === null ? ofNewHost(entry, failure) : failure);
    } catch (error) {
      if (stored === null) await calls.hosts.remove({ hostId, confirmName: hosts.get(hostId).name });
      throw error;
    }
  }
  return waiting;
}

/** An entry without an address or alias may be a misspelt name of a host in the fleet. */
function ofNewHost({ name, address, alias }: ClusterFileHostEntry, failure: Failure): Failure {
  if (failure.kind !== 'unreachable' || (address ?? alias) !== undefined) return failure;
  return {
    ...failure,
    message: `${name} is not in the fleet, and the file specifies no address for it. Connecting by name failed: ${failure.message}`,
    nextStep: 'Correct the name in the file, or add an "address" for the host.',
  };
}

export function isHostKeyUnknown({ hosts }: ClusterFilePlanContext, { hostId }: StoredHost): boolean {
  return hosts.view(hostId).reachability.state === 'hostKeyUnknown';
}

const loginFields = ['address', 'port', 'user', 'auth', 'alias', 'via', 'transport'] as const;

/** The fields that a change of the host has to set. */
export function loginDifferences(stored: HostAddress, login: HostAddress) {
  const fields = ['name', ...loginFields, ...hostNetworkFields] as const;
  return fields.filter((field) => !isDeepStrictEqual(stored[field], login[field]));
}

export function loginsDiffer(stored: HostAddress, login: HostAddress): boolean {
  return loginFields.some((field) => !isDeepStrictEqual(stored[field], login[field]));
}

/** True if the host can be inspected now: its login, key and addresses in the fleet match the file. */
export function isHostReady(deps: ClusterFilePlanContext, { stored, login }: ClusterFileHost): boolean {
  return (
    stored !== null &&
    !isHostKeyUnknown(deps, stored) &&
    loginDifferences(stored, login).every((field) => field === 'name')
  );
}

/** Trusts the keys of jump hosts and host as far as the entry gives them. Throws FailureError `hostKeyMismatch`. */
async function trustGiven(
  deps: ClusterFilePlanContext,
  host: HostView,
  entry: ClusterFileHostEntry,
): Promise<HostView> {
  const { hostId, name, reachability } = host;
  const { state, offeredKey } = reachability;
  if (state === 'reachable' && entry.fingerprint !== undefined) return deps.hosts.trustKey(hostId, entry.fingerprint);
  if (state !== 'hostKeyUnknown' || offeredKey === null) return host;
  const { fingerprint, keyType, jumpHost } = offeredKey;
  const expected = jumpHost === undefined ? [entry.fingerprint ?? []].flat() : (entry['via-fingerprints'] ?? []);
  if (expected.length === 0) return host;
  if (!expected.includes(fingerprint))
    throw new FailureError({
      kind: 'hostKeyMismatch',
      host: name,
      message: `The ${keyType} key of ${jumpHost === undefined ? name : `the jump host ${jumpHost}`} is ${fingerprint}, but the file says ${expected.join(' or ')}.`,
      nextStep:
        'Nothing was changed on any host. Check the address. If it is right, compare the key on the host itself, and correct the file.',
    });
  const trusted = await deps.calls.hosts.trustKey({ hostId, fingerprint });
  return jumpHost === undefined ? trusted : trustGiven(deps, trusted, entry);
}
