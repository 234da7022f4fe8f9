/**
 * Tries a new login for a host before anything is changed. It is accepted only if it reaches the same machine. The
 * proof is the host key: it must be known for the host's old address. Keys that are known for the new address do not
 * count. At another address, the machine ids must match as well, if both are known. They alone prove nothing, because
 * copies of a machine have the same id, and a host that was reinstalled has a new one.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeAddressesOf } from '../../../contract/model/host-network.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredHost } from '../../state/store/records.ts';
import { knownHostName, type OfferedHostKey } from '../ssh/basics/known-hosts.ts';
import { runRemoteScript } from '../ssh/run-script.ts';
import { SshError } from '../ssh/basics/ssh-error.ts';
import type { SshTarget } from '../ssh/basics/target.ts';
import type { HostConnection } from '../ssh/connection.ts';
import { addKnownHostKeys, trustHostKey } from '../ssh/keys/host-keys.ts';
import { hasSameAddress } from './duplicate-host.ts';
import { checkExpectedHostKey } from './expected-key.ts';
import { hostFactsScript, type GatheredHostFacts, parseHostFacts } from './facts.ts';
import type { SshTargetResolver, KnownHostKeys } from './host-targets.ts';

export interface HostLoginChange {
  readonly before: StoredHost;
  readonly wanted: StoredHost;
  /** Password or passphrase. null: use the known one, or ask. */
  readonly secret: string | null;
  /** Fingerprint of the expected host key. null: refuse an unknown key. */
  readonly fingerprint: string | null;
}

export interface LoginChangeDeps {
  readonly target: SshTarget;
  readonly connect: (target: SshTarget) => Promise<HostConnection>;
  readonly targets: SshTargetResolver;
  readonly clock: () => number;
}

/** Throws SshError, FailureError `otherMachine`. */
export async function tryHostLoginChange(login: HostLoginChange, deps: LoginChangeDeps): Promise<GatheredHostFacts> {
  const { before, wanted } = login;
  const known = await deps.targets.knownKeys(before);
  const folder = await mkdtemp(join(tmpdir(), 'synod-'));
  try {
    const target = await targetFor(login, { ...deps, known, folder });
    const connection = await deps.connect(target).catch(async (error: unknown) => {
      await trustExpected(error, login, { known, target, own: deps.targets.ownKnownHosts(before) });
      return deps.connect(target);
    });
    const shell = hostFactsScript(nodeAddressesOf(wanted));
    const stdout = await runRemoteScript(connection, { name: 'facts', effect: 'reads', shell });
    const gathered = parseHostFacts(stdout, { host: wanted.name, nowUnixMs: deps.clock() });
    const [was, is] = [before.facts?.machineId ?? null, gathered.facts.machineId];
    const isSameRoute = hasSameAddress(wanted, before) && wanted.via === before.via && wanted.alias === before.alias;
    if (!isSameRoute && was !== null && is !== null && was !== is)
      throw otherMachine(login, `its machine ID is ${is}, but ${before.name} has the ID ${was}`);
    if (login.fingerprint !== null && known.lines.length > 0)
      await checkExpectedHostKey({ name: before.name, known, connection }, login.fingerprint);
    return gathered;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** If the host was seen before, trusts only its known keys. */
async function targetFor(
  { before }: HostLoginChange,
  { target, known, folder }: LoginChangeDeps & { known: KnownHostKeys; folder: string },
): Promise<SshTarget> {
  const isUnseen = before.facts === null && known.lines.length === 0;
  if (isUnseen || known.name === knownHostName(target)) return target;
  const knownHostsPath = join(folder, 'known_hosts');
  await addKnownHostKeys(knownHostsPath, before.hostId, known.lines);
  return { ...target, knownHostsPath, hostKeyAlias: before.hostId };
}

/**
 * Trusts the offered key if the host has no known key and the offered one has the expected fingerprint. Otherwise
 * rethrows the error, or throws `otherMachine`.
 */
async function trustExpected(
  error: unknown,
  login: HostLoginChange,
  { known, target, own }: { known: KnownHostKeys; target: SshTarget; own: string },
): Promise<void> {
  const { before, wanted, fingerprint } = login;
  const offered = error instanceof SshError ? error.offeredKey : null;
  // The key may belong to a jump host.
  if (!offered || offered.address !== wanted.address || offered.port !== wanted.port) throw error;
  const line = known.lines.find(({ keyType }) => keyType === offered.keyType) ?? known.lines[0];
  if (line !== undefined && (error as SshError).kind !== 'hostKeyRevoked') {
    const remove = `ssh-keygen -R '${known.name}' -f '${line.path}'`;
    const reason = `its host key is ${say(offered)}, but line ${line.number} of ${line.path} has a different key for ${before.name}`;
    throw otherMachine(login, reason, ` If ${before.name} was given new host keys, remove the old key: ${remove}`);
  }
  if ((error as SshError).kind !== 'hostKeyUnknown' || offered.fingerprint !== fingerprint) throw error;
  const trusted = { offered, confirmedFingerprint: fingerprint };
  for (const path of new Set([own, target.knownHostsPath ?? own])) await trustHostKey({ ...trusted, path });
}

function say({ keyType, fingerprint }: OfferedHostKey): string {
  return `${keyType} ${fingerprint}`;
}

function otherMachine({ before, wanted }: HostLoginChange, reason: string, also = ''): FailureError {
  return new FailureError({
    kind: 'otherMachine',
    host: before.name,
    message: `A machine other than ${before.name} responds at ${wanted.address} port ${wanted.port}: ${reason}. Nothing was changed.`,
    nextStep: `Add that machine as a separate host. Then replace the nodes of ${before.name} with new nodes on that host.${also}`,
    remedies: [{ kind: 'replaceNode' }],
  });
}
