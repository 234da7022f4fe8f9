/** Compares a fingerprint that the operator expects with the keys of a host that is trusted already. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { hostKeyFingerprint } from '../ssh/basics/known-hosts.ts';
import { runRemoteScript } from '../ssh/run-script.ts';
import type { CommandExecutor } from '../ssh/elevation.ts';
import type { KnownHostKeys } from './host-targets.ts';

const PUBLIC_KEYS = 'cat /etc/ssh/ssh_host_*_key.pub 2>/dev/null || true';

const fingerprintOfText = (key: string) => hostKeyFingerprint(Buffer.from(key, 'base64'));

/**
 * Throws FailureError `hostKeyMismatch` if none of the host's keys is the expected one. The host may be trusted by a key
 * of another type or by a certificate, so its own list of keys counts too.
 */
export async function checkExpectedHostKey(
  host: { readonly name: string; readonly known: KnownHostKeys; readonly connection: CommandExecutor },
  expected: string,
): Promise<void> {
  const { lines } = host.known;
  const stdout = await runRemoteScript(host.connection, { name: 'host keys', effect: 'reads', shell: PUBLIC_KEYS });
  const trusted = lines.map(({ publicKey }) => fingerprintOfText(publicKey));
  const all = [...trusted, ...(stdout.match(/(?<= )AAAA\S+/g) ?? []).map(fingerprintOfText)];
  if (all.length === 0 || all.includes(expected)) return;
  throw new FailureError({
    kind: 'hostKeyMismatch',
    host: host.name,
    message: `${host.name} is already trusted through ${formatList(trusted, 'or') || 'a certificate'}, and it does not have the key ${expected}.`,
    nextStep: `If that is the right host, omit the fingerprint.${lines[0] ? ` Otherwise remove its key from ${lines[0].path}.` : ''}`,
  });
}
