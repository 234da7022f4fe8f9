/** An operating system error. Exits and alarms include it, so that messages and advice can be derived from it. */
import * as z from 'zod';
import { stringOf } from './string-kinds.ts';

const fields = z.object({
  /** "EACCES" */
  code: stringOf('safe'),
  path: stringOf('name').optional(),
  /** "10.0.0.1:2379", or the name that was looked up. */
  address: stringOf('address').optional(),
});
export type SystemError = z.infer<typeof fields>;
export const systemErrorSchema = fields.optional().catch(undefined);

const thrownSchema = fields.extend({
  // Node's own codes begin with ERR_.
  code: z.string().regex(/^E(AI_)?[A-Z0-9]+$/),
  hostname: z.string().optional(),
  port: z.number().optional(),
});

/** Returns the first system error in the chain of causes. */
export function systemErrorOf(error: unknown): SystemError | undefined {
  if (!(error instanceof Error)) return undefined;
  const { data } = thrownSchema.safeParse(error);
  if (data === undefined) return systemErrorOf(error.cause);
  const { code, path, hostname, address: host, port = 0 } = data;
  const address = hostname ?? (host && port > 0 ? `${host.includes(':') ? `[${host}]` : host}:${port}` : host);
  return { code, ...(path && { path }), ...(address && { address }) };
}

/** The owner, the mode or an attribute of a file keeps the node out. */
export const isPermissionDenied = (error: SystemError | undefined) =>
  (error?.code === 'EACCES' || error?.code === 'EPERM') && error.address === undefined;

export const NO_SPACE_CODES: readonly string[] = ['ENOSPC', 'EDQUOT'];
export const isNoSpace = (error: SystemError | undefined) => NO_SPACE_CODES.includes(error?.code ?? '');

/** The resolver's error code for a query that timed out. */
export const DNS_TIMEOUT_CODE = 'ETIMEOUT';

export const isDnsFailure = (error: SystemError | undefined) =>
  ['ENOTFOUND', 'EAI_AGAIN', 'EAI_FAIL', DNS_TIMEOUT_CODE].includes(error?.code ?? '');

/** "EACCES: /srv/data" */
export function describeSystemError({ code, path, address }: SystemError): string {
  const where = path ?? address;
  return where === undefined ? code : `${code}: ${where}`;
}
