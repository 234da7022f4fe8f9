/** A cluster's alerts as console and command line show them. This holds no secret. */
import * as z from 'zod';
import type { WebhookFormat } from '../../../cluster-node/shared/contract/services/alert-settings.ts';
import {
  deliveryFailureCauseSchema,
  firingAlertSchema,
} from '../../../cluster-node/shared/contract/services/alerts.ts';
import { proxySchema } from '../../../cluster-node/shared/contract/services/outbound.ts';

const shownAlertSchema = firingAlertSchema.extend({
  /** The console does not see the problem now. An alert stays open until no node has seen it for a while. */
  isUnconfirmed: z.literal(true).optional(),
});

export const describeFiringAlert = ({ title, isUnconfirmed }: z.infer<typeof shownAlertSchema>) =>
  isUnconfirmed ? `${title} (reported earlier; this console does not see it now)` : title;

export const alertReceiverKinds = ['alertmanager', 'webhook', 'mail', 'heartbeat'] as const;

export const webhookFormatLabels: Readonly<Record<WebhookFormat, string>> = {
  alertmanager: 'Alertmanager, Slack or Mattermost',
  teams: 'Teams',
  discord: 'Discord',
  'google-chat': 'Google Chat',
};

const alertsViewSchema = z.object({
  receivers: z.array(
    z.object({
      name: z.string(),
      kind: z.enum(alertReceiverKinds),
      /** The receiver's address, without the path of a URL. */
      target: z.string(),
      /** The nodes that currently cannot reach the receiver. */
      failures: z.array(
        z.object({
          node: z.string(),
          sinceUnixMs: z.number(),
          reason: z.string(),
          cause: deliveryFailureCauseSchema.optional(),
        }),
      ),
    }),
  ),
  /** The active silences. `host` null: the whole cluster. */
  silences: z.array(z.object({ untilUnixMs: z.number(), host: z.string().nullable(), hostId: z.string().nullable() })),
  /** The alerts that are firing on any node. null: no node reports its alerts. */
  firing: z.array(shownAlertSchema).nullable(),
  afterMs: z.number(),
  consoleUrl: z.string().nullable(),
});
export type AlertsView = z.infer<typeof alertsViewSchema>;

/** The alert fields of a cluster's view. */
export const alertViewFields = { alerts: alertsViewSchema.optional(), proxy: proxySchema.optional() };
