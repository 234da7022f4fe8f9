/** Compares a fingerprint that the operator expects with the keys of a host that is trusted already. */
import { listed } from '../../../cluster-node/contract/wording.ts';
import { FailureError } from '../failures/failure.ts';
import { fingerprintOf } from '../ssh/basics/known-hosts.ts';
import { scriptFromStdin } from '../ssh/basics/shell-command.ts';
import type { HostConnection } from '../ssh/connection.ts';
import type { KnownKeys } from './host-targets.ts';

const PUBLIC_KEYS = 'cat /etc/ssh/ssh_host_*_key.pub 2>/dev/null || true';
const READ_WITHIN_MS = 10_000;

/**
 * Throws FailureError `hostKeyMismatch` if none of the host's keys is the expected one. The host may be trusted by a key
 * of another type or by a certificate, so its own list of keys counts too.
 */
export async function refuseOtherKey(
  host: { readonly name: string; readonly known: KnownKeys; readonly connection: Pick<HostConnection, 'exec'> },
  expected: string,
): Promise<void> {
  const { lines } = host.known;
  const { stdout } = await host.connection.exec(scriptFromStdin, { stdin: PUBLIC_KEYS, timeoutMs: READ_WITHIN_MS });
  const keys = [...lines.map(({ publicKey }) => publicKey), ...(stdout.match(/(?<= )AAAA\S+/g) ?? [])];
  const fingerprints = new Set(keys.map((key) => fingerprintOf(Buffer.from(key, 'base64'))));
  if (fingerprints.size === 0 || fingerprints.has(expected)) return;
  throw new FailureError({
    kind: 'hostKeyMismatch',
    host: host.name,
    message: `${host.name} is trusted already, and has no key ${expected}. It has ${listed([...fingerprints])}.`,
    nextStep: `If that is the right host, give no fingerprint.${lines[0] ? ` Otherwise remove its key from ${lines[0].path}.` : ''}`,
  });
}
