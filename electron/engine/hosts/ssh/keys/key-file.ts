/**
 * Checks the operator's key file before contacting the host. A broken key file should not look like a refusal by the
 * host.
 */
import { decodeText, MAX_SECRET_FILE_BYTES } from '../../../../contract/basics/text-file.ts';
import { readSmallFile } from '../../../state/computer/small-file.ts';
import { type Advice, advice, asNextStep, joinAdvice } from '../../../state/failures/pure/advice.ts';
import { SshError } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { openPrivateKey } from './private-key.ts';

const PUBLIC_KEY = /^\s*((ssh|ecdsa|sk)-\S+ AAAA|-+ ?BEGIN [A-Z\d ]*PUBLIC KEY)/;

/** Checks the key file if it is the only way to log in. Throws SshError `keyFileUnreadable`. */
export async function assertKeyFile(target: SshTarget): Promise<void> {
  const [only, ...others] = target.auth;
  if (only?.kind !== 'key' || others.length > 0) return;
  const text = await readSmallFile(only.path, MAX_SECRET_FILE_BYTES, { allowsPipe: true }).catch(
    (error: NodeJS.ErrnoException) => error,
  );
  if (text instanceof Error) throw unreadable(target, only.path, { why: text.message, cause: text });
  // OpenSSH supports more formats than Synod's own SSH.
  if (target.openSsh !== undefined) return;
  const opened = openPrivateKey(text);
  if (opened.kind !== 'unusable') return;
  const { cause } = opened;
  if (PUBLIC_KEY.test(decodeText(text))) throw unreadable(target, only.path, { why: 'it is a public key', cause });
  throw unreadable(target, only.path, {
    why: 'it is not a private key in a supported format',
    cause,
    sshMayRead: true,
  });
}

/** Advice for a key that ssh can read, but not Synod's own SSH. */
export function unsupportedKeyAdvice({ name: host }: SshTarget, path: string): Advice {
  return advice(
    `If ssh can log in with that key, convert it to OpenSSH's own format (ssh-keygen -p -f ${path}), or connect to the host with the system's ssh.`,
    { kind: 'useOpenSsh', host },
  );
}

/** Advice for a login that needs a `feature` which Synod's own SSH lacks. */
export function needsOpenSshAdvice({ name: host }: SshTarget, feature: string): Advice {
  return advice(`Connect to the host with the system's ssh: only that client can use ${feature}.`, {
    kind: 'useOpenSsh',
    host,
  });
}

function unreadable(target: SshTarget, path: string, at: { why: string; cause: Error; sshMayRead?: true }): SshError {
  const otherFile = advice(
    'Put a readable private key at that path and check the host again, or choose another key file.',
    {
      kind: 'changeKeyFile',
      host: target.name,
    },
  );
  const remedies = at.sshMayRead ? [otherFile, unsupportedKeyAdvice(target, path)] : [otherFile];
  return new SshError({
    kind: 'keyFileUnreadable',
    host: hostLabel(target),
    problem: `the key file ${path} on this computer cannot be used: ${at.why}; the host was not contacted`,
    ...asNextStep(
      target.onlyOpenSsh === undefined ? joinAdvice(remedies) : needsOpenSshAdvice(target, target.onlyOpenSsh),
    ),
    cause: at.cause,
  });
}
