/** A host rejects a key of a forbidden type just like an unknown key. This distinguishes the two where possible. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';

export const FORBIDDEN_KEY_TYPE_ADVICE =
  'If the key is already installed, the host may forbid its type, as FIPS mode forbids Ed25519: create a key with `ssh-keygen -t ecdsa`.';

export const NO_AGENT_ADVICE =
  'No key was offered, because no SSH agent is available here, as is usual under cron. Set SSH_AUTH_SOCK to the socket of an agent that holds the key, or change the login to a key file.';

/** The type of the keys that sign with this algorithm. */
export const keyTypeOf = (algorithm: string): string => algorithm.replace(/^rsa-sha2-\d+$/, 'ssh-rsa');

/** `announced`: the host's algorithms for logins. OpenSSH before 9.6 also announces those that it forbids. */
export function adviceOnRefusedKeys(types: readonly string[], announced: readonly string[] | null): string {
  const accepted = [...new Set(announced?.map(keyTypeOf))].filter((one) => !one.includes('@'));
  if (accepted.length > 0 && types.length > 0 && !types.some((type) => accepted.includes(type)))
    return `The host does not accept keys of type ${formatList(types, 'or')}. Specify a key of type ${formatList(accepted, 'or')}, and put its public key into ~/.ssh/authorized_keys on the host.`;
  const usual =
    'Check the user name, and put the public key into ~/.ssh/authorized_keys on the host or specify another key.';
  return types.includes('ssh-ed25519') ? `${usual} ${FORBIDDEN_KEY_TYPE_ADVICE}` : usual;
}
