/** The options that open a backup which is not a plain file on this computer: a login for S3, and a key of age. */
import { existsSync } from 'node:fs';
import { parseBackupName } from '../../../cluster-node/shared/contract/services/backups.ts';
import { type S3Login, s3LoginSchema } from '../../contract/model/scheduled-backups.ts';
import { isLocalPath } from '../../shared/local-paths.ts';
import type { OptionValues } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { withWaitIndicator } from './progress.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { parseOrThrow } from '../parsing/options.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { readCaCertificateFile, readSecretFile, secretFromStdin } from '../parsing/text-input.ts';

export const s3Options = {
  '--s3-access-key <id>': 'S3 access key ID',
  '--s3-secret-stdin': 'read the S3 secret key from stdin',
  '--s3-session-token-file <file>': 'file with the session token for temporary S3 credentials',
  '--s3-region <region>': 'region of the S3 bucket (default: detected from the URL or the server)',
  '--s3-ca <file>': 'CA certificate for an S3 endpoint that does not use a public CA',
};
export const backupSourceOptions = {
  '--identity <file>': 'file with the secret key that decrypts the backup, as created by age-keygen',
  ...s3Options,
};

async function tokenIn(file: string): Promise<string> {
  const option = '--s3-session-token-file';
  return parseOrThrow(s3LoginSchema.shape.sessionToken.unwrap(), await readSecretFile(file, option), option);
}

/** Only the parts that were given. */
export async function partialS3LoginOf(given: OptionValues<typeof s3Options>): Promise<Partial<S3Login>> {
  const { s3AccessKey, s3SecretStdin, s3SessionTokenFile, s3Region, s3Ca } = given;
  return {
    ...(s3AccessKey !== undefined && { accessKey: s3AccessKey }),
    ...(s3Region !== undefined && { region: s3Region }),
    ...(s3Ca !== undefined && { ca: await readCaCertificateFile(s3Ca) }),
    ...(s3SessionTokenFile !== undefined && { sessionToken: await tokenIn(s3SessionTokenFile) }),
    ...(s3SecretStdin && { secretKey: await secretFromStdin('--s3-secret-stdin', 'Secret key: ') }),
  };
}

/** Stdin can be read only once. */
const readLogins = new WeakMap<object, Partial<S3Login>>();

/** undefined: none was given. Throws UsageError. */
export async function s3LoginOf(given: OptionValues<typeof s3Options>): Promise<S3Login | undefined> {
  const parts = readLogins.get(given) ?? (await partialS3LoginOf(given));
  readLogins.set(given, parts);
  if (Object.keys(parts).length === 0) return undefined;
  if (parts.accessKey === undefined || parts.secretKey === undefined)
    throw new UsageError('S3 credentials require both --s3-access-key and --s3-secret-stdin');
  return parseOrThrow(s3LoginSchema, parts, 'the S3 credentials');
}

export async function readAgeIdentity({ identity }: { readonly identity?: string }): Promise<string | undefined> {
  return identity === undefined ? undefined : await readSecretFile(identity, '--identity');
}

export async function readBackupSecrets(given: OptionValues<typeof backupSourceOptions>) {
  return { identity: await readAgeIdentity(given), login: await s3LoginOf(given) };
}

/** Makes a local path absolute. An existing local file takes precedence over other readings of the text. */
export function resolveBackupLocation(typed: string): string {
  const isElsewhere = /^[a-z0-9-]+:\//.test(typed) || parseBackupName(typed) !== null;
  return isElsewhere && !existsSync(typed) ? typed : resolveLocalPath(typed);
}

/** Returns the path of the backup as a plain file on this computer. */
export async function openBackup(
  client: ReadOnlyClient,
  typed: string,
  given: OptionValues<typeof backupSourceOptions>,
): Promise<string> {
  const from = resolveBackupLocation(typed);
  if (isLocalPath(from) && given.identity === undefined) return from;
  const request = { from, ...(await readBackupSecrets(given)) };
  return (await withWaitIndicator('fetching the backup', client.backups.open(request))).path;
}

/** Deletes the engine's decrypted copy of a backup when the command ends. If that fails, the engine deletes it later. */
export function closingBackup(client: ReadOnlyClient, path: string): AsyncDisposable {
  return { [Symbol.asyncDispose]: () => client.backups.close({ path }).catch(() => undefined) };
}
