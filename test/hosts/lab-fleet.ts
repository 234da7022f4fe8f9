/** Hosts of a lab as an operator's own, and what a host is, seen without Synod. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import type { EngineResources } from '../../electron/engine/engine.ts';
import { buildResources, type Client, withSmallRuntime } from '../engine/engine-under-test.ts';
import type { LabHost } from '../lab/host.ts';
import { NODE_ON_HOSTS } from '../lab/host-files.ts';

/** For tests that are not about the upload of the runtime. */
export async function buildLightResources(outDir: string): Promise<EngineResources> {
  return withSmallRuntime(await buildResources(outDir), outDir, NODE_ON_HOSTS);
}

/** For tests of the upload that need less than the runtime's 120 MB. Half of its bytes are left after compression. */
export async function buildPaddedResources(outDir: string, bytes: number): Promise<EngineResources> {
  const resources = await buildLightResources(outDir);
  const script = `#!/bin/sh\nexec '${NODE_ON_HOSTS}' "$@"\n# ${randomBytes(bytes / 2).toString('hex')}\n`;
  for (const path of Object.values(resources.runtimes)) writeFileSync(path, script);
  return resources;
}

/** Everything that provisioning could touch: names, owners, modes, contents of /etc and /opt, users, units, rules. */
const CAPTURE = `find /etc /opt /srv /usr /var/lib /root /home -xdev ! -path '/etc/*-' ! -path '/etc/.pwd.lock' ! -path '/var/lib/systemd/*' \\
  -printf '%p %y %m %u:%g %l\\n' | sort
find /etc /opt -xdev -type f ! -path '/etc/*-' -exec sha256sum {} + | sort
cat /etc/passwd /etc/group; systemctl list-unit-files --no-legend --plain | grep -v transient; nft list ruleset`;

export async function captureOf(host: LabHost): Promise<string> {
  return await host.root(CAPTURE, { timeoutMs: 60_000 });
}

/** Adds it with the key of the lab and trusts the key that it shows, which must be its own. Returns its id. */
export async function addLabHost(
  client: Client,
  host: LabHost,
  as: { name: string; user: string; transport?: 'builtin' | 'openssh' },
): Promise<string> {
  const { address, sshPort: port, keyPath } = host;
  const auth = { kind: 'key' as const, path: keyPath };
  const { hostId, reachability } = await client.hosts.add({ ...as, address, port, auth });
  const fingerprint = reachability.offeredKey?.fingerprint;
  // Trusted already where another login of the same host came before.
  if (fingerprint === undefined) return hostId;
  if (!host.fingerprints.includes(fingerprint)) throw new Error(`${host.name} does not have the key ${fingerprint}`);
  await client.hosts.trustKey({ hostId, fingerprint });
  return hostId;
}

/** Ends every session of the login over SSH, as a network that breaks does; `sshd` itself goes on. */
export async function endSessions(host: LabHost, user: string): Promise<void> {
  await host.tryRoot(`pkill -KILL -f '^sshd: ${user}( |@|$)'`);
}
