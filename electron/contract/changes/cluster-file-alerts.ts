/** The section `alerts` of a cluster file. Silences are not in it, because they end by themselves. */
import * as z from 'zod';
import {
  MAX_ALERT_RECEIVERS,
  receiverNameSchema,
  webhookFormats,
} from '../../../cluster-node/shared/contract/services/alert-settings.ts';
import { alertDelayBounds } from '../../../cluster-node/shared/contract/services/alerts.ts';
import { alertReceiverKinds } from '../model/alert-view.ts';
import {
  consoleUrlSchema,
  headerNameSchema,
  httpUrlSchema,
  mailRecipientsSchema,
  SMTP_URL_FORMATS,
  mailSenderSchema,
} from './alerts.ts';
import { parseDurationInput } from '../basics/quantities.ts';

/** Stands for the rest of a URL, which may hold a token. */
export const REDACTED_URL_PATH = '/...';

const url = (meaning: string) =>
  httpUrlSchema
    .optional()
    .describe(`${meaning} After the host, "${REDACTED_URL_PATH}" stands for the secret part of the URL.`);

const receiverEntry = z
  .strictObject({
    name: receiverNameSchema.optional().describe('Name of the receiver. Default: its type.'),
    alertmanager: url('URL of an Alertmanager.'),
    webhook: url('URL of a webhook.'),
    heartbeat: url('URL that is called regularly while the cluster serves clients.'),
    mail: z
      .union([z.array(z.string()), z.string()])
      .transform((written) => [written].flat())
      .pipe(mailRecipientsSchema)
      .optional()
      .describe('Email recipients.'),
    smtp: z.string().optional().describe(`The mail server: ${SMTP_URL_FORMATS}.`),
    from: mailSenderSchema.optional().describe('Email sender. Default: the first recipient.'),
    user: z.string().optional().describe('User name for the mail server.'),
    'secret-file': z
      .string()
      .optional()
      .describe('File that contains the full URL or the password. Default: the current value.'),
    format: z.enum(webhookFormats).optional().describe('Format of the webhook body. Default: detected from the URL.'),
    bearer: z.boolean().optional().describe('Send a bearer token.'),
    header: headerNameSchema.optional().describe('Send a token as the value of this header.'),
    'token-file': z.string().optional().describe('File that contains the token. Default: the current value.'),
    ca: z
      .string()
      .optional()
      .describe('CA certificates for verifying the receiver: PEM text, or the path to a PEM file.'),
  })
  .refine((entry) => alertReceiverKinds.filter((kind) => entry[kind] !== undefined).length === 1, {
    message: 'each receiver needs exactly one of alertmanager, webhook, mail or heartbeat',
  })
  .refine(({ mail, smtp, from, user }) => (mail ? smtp !== undefined : (smtp ?? from ?? user) === undefined), {
    message: 'mail needs "smtp", and only mail accepts "smtp", "from" and "user"',
  })
  .refine(({ mail, format, bearer, header }) => !(mail && (format ?? bearer ?? header)), {
    message: 'mail does not accept "format", "bearer" or "header"',
  })
  .refine(({ bearer, header, 'token-file': file }) => (bearer ? !header : header || !file), {
    message: 'a token needs either "bearer: true" or "header"',
  });
export type ClusterFileReceiver = z.output<typeof receiverEntry>;

export const clusterFileAlertsSchema = z.strictObject({
  after: z
    .string()
    .transform((text, context) => {
      const afterMs = parseDurationInput(text, { ...alertDelayBounds, step: 1 });
      if (typeof afterMs === 'number') return afterMs;
      context.addIssue(afterMs.message);
      return z.NEVER;
    })
    .optional()
    .describe('How long a problem must last before it is reported. Default: 10s.'),
  'console-url': consoleUrlSchema.optional().describe('URL of the web console that messages link to.'),
  receivers: z
    .array(receiverEntry)
    .max(MAX_ALERT_RECEIVERS)
    .optional()
    .describe('Alert receivers. An empty list ([]) removes all receivers.'),
});
