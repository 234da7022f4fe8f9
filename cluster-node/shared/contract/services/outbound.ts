/** How nodes reach services outside the cluster, and why that fails. Traffic between nodes uses none of this. */
import * as z from 'zod';
import { stringOf } from '../common/string-kinds.ts';

export const PROXY_SECRET_NAME = 'proxy/password';

export const proxySchema = z.object({
  /** Scheme, host and port. */
  url: stringOf('address'),
  user: z.string().optional(),
  /** Reached directly: domains with their subdomains, addresses and networks, as in NO_PROXY. */
  except: z.array(stringOf('address')),
});
export type ProxySettings = z.infer<typeof proxySchema>;

export const proxyWithLoginSchema = proxySchema.extend({ password: z.string().optional() });
/** A proxy with its credentials. */
export type ProxyWithLogin = z.infer<typeof proxyWithLoginSchema>;

/** The proxy of a file of duties, if it has one. */
export function proxyWithLoginOf(
  file: { duties: { proxy?: ProxySettings | undefined }; secrets: Readonly<Record<string, string>> } | null,
): ProxyWithLogin | undefined {
  return file?.duties.proxy && { ...file.duties.proxy, password: file.secrets[PROXY_SECRET_NAME] };
}

export const outboundFailureCauses = [
  'unknownName',
  'unreachable',
  'refused',
  'silent',
  'closed',
  'untrusted',
  'wrongName',
  'expired',
  'notTls',
  'proxyUnreachable',
  'proxyLogin',
  'proxyRefused',
  'unknown',
] as const;
export type OutboundFailureCause = (typeof outboundFailureCauses)[number];
