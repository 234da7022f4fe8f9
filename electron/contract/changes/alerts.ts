/** Changes and tests of the alerts that nodes send. Their state is in a cluster's view, under `alerts`. */
import * as z from 'zod';
import { caBundleSchema } from '../../../cluster-node/shared/contract/cluster/authorities.ts';
import { hostAddressSchema, boundedIntSchema } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import {
  type MailReceiver,
  mailAddressSchema,
  receiverNameSchema,
  webhookFormats,
} from '../../../cluster-node/shared/contract/services/alert-settings.ts';
import { alertDelayBounds, alertTestOutcomeSchema } from '../../../cluster-node/shared/contract/services/alerts.ts';
import { call, ownData } from '../model/call.ts';
import { clusterIdSchema, hostIdSchema } from '../model/model.ts';
import { newProxySchema } from '../basics/proxy.ts';

const QUOTED = /"(?:[^"\\]|\\.)*"\s*(?=<)/g;
/** Outlook writes "Doe, Jane <jane@example.org>" without quotes. */
const SURNAME = /(?<=^|[,;\n])\s*\p{Lu}[^,;<>@.\n]*,(?=[^,;<>@]+<)/gu;

export const silenceDurationBounds = { min: 1000, max: 30 * 86_400_000 };

function urlIn(text: string): URL | null {
  try {
    const url = new URL(text);
    // Reject credentials that cannot be percent-decoded, because Node.js fails on them.
    decodeURIComponent(url.username + url.password);
    return /\s/.test(text) ? null : url;
  } catch {
    return null;
  }
}

export const httpUrlSchema = z
  .string()
  .max(2000)
  .refine(
    (text) => /^https?:$/.test(urlIn(text)?.protocol ?? ''),
    'specify a URL that starts with https:// or http://',
  );

export const consoleUrlSchema = httpUrlSchema.refine(
  (text) => !/[?#@]/.test(text),
  "specify the console's address without a token or login, because it appears in every message",
);

const schemes = {
  'smtp:': { tls: 'starttls', port: 587 },
  'smtps:': { tls: 'implicit', port: 465 },
  'smtp+plain:': { tls: 'none', port: 25 },
} as const;
export const SMTP_URL_FORMATS = 'smtp://HOST[:587] (STARTTLS), smtps://HOST[:465] or smtp+plain://HOST[:25]';
type MailServer = Pick<MailReceiver, 'host' | 'port' | 'tls'>;

/** null: the text is in none of the accepted formats. */
export function parseMailServer(text: string): MailServer | null {
  const [, scheme, bracketed, plain, port] = /^([a-z+]+:)\/\/(?:\[([^\]]+)\]|([^:/]+))(?::(\d+))?\/?$/.exec(text) ?? [];
  const known = Object.entries(schemes).find(([name]) => name === scheme)?.[1];
  const host = hostAddressSchema.safeParse(bracketed ?? plain).data;
  if (known === undefined || host === undefined) return null;
  const server = { host, port: Number(port ?? known.port), tls: known.tls };
  return server.port >= 1 && server.port <= 65_535 ? server : null;
}

export function mailServerText({ host, port, tls }: MailServer): string {
  const scheme = Object.entries(schemes).find(([, one]) => one.tls === tls)?.[0];
  return `${scheme}//${host.includes(':') ? `[${host}]` : host}:${port}`;
}

const mailText = z.string().max(10_000);
export const mailRecipientsSchema = z
  .array(mailText)
  .transform((texts) => parseMailAddresses(texts.join()))
  .pipe(z.array(mailAddressSchema).min(1, 'specify a recipient').max(20, 'specify at most 20 recipients'));
export const mailSenderSchema = mailText.transform((text) => parseMailAddresses(text).join()).pipe(mailAddressSchema);

export const headerNameSchema = z
  .string()
  .regex(/^[\w-]{1,100}$/, "specify only the header's name, such as X-Api-Key; its value is the token")
  .refine(
    (name) => !/^(host|connection|expect|upgrade|(content|transfer|proxy)-.*)$/i.test(name),
    'this header cannot carry a token',
  );

const common = {
  /** Defaults to the receiver's kind. */
  name: receiverNameSchema.optional(),
  /** Authorities as PEM. */
  ca: caBundleSchema.optional(),
};

export const newAlertReceiverSchema = z.discriminatedUnion('kind', [
  z
    .object({
      ...common,
      kind: z.enum(['alertmanager', 'webhook', 'heartbeat']),
      url: httpUrlSchema,
      /** Absent: chosen by the address. */
      format: z.enum(webhookFormats).optional(),
      /** Sent as the value of `header`, or as a bearer token if `header` is not set. */
      token: z
        .string()
        .trim()
        .regex(/^[ -~]{1,8000}$/, 'a token must be a single line of up to 8,000 ASCII characters')
        .optional(),
      header: headerNameSchema.optional(),
    })
    .refine(({ kind, format }) => kind === 'webhook' || format === undefined, {
      path: ['format'],
      message: 'a format can only be set for a webhook',
    })
    .refine(({ header, token }) => header === undefined || token !== undefined, {
      path: ['header'],
      message: 'a header needs a token as its value',
    })
    .refine(
      ({ url, token, header = 'authorization' }) => !(token && urlIn(url)?.username && /^authorization$/i.test(header)),
      { path: ['token'], message: 'specify either a login in the URL or a token' },
    ),
  z
    .object({
      ...common,
      kind: z.literal('mail'),
      to: mailRecipientsSchema,
      /** Absent: the first of `to`. */
      from: mailSenderSchema.optional(),
      smtp: z
        .string()
        .refine((text) => parseMailServer(text) !== null, `specify the mail server as ${SMTP_URL_FORMATS}`),
      user: z
        .string()
        .regex(/^[^\p{Cc}]{1,254}$/u, 'specify the user name on a single line')
        .optional(),
      password: z.string().min(1).max(1024).optional(),
    })
    .refine(({ user, password }) => (user === undefined) === (password === undefined), {
      path: ['user'],
      message: 'a login needs both a user and a password',
    })
    .refine(({ user, smtp }) => user === undefined || parseMailServer(smtp)?.tls !== 'none', {
      path: ['user'],
      message: 'a password is only sent over TLS',
    }),
]);
export type NewAlertReceiver = z.infer<typeof newAlertReceiverSchema>;

export const alertChangeSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('add'), receiver: newAlertReceiverSchema }),
  z.object({ kind: z.literal('remove'), name: z.string() }),
  /** `forMs` null ends the silence. `hostId` null: the whole cluster. */
  z.object({
    kind: z.literal('silence'),
    forMs: boundedIntSchema(silenceDurationBounds).nullable(),
    hostId: hostIdSchema.nullable(),
  }),
  /** Omitted fields are unchanged. `consoleUrl` null: messages link to the desktop application. */
  z.object({
    kind: z.literal('configure'),
    afterMs: boundedIntSchema(alertDelayBounds).optional(),
    consoleUrl: consoleUrlSchema.nullable().optional(),
  }),
  /** Backups to S3 use this proxy too. null: no proxy. */
  z.object({ kind: z.literal('proxy'), proxy: newProxySchema.nullable() }),
]);
export type AlertChange = z.infer<typeof alertChangeSchema>;

const testedSchema = alertTestOutcomeSchema.extend({ node: z.string() });
export type AlertTestResult = z.infer<typeof testedSchema>;

const alertRuleSchema = z.object({ kind: z.string(), severity: z.enum(['critical', 'warning']), text: z.string() });
export type AlertRule = z.infer<typeof alertRuleSchema>;

export const alertCalls = {
  /** What nodes send an alert for. */
  rules: call({ role: 'viewer', ...ownData }).output(z.array(alertRuleSchema)),
  /** Each node sends a test message to one receiver, or with null to all. */
  test: call({ role: 'admin', whenBehind: 'refused', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(z.object({ clusterId: clusterIdSchema, receiver: z.string().nullable() }))
    .output(z.object({ results: z.array(testedSchema) })),
};

/**
 * Parses a list of addresses copied from a mail program, and drops display names and duplicates. A part that is not an
 * address is returned unchanged, for the caller to reject.
 */
function parseMailAddresses(text: string): string[] {
  const parts = text
    .replaceAll(QUOTED, '')
    .replaceAll(SURNAME, '')
    .split(/[,;\n]/);
  const addresses = parts.map((part) => {
    const [, name = '', address = part] = /^([^<>]*)<([^<>]+)>\s*$/.exec(part) ?? [];
    const lacksSeparator = name.replace(address, '').includes('@');
    return (lacksSeparator ? part : address).trim().replace(/^mailto:/i, '');
  });
  return [...new Set(addresses.filter((address) => address !== ''))];
}
