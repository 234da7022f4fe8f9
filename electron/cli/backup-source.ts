/** The options that open a backup which is not a plain file on this computer: a login for S3, and a key of age. */
import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import type * as z from 'zod';
import { readBackupName, recipientsSchema } from '../../cluster-node/contract/backups.ts';
import { isLocalPath } from '../contract/local-paths.ts';
import { type S3Login, s3LoginSchema } from '../contract/scheduled-backups.ts';
import { readAuthorities } from './certificate-file.ts';
import { UsageError } from './context.ts';
import { waitingFor } from './follow.ts';
import { localPath } from './local-path.ts';
import type { ReadingClient } from './reading-client.ts';
import { secretFromStdin } from './secret.ts';
import { readSecretFile } from './text-input.ts';

export interface S3Options {
  readonly s3AccessKey?: string;
  readonly s3SecretStdin?: boolean;
  readonly s3SessionTokenFile?: string;
  readonly s3Region?: string;
  readonly s3Ca?: string;
}

export interface SourceOptions extends S3Options {
  readonly identity?: string;
}

export const sourceOptionNames = ['identity', 's3AccessKey', 's3SecretStdin', 's3SessionTokenFile', 's3Region', 's3Ca'];

export function addS3Options(command: Command): Command {
  return command
    .option('--s3-access-key <id>', 'the access key for S3')
    .option('--s3-secret-stdin', 'read its secret key from stdin')
    .option('--s3-session-token-file <file>', 'the session token of a temporary login')
    .option('--s3-region <region>', 'the region of the bucket (default: from the address or the server)')
    .option('--s3-ca <file>', "the certificate authority of S3's endpoint, if it is not a public one");
}

export function addSourceOptions(command: Command): Command {
  return addS3Options(command.option('--identity <file>', "age's file with the secret key, for an encrypted backup"));
}

/** Collects public keys of age. The message does not repeat the value, which may be a secret key by mistake. */
export function recipientsOf(texts: readonly string[]): string[] {
  return parsed(
    recipientsSchema,
    texts.flatMap((text) => text.split(',')),
    '--encrypt-to',
  );
}

/** Throws UsageError. */
export function parsed<T>(schema: z.ZodType<T>, value: unknown, what: string): T {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  throw new UsageError(`${what}: ${result.error.issues[0]?.message}`);
}

async function tokenIn(file: string): Promise<string> {
  const option = '--s3-session-token-file';
  return parsed(s3LoginSchema.shape.sessionToken.unwrap(), await readSecretFile(file, option), option);
}

/** Only the parts that were given. */
export async function s3PartsOf({
  s3AccessKey,
  s3SecretStdin,
  s3SessionTokenFile,
  s3Region,
  s3Ca,
}: S3Options): Promise<Partial<S3Login>> {
  return {
    ...(s3AccessKey !== undefined && { accessKey: s3AccessKey }),
    ...(s3Region !== undefined && { region: s3Region }),
    ...(s3Ca !== undefined && { ca: await readAuthorities(s3Ca) }),
    ...(s3SessionTokenFile !== undefined && { sessionToken: await tokenIn(s3SessionTokenFile) }),
    ...(s3SecretStdin && { secretKey: await secretFromStdin('--s3-secret-stdin', 'Secret key: ') }),
  };
}

/** undefined: none was given. Throws UsageError. */
export async function loginOf(given: S3Options): Promise<S3Login | undefined> {
  const parts = await s3PartsOf(given);
  if (Object.keys(parts).length === 0) return undefined;
  if (parts.accessKey === undefined || parts.secretKey === undefined)
    throw new UsageError('a login for S3 needs both --s3-access-key and --s3-secret-stdin');
  return parsed(s3LoginSchema, parts, 'the login for S3');
}

/** A path on this computer becomes absolute. What exists here counts first. */
export function locationOf(typed: string): string {
  const isElsewhere = /^[a-z0-9-]+:\//.test(typed) || readBackupName(typed) !== null;
  return isElsewhere && !existsSync(typed) ? typed : localPath(typed);
}

/** Returns the path of the backup as a plain file on this computer. */
export async function openBackup(client: ReadingClient, typed: string, given: SourceOptions): Promise<string> {
  const from = locationOf(typed);
  if (isLocalPath(from) && given.identity === undefined) return from;
  const identity = given.identity === undefined ? undefined : await readSecretFile(given.identity, '--identity');
  const request = { from, identity, login: await loginOf(given) };
  return (await waitingFor('fetching the backup', client.backups.open(request))).path;
}
