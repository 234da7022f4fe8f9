/** Where a cluster's nodes send alerts, and when they keep quiet. */
import * as z from 'zod';
import { alertDelayBounds } from './alerts.ts';
import { caBundleSchema } from '../cluster/authorities.ts';
import { hostAddressSchema, boundedIntSchema } from '../cluster/node-config.ts';
import { stringOf } from '../common/string-kinds.ts';

export const MAX_ALERT_RECEIVERS = 16;

export const receiverNameSchema = stringOf('name').regex(
  /^[a-z0-9][a-z0-9-]{0,31}$/,
  'a name can have up to 32 lower-case letters, digits and hyphens',
);
export const mailAddressSchema = stringOf('address')
  .max(254)
  .regex(/^[\w.!#$%&'*+/=?^`{|}~-]+@[A-Za-z0-9.-]+$/, 'specify an email address such as ops@example.org');

export const webhookFormats = ['alertmanager', 'teams', 'discord', 'google-chat'] as const;
export type WebhookFormat = (typeof webhookFormats)[number];

export function detectWebhookFormat({ hostname, pathname }: { hostname: string; pathname: string }): WebhookFormat {
  if (hostname === 'chat.googleapis.com') return 'google-chat';
  // With "/slack" at the end, Discord reads the field `text`.
  if (/(^|\.)discord(app)?\.com$/.test(hostname) && !/\/slack\/?$/.test(pathname)) return 'discord';
  return /\.(logic\.azure\.(com|us)|api\.powerplatform\.com|webhook\.office\.com)$/.test(hostname)
    ? 'teams'
    : 'alertmanager';
}

const common = {
  name: receiverNameSchema,
  /** Authorities as PEM, trusted instead of the public ones. */
  ca: caBundleSchema.optional(),
};

/** The receiver's URL is a secret, because chat tools and heartbeat services put their token into it. */
export const httpReceiverSchema = z.object({
  ...common,
  kind: z.enum(['alertmanager', 'webhook', 'heartbeat']),
  /** Scheme, host and port of the URL. */
  origin: stringOf('address'),
  /** A webhook's body. Absent: chosen by its address. */
  format: z.enum(webhookFormats).optional().catch(undefined),
  /** A second secret, the token, is sent as a bearer token or as the value of `header`. */
  bearer: z.boolean().optional(),
  header: stringOf('safe').optional(),
});
export type HttpReceiver = z.infer<typeof httpReceiverSchema>;

/** A mail receiver's secret is the password of `user`. */
export const mailReceiverSchema = z.object({
  ...common,
  kind: z.literal('mail'),
  to: z.array(mailAddressSchema).min(1).max(20),
  from: mailAddressSchema,
  host: hostAddressSchema,
  port: z.number().int().min(1).max(65_535),
  /** `starttls` refuses a server that does not offer it. `none` allows no login. */
  tls: z.enum(['starttls', 'implicit', 'none']),
  user: z.string().min(1).max(254).optional(),
});
export type MailReceiver = z.infer<typeof mailReceiverSchema>;

export const alertReceiverSchema = z.discriminatedUnion('kind', [httpReceiverSchema, mailReceiverSchema]);
export type AlertReceiver = z.infer<typeof alertReceiverSchema>;

export const alertSilenceSchema = z.object({
  untilUnixMs: z.number(),
  /** Covers only the alerts about this node and its host. Absent: all of the cluster. */
  nodeId: stringOf('safe').optional(),
});
export type AlertSilence = z.infer<typeof alertSilenceSchema>;

export const alertSettingsSchema = z.object({
  receivers: z.array(alertReceiverSchema).max(MAX_ALERT_RECEIVERS),
  silences: z.array(alertSilenceSchema),
  /** How long a problem lasts before it is reported. Absent: `DEFAULT_ALERT_AFTER_MS`. */
  afterMs: boundedIntSchema(alertDelayBounds).optional(),
  /** Where a served console is reached. Absent: messages link to the desktop application. */
  consoleUrl: stringOf('address').optional(),
});
export type AlertSettings = z.infer<typeof alertSettingsSchema>;

export const needsSecret = (receiver: AlertReceiver) => receiver.kind !== 'mail' || receiver.user !== undefined;

export function receiverSecretNameOf({ name }: Pick<AlertReceiver, 'name'>): string {
  return `alerts/${name}`;
}

export function receiverTokenNameOf({ name }: Pick<AlertReceiver, 'name'>): string {
  return `alerts/${name}/token`;
}
