/** The section `alerts` of a cluster file. Silences are not in it, because they end by themselves. */
import * as z from 'zod';
import {
  MOST_RECEIVERS,
  receiverNameSchema,
  webhookFormats,
} from '../../cluster-node/shared/contract/services/alert-settings.ts';
import { alertAfterBounds } from '../../cluster-node/shared/contract/services/alerts.ts';
import { receiverKinds } from './alert-view.ts';
import {
  consoleUrlSchema,
  headerNameSchema,
  httpUrlSchema,
  recipientsOfMail,
  SMTP_FORMS,
  senderOfMail,
} from './alerts.ts';
import { readDuration } from './quantities.ts';

/** Stands for the rest of a URL, which may hold a token. */
export const LEFT_OUT = '/...';

const url = (meaning: string) =>
  httpUrlSchema.optional().describe(`${meaning} After the host, "${LEFT_OUT}" stands for a secret rest.`);

const receiverEntry = z
  .strictObject({
    name: receiverNameSchema.optional().describe('Default: its kind.'),
    alertmanager: url('URL of an Alertmanager.'),
    webhook: url('URL of a webhook.'),
    heartbeat: url('URL that is called while clients are served.'),
    mail: z
      .union([z.array(z.string()), z.string()])
      .transform((written) => [written].flat())
      .pipe(recipientsOfMail)
      .optional()
      .describe('Recipients of mail.'),
    smtp: z.string().optional().describe(`The mail server: ${SMTP_FORMS}.`),
    from: senderOfMail.optional().describe('Sender of mail. Default: the first recipient.'),
    user: z.string().optional().describe('User at the mail server.'),
    'secret-file': z
      .string()
      .optional()
      .describe('File with the whole URL, or the password. Default: the one that the cluster has.'),
    format: z.enum(webhookFormats).optional().describe("A webhook's body. Default: chosen by its address."),
    bearer: z.boolean().optional().describe('Send a bearer token.'),
    header: headerNameSchema.optional().describe('Send a token as the value of this header.'),
    'token-file': z.string().optional().describe('File with the token. Default: the one that the cluster has.'),
    ca: z.string().optional().describe("CAs for the receiver's TLS: PEM, or the path of such a file."),
  })
  .refine((entry) => receiverKinds.filter((kind) => entry[kind] !== undefined).length === 1, {
    message: 'give each receiver one of alertmanager, webhook, mail and heartbeat',
  })
  .refine(({ mail, smtp, from, user }) => (mail ? smtp !== undefined : (smtp ?? from ?? user) === undefined), {
    message: 'mail needs "smtp", and only mail takes "smtp", "from" and "user"',
  })
  .refine(({ mail, format, bearer, header }) => !(mail && (format ?? bearer ?? header)), {
    message: 'mail takes no "format", "bearer" or "header"',
  })
  .refine(({ bearer, header, 'token-file': file }) => (bearer ? !header : header || !file), {
    message: 'a token needs either "bearer: true" or "header"',
  });
export type ReceiverEntry = z.output<typeof receiverEntry>;

export const alertEntries = z.strictObject({
  after: z
    .string()
    .transform((text, context) => {
      const afterMs = readDuration(text, { ...alertAfterBounds, step: 1 });
      if (typeof afterMs === 'number') return afterMs;
      context.addIssue(afterMs.message);
      return z.NEVER;
    })
    .optional()
    .describe('How long a problem lasts before it is reported. Default: 10s.'),
  'console-url': consoleUrlSchema.optional().describe('The served console that messages link to.'),
  receivers: z.array(receiverEntry).max(MOST_RECEIVERS).optional().describe('[] removes all.'),
});
